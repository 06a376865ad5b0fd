#include "proxy/encryption/size_limits.h"

#include <algorithm>
#include <utility>

#include "common/logging.h"
#include "common/strings/text.h"
#include "protocol/messages/incremental_alter_configs_request.h"
#include "protocol/messages/incremental_alter_configs_response.h"

namespace barnabas::proxy {
namespace {

const Logger size_limits_logger("proxy.Encryption");
constexpr std::size_t kMaxLimitedTopics = 100'000;  // Beyond this, all are checked again.

Result<std::vector<client::ConfigEntry>, client::Error> configs_in(
    const Result<client::FoundConfigs, client::Error>& found, const std::string& topic) {
  if (!found) return unexpected(found.error());
  const auto one = found->find({.name = topic});
  return one != found->end() ? one->second : client::refusal(protocol::ErrorCode::kUnknownServerError);
}

}  // namespace

bool SizeLimits::is_too_low(std::string_view setting, std::string_view value) {
  const auto bytes = parse_number<std::int64_t>(trim(value));
  return std::ranges::count(kSettings, setting) > 0 && bytes && *bytes >= 0 && *bytes < kMinBytes;
}

std::string SizeLimits::command_for(std::string_view topic, std::string_view settings) {
  return concat("kafka-configs --bootstrap-server BROKER --alter --topic ", topic, " --add-config ",
                settings);
}

bool SizeLimits::waits(client::Sender& sender, const Topics& topics, bool distrusts, Done done) {
  constexpr std::int64_t kRoomLastsMs = 10'000, kObstacleLastsMs = 1'000;
  constexpr std::chrono::milliseconds kTimeout(5'000);
  const std::int64_t now = now_ms();
  Topics due;
  bool must_wait = false;
  for (const std::string& topic : topics) {
    const MutexLock lock(mutex_);
    const auto found = states_.find(topic);
    const bool has_room = found != states_.end() && !found->second.obstacle;
    if (!distrusts && found != states_.end() &&
        now - found->second.checked_ms < (has_room ? kRoomLastsMs : kObstacleLastsMs))
      continue;
    if (has_room) found->second.checked_ms = now;  // so that only one write begins the check
    must_wait |= distrusts || !has_room;
    due.insert(topic);
  }
  if (due.empty()) return false;
  read({client::Admin(sender, {.total = kTimeout, .attempt = kTimeout}), now + kTimeout.count(),
        must_wait ? std::move(done) : [] {}},
       due);
  return must_wait;
}

void SizeLimits::read(const Check& check, const Topics& topics) {
  if (topics.empty()) return check.done();
  std::vector<client::ConfigResource> resources;
  for (const std::string& topic : topics) resources.push_back({.name = topic});
  const auto take = [this, self = shared_from_this(), check,
                     topics](const Result<client::FoundConfigs, client::Error>& found) {
    Raises raises;
    for (const std::string& topic : topics) {
      const auto configs = configs_in(found, topic);
      if (!configs) {
        note_failure(topic, configs.error(),
                     concat("The proxy cannot read the size limit of the encrypted topic ", topic,
                            ". Its upstream_security needs a login with DescribeConfigs on the topic."));
        continue;
      }
      for (const client::ConfigEntry& entry : *configs)
        if (is_too_low(entry.name, entry.value.value_or(""))) raises[topic].push_back(entry.name);
      raises.contains(topic) ? note_lack(topic) : note(topic, std::nullopt);
    }
    raises.empty() ? check.done() : raise(check, raises);
  };
  check.admin.run(client::describe_configs(resources, {.keys = {{kSettings.begin(), kSettings.end()}}}),
                  take);
}

// Then reads the limits again, because brokers apply a change a moment after the controller.
void SizeLimits::raise(const Check& check, const Raises& raises) {
  using Response = protocol::IncrementalAlterConfigsResponse;
  protocol::IncrementalAlterConfigsRequest request;
  std::map<std::string, std::string> changes;  // as the command has them
  for (const auto& [topic, settings] : raises) {
    auto& resource = request.resources.emplace_back();
    resource.resource_type = static_cast<std::int8_t>(client::ConfigType::kTopic);
    resource.resource_name = topic;
    for (const std::string& setting : settings) {
      resource.configs.emplace_back().name = setting;
      resource.configs.back().value = concat(kMinBytes);
      changes[topic] += concat(resource.configs.size() > 1 ? "," : "", setting, "=", kMinBytes);
    }
  }
  const auto take = [this, self = shared_from_this(), check,
                     changes](const Result<Response, client::Error>& response) {
    std::map<std::string, client::Error> errors;
    for (const Response answers = response.value_or(Response()); const auto& answer : answers.responses)
      if (answer.error_code != 0)
        errors[answer.resource_name] = client::refusal(answer.error_code, answer.error_message).error();
    Topics raised;
    for (const auto& [topic, change] : changes) {
      if (!response) errors[topic] = response.error();
      if (now_ms() > check.deadline_ms)
        errors.try_emplace(topic, client::Error::Kind::kTimedOut, "the brokers do not show the new limit");
      if (const auto error = errors.find(topic); error != errors.end()) {
        note_failure(topic, error->second,
                     concat("Full batches would not fit into the encrypted topic ", topic,
                            ", and the proxy cannot raise its limit. Give its upstream_security AlterConfigs "
                            "on the topic, or run: ",
                            command_for(topic, change)));
      } else {
        size_limits_logger.info("Set ", change, " for ", topic, ", because encryption makes batches larger");
        raised.insert(topic);
      }
    }
    read(check, raised);
  };
  check.admin.ask<Response>(client::kController, std::move(request), take);
}

void SizeLimits::note_failure(const std::string& topic, const client::Error& error, std::string message) {
  using enum protocol::ErrorCode;
  note_lack(topic);
  if (error.code == kUnknownTopicOrPartition || error.code == kInvalidTopicException) {
    const MutexLock lock(mutex_);
    states_.erase(topic);  // The broker answers for such a topic.
    return;
  }
  const bool may_pass =
      error.may_pass() || error.code == kUnknownServerError || error.kind == client::Error::Kind::kStopped;
  if (const MutexLock lock(mutex_); may_pass && states_.contains(topic) && !states_.at(topic).obstacle)
    return;
  if (may_pass) message = concat("Writes wait. If the cluster is healthy, this is the cause: ", message);
  if (warning_.is_due()) size_limits_logger.warn(message, " (", error.to_string(), ")");
  note(topic, Obstacle{std::move(message), may_pass});
}

void SizeLimits::note(const std::string& topic, std::optional<Obstacle> obstacle) {
  const MutexLock lock(mutex_);
  if (states_.size() >= kMaxLimitedTopics) states_.clear();
  states_[topic] = {std::move(obstacle), now_ms()};
}

std::optional<SizeLimits::Obstacle> SizeLimits::obstacle(const std::string& topic) const {
  const MutexLock lock(mutex_);
  const auto found = states_.find(topic);
  return found == states_.end() ? std::nullopt : found->second.obstacle;
}

void SizeLimits::note_lack(const std::string& topic) {
  const MutexLock lock(mutex_);
  if (lacked_ms_.size() >= kMaxLimitedTopics) lacked_ms_.clear();
  lacked_ms_[topic] = now_ms();
}

bool SizeLimits::may_have_lacked_room(const std::string& topic, std::int64_t since_ms) const {
  constexpr std::int64_t kLeaderLagMs = 2'000;  // It may apply a change after the broker that was asked.
  const MutexLock lock(mutex_);
  const auto found = lacked_ms_.find(topic);
  return found != lacked_ms_.end() && found->second + kLeaderLagMs >= since_ms;
}

}  // namespace barnabas::proxy
