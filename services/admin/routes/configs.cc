#include <deque>

#include "common/strings/text.h"
#include "services/admin/cluster/configs.h"
#include "services/admin/list.h"
#include "services/admin/routes/cautions.h"
#include "services/admin/routes/operations/selection.h"
#include "services/admin/row.h"

namespace barnabas::services {
namespace {

// A list reads the configs of so many resources at a time.
constexpr std::size_t kResourcesPerBatch = 100;

// `source` is a client::ConfigSource.
std::string_view source_name(std::int8_t source) {
  constexpr std::string_view kNames[] = {"UNKNOWN",
                                         "DYNAMIC_TOPIC_CONFIG",
                                         "DYNAMIC_BROKER_CONFIG",
                                         "DYNAMIC_DEFAULT_BROKER_CONFIG",
                                         "STATIC_BROKER_CONFIG",
                                         "DEFAULT_CONFIG"};
  return kNames[source > 0 && source < std::ssize(kNames) ? source : 0];
}

Json head_of(const Call& call, const ConfigResource& resource, const std::string& name) {
  if (resource.type == ConfigType::kTopic) {
    Json json = call.item("KafkaTopicConfig", {"topics", resource.name, "configs", name},
                          concat("/topic=", resource.name, "/config=", name));
    json["topic_name"] = resource.name;
    return json;
  }
  if (!resource.name.empty()) {
    Json json = call.item("KafkaBrokerConfig", {"brokers", resource.name, "configs", name},
                          concat("/broker=", resource.name, "/config=", name));
    json["broker_id"] = resource.broker().value_or(-1);
    return json;
  }
  Json json = call.item("KafkaClusterConfig", {"broker-configs", name}, "/broker-config=" + name);
  json["config_type"] = "BROKER";
  return json;
}

Json config_json(const Call& call, const ConfigResource& resource, const ConfigEntry& entry) {
  Json json = head_of(call, resource, entry.name);
  json["name"] = entry.name;
  json["value"] = text_or_null(entry.value);
  json["is_default"] = client::source_of(entry) == client::ConfigSource::kDefault;
  json["is_read_only"] = entry.read_only;
  json["is_sensitive"] = entry.is_sensitive;
  json["source"] = source_name(entry.config_source);
  json["synonyms"] = Json::array();
  for (const auto& synonym : entry.synonyms) {
    json["synonyms"].push_back({{"name", synonym.name},
                                {"value", text_or_null(synonym.value)},
                                {"source", source_name(synonym.source)}});
  }
  return json;
}

ConfigResource resource_in_path(const Call& call) {
  if (call.request.parameters.contains("topic_name"))
    return {ConfigType::kTopic, call.parameter("topic_name")};
  return {ConfigType::kBroker,
          call.request.parameters.contains("broker_id") ? call.parameter("broker_id") : ""};
}

std::string resource_key(const ConfigResource& resource) {
  if (resource.type != ConfigType::kBroker) return list_key(resource.name);
  return list_key(resource.broker().value_or(-1));
}

// The resources of a list that have not been read yet, in the order of their keys.
struct ConfigsLeft {
  std::deque<ConfigResource> resources;
  cluster::MissingTopics missing = cluster::MissingTopics::kFail;
};

ListBatch next_configs(Job& job, ConfigsLeft& left) {
  using Item = std::pair<ConfigResource, ConfigEntry>;
  std::vector<ConfigResource> wanted;
  for (; !left.resources.empty() && wanted.size() < kResourcesPerBatch; left.resources.pop_front()) {
    wanted.push_back(std::move(left.resources.front()));
    if (left.missing == cluster::MissingTopics::kHaveNoConfigs)
      job.require(Operation::kDescribeConfigs, ResourceType::kTopic, wanted.back().name);
  }
  cluster::Configs found = job.call(cluster::describe_configs, wanted, left.missing);
  std::vector<Item> items;
  for (const ConfigResource& resource : wanted)
    for (ConfigEntry& entry : found[resource]) items.emplace_back(resource, std::move(entry));
  ListBatch batch = list_batch(
      std::move(items),
      [](const Item& item) { return resource_key(item.first) + list_key(item.second.name); },
      [call = Call(job)](const Item& item) { return config_json(call, item.first, item.second); });
  batch.is_last = left.resources.empty();
  return batch;
}

Json send_configs(Job& job, std::string_view kind, ConfigsLeft all) {
  std::erase_if(all.resources, [after = page_start(job.request)](const ConfigResource& resource) {
    const std::string key = resource_key(resource);
    return key <= after && !after.starts_with(key);
  });
  const auto left = std::make_shared<ConfigsLeft>(std::move(all));
  const auto next = [call = Call(job), left](std::move_only_function<void(Outcome<ListBatch>)> done) {
    call.service.run(kRouteTimeout, [call, left, own = std::move(done)](Requester& requester) mutable {
      Job later(call, requester);
      ListBatch batch = next_configs(later, *left);
      own(later.failed() ? unexpected(later.error()) : Outcome<ListBatch>(std::move(batch)));
    });
  };
  return job.answer(list_response(job.kept, {{"kind", kind}}, next_configs(job, *left), next));
}

Json list_configs(Job& job) {
  const ConfigResource resource = resource_in_path(job);
  const std::string_view kind = resource.type == ConfigType::kTopic ? "KafkaTopicConfigList"
                                : resource.name.empty()             ? "KafkaClusterConfigList"
                                                                    : "KafkaBrokerConfigList";
  return send_configs(job, kind, {{resource}});
}

Json list_all_topic_configs(Job& job) {
  ConfigsLeft all{{}, cluster::MissingTopics::kHaveNoConfigs};
  for (const Topic& topic : operations::visible_topics(job, cluster::Reassignments::kOmitted))
    all.resources.push_back({ConfigType::kTopic, topic.name});
  return send_configs(job, "KafkaTopicConfigList", std::move(all));
}

Json list_all_broker_configs(Job& job) {
  ConfigsLeft all;
  for (const client::Node& broker : job.call(cluster::brokers, job.service.address_of))
    all.resources.push_back({ConfigType::kBroker, std::to_string(broker.id)});
  return send_configs(job, "KafkaBrokerConfigList", std::move(all));
}

Json get_config(Job& job) {
  const ConfigResource resource = resource_in_path(job);
  return config_json(
      job, resource,
      job.find(job.call(cluster::configs_of, resource), job.parameter("name"), &ConfigEntry::name, "Config"));
}

// The settings of Redpanda's admin API name super users, so they need the same right as ACLs.
void apply_config_changes(Job& job, const std::vector<ConfigChange>& changes, bool validate_only) {
  for (const ConfigChange& change : changes) {
    if (change.name.starts_with("barnabas.redpanda."))
      job.require(Right{Operation::kAlter}, kClusterResource);
    caution_about_setting(job, change.name);
  }
  operations::require_topic_id(job);
  job.call(cluster::alter_configs, resource_in_path(job), changes, validate_only);
}

// An absent or null value restores the default, so this also serves DELETE.
Json put_config(Job& job) {
  JsonFields fields(job.document());
  const std::vector<ConfigChange> changes{{job.parameter("name"), fields.scalar("value")}};
  if (!fields.error().empty()) return job.bad_request(fields.error());
  apply_config_changes(job, changes, false);
  return {};
}

std::optional<ConfigChange> read_change(const Json& json, std::string& error) {
  JsonFields fields(json);
  ConfigChange change{fields.required_text("name"), fields.scalar("value")};
  const std::string operation = fields.text("operation").value_or("SET");
  if (operation == "DELETE") {
    change.value.reset();
  } else if (operation != "SET") {
    fields.fail(concat("'operation' must be SET or DELETE, not '", operation, "'."));
  } else if (!change.value) {
    fields.fail("'value' is missing.");
  }
  error = fields.error();
  if (!error.empty()) return std::nullopt;
  return change;
}

Json alter_configs(Job& job) {
  JsonFields fields(job.document());
  const Json* data = fields.array("data");
  if (!data) fields.fail("'data' is missing.");
  const bool validate_only = fields.boolean("validate_only").value_or(false);
  std::vector<ConfigChange> changes;
  for (std::size_t at = 0; data && at < data->size(); ++at) {
    std::string error;
    if (auto change = read_change((*data)[at], error)) {
      changes.push_back(std::move(*change));
    } else {
      fields.fail(concat("'data': ", error));
    }
  }
  if (!fields.error().empty()) return job.bad_request(fields.error());
  apply_config_changes(job, changes, validate_only);
  return {};
}

}  // namespace

Rows config_rows() {
  return {
      Row("GET", "/v3/clusters/{cluster_id}/topics/{topic_name}/configs", "listTopicConfigs", "All configs.",
          Right{Operation::kDescribeConfigs, ResourceType::kTopic}, list_configs, "TopicConfigDataList"),
      Row("GET", "/v3/clusters/{cluster_id}/topics/{topic_name}/configs/{name}", "getTopicConfig",
          "One config.", Right{Operation::kDescribeConfigs, ResourceType::kTopic}, get_config,
          "TopicConfigData"),
      Row("PUT", "/v3/clusters/{cluster_id}/topics/{topic_name}/configs/{name}", "updateTopicConfig",
          "Sets one config.", Right{Operation::kAlterConfigs, ResourceType::kTopic}, put_config, "",
          "UpdateConfigRequestData", {operations::kTopicId}),
      Row("DELETE", "/v3/clusters/{cluster_id}/topics/{topic_name}/configs/{name}", "deleteTopicConfig",
          "Deletes one config, so that the next lower level applies.",
          Right{Operation::kAlterConfigs, ResourceType::kTopic}, put_config, "", "", {operations::kTopicId}),
      Row("POST", "/v3/clusters/{cluster_id}/topics/{topic_name}/configs:alter", "alterTopicConfigs",
          "Sets and deletes several configs, all or none.",
          Right{Operation::kAlterConfigs, ResourceType::kTopic}, alter_configs, "",
          "AlterConfigBatchRequestData"),
      Row("GET", "/v3/clusters/{cluster_id}/brokers/{broker_id}/configs", "listBrokerConfigs", "All configs.",
          Right{Operation::kDescribeConfigs}, list_configs, "BrokerConfigDataList"),
      Row("GET", "/v3/clusters/{cluster_id}/brokers/{broker_id}/configs/{name}", "getBrokerConfig",
          "One config.", Right{Operation::kDescribeConfigs}, get_config, "BrokerConfigData"),
      Row("PUT", "/v3/clusters/{cluster_id}/brokers/{broker_id}/configs/{name}", "updateBrokerConfig",
          "Sets one config.", Right{Operation::kAlterConfigs}, put_config, "", "UpdateConfigRequestData",
          {kCautious}),
      Row("DELETE", "/v3/clusters/{cluster_id}/brokers/{broker_id}/configs/{name}", "deleteBrokerConfig",
          "Deletes one config, so that the next lower level applies.", Right{Operation::kAlterConfigs},
          put_config, "", "", {kCautious}),
      Row("POST", "/v3/clusters/{cluster_id}/brokers/{broker_id}/configs:alter", "alterBrokerConfigs",
          "Sets and deletes several configs, all or none.", Right{Operation::kAlterConfigs}, alter_configs,
          "", "AlterConfigBatchRequestData", {kCautious}),
      Row("GET", "/v3/clusters/{cluster_id}/broker-configs", "listClusterConfigs", "All configs.",
          Right{Operation::kDescribeConfigs}, list_configs, "ClusterConfigDataList"),
      Row("GET", "/v3/clusters/{cluster_id}/broker-configs/{name}", "getClusterConfig", "One config.",
          Right{Operation::kDescribeConfigs}, get_config, "ClusterConfigData"),
      Row("PUT", "/v3/clusters/{cluster_id}/broker-configs/{name}", "updateClusterConfig", "Sets one config.",
          Right{Operation::kAlterConfigs}, put_config, "", "UpdateConfigRequestData", {kCautious}),
      Row("DELETE", "/v3/clusters/{cluster_id}/broker-configs/{name}", "deleteClusterConfig",
          "Deletes one config, so that the next lower level applies.", Right{Operation::kAlterConfigs},
          put_config, "", "", {kCautious}),
      Row("POST", "/v3/clusters/{cluster_id}/broker-configs:alter", "alterClusterConfigs",
          "Sets and deletes several configs, all or none.", Right{Operation::kAlterConfigs}, alter_configs,
          "", "AlterConfigBatchRequestData", {kCautious}),
      Row("GET", "/v3/clusters/{cluster_id}/topics/-/configs", "listAllTopicConfigs",
          "The configs of all topics.", kRightForEach, list_all_topic_configs, "TopicConfigDataList"),
      Row("GET", "/v3/clusters/{cluster_id}/brokers/-/configs", "listAllBrokerConfigs",
          "The configs of all brokers.", Right{Operation::kDescribeConfigs}, list_all_broker_configs,
          "BrokerConfigDataList"),
  };
}

}  // namespace barnabas::services
