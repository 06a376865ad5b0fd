// Redpanda's command-line tool.
#pragma once

#include <span>
#include <string>

namespace barnabas::tools {

// Returns the exit code. `own_broker` is the default of --brokers, unless it is empty.
int run_rpk(std::span<const std::string> words, const std::string& own_broker);

}  // namespace barnabas::tools
