// Counts the traffic of topics for Kafka's BrokerTopicMetrics.
#pragma once

#include <cstdint>
#include <string_view>

namespace barnabas::broker {

// Called by handlers and implemented in metrics/. Implementations must be thread-safe and fast.
class TopicTraffic {
 public:
  virtual ~TopicTraffic() = default;
  virtual void produced(std::string_view topic, std::int64_t messages, std::int64_t bytes) = 0;
  // Produced records that the broker recompressed with the codec of the topic, or converted from a message
  // set.
  virtual void converted(std::string_view /*topic*/, std::int64_t /*messages*/) {}
  virtual void produce_failed(std::string_view topic, std::int64_t bytes) = 0;
  virtual void fetched(std::string_view topic, std::int64_t bytes) = 0;
  // A follower has fetched records.
  virtual void replicated(std::string_view /*topic*/, std::int64_t /*bytes*/) {}
  virtual void fetch_failed(std::string_view topic) = 0;
  // Fetched records were converted to the format of an old client.
  virtual void fetch_converted(std::string_view /*topic*/) {}
  // A ShareFetch or a ShareAcknowledge named the topic (KIP-932).
  virtual void share_fetched(std::string_view /*topic*/, bool /*failed*/) {}
  virtual void share_acknowledged(std::string_view /*topic*/, bool /*failed*/) {}
};

}  // namespace barnabas::broker
