// Aliases: other names under which dashboards read this broker's metrics.
#pragma once

#include <span>

#include "common/monitoring/metrics.h"

namespace barnabas::broker {

// For MetricsRegistry::set_aliases. Another alias needs only a new row in the table.
std::span<const MetricAlias> further_names();

}  // namespace barnabas::broker
