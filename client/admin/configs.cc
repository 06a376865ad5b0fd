#include "client/admin/configs.h"

#include "client/admin/first_error.h"
#include "common/strings/text.h"
#include "protocol/messages/describe_configs_request.h"
#include "protocol/messages/incremental_alter_configs_request.h"
#include "protocol/messages/incremental_alter_configs_response.h"
#include "protocol/messages/list_config_resources_request.h"
#include "protocol/messages/list_config_resources_response.h"

namespace barnabas::client {

std::optional<std::int32_t> ConfigResource::broker() const {
  if (type != ConfigType::kBroker && type != ConfigType::kBrokerLogger) return std::nullopt;
  return parse_number<std::int32_t>(name);
}

AdminCall<FoundConfigs> describe_configs(const std::vector<ConfigResource>& resources,
                                         const ConfigQuestion& question) {
  protocol::DescribeConfigsRequest request;
  request.include_synonyms = question.with_synonyms;
  for (const ConfigResource& resource : resources) {
    auto& wanted = request.resources.emplace_back();
    wanted.resource_type = static_cast<std::int8_t>(resource.type);
    wanted.resource_name = resource.name;
    wanted.configuration_keys = question.keys;
  }
  const auto read = [](auto& response) -> Result<FoundConfigs, Error> {
    FoundConfigs found;
    for (auto& result : response.results)
      found[{static_cast<ConfigType>(result.resource_type), result.resource_name}] =
          outcome_of(result, std::move(result.configs));
    return found;
  };
  const auto broker = resources.empty() ? std::nullopt : resources.front().broker();
  return admin_call<protocol::DescribeConfigsResponse>("describeConfigs", broker ? node(*broker) : kAnyNode,
                                                       std::move(request), read);
}

AdminCall<void> alter_configs(const ConfigResource& resource, const std::vector<ConfigChange>& changes,
                              bool validate_only, std::optional<Target> to) {
  constexpr std::int8_t kSet = 0, kDelete = 1;
  protocol::IncrementalAlterConfigsRequest request;
  request.validate_only = validate_only;
  auto& wanted = request.resources.emplace_back();
  wanted.resource_type = static_cast<std::int8_t>(resource.type);
  wanted.resource_name = resource.name;
  for (const ConfigChange& change : changes) {
    auto& config = wanted.configs.emplace_back();
    config.name = change.name;
    config.config_operation = change.value ? kSet : kDelete;
    config.value = change.value;
  }
  const auto broker = resource.broker();
  return admin_call<protocol::IncrementalAlterConfigsResponse>(
      "incrementalAlterConfigs", to.value_or(broker ? node(*broker) : kController), std::move(request),
      [](const auto& response) { return first_error_in(response.responses); });
}

AdminCall<std::set<std::string>> list_config_resources(ConfigType type) {
  protocol::ListConfigResourcesRequest request;
  request.resource_types.push_back(static_cast<std::int8_t>(type));
  const auto read = [](const auto& response) {
    std::set<std::string> names;
    for (const auto& resource : response.config_resources) names.insert(resource.resource_name);
    return outcome_of(response, std::move(names));
  };
  return admin_call<protocol::ListConfigResourcesResponse>("listConfigResources", kAnyNode,
                                                           std::move(request), read);
}

}  // namespace barnabas::client
