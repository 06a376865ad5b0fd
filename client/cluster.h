// A client of a whole cluster.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <utility>

#include "client/metadata.h"
#include "client/options.h"
#include "client/router.h"
#include "network/event_loop.h"
#include "network/io_threads.h"

namespace barnabas::client {

// Finds the nodes of a cluster, keeps a connection to each node that it needs, and follows nodes that move.
// Any thread may call. Callbacks run exactly once, on the thread of `loop`, and not before the call returns
// unless the cluster is stopped; they must not block.
//
// A request that could not be sent because its server does not answer is tried once more, with new metadata.
// All other errors, and error codes in responses, are for the caller: see admin/admin.h.
class Cluster final : public Sender {
 public:
  // Begins to connect at once. `threads` outlives the cluster, and `loop` is one of its loops.
  Cluster(network::IoThreads& threads, std::shared_ptr<network::EventLoop> loop, ClusterOptions options);
  ~Cluster() override { stop(); }
  Cluster(const Cluster&) = delete;

  // "Any" is a connected server if there is one. The controller is the node that the metadata names as such.
  void send(Target target, std::unique_ptr<Call> call) override;

  // Refreshes the metadata. If a refresh is running, calls back with its result.
  void refresh(Callback<ClusterNodes> done);
  // Calls back after `delay`, or with kStopped at stop().
  void after(std::chrono::milliseconds delay, Callback<void> done) override;

  // Completes all callbacks, with kStopped if there is no outcome yet, and closes all connections before it
  // returns. Later requests fail with kStopped, too. Not from an I/O thread. Idempotent.
  void stop();

 private:
  const std::shared_ptr<network::EventLoop> loop_;
  const std::shared_ptr<Router> router_;
};

}  // namespace barnabas::client
