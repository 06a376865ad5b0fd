#include "controller/managers/tiered_topics.h"

#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "controller/managers/restore_marks.h"

namespace barnabas::controller {
namespace {

constexpr std::int32_t kMaxRestoredEpoch = 1'000'000'000;
// A restore can skip the ids up to this one. Nearly all remain.
constexpr std::int64_t kMaxRestoredProducerId = std::int64_t{1} << 48;

bool is_switched_on(const ConfigMap& configs, std::string_view key) {
  const auto found = configs.find(key);
  return found != configs.end() && lower_case(trim(found->second)) == "true";
}

}  // namespace

bool is_tiered(const ConfigMap& configs) {
  return is_switched_on(configs, "remote.storage.enable");
}

std::optional<RestoredTopic> RestoredTopic::in(const ConfigMap& configs) {
  const auto found = configs.find(kRestoredTopic);
  if (found == configs.end()) return std::nullopt;
  std::vector<std::string> parts = split(found->second, ':');
  parts.resize(6);
  const auto id_at = [&parts](std::size_t i) { return Uuid::parse(parts[i]).value_or(Uuid()); };
  RestoredTopic topic{id_at(0), parse_number<std::int32_t>(parts[1]).value_or(0),
                      parse_number<std::int64_t>(parts[2]).value_or(0)};
  if (!parts[3].empty())
    topic.source = Source{id_at(3), id_at(4), parse_number<std::int64_t>(parts[5]).value_or(0)};
  const bool waits = topic.source && concat(topic.to_text(), kSourceWaits) == found->second;
  if ((!waits && topic.to_text() != found->second) || topic.id <= Uuid::reserved(UINT8_MAX) ||
      topic.leader_epoch < 1 || topic.leader_epoch > kMaxRestoredEpoch ||
      topic.next_producer_id > kMaxRestoredProducerId)
    return std::nullopt;
  if (waits) topic.source.reset();
  return topic;
}

std::string RestoredTopic::to_text() const {
  return concat(id, ':', leader_epoch, next_producer_id > 0 ? concat(':', next_producer_id) : "",
                source ? concat(':', source->cluster, ':', source->topic_id) : "",
                source && source->point_ms > 0 ? concat(':', source->point_ms) : "");
}

ApiResult<std::optional<RestoredTopic>> restored_topic(const MetadataImage& image, const ConfigMap& configs) {
  if (!configs.contains(kRestoredTopic)) return std::nullopt;
  const auto topic = RestoredTopic::in(configs);
  if (!topic || image.topic(topic->id) || (!is_tiered(configs) && topic->next_producer_id == 0))
    return unexpected(
        ApiError(protocol::ErrorCode::kInvalidConfig,
                 concat(kRestoredTopic, " needs a tiered topic, an unused topic id and a leader epoch.")));
  return topic;
}

ApiError check_tiering_change(const ConfigMap& before, const ConfigMap& after) {
  const auto old = before.find(kRestoredTopic), now = after.find(kRestoredTopic);
  if (now != after.end() && (old == before.end() || (old->second != now->second &&
                                                     old->second != concat(now->second, kSourceWaits))))
    return {protocol::ErrorCode::kInvalidConfig, concat(kRestoredTopic, " is only for new topics.")};
  if (!is_tiered(before) || is_tiered(after) || is_switched_on(after, "remote.log.delete.on.disable"))
    return {};
  // The message is Kafka's.
  return {
      protocol::ErrorCode::kInvalidConfig,
      "It is invalid to disable remote storage without deleting remote data. If you want to keep the remote "
      "data and turn to read only, please set `remote.storage.enable=true,remote.log.copy.disable=true`. If "
      "you want to disable remote storage and delete all remote data, please set "
      "`remote.storage.enable=false,remote.log.delete.on.disable=true`."};
}

}  // namespace barnabas::controller
