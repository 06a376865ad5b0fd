// `barnabas cluster`: several brokers in one process.
#pragma once

#include "tools/framework/options.h"

namespace barnabas::apps {

// Runs until a stop signal; returns the exit code. Runs Kafka's tool of the same name instead, unless the
// first argument is one of this command's options.
int run_cluster(tools::Arguments arguments);

}  // namespace barnabas::apps
