// Metrics of the share coordinator, under Kafka's names.
#pragma once

#include "common/monitoring/metrics.h"
#include "coordinators/share/coordinator.h"

namespace barnabas::broker {

// Called at each scrape.
void write_share_state_metrics(MetricsWriter& writer, const share::ShareStateCoordinator& coordinator);

}  // namespace barnabas::broker
