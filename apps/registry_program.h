// `barnabas registry`: a schema registry for any Kafka cluster.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "common/settings/properties.h"

namespace barnabas::apps {

// Runs until a stop signal, and returns the exit code. The arguments replace `defaults`, which have the names
// of Confluent's registry. `on_ready` gets the addresses.
int run_registry(std::span<const std::string> arguments, Properties defaults = {},
                 const std::function<void(const std::vector<std::string>&)>& on_ready = {});

}  // namespace barnabas::apps
