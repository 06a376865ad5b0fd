// A client of the controllers of a cluster (KIP-919), which do not answer Metadata.
#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "client/options.h"
#include "client/sender.h"
#include "client/servers.h"

namespace barnabas::client {

// Asks a bootstrap server for the controllers before each request, and another one after an error. Requests
// for any node go to the active controller. Any thread; otherwise as Cluster.
class Controllers final : public Sender {
 public:
  // With `only_first`, each request goes straight to the first bootstrap server, which may also be a broker.
  Controllers(network::IoThreads& threads, std::shared_ptr<network::EventLoop> loop, ClusterOptions options,
              bool only_first = false);
  ~Controllers() override { stop(); }
  Controllers(const Controllers&) = delete;

  void send(Target target, std::unique_ptr<Call> call) override;
  void after(std::chrono::milliseconds delay, Callback<void> done) override;
  void stop();

 private:
  const std::shared_ptr<network::EventLoop> loop_;
  const ClusterOptions options_;
  const bool only_first_;
  std::atomic<std::size_t> bootstrap_turn_ = 0;
  const std::shared_ptr<std::atomic<bool>> stopped_ = std::make_shared<std::atomic<bool>>();  // for delays
  Servers servers_;
};

}  // namespace barnabas::client
