#include <algorithm>

#include "broker/configs/static_checks.h"
#include "common/settings/options.h"
#include "common/strings/text.h"

namespace barnabas::broker {
namespace {

struct ClassSetting {
  std::string_view key;
  std::string_view known = {};  // names without their package, separated by commas
};

// Other keys that end in .class or .class.name accept all of Kafka's own classes.
constexpr ClassSetting kClassSettings[] = {
    {"alter.config.policy.class.name"},
    {"client.quota.callback.class"},
    {"create.topic.policy.class.name"},
    {"group.consumer.assignors", "uniform,range,UniformAssignor,RangeAssignor"},
    {"group.share.assignors", "simple,SimpleAssignor"},
    {"group.share.dlq.manager.class.name", "DefaultShareGroupDLQManager,NoOpShareGroupDLQManager"},
    {"group.share.persister.class.name", "DefaultStatePersister"},
    {"group.streams.assignors", "sticky,StickyTaskAssignor"},
    {"group.streams.topology.description.plugin.class", "InMemoryTopologyDescriptionPlugin"},
    {"kafka.metrics.reporters"},
    {"metric.reporters", "JmxReporter"},  // the default; /metrics takes its place
    {"remote.log.metadata.manager.class.name", "TopicBasedRemoteLogMetadataManager"},
    {"remote.log.storage.manager.class.name", "RemoteStorageManager"},
    {"replica.selector.class", "RackAwareReplicaSelector"},
    {"security.providers"},
};

}  // namespace

std::optional<std::string> foreign_classes(std::string_view key, std::string_view value) {
  const std::string_view plain = without_listener_prefix(key);
  const auto* row = std::ranges::find(kClassSettings, plain, &ClassSetting::key);
  const bool has_row = row != std::end(kClassSettings);
  // An unknown authorizer prevents the start.
  if (!has_row &&
      (plain == "authorizer.class.name" || !(plain.ends_with(".class") || plain.ends_with(".class.name"))))
    return std::nullopt;
  std::string names;
  for (const std::string& name : split(value, ',')) {
    const bool is_known =
        has_row ? std::ranges::count(split(row->known, ','), name.substr(name.rfind('.') + 1)) > 0
                : name.starts_with("org.apache.kafka.");
    if (!name.empty() && !is_known) names += concat(names.empty() ? "" : ", ", name);
  }
  if (names.empty()) return std::nullopt;
  return concat(key, " names ", names, ", but Barnabas loads no Java classes");
}

}  // namespace barnabas::broker
