// Traffic of topics: kafka_server_brokertopicmetrics_*, in total and by topic.
#pragma once

#include <memory>
#include <string>

#include "broker/partition/topic_traffic.h"
#include "common/monitoring/metrics.h"
#include "common/spread_mutex.h"
#include "common/strings/text_map.h"

namespace barnabas::broker {

// Thread-safe. A topic's counters are created at its first traffic and removed by forget().
class TopicMetrics final : public TopicTraffic {
 public:
  explicit TopicMetrics(MetricsRegistry& registry);

  void produced(std::string_view topic, const TrafficAmount& amount) override;
  void converted(std::string_view topic, std::int64_t messages) override;
  void produce_failed(std::string_view topic, std::int64_t bytes) override;
  void fetched(std::string_view topic, const TrafficAmount& amount) override;
  void replicated(std::string_view topic, const TrafficAmount& amount) override;
  void fetch_failed(std::string_view topic) override;
  void fetch_converted(std::string_view topic) override;
  void share_fetched(std::string_view topic, bool failed) override;
  void share_acknowledged(std::string_view topic, bool failed) override;
  // Called when the topic is deleted.
  void forget(const std::string& topic);

 private:
  struct Counters {
    std::shared_ptr<Counter> messages_in, bytes_in, bytes_out, bytes_rejected, produce_requests,
        fetch_requests, failed_produce_requests, failed_fetch_requests, conversions, fetch_conversions;
  };
  // Separate from Counters, because few topics are read by share groups.
  struct ShareCounters {
    std::shared_ptr<Counter> fetches, failed_fetches, acknowledgements, failed_acknowledgements;
  };

  std::shared_ptr<const Counters> make(const std::string& topic);
  std::shared_ptr<const Counters> of(std::string_view topic);
  std::shared_ptr<const ShareCounters> make_shares(const std::string& topic);
  std::shared_ptr<const ShareCounters> shares_of(std::string_view topic);

  MetricsRegistry& registry_;
  const std::shared_ptr<const Counters> all_;
  const std::shared_ptr<const ShareCounters> all_shares_;
  const std::shared_ptr<Counter> replicated_bytes_;
  SpreadMutex mutex_;
  TextMap<std::shared_ptr<const Counters>> topics_ GUARDED_BY(mutex_);
  TextMap<std::shared_ptr<const ShareCounters>> shares_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::broker
