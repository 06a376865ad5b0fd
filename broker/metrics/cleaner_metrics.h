// Metrics of the log cleaner, named after Kafka's MBeans.
#pragma once

#include "common/monitoring/metrics.h"
#include "storage/directories/log_cleaner.h"

namespace barnabas::broker {

void write_cleaner_metrics(MetricsWriter& writer, const storage::LogCleanerStatus& status);

}  // namespace barnabas::broker
