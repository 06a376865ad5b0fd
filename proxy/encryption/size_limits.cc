#include "proxy/encryption/size_limits.h"

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <utility>
#include <vector>

#include "common/logging.h"
#include "protocol/messages/describe_configs_request.h"
#include "protocol/messages/describe_configs_response.h"
#include "protocol/messages/describe_producers_request.h"
#include "protocol/messages/describe_producers_response.h"

namespace barnabas::proxy {
namespace {

const Logger size_limits_logger("proxy.Encryption");

}  // namespace

struct SizeLimits::Lookup {
  std::vector<std::string> topics;
  std::int64_t asked_ms = 0;
  Result<protocol::DescribeConfigsResponse, client::Error> configs;
  Result<protocol::DescribeProducersResponse, client::Error> producers;
  std::atomic<int> missing = 2;  // of these answers
};

std::optional<bool> SizeLimits::allows_checks(const std::string& topic) const {
  const MutexLock lock(mutex_);
  const auto found = limits_.find(topic);
  if (found != limits_.end() && found->second.shows_producers) return found->second.shows_producers;
  return is_refused_ ? std::optional(false) : std::nullopt;
}

bool SizeLimits::has_create_time(const std::string& topic) const {
  const MutexLock lock(mutex_);
  const auto found = limits_.find(topic);
  return found != limits_.end() && found->second.has_create_time;
}

std::optional<std::size_t> SizeLimits::of(const std::string& topic) const {
  const MutexLock lock(mutex_);
  const auto found = limits_.find(topic);
  return found == limits_.end() ? std::nullopt : found->second.bytes;
}

bool SizeLimits::find(client::Sender& sender, const std::map<std::string, std::size_t>& batches,
                      FilterContext& context, const Resume& resume) {
  constexpr std::int64_t kRenewalMs = 5'000;
  constexpr std::size_t kSmallBytes = 16'384;
  constexpr std::chrono::seconds kTimeout(2);
  constexpr std::int8_t kTopicResource = 2;
  const std::int64_t now_ms = clock_.monotonic_ns() / 1'000'000;
  protocol::DescribeConfigsRequest request;
  bool waits = false;
  for (const auto& [topic, bytes] : batches) {
    const MutexLock lock(mutex_);
    if (const auto found = limits_.find(topic); found != limits_.end()) {
      Limit& limit = found->second;
      if (!limit.bytes && !std::exchange(limit.has_warned, true))
        size_limits_logger.warn("The proxy cannot read max.message.bytes of ", topic,
                                " and assumes at least ", kDefaultBytes,
                                ". Give the user of upstream_security DescribeConfigs and Read on the topic");
      const bool is_outdated = limit.bytes && bytes > std::min(*limit.bytes, kSmallBytes) &&
                               now_ms - limit.answered_ms > 2 * kRenewalMs;
      if (!is_outdated && now_ms - limit.asked_ms < kRenewalMs) continue;
      limit.asked_ms = now_ms;
      waits |= is_outdated;
    } else if (has_answered_.value_or(true)) {
      waits = true;
    } else {
      limits_[topic].asked_ms = now_ms;
    }
    auto& resource = request.resources.emplace_back();
    resource.resource_type = kTopicResource;
    resource.resource_name = topic;
    *resource.configuration_keys = {"max.message.bytes", "message.timestamp.type"};
  }
  if (request.resources.empty()) return false;
  const auto lookup = std::make_shared<Lookup>();
  lookup->asked_ms = now_ms;
  // Any broker checks the right before it looks for the partition.
  protocol::DescribeProducersRequest trial;
  for (const auto& resource : request.resources) {
    lookup->topics.push_back(resource.resource_name);
    trial.topics.emplace_back().name = resource.resource_name;
    trial.topics.back().partition_indexes = {0};
  }
  const auto into = [&](auto* field) {
    return [self = shared_from_this(), lookup, field, resume,
            waiting = waits ? context.shared_from_this() : nullptr](const auto& response) {
      *field = response;
      if (--lookup->missing > 0) return;
      self->take(*lookup);
      if (!waiting) return;
      waiting->is_waiting = false;
      resume();
    };
  };
  context.is_waiting = waits;
  sender.send_to_any<protocol::DescribeConfigsResponse>(std::move(request), {.timeout = kTimeout},
                                                        into(&lookup->configs));
  sender.send_to_any<protocol::DescribeProducersResponse>(std::move(trial), {.timeout = kTimeout},
                                                          into(&lookup->producers));
  return waits;
}

void SizeLimits::take(const Lookup& lookup) {
  constexpr std::size_t kMaxTopics = 100'000;
  const MutexLock lock(mutex_);
  has_answered_ = lookup.configs.has_value() || has_answered_.value_or(false);
  is_refused_ = !lookup.producers && !lookup.producers.error().may_pass();
  if (limits_.size() > kMaxTopics) limits_.clear();
  for (const std::string& topic : lookup.topics) {
    Limit& limit = limits_[topic];
    limit.asked_ms = limit.answered_ms = lookup.asked_ms;
    if (is_refused_) limit.shows_producers = false;
  }
  if (lookup.producers)
    for (const auto& topic : lookup.producers->topics)
      for (const auto& partition : topic.partitions)
        limits_[topic.name].shows_producers =
            partition.error_code == 0 ||
            protocol::is_retriable(protocol::error_from_wire(partition.error_code));
  if (!lookup.configs) return;
  for (const auto& topic : lookup.configs->results) {
    if (topic.error_code == protocol::wire(protocol::ErrorCode::kUnknownTopicOrPartition))
      limits_.erase(topic.resource_name);
    for (const auto& config : topic.configs) {
      if (config.name == "message.timestamp.type")
        limits_[topic.resource_name].has_create_time = config.value == "CreateTime";
      if (config.name == "max.message.bytes" && config.value)
        limits_[topic.resource_name].bytes = std::strtoull(config.value->c_str(), nullptr, 10);
    }
  }
}

}  // namespace barnabas::proxy
