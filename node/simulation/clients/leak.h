// An application that opens connections to a node and never closes them.
#pragma once

#include <functional>

namespace barnabas::node::simulation {

// The leak runs on a thread of its own, until the result is called.
std::function<void()> leak_connections(int node, int port);

}  // namespace barnabas::node::simulation
