#include "tools/clients/consumer_settings.h"

#include <algorithm>

#include "common/logging.h"
#include "common/strings/letter_case.h"
#include "tools/framework/java_time.h"
#include "tools/framework/property_options.h"

namespace barnabas::tools {
namespace {

const Logger consumer_settings_logger("org.apache.kafka.clients.consumer.ConsumerConfig");
constexpr std::string_view kStrategy = "partition.assignment.strategy";

[[noreturn]] void refuse_value(std::string_view name, std::string_view value, std::string_view reason) {
  throw Failure("org.apache.kafka.common.config.ConfigException",
                concat("Invalid value ", value, " for configuration ", name, ": ", reason));
}

// Whether the setting is `other` rather than its default, in any letter case.
bool is_chosen(const Properties& properties, std::string_view name, std::string_view preset,
               std::string_view other) {
  const std::string value = lower_case(trim(text_property(properties, name, preset)));
  if (value != preset && value != other)
    refuse_value(name, value, concat("String must be one of: ", other, ", ", preset));
  return value == other;
}

void read_reset(const Properties& properties, ConsumerSettings& settings) {
  constexpr std::string_view kByDuration = "by_duration:";
  const std::string policy(trim(text_property(properties, "auto.offset.reset", "latest")));
  if (policy == "earliest") {
    settings.reset = kEarliest;
  } else if (policy == "none") {
    settings.reset = std::nullopt;
  } else if (policy.starts_with(kByDuration)) {
    settings.reset = kByAge;
    settings.reset_age = parse_duration(policy.substr(kByDuration.size()));
  } else if (policy != "latest") {
    refuse_value(
        "auto.offset.reset", policy,
        concat("Invalid value `", policy, "` for configuration auto.offset.reset. The value must be either ",
               "'earliest', 'latest', 'none' or of the format 'by_duration:<PnDTnHnMn.nS.>'."));
  }
}

}  // namespace

ConsumerSettings consumer_settings(const Properties& properties,
                                   std::optional<std::string> bootstrap_servers) {
  ConsumerSettings settings;
  read_reset(properties, settings);
  settings.committed_only = is_chosen(properties, "isolation.level", "read_uncommitted", "read_committed");
  settings.fetch_wait = time_property(properties, "fetch.max.wait.ms", settings.fetch_wait);
  settings.least_fetch_bytes = int_property(properties, "fetch.min.bytes", settings.least_fetch_bytes);
  settings.fetch_bytes = int_property(properties, "fetch.max.bytes", settings.fetch_bytes);
  settings.partition_bytes = int_property(properties, "max.partition.fetch.bytes", settings.partition_bytes);
  settings.checks_crcs = flag_property(properties, "check.crcs", settings.checks_crcs);
  if (const std::string* classes = find_property(properties, kStrategy);
      classes != nullptr && assignors_in(*classes).empty())
    consumer_settings_logger.warn("The setting ", kStrategy, " has no effect in this tool");
  settings.creates_topics = flag_property(properties, "allow.auto.create.topics", settings.creates_topics);
  settings.excludes_internal =
      flag_property(properties, "exclude.internal.topics", settings.excludes_internal);
  settings.connection = connection_settings(properties, std::move(bootstrap_servers), ClientKind::kConsumer);
  return settings;
}

std::vector<client::Assignor> assignors_in(std::string_view classes) {
  std::vector<client::Assignor> found;
  for (const std::string& name : split(classes, ',')) {
    const auto known = std::ranges::find(client::kAssignors, trim(name), &client::Assignor::java_class);
    if (known != client::kAssignors.end()) found.push_back(*known);
  }
  return found;
}

GroupSettings group_settings(std::string group, AdminSettings connection, const Properties& properties) {
  GroupSettings settings{{}, std::move(connection), std::move(group)};
  if (const std::string* id = find_property(properties, "group.instance.id")) settings.instance_id = *id;
  if (const std::string* name = find_property(properties, "group.remote.assignor")) settings.assignor = *name;
  if (auto offered = assignors_in(text_property(properties, kStrategy, "")); !offered.empty())
    settings.offered = std::move(offered);
  settings.session_timeout = time_property(properties, "session.timeout.ms", settings.session_timeout);
  settings.heartbeat_interval =
      time_property(properties, "heartbeat.interval.ms", settings.heartbeat_interval);
  settings.rebalance_timeout = time_property(properties, "max.poll.interval.ms", settings.rebalance_timeout);
  settings.commit_interval = time_property(properties, "auto.commit.interval.ms", *settings.commit_interval);
  if (!flag_property(properties, "enable.auto.commit", true)) settings.commit_interval = std::nullopt;
  settings.servers_assign = is_chosen(properties, "group.protocol", "classic", "consumer");
  return settings;
}

}  // namespace barnabas::tools
