// Metrics of Kafka listeners, kafka_server_socket_server_metrics_*, and the idle share of their threads.
#pragma once

#include <memory>
#include <vector>

#include "node/idle_share.h"

#include "common/metrics.h"

namespace barnabas::network {
class IoThreads;
class Listener;
}  // namespace barnabas::network

namespace barnabas::node {

// Lives as long as the server runs; listeners, threads and registry must outlive it.
class ListenerMetrics {
 public:
  // Kafka has separate network processors and request handlers; here the I/O threads do both.
  ListenerMetrics(MetricsRegistry& registry, const std::vector<std::unique_ptr<network::Listener>>& listeners,
                  const network::IoThreads& threads, const Clock& clock);

 private:
  void write(MetricsWriter& writer);

  const std::vector<std::unique_ptr<network::Listener>>& listeners_;
  const network::IoThreads& threads_;
  IdleShare idle_;  // guarded by the registry's lock
  MetricsRegistration registration_;
};

}  // namespace barnabas::node
