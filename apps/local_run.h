// Runs the nodes of this process, with the controls for tests if their settings ask for them.
#pragma once

#include <functional>
#include <string>

#include "apps/stop_signals.h"
#include "common/result.h"
#include "node/local_cluster.h"

namespace barnabas::apps {

bool wants_test_controls(const broker::ConfigTexts& texts);

// Starts the cluster, calls `on_ready`, and stops the cluster after a signal. The error is a sentence about
// the start.
Result<void, std::string> run_until_signal(node::LocalCluster& cluster, StopSignals& signals,
                                           const std::function<void()>& on_ready);

}  // namespace barnabas::apps
