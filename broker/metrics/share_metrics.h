// Metrics of share sessions and share partitions, under Kafka's names.
#pragma once

#include "broker/share/share_partition_manager.h"
#include "common/monitoring/metrics.h"
#include "coordinators/delivery/share_session.h"

namespace barnabas::broker {

// Called at each scrape.
void write_share_metrics(MetricsWriter& writer, const share::ShareSessions& sessions,
                         const share::SharePartitionManager& partitions);

}  // namespace barnabas::broker
