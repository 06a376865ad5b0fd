// The output of --print-metrics.
#pragma once

#include <string_view>

#include "client/measurements.h"

namespace barnabas::tools {

// Prints the table of Kafka's tools. Rates are per second since the measurements began.
void print_measurements(const client::Measurements& measured, std::string_view group,
                        std::string_view client_id);

}  // namespace barnabas::tools
