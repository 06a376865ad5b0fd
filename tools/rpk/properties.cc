#include "tools/rpk/properties.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/letter_case.h"
#include "common/text.h"

namespace barnabas::tools {

std::string_view setting_of_property(std::string_view property) {
  constexpr std::pair<std::string_view, std::string_view> kSettings[] = {
      {"auto_create_topics_enabled", "auto.create.topics.enable"},
      {"default_topic_partitions", "num.partitions"},
      {"default_topic_replications", "default.replication.factor"},
      {"delete_retention_ms", "log.retention.ms"},
      {"group_initial_rebalance_delay", "group.initial.rebalance.delay.ms"},
      {"group_max_session_timeout_ms", "group.max.session.timeout.ms"},
      {"group_min_session_timeout_ms", "group.min.session.timeout.ms"},
      {"group_topic_partitions", "offsets.topic.num.partitions"},
      {"internal_topic_replication_factor", "offsets.topic.replication.factor"},
      {"kafka_batch_max_bytes", "message.max.bytes"},
      {"kafka_request_max_bytes", "socket.request.max.bytes"},
      {"log_cleanup_policy", "log.cleanup.policy"},
      {"log_message_timestamp_type", "log.message.timestamp.type"},
      {"log_retention_ms", "log.retention.ms"},
      {"log_segment_ms", "log.roll.ms"},
      {"log_segment_size", "log.segment.bytes"},
      {"rack", "broker.rack"},
      {"retention_bytes", "log.retention.bytes"},
  };
  for (const auto& [name, setting] : kSettings)
    if (name == property) return setting;
  return {};
}

bool restricts_access(std::string_view property, std::string_view value) {
  const bool is_of_service =
      (property.contains("schema_registry_api") || property.contains("pandaproxy_api")) &&
      (property.contains("_tls") || property.ends_with("authentication_method"));
  const bool is_guard = is_of_service || property == "schema_registry_enable_authorization" ||
                        property == "enable_sasl" || property == "kafka_enable_authorization" ||
                        property.starts_with("kafka_api_tls") ||
                        (property.starts_with("kafka_api") && property.ends_with("authentication_method"));
  return is_guard && std::ranges::any_of(split(lower_case(value), ','), [](const std::string& item) {
           return item != "false" && item != "no" && item != "none" && item != "null";
         });
}

bool is_only_tuning(std::string_view setting) {
  return setting == "flush.bytes" || setting == "redpanda.leaders.preference" ||
         setting.starts_with("redpanda.remote.") || setting.contains("retention.local.target.");
}

}  // namespace barnabas::tools
