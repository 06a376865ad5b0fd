// Metrics of this broker's partitions and their logs.
#pragma once

#include "broker/partition/partition_manager.h"
#include "broker/replication/replication.h"
#include "common/monitoring/metrics.h"

namespace barnabas::broker {

// kafka_server_replicamanager_*, kafka_cluster_partition_*, kafka_log_log_* and kafka-exporter's
// kafka_topic_partition_current_offset and kafka_topic_partition_oldest_offset.
void write_partition_metrics(MetricsWriter& writer, const PartitionManager& partitions,
                             const InSyncProposals& proposals);
// Of this broker as a follower: kafka_server_replicafetchermanager_*, lags and copied bytes.
void write_follower_metrics(MetricsWriter& writer, const Replication::Progress& progress);

}  // namespace barnabas::broker
