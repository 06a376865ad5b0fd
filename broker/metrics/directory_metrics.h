// Metrics of log directories and of the process's disk reads and writes.
#pragma once

#include "common/monitoring/metrics.h"
#include "storage/directories/log_manager.h"

namespace barnabas::broker {

// kafka_log_logmanager_*, kafka_server_replicamanager_straypartitions* and
// kafka_server_kafkaserver_linux_disk_*.
void write_directory_metrics(MetricsWriter& writer, const storage::LogManager& logs);

}  // namespace barnabas::broker
