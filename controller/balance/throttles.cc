#include "controller/balance/throttles.h"

#include <set>

#include "common/contains.h"
#include "common/strings/joined.h"
#include "controller/managers/configs.h"

namespace barnabas::controller::balance {

namespace {

constexpr const char* kFollowerRate = "follower.replication.throttled.rate";
constexpr const char* kFollowerList = "follower.replication.throttled.replicas";

std::optional<std::string> list_or_nothing(const std::vector<std::string>& entries) {
  return entries.empty() ? std::nullopt : std::optional(joined(entries));
}

void throttle_topic(const MetadataImage& image, const std::string& topic, const std::set<std::string>& wanted,
                    MetadataRecords& records) {
  const ConfigResource resource(ConfigResourceType::kTopic, topic);
  const std::string key = "topic " + topic;
  const std::vector<std::string> before = split(image.config(resource, kFollowerList).value_or(""), ',');
  std::vector<std::string> own = split(image.config({kNoteType, kThrottleNotes}, key).value_or(""), ',');
  std::vector<std::string> entries = before;
  std::erase_if(entries, [&own](const std::string& entry) { return contains(own, entry); });
  own.clear();
  if (!contains(entries, "*") && check_value_size(concat(joined(entries), ",", joined(wanted))).ok())
    for (const std::string& entry : wanted)
      if (!contains(entries, entry)) own.push_back(entry);
  entries.insert(entries.end(), own.begin(), own.end());
  if (entries != before) put_config(image, resource, kFollowerList, list_or_nothing(entries), records);
  put_note(image, kThrottleNotes, key, list_or_nothing(own), records);
}

bool has_users_own_rate(const MetadataImage& image, std::int32_t broker) {
  const auto rate = image.config({ConfigResourceType::kBroker, concat(broker)}, kFollowerRate);
  return rate && rate != image.config({kNoteType, kThrottleNotes}, concat("broker ", broker));
}

void throttle_broker(const MetadataImage& image, std::int32_t broker, std::int64_t rate,
                     MetadataRecords& records) {
  std::optional<std::string> value;
  if (rate > 0 && image.broker(broker) != nullptr && !has_users_rate(image, broker)) value = concat(rate);
  if (!has_users_own_rate(image, broker))
    put_config(image, {ConfigResourceType::kBroker, concat(broker)}, kFollowerRate, value, records);
  put_note(image, kThrottleNotes, concat("broker ", broker), value, records);
}

}  // namespace

std::int64_t throttle_of(const Situation& now) {
  return noted_fact(*now.image, kChosenThrottle)
      .value_or(now.dynamic_or("barnabas.balance.throttle", now.settings.balancer.throttle));
}

bool has_users_rate(const MetadataImage& image, std::int32_t broker) {
  return has_users_own_rate(image, broker) || image.config({ConfigResourceType::kBroker, ""}, kFollowerRate);
}

void throttle_moves(const Situation& now, const std::vector<Move>& running, MetadataRecords& records) {
  const std::int64_t rate = running.empty() ? 0 : throttle_of(now);
  std::map<std::string, std::set<std::string>> topics;
  // A broker keeps its rate until the last move ends, since a new setting rebuilds the rules of all topics.
  std::set<std::int32_t> brokers;
  const auto notes = now.image->configs({kNoteType, kThrottleNotes});
  for (const auto& [key, value] : *notes) {
    const std::string name = key.substr(key.find(' ') + 1);
    if (key.starts_with("topic ")) topics.try_emplace(name);
    if (key.starts_with("broker ")) brokers.insert(parse_number<std::int32_t>(name).value_or(-1));
  }
  if (rate > 0)
    for (const Move& move : running)
      for (const std::int32_t broker : receivers_of(move, *now.partition_of(move))) {
        if (contains(now.partition_of(move)->isr, broker)) continue;
        topics[move.name.topic].insert(concat(move.name.partition, ":", broker));
        brokers.insert(broker);
      }
  for (const auto& [topic, entries] : topics) throttle_topic(*now.image, topic, entries, records);
  for (const std::int32_t broker : brokers) throttle_broker(*now.image, broker, rate, records);
}

}  // namespace barnabas::controller::balance
