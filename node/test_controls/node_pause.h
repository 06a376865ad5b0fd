// Makes a node look like a process that the system has suspended.
#pragma once

#include <future>

#include "network/io_threads.h"

namespace barnabas::node {

// Blocks all I/O threads of a node while it exists. Connections stay open, but nothing is read or sent.
// Destroy it before the node stops.
class NodePause {
 public:
  // Returns when all threads are blocked.
  explicit NodePause(network::IoThreads& threads);
  ~NodePause() { end_.set_value(); }
  NodePause(const NodePause&) = delete;

 private:
  std::promise<void> end_;
};

}  // namespace barnabas::node
