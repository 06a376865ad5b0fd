// Metrics of Kafka listeners, kafka_server_socket_server_metrics_*, and the idle share of their threads.
#pragma once

#include "node/idle_share.h"

#include "common/monitoring/metrics.h"
#include "network/pause_metric.h"

namespace barnabas::node {

class ChangingListeners;

// Lives as long as the server runs; listeners, threads and registry must outlive it.
class ListenerMetrics {
 public:
  // Kafka has separate network processors and request handlers; here the I/O threads do both.
  ListenerMetrics(MetricsRegistry& registry, const ChangingListeners& listeners,
                  const network::IoThreads& threads, const Clock& clock);

 private:
  void write(MetricsWriter& writer);

  const ChangingListeners& listeners_;
  const network::IoThreads& threads_;
  IdleShare idle_;  // guarded by the registry's lock
  network::PauseMetric pauses_;
  MetricsRegistration registration_;
};

}  // namespace barnabas::node
