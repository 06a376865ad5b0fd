// `barnabas console`: serves the console and the HTTP routes for any Kafka cluster.
#pragma once

#include <string>
#include <vector>

namespace barnabas::apps {

// Runs until a signal; returns the exit code.
int run_console(const std::vector<std::string>& arguments);

}  // namespace barnabas::apps
