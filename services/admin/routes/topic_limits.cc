#include "services/admin/routes/topic_limits.h"

#include "common/clock.h"
#include "services/admin/cluster/configs.h"
#include "services/admin/cluster/write_once.h"
#include "services/admin/time_text.h"

namespace barnabas::services {

TopicLimits::TopicLimits(Job& job, std::string topic)
    : job_(job), topic_(std::move(topic)), now_ms_(SystemClock().wall_ms()) {
  if (job.failed()) return;
  const auto entries = cluster::configs_of(job.requester, {.name = topic_});
  if (!entries) {
    error_ = entries.error();
    return;
  }
  std::map<std::string, std::string> settings;
  for (const ConfigEntry& entry : *entries) settings[entry.name] = entry.value.value_or("");
  const auto number = [&settings](const char* name, std::int64_t otherwise) {
    return parse_number<std::int64_t>(settings[name]).value_or(otherwise);
  };
  compacts_ = settings["cleanup.policy"].contains("compact");
  deletes_ = settings["cleanup.policy"].contains("delete");
  keeps_timestamps_ = settings["message.timestamp.type"] != "LogAppendTime";
  retention_ms_ = number("retention.ms", -1);
  const std::int64_t either_ms =
      number("message.timestamp.difference.max.ms", INT64_MAX);  // before Kafka 4.0
  before_ms_ = std::min(number("message.timestamp.before.max.ms", INT64_MAX), either_ms);
  after_ms_ = std::min(number("message.timestamp.after.max.ms", INT64_MAX), either_ms);
  // The size after compression is not known here.
  if (job.service.producing.codec == records::Codec::kNone) bytes_ = number("max.message.bytes", INT64_MAX);
}

std::string TopicLimits::refusal_of(const NewRecord& record) const {
  if (compacts_ && !record.key) return concat("The record has no key, but ", topic_, " is compacted.");
  if (const auto bytes = static_cast<std::int64_t>(cluster::lone_batch_bytes(record)); bytes > bytes_)
    return concat("The record takes ", bytes, " bytes, but ", topic_, " has max.message.bytes=", bytes_, ".");
  const std::int64_t ms = record.timestamp_ms.value_or(-1);
  if (!keeps_timestamps_ || ms < 0) return {};
  if (ms - now_ms_ > after_ms_)
    return concat("The record is dated in the future, at ", format_time(ms), ", but ", topic_,
                  " has message.timestamp.after.max.ms=", after_ms_, ".");
  if (now_ms_ - ms > before_ms_)
    return concat("The record is dated at ", format_time(ms), ", but ", topic_,
                  " has message.timestamp.before.max.ms=", before_ms_, ".");
  return {};
}

void TopicLimits::require_retention(std::int64_t age_ms, const std::function<std::string()>& place) const {
  constexpr std::string_view kWaysOut =
      ", use new timestamps, or allow that with --allow-expired or allow_expired.";
  if (error_ ||
      !job_.rights.allows(Operation::kDescribeConfigs, ResourceType::kTopic, topic_, Audit::kAllowed)) {
    ClusterError error = error_.value_or(cluster::cluster_error(ErrorCode::kTopicAuthorizationFailed));
    error.message =
        concat("The retention of ", topic_, " cannot be read, and may delete the records at once. ",
               error.message, " Get DescribeConfigs on the topic", kWaysOut);
    job_.fail(std::move(error));
  } else if (deletes_ && keeps_timestamps_ && retention_ms_ >= 0 && age_ms > retention_ms_) {
    const std::string where = place();
    job_.refuse(concat("A record is older than retention.ms=", retention_ms_, " of ", topic_,
                       ", and would be deleted at once. Raise that setting", kWaysOut,
                       where.empty() ? "" : concat(" The oldest one: ", where, ".")));
  }
}

}  // namespace barnabas::services
