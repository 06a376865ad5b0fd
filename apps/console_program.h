// `barnabas console`: serves the console and the HTTP routes for any Kafka cluster.
#pragma once

#include "tools/framework/options.h"

namespace barnabas::apps {

// Runs until a signal; returns the exit code.
int run_console(tools::Arguments arguments);

}  // namespace barnabas::apps
