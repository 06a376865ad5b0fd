#include "services/admin/cluster/configs.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "common/letter_case.h"
#include "common/text.h"
#include "protocol/messages/describe_configs_request.h"
#include "protocol/messages/describe_configs_response.h"
#include "protocol/messages/incremental_alter_configs_request.h"
#include "protocol/messages/incremental_alter_configs_response.h"
#include "services/admin/cluster/cluster.h"
#include "services/admin/cluster/errors.h"

namespace barnabas::admin::cluster {
namespace {

using protocol::ErrorCode;
using Type = ConfigResource::Type;

// Kafka's ConfigResource.Type.
constexpr std::int8_t kTopicType = 2, kBrokerType = 4;
// Kafka's AlterConfigOp.OpType.
constexpr std::int8_t kSet = 0, kDelete = 1;

std::int8_t type_of(const ConfigResource& resource) {
  return resource.type == Type::kTopic ? kTopicType : kBrokerType;
}

// By the codes of DescribeConfigs.
ConfigSource source_of(std::int8_t code) {
  switch (code) {
    case 1:
      return ConfigSource::kDynamicTopic;
    case 2:
      return ConfigSource::kDynamicBroker;
    case 3:
      return ConfigSource::kDynamicBrokerDefault;
    case 4:
      return ConfigSource::kStaticBroker;
    case 5:
      return ConfigSource::kDefault;
    default:
      return ConfigSource::kUnknown;
  }
}

ConfigEntry entry_of(protocol::DescribeConfigsResponse::DescribeConfigsResourceResult&& config) {
  ConfigEntry entry;
  entry.name = std::move(config.name);
  entry.value = std::move(config.value);
  entry.is_read_only = config.read_only;
  entry.is_sensitive = config.is_sensitive;
  entry.source = source_of(config.config_source);
  for (auto& synonym : config.synonyms)
    entry.synonyms.push_back({std::move(synonym.name), std::move(synonym.value), source_of(synonym.source)});
  return entry;
}

// The broker that must get requests for a resource; -1: any. The error names a broker that does not exist.
Outcome<std::int32_t> broker_for(const ConfigResource& resource, const std::set<std::int32_t>& brokers) {
  if (resource.type != Type::kBroker) return -1;
  const auto id = parse_number<std::int32_t>(resource.name);
  if (!id || !brokers.contains(*id)) return not_found(concat("Broker ", resource.name, " cannot be found."));
  return *id;
}

// The ids of the brokers, if one of the resources is a broker.
Outcome<std::set<std::int32_t>> brokers_for(Requester& requester,
                                            const std::vector<ConfigResource>& resources) {
  std::set<std::int32_t> ids;
  if (std::ranges::find(resources, Type::kBroker, &ConfigResource::type) == resources.end()) return ids;
  const auto response = ask_for_brokers(requester).get();
  if (!response) return unexpected(response.error());
  for (const auto& broker : response->brokers) ids.insert(broker.node_id);
  return ids;
}

BackendError error_of(std::int16_t code, const std::optional<std::string>& message) {
  ErrorCode error = protocol::error_from_wire(code);
  // No topic has an invalid name.
  if (error == ErrorCode::kInvalidTopicException) error = ErrorCode::kUnknownTopicOrPartition;
  return backend_error(error, message.value_or(""));
}

// Brokers show values in a normal form: booleans in lower case, lists without blanks.
bool is_same_value(std::string one, std::string other) {
  std::erase(one, ' ');
  std::erase(other, ' ');
  return lower_case(one) == lower_case(other);
}

}  // namespace

bool shows(const ResourceConfigs& configs, const ConfigChange& change) {
  const ConfigSource own = configs.resource.type == Type::kTopic    ? ConfigSource::kDynamicTopic
                           : configs.resource.type == Type::kBroker ? ConfigSource::kDynamicBroker
                                                                    : ConfigSource::kDynamicBrokerDefault;
  const auto entry = std::ranges::find(configs.entries, change.name, &ConfigEntry::name);
  if (entry == configs.entries.end() || entry->source != own) return !change.value;
  return change.value && (!entry->value || is_same_value(*entry->value, *change.value));
}

Outcome<std::vector<ResourceConfigs>> describe_configs(Requester& requester,
                                                       std::vector<ConfigResource> resources) {
  const auto brokers = brokers_for(requester, resources);
  if (!brokers) return unexpected(brokers.error());
  std::map<std::int32_t, protocol::DescribeConfigsRequest> requests;  // by broker
  for (const ConfigResource& resource : resources) {
    const auto broker = broker_for(resource, *brokers);
    if (!broker) return unexpected(broker.error());
    protocol::DescribeConfigsRequest& request = requests[*broker];
    request.include_synonyms = true;
    auto& wanted = request.resources.emplace_back();
    wanted.resource_type = type_of(resource);
    wanted.resource_name = resource.name;
    wanted.configuration_keys.reset();
  }
  std::vector<Pending<protocol::DescribeConfigsResponse>> responses;
  for (auto& [broker, request] : requests) {
    responses.push_back(
        broker < 0 ? requester.to_any<protocol::DescribeConfigsResponse>(std::move(request))
                   : requester.to_node<protocol::DescribeConfigsResponse>(broker, std::move(request)));
  }
  std::map<std::pair<std::int8_t, std::string>, std::vector<ConfigEntry>> found;
  for (auto& pending : responses) {
    auto response = pending.get();
    if (!response) return unexpected(std::move(response.error()));
    for (auto& result : response->results) {
      if (result.error_code != 0) {
        BackendError error = error_of(result.error_code, result.error_message);
        const ConfigResource deleted{.name = result.resource_name, .may_be_deleted = true};
        if (!is(error, ErrorCode::kUnknownTopicOrPartition) || std::ranges::count(resources, deleted) == 0)
          return unexpected(std::move(error));
      }
      auto& entries = found[{result.resource_type, result.resource_name}];
      for (auto& config : result.configs) entries.push_back(entry_of(std::move(config)));
    }
  }
  std::vector<ResourceConfigs> all;
  for (ConfigResource& resource : resources) {
    auto& entries = found[{type_of(resource), resource.name}];
    all.push_back({std::move(resource), entries});
  }
  return all;
}

Outcome<Done> alter_configs(Requester& requester, const ConfigResource& resource,
                            const std::vector<ConfigChange>& changes, bool validate_only) {
  const auto brokers = brokers_for(requester, {resource});
  if (!brokers) return unexpected(brokers.error());
  const auto broker = broker_for(resource, *brokers);
  if (!broker) return unexpected(broker.error());
  protocol::IncrementalAlterConfigsRequest request;
  request.validate_only = validate_only;
  auto& wanted = request.resources.emplace_back();
  wanted.resource_type = type_of(resource);
  wanted.resource_name = resource.name;
  for (const ConfigChange& change : changes) {
    auto& config = wanted.configs.emplace_back();
    config.name = change.name;
    config.config_operation = change.value ? kSet : kDelete;
    config.value = change.value;
  }
  using Response = protocol::IncrementalAlterConfigsResponse;
  const auto response = (*broker < 0 ? requester.to_controller<Response>(std::move(request))
                                     : requester.to_node<Response>(*broker, std::move(request)))
                            .get();
  if (!response) return unexpected(response.error());
  for (const auto& result : response->responses)
    if (result.error_code != 0) return refuse(result.error_code, result.error_message);
  if (validate_only) return Done{};
  await_change(requester, std::chrono::seconds(1), [&](Requester& at) -> Outcome<bool> {
    const auto found = describe_configs(at, {resource});
    if (!found) return unexpected(found.error());
    return std::ranges::all_of(changes, [&](const auto& change) { return shows(found->front(), change); });
  });
  return Done{};
}

}  // namespace barnabas::admin::cluster
