#include "controller/managers/tiered_topics.h"

#include "common/strings/letter_case.h"
#include "common/strings/text.h"

namespace barnabas::controller {
namespace {

constexpr std::int32_t kMaxRestoredEpoch = 1'000'000'000;

bool is_switched_on(const ConfigMap& configs, std::string_view key) {
  const auto found = configs.find(key);
  return found != configs.end() && lower_case(trim(found->second)) == "true";
}

}  // namespace

bool is_tiered(const ConfigMap& configs) {
  return is_switched_on(configs, "remote.storage.enable");
}

ApiResult<std::optional<RestoredTopic>> restored_topic(const MetadataImage& image, const ConfigMap& configs) {
  const auto found = configs.find(kRestoredTopic);
  if (found == configs.end()) return std::nullopt;
  const std::vector<std::string> parts = split(found->second, ':');
  const auto id = parts.size() == 2 ? Uuid::parse(parts[0]) : std::nullopt;
  const std::int32_t epoch = id ? parse_number<std::int32_t>(parts[1]).value_or(0) : 0;
  if (epoch < 1 || epoch > kMaxRestoredEpoch || *id <= Uuid::reserved(UINT8_MAX) || image.topic(*id) ||
      !is_tiered(configs))
    return unexpected(
        ApiError(protocol::ErrorCode::kInvalidConfig,
                 concat(kRestoredTopic, " needs a tiered topic, an unused topic id and a leader epoch.")));
  return RestoredTopic{*id, epoch};
}

ApiError check_tiering_change(const ConfigMap& before, const ConfigMap& after) {
  if (after.contains(kRestoredTopic) && !before.contains(kRestoredTopic))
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
