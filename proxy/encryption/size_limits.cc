#include "proxy/encryption/size_limits.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "common/logging.h"
#include "protocol/messages/describe_configs_request.h"
#include "protocol/messages/describe_configs_response.h"

namespace barnabas::proxy {
namespace {

const Logger size_limits_logger("proxy.Encryption");

}  // namespace

std::optional<std::size_t> SizeLimits::of(const std::string& topic) const {
  const MutexLock lock(mutex_);
  const auto found = limits_.find(topic);
  return found == limits_.end() ? std::nullopt : found->second.bytes;
}

bool SizeLimits::find(client::Sender& sender, const std::map<std::string, std::size_t>& batches,
                      FilterContext& context, const Resume& resume) {
  constexpr std::int64_t kRenewalMs = 5'000;
  constexpr std::size_t kSmallBytes = 16'384, kMaxTopics = 100'000;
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
    resource.configuration_keys->emplace_back("max.message.bytes");
  }
  if (request.resources.empty()) return false;
  const auto done = [this, self = shared_from_this(), asked = request.resources, now_ms, resume,
                     waiting = waits ? context.shared_from_this() : nullptr](
                        const Result<protocol::DescribeConfigsResponse, client::Error>& response) {
    {
      const MutexLock lock(mutex_);
      has_answered_ = response.has_value() || has_answered_.value_or(false);
      if (limits_.size() > kMaxTopics) limits_.clear();
      for (const auto& topic : asked) {
        Limit& limit = limits_[topic.resource_name];
        limit.asked_ms = limit.answered_ms = now_ms;
      }
      for (std::size_t index = 0; response && index < response->results.size(); ++index) {
        const auto& topic = response->results[index];
        if (topic.error_code == protocol::wire(protocol::ErrorCode::kUnknownTopicOrPartition))
          limits_.erase(topic.resource_name);
        for (const auto& config : topic.configs)
          if (config.name == "max.message.bytes" && config.value)
            limits_[topic.resource_name].bytes = std::strtoull(config.value->c_str(), nullptr, 10);
      }
    }
    if (!waiting) return;
    waiting->is_waiting = false;
    resume();
  };
  context.is_waiting = waits;
  sender.send_to_any<protocol::DescribeConfigsResponse>(std::move(request),
                                                        {.timeout = std::chrono::seconds(2)}, done);
  return waits;
}

}  // namespace barnabas::proxy
