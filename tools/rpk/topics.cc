// rpk topic, without produce and consume
#include "tools/admin/topics.h"

#include "tools/framework/print.h"
#include "tools/rpk/call.h"

namespace barnabas::tools::rpk {
namespace {

std::map<std::string, std::string> pairs_of(const Call& call, Names flags) {
  std::map<std::string, std::string> pairs;
  for (const std::string_view flag : flags) {
    for (const std::string& text : call.values(flag)) {
      const auto equals = std::min(text.find('='), text.find(':'));
      if (equals == std::string::npos) refuse(concat("--", flag, " needs KEY=VALUE, not ", text));
      pairs[text.substr(0, equals)] = text.substr(equals + 1);
    }
  }
  return pairs;
}

// Calls `change` for each topic of the call, and prints a table of the outcomes.
template <class Change>
int change_each(const Call& call, const Change& change) {
  AdminClient admin(call.admin());
  std::vector<Row> rows{{"TOPIC", "STATUS"}};
  int code = 0;
  for (const std::string& name : call.arguments()) {
    try {
      change(admin, name);
      rows.push_back({name, "OK"});
    } catch (const Failure& failure) {
      rows.push_back({name, concat(protocol::error_name(failure.code()), ": ", failure.message())});
      code = 1;
    }
  }
  print_columns(rows);
  return code;
}

std::string replicas_of(const Topic& topic) {
  return concat(topic.partitions.empty() ? 0 : topic.partitions.front().replicas.size());
}

}  // namespace

int topic_create(const Call& call) {
  client::NewTopic topic{.name = {},
                         .partitions_count = call.number<std::int32_t>("partitions", -1),
                         .replication_factor = call.number<std::int16_t>("replicas", -1),
                         .validate_only = call.is_on("dry")};
  for (const auto& [name, value] : pairs_of(call, {"topic-config", "config"}))
    topic.configs.emplace_back(name, value);
  return change_each(call, [&](AdminClient& admin, const std::string& name) {
    topic.name = name;
    const auto created = admin.attempt(client::create_topic(topic));
    const bool exists = !created && created.error().code == protocol::ErrorCode::kTopicAlreadyExists;
    if (!exists || !call.is_on("if-not-exists")) value_of(created);
  });
}

int topic_delete(const Call& call) {
  return change_each(call, [](AdminClient& admin, const std::string& name) {
    if (const auto errors = delete_topics(admin, {name}); !errors.empty())
      throw Failure(errors.front().second);
  });
}

int topic_alter_config(const Call& call) {
  const ConfigChanges changes{.set = pairs_of(call, {"set"}), .removed = call.values("delete")};
  return change_each(call, [&changes](AdminClient& admin, const std::string& name) {
    alter_configs(admin, ConfigType::kTopic, name, changes);
  });
}

int topic_list(const Call& call) {
  AdminClient admin(call.admin());
  std::vector<Row> rows{{"NAME", "PARTITIONS", "REPLICAS"}};
  for (const Topic& topic : call.arguments().empty() ? list_topics(admin, call.is_on("internal"))
                                                     : describe_topics(admin, call.arguments()))
    rows.push_back({topic.name, concat(topic.partitions.size()), replicas_of(topic)});
  print_columns(rows);
  return 0;
}

int topic_describe(const Call& call) {
  AdminClient admin(call.admin());
  for (const Topic& topic : describe_topics(admin, call.arguments())) {
    print("SUMMARY\n=======\n");
    print_columns({{"NAME", topic.name},
                   {"PARTITIONS", concat(topic.partitions.size())},
                   {"REPLICAS", replicas_of(topic)}});
    print("\nCONFIGS\n=======\n");
    std::vector<Row> rows{{"KEY", "VALUE", "SOURCE"}};
    const auto configs = describe_configs(admin, ConfigType::kTopic, {topic.name}, false);
    for (const ConfigEntry& entry : configs.at(topic.name)) {
      const bool is_own = static_cast<ConfigSource>(entry.config_source) == ConfigSource::kTopic;
      rows.push_back(
          {entry.name, entry.value.value_or(""), is_own ? "DYNAMIC_TOPIC_CONFIG" : "DEFAULT_CONFIG"});
    }
    print_columns(rows);
  }
  return 0;
}

}  // namespace barnabas::tools::rpk
