// Dependencies of handlers that do nothing, for tests that do not look at them.
#pragma once

#include "broker/partition/topic_traffic.h"
#include "broker/topic_creator.h"
#include "protocol/error_code.h"

namespace barnabas::broker {

class NoTraffic final : public TopicTraffic {
 public:
  void produced(std::string_view, const TrafficAmount&) override {}
  void produce_failed(std::string_view, std::int64_t) override {}
  void fetched(std::string_view, const TrafficAmount&) override {}
  void fetch_failed(std::string_view) override {}
};

class NoTopics final : public TopicCreator {
 public:
  void create(std::vector<std::string>, std::move_only_function<void(Outcome)> done) override { done({}); }
};

inline std::int16_t code(protocol::ErrorCode error) {
  return static_cast<std::int16_t>(error);
}

}  // namespace barnabas::broker
