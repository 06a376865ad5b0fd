#include "broker/configs/build_topic_rules.h"

#include <algorithm>

#include "common/assert.h"
#include "common/strings/text.h"
#include "controller/managers/tiered_topics.h"

namespace barnabas::broker {

namespace {

// The effective values of a topic. Each requested key must be in the option table and have a default.
class TopicValues {
 public:
  TopicValues(const ConfigLayers& layers, const ConfigTexts& own) : layers_(layers), own_(own) {}

  std::int64_t integer(std::string_view key) const { return get<std::int64_t>(key); }
  bool flag(std::string_view key) const { return get<bool>(key); }
  double fraction(std::string_view key) const { return get<double>(key); }
  std::string text(std::string_view key) const { return get<std::string>(key); }
  OptionList list(std::string_view key) const { return get<OptionList>(key); }
  // For options without a default.
  std::optional<std::int64_t> set_integer(std::string_view key) const {
    const auto value = find(key);
    if (!value) return std::nullopt;
    return std::get<std::int64_t>(*value);
  }

 private:
  std::optional<OptionValue> find(std::string_view key) const {
    const Option* option = layers_.registry().find(OptionScope::kTopic, key);
    ASSERT(option != nullptr);
    return resolve_option(layers_, *option, own_);
  }
  template <class T>
  T get(std::string_view key) const {
    const auto value = find(key);
    ASSERT(value && std::holds_alternative<T>(*value));
    return std::get<T>(*value);
  }

  const ConfigLayers& layers_;
  const ConfigTexts& own_;
};

storage::LogConfig build_log_config(const TopicValues& values) {
  storage::LogConfig config;
  config.segment_bytes =
      values.set_integer("internal.segment.bytes").value_or(values.integer("segment.bytes"));
  config.segment_ms = values.integer("segment.ms");
  config.segment_jitter_ms = values.integer("segment.jitter.ms");
  config.segment_index_bytes = values.integer("segment.index.bytes");
  config.index_interval_bytes = static_cast<std::int32_t>(values.integer("index.interval.bytes"));
  config.flush_messages = values.integer("flush.messages");
  config.flush_ms = values.integer("flush.ms");
  config.retention_bytes = values.integer("retention.bytes");
  config.retention_ms = values.integer("retention.ms");
  config.file_delete_delay_ms = values.integer("file.delete.delay.ms");
  config.min_cleanable_dirty_ratio = values.fraction("min.cleanable.dirty.ratio");
  config.delete_retention_ms = values.integer("delete.retention.ms");
  config.min_compaction_lag_ms = values.integer("min.compaction.lag.ms");
  config.max_compaction_lag_ms = values.integer("max.compaction.lag.ms");
  const OptionList policy = values.list("cleanup.policy");
  config.cleanup_delete = std::ranges::find(policy, "delete") != policy.end();
  config.cleanup_compact = std::ranges::find(policy, "compact") != policy.end();
  config.is_tiered = values.flag("remote.storage.enable");
  if (!config.is_tiered) return config;
  // The broker's default policy may have changed after the topic's check.
  config.cleanup_compact = false;
  config.remote_copy_disable = values.flag("remote.log.copy.disable");
  const auto own_or = [&values](std::string_view key, std::int64_t inherits, std::int64_t inherited) {
    const std::int64_t own = values.integer(key);
    return own == inherits ? inherited : own;
  };
  config.local_retention_bytes = own_or("local.retention.bytes", -2, config.retention_bytes);
  config.local_retention_ms = own_or("local.retention.ms", -2, config.retention_ms);
  config.remote_copy_lag_bytes = own_or("remote.copy.lag.bytes", -1, config.local_retention_bytes);
  config.remote_copy_lag_ms = own_or("remote.copy.lag.ms", -1, config.local_retention_ms);
  return config;
}

// Segments still leave the disk of a tiered topic, because the store has their records.
storage::LogConfig without_removals(storage::LogConfig config) {
  config.retention_ms = config.retention_bytes = -1;
  config.min_compaction_lag_ms = config.max_compaction_lag_ms = INT64_MAX;
  return config;
}

records::TopicCompression build_compression(const TopicValues& values) {
  constexpr std::int64_t kLibraryDefault = -1;  // of the gzip library
  const std::string type = values.text("compression.type");
  records::TopicCompression compression;
  if (type == "producer") return compression;
  compression.codec = records::codec_by_name(type == "uncompressed" ? "none" : type);
  if (type != "gzip" && type != "lz4" && type != "zstd") return compression;
  const std::int64_t level = values.integer(concat("compression.", type, ".level"));
  if (type != "gzip" || level != kLibraryDefault) compression.level = static_cast<int>(level);
  return compression;
}

// The values have passed the check of the option: "*", or pairs like "0:1".
ThrottledReplicas build_throttled(const OptionList& value) {
  ThrottledReplicas throttled;
  for (const std::string& text : value) {
    if (text == "*") throttled.all = true;
    const auto colon = text.find(':');
    if (colon == std::string::npos) continue;
    const auto partition = parse_number<std::int32_t>(std::string_view(text).substr(0, colon));
    const auto broker = parse_number<std::int32_t>(std::string_view(text).substr(colon + 1));
    if (partition && broker) throttled.replicas.emplace_back(*partition, *broker);
  }
  return throttled;
}

}  // namespace

std::shared_ptr<const TopicRules> build_topic_rules(const ConfigLayers& layers, const ConfigTexts& own) {
  const TopicValues values(layers, own);
  auto rules = std::make_shared<TopicRules>();
  rules->max_message_bytes = static_cast<std::int32_t>(values.integer("max.message.bytes"));
  rules->max_decompressed_message_bytes =
      static_cast<std::int32_t>(values.integer("max.decompressed.message.bytes"));
  rules->compression = build_compression(values);
  rules->timestamp_type = values.text("message.timestamp.type") == "LogAppendTime"
                              ? records::TimestampType::kLogAppendTime
                              : records::TimestampType::kCreateTime;
  rules->timestamp_before_max_ms = values.integer("message.timestamp.before.max.ms");
  rules->timestamp_after_max_ms = values.integer("message.timestamp.after.max.ms");
  rules->min_insync_replicas = static_cast<std::int32_t>(values.integer("min.insync.replicas"));
  rules->throttled_leaders = build_throttled(values.list("leader.replication.throttled.replicas"));
  rules->throttled_followers = build_throttled(values.list("follower.replication.throttled.replicas"));
  rules->has_backup = layers.integer("barnabas.backup.interval.ms") > 0;
  if (const auto restored = controller::RestoredTopic::in(own))
    rules->restored_epoch = restored->leader_epoch;
  const storage::LogConfig log = build_log_config(values);
  rules->log = std::make_shared<const storage::LogConfig>(
      values.flag("barnabas.cleanup.hold") ? without_removals(log) : log);
  return rules;
}

}  // namespace barnabas::broker
