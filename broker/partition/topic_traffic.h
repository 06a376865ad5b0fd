// Counts the traffic of topics for Kafka's BrokerTopicMetrics.
#pragma once

#include <cstdint>
#include <string_view>

namespace barnabas::broker {

// What one request has moved in one topic.
struct TrafficAmount {
  std::int64_t bytes = 0;
  std::int64_t messages = 0;  // only of produced records
  std::int64_t partitions = 1;
};

// Called by handlers and implemented in metrics/. Implementations must be thread-safe and fast.
class TopicTraffic {
 public:
  virtual ~TopicTraffic() = default;
  virtual void produced(std::string_view topic, const TrafficAmount& amount) = 0;
  // Produced records that the broker recompressed with the codec of the topic, or converted from a message
  // set.
  virtual void converted(std::string_view /*topic*/, std::int64_t /*messages*/) {}
  virtual void produce_failed(std::string_view topic, std::int64_t bytes) = 0;
  virtual void fetched(std::string_view topic, const TrafficAmount& amount) = 0;
  // A follower has fetched records.
  virtual void replicated(std::string_view /*topic*/, const TrafficAmount& /*amount*/) {}
  virtual void fetch_failed(std::string_view topic) = 0;
  // Fetched records were converted to the format of an old client.
  virtual void fetch_converted(std::string_view /*topic*/) {}
  // A ShareFetch or a ShareAcknowledge named the topic (KIP-932).
  virtual void share_fetched(std::string_view /*topic*/, bool /*failed*/) {}
  virtual void share_acknowledged(std::string_view /*topic*/, bool /*failed*/) {}
};

// Adds up adjacent partitions of a topic, because all threads share the counters. Counts at the next topic
// and at its destruction; the names must be valid until then.
class TrafficSum {
 public:
  using Count = void (TopicTraffic::*)(std::string_view, const TrafficAmount&);
  TrafficSum(TopicTraffic& traffic, Count count) : traffic_(traffic), count_(count) {}
  TrafficSum(const TrafficSum&) = delete;
  ~TrafficSum() { flush(); }

  void add(std::string_view topic, std::int64_t bytes, std::int64_t messages = 0) {
    if (topic != topic_) flush();
    topic_ = topic;
    sum_ = {sum_.bytes + bytes, sum_.messages + messages, sum_.partitions + 1};
  }

 private:
  void flush() {
    if (sum_.partitions > 0) (traffic_.*count_)(topic_, sum_);
    sum_ = {.partitions = 0};
  }

  TopicTraffic& traffic_;
  const Count count_;
  std::string_view topic_;
  TrafficAmount sum_{.partitions = 0};
};

}  // namespace barnabas::broker
