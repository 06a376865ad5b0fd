// Compares a cluster with a second one that gets the same requests.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "client/cluster.h"
#include "common/clock.h"
#include "network/io_threads.h"
#include "proxy/compare/shadow_context.h"
#include "proxy/compare/tap.h"
#include "proxy/relay/live_connections.h"

namespace barnabas::proxy::compare {

struct ComparisonOptions {
  std::string cluster;                   // name, for the log
  std::vector<client::Address> servers;  // bootstrap servers of the second cluster
  // The id of the first cluster's broker at this address; -1 if it is unknown. Any thread.
  std::function<std::int32_t(std::string_view address)> broker_at;
  bool clients_use_tls = false;    // the second cluster, which has no TLS, then gets no credentials
  bool upstream_uses_tls = false;  // it then gets them only on this machine
};

// Has a thread of its own, so that clients never wait for the second cluster or for the comparison. Any
// thread.
class Comparison {
 public:
  // `clock` outlives the comparison.
  Comparison(ComparisonOptions options, const Clock& clock);
  ~Comparison();  // stop()
  Comparison(const Comparison&) = delete;

  // Call before each request of a client's connection, which keeps `tap`. `is_quiet`: it waits for no
  // response. Sets or resets `tap` then, as the comparison is on or off.
  void attend(std::unique_ptr<Tap>& tap, const LiveConnection& client, bool is_quiet) const {
    if (is_quiet && (tap != nullptr) != is_on()) change(tap, client);
  }

  bool is_on() const { return on_.load(std::memory_order_relaxed); }
  // Off: closes all connections to the second cluster.
  void turn(bool on);
  // Closes all connections to the second cluster before it returns. Not on its own thread. Idempotent.
  void stop();

  const CompareCounters& counters() const { return counters_; }
  const DifferenceLog& log() const { return log_; }

 private:
  void change(std::unique_ptr<Tap>& tap, const LiveConnection& client) const;
  void close_connections();

  const ComparisonOptions options_;
  CompareCounters counters_;
  DifferenceLog log_;
  std::atomic<bool> on_{true};
  network::IoThreads threads_;
  const std::shared_ptr<ShadowContext> context_;
  client::Cluster nodes_;  // follows the brokers of the second cluster
};

}  // namespace barnabas::proxy::compare
