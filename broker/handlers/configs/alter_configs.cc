#include "broker/handlers/configs/apis.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>

#include "broker/access.h"
#include "broker/configs/broker_loggers.h"
#include "broker/configs/config_schema.h"
#include "broker/configs/config_validation.h"
#include "broker/node_client_id.h"
#include "common/settings/config_providers.h"
#include "common/strings/text.h"
#include "controller/managers/topic_name.h"

namespace barnabas::broker {
namespace {

using controller::AlterResource;
using controller::ApiError;
using controller::ConfigChange;
using controller::ConfigOperation;
using controller::ConfigResource;
using controller::ConfigResourceType;
using protocol::ErrorCode;

constexpr std::string_view kCordonsKey = "cordoned.log.dirs";

// One resource of a request and its result.
struct Alteration {
  std::int8_t type = 0;  // as received; can be an invalid ConfigResourceType
  AlterResource wanted;
  bool has_unknown_operation = false;
  std::optional<ApiError> outcome;  // nullopt: the controller decides
};

ApiError invalid_alteration(std::string message) {
  return {ErrorCode::kInvalidRequest, std::move(message)};
}

std::optional<ApiError> as_error(ConfigVerdict verdict) {
  if (!verdict) return std::nullopt;
  return ApiError(verdict->error, std::move(verdict->message));
}

// Checks for missing values and duplicate keys. AlterConfigs also rejects a missing value; deletions need no
// value.
std::optional<ApiError> check_changes(const std::vector<ConfigChange>& changes) {
  std::string without_value;
  std::set<std::string_view> names;
  bool repeated = false;
  for (const ConfigChange& change : changes) {
    repeated |= !names.insert(change.name).second;
    if (change.operation == ConfigOperation::kDelete || change.value) continue;
    without_value += concat(without_value.empty() ? "" : ", ", change.name);
  }
  if (repeated) return invalid_alteration("Error due to duplicate config keys");
  if (!without_value.empty())
    return invalid_alteration(concat("Null value not supported for : ", without_value));
  return std::nullopt;
}

std::optional<ApiError> check_broker_name(const ConfigService& service, const std::string& name) {
  const auto id = parse_number<std::int32_t>(name);
  if (!id) return invalid_alteration(concat("The resource name is not a numeric node id: ", name));
  if (*id == service.broker_id || service.alters_every_broker) return std::nullopt;
  return invalid_alteration(concat("The request is for another broker: this one has the id ",
                                   service.broker_id, ", but received ", name));
}

std::optional<ApiError> check_broker_lists(const OptionRegistry& registry, const AlterResource& wanted) {
  for (const ConfigChange& change : wanted.changes) {
    const bool append = change.operation == ConfigOperation::kAppend;
    if (!append && change.operation != ConfigOperation::kSubtract) continue;
    const Option* option = config_option(registry, ConfigResourceType::kBroker, change.name);
    if (option == nullptr)
      return ApiError(ErrorCode::kInvalidConfig, concat("Unknown config name: ", change.name));
    if (option->type == OptionType::kList) continue;
    return ApiError(ErrorCode::kInvalidConfig, concat("The operation ", append ? "append" : "subtract",
                                                      " applies only to lists, and so not to ", change.name));
  }
  return std::nullopt;
}

// Eligible leader replicas (KIP-966) require the same value on all brokers.
std::optional<ApiError> check_min_isr(const controller::MetadataImage& image, const AlterResource& wanted) {
  if (wanted.resource.name.empty() || !image.elr_enabled()) return std::nullopt;
  const auto is_min_isr = [](const ConfigChange& change) { return change.name == "min.insync.replicas"; };
  if (std::ranges::none_of(wanted.changes, is_min_isr)) return std::nullopt;
  return ApiError(
      ErrorCode::kInvalidConfig,
      "With eligible leader replicas (ELR), min.insync.replicas cannot be changed for a single broker.");
}

bool concerns_listeners(const ConfigChange& change) {
  const std::string_view key = without_listener_prefix(change.name);
  return key.starts_with("ssl.") || key.starts_with("sasl.") || key == "listeners" ||
         key == "advertised.listeners" || key == "listener.security.protocol.map";
}

// The list that APPEND or SUBTRACT makes of the stored one, or else of this node's value.
std::string whole_list(const ConfigLayers& layers, const ConfigTexts& stored, const ConfigChange& change) {
  const bool appends = change.operation == ConfigOperation::kAppend;
  const auto held = stored.find(change.name);
  OptionList items = held != stored.end()
                         ? split(held->second, ',')
                         : std::get<OptionList>(layers.find(change.name).value_or(OptionList()));
  for (std::string& item : split(change.value.value_or(""), ',')) {
    if (!appends) std::erase(items, item);
    if (appends && std::ranges::count(items, item) == 0) items.push_back(std::move(item));
  }
  return option_text(items);
}

// The settings must fit this node's file, and it must be able to use its new listeners, certificates and
// logins. The first change of a list becomes a SET, because the controller does not know this node's value.
std::optional<ApiError> check_own_settings(const LiveConfigs& configs, AlterResource& wanted, bool replace) {
  const auto layers = configs.layers();
  const bool is_own = !wanted.resource.name.empty();
  ConfigTexts after = replace ? ConfigTexts() : is_own ? layers->own() : layers->cluster();
  controller::ConfigNames named;
  for (ConfigChange& change : wanted.changes) {
    if (change.operation == ConfigOperation::kDelete) {
      after.erase(change.name);
      continue;
    }
    std::string value = change.operation == ConfigOperation::kSet ? change.value.value_or("")
                                                                  : whole_list(*layers, after, change);
    if (is_own && !after.contains(change.name))
      change = ConfigChange(change.name, ConfigOperation::kSet, value);
    named.insert(change.name);
    after[change.name] = std::move(value);
  }
  if (is_own && std::ranges::any_of(wanted.changes, concerns_listeners)) {
    if (std::string reason = configs.objection(after); !reason.empty())
      return invalid_alteration(std::move(reason));
  }
  ApiError error = check_on_node(configs, wanted.resource, after, named);
  return error.ok() ? std::nullopt : std::optional(std::move(error));
}

// For a change that no broker has checked, this controller's file stands in for the broker's. Otherwise a
// value could be stored that locks all clients out, or with which the broker cannot start.
std::optional<ApiError> check_for_broker(const ConfigService& service, AlterResource wanted, bool replace) {
  if (wanted.resource.name.empty()) return check_own_settings(service.configs, wanted, replace);
  std::erase_if(wanted.changes, [](const ConfigChange& change) { return change.name == kCordonsKey; });
  auto stored = std::make_shared<ConfigTexts>(*service.metadata.get()->configs(wanted.resource));
  // Without the stored sizes of thread pools, so that each of them can be deleted here.
  std::erase_if(*stored, [](const auto& one) {
    return one.first.contains("threads") || one.first == "num.replica.fetchers" || has_reference(one.second);
  });
  const auto layers = service.configs.layers();
  LiveConfigs stand_in(layers->registry(), layers->fixed(), service.configs.providers());
  stand_in.set_dynamic(layers->cluster_values(), std::move(stored));
  return check_own_settings(stand_in, wanted, replace);
}

// A controller does not know a broker's paths. So a client that asks it directly can only lift cordons.
std::optional<ApiError> check_cordons(const ConfigService& service, const AlterResource& wanted) {
  const auto change = std::ranges::find(wanted.changes, kCordonsKey, &ConfigChange::name);
  if (wanted.resource.type != ConfigResourceType::kBroker || change == wanted.changes.end() ||
      parse_number<std::int32_t>(wanted.resource.name).value_or(service.broker_id) == service.broker_id ||
      (change->operation != ConfigOperation::kSet && change->operation != ConfigOperation::kAppend))
    return std::nullopt;
  const OptionList now =
      split(service.metadata.get()->config(wanted.resource, kCordonsKey).value_or(""), ',');
  if (std::ranges::all_of(split(change->value.value_or(""), ','),
                          [&](const std::string& path) { return std::ranges::count(now, path) > 0; }))
    return std::nullopt;
  return ApiError(
      ErrorCode::kInvalidConfig,
      "A controller can only remove entries from cordoned.log.dirs. Send additions to the broker.");
}

std::optional<ApiError> check_broker(const ConfigService& service, AlterResource& wanted, bool replace,
                                     bool is_checked) {
  if (!wanted.resource.name.empty()) {
    if (auto error = check_broker_name(service, wanted.resource.name)) return error;
  }
  if (auto error = check_broker_lists(service.configs.layers()->registry(), wanted)) return error;
  if (auto error = check_min_isr(*service.metadata.get(), wanted)) return error;
  // As in Kafka, the broker that gets a cluster-wide change checks it for all brokers.
  const bool concerns_node = wanted.resource.name.empty()
                                 ? !service.alters_every_broker
                                 : parse_number<std::int32_t>(wanted.resource.name) == service.broker_id;
  if (concerns_node) return check_own_settings(service.configs, wanted, replace);
  return is_checked ? std::nullopt : check_for_broker(service, wanted, replace);
}

// Log levels are changed on this broker, without the controller.
ApiError alter_loggers(const ConfigService& service, const AlterResource& wanted, bool validate_only) {
  const auto id = parse_number<std::int32_t>(wanted.resource.name);
  if (!id)
    return invalid_alteration(concat("The resource name is not a numeric node id: ", wanted.resource.name));
  if (*id != service.broker_id) {
    return invalid_alteration(concat("The request is for another node: this one has the id ",
                                     service.broker_id, ", but received ", wanted.resource.name));
  }
  for (const ConfigChange& change : wanted.changes) {
    if (auto error = as_error(check_logger_change(change))) return *error;
  }
  if (validate_only) return {};
  for (const ConfigChange& change : wanted.changes) apply_logger_change(change);
  return {};
}

std::optional<ApiError> check_topic(const std::string& name) {
  if (name.empty()) return invalid_alteration("A topic resource needs a name.");
  std::string reason = controller::invalid_topic_name_reason(name);
  if (reason.empty()) return std::nullopt;
  return ApiError(ErrorCode::kInvalidTopicException, std::move(reason));
}

// These settings name super users and demand logins, so they need the same right as ACLs.
bool changes_access(const ConfigService& service, const AlterResource& wanted, bool replace) {
  const auto is_guard = [](const std::string& key) { return key.starts_with("barnabas.redpanda."); };
  if (wanted.resource.type != ConfigResourceType::kBroker) return false;
  const auto stored = service.metadata.get()->configs(wanted.resource);
  return std::ranges::any_of(wanted.changes, is_guard, &ConfigChange::name) ||
         (replace && std::ranges::any_of(*stored, [&](const auto& one) { return is_guard(one.first); }));
}

// The error if the client may not change the resource's configuration.
std::optional<ApiError> check_rights(const Access& access, const Alteration& alteration) {
  const std::string& name = alteration.wanted.resource.name;
  constexpr auto kOperation = Operation::kAlterConfigs;
  switch (static_cast<ConfigResourceType>(alteration.type)) {
    case ConfigResourceType::kTopic:
      if (access.allows_topic(kOperation, name)) return std::nullopt;
      return ApiError(ErrorCode::kTopicAuthorizationFailed);
    case ConfigResourceType::kGroup:
      if (access.allows_group(kOperation, name)) return std::nullopt;
      return ApiError(ErrorCode::kGroupAuthorizationFailed);
    default:
      if (access.allows_cluster(kOperation)) return std::nullopt;
      return ApiError(ErrorCode::kClusterAuthorizationFailed);
  }
}

// Returns the result if this broker can determine it, or nullopt if the controller must decide.
std::optional<ApiError> check_here(const ConfigService& service, Alteration& alteration, bool replace,
                                   bool validate_only, bool is_checked) {
  if (alteration.has_unknown_operation) return ApiError(ErrorCode::kUnknownServerError, "");
  AlterResource& wanted = alteration.wanted;
  if (auto error = check_changes(wanted.changes)) return error;
  switch (static_cast<ConfigResourceType>(alteration.type)) {
    case ConfigResourceType::kTopic:
      return check_topic(wanted.resource.name);
    case ConfigResourceType::kBroker:
      return check_broker(service, wanted, replace, is_checked);
    case ConfigResourceType::kBrokerLogger:
      if (replace) break;
      return alter_loggers(service, wanted, validate_only);
    case ConfigResourceType::kClientMetrics:
      if (wanted.resource.name.empty()) return invalid_alteration("A subscription needs a name");
      return std::nullopt;
    case ConfigResourceType::kGroup:
      return std::nullopt;
    case ConfigResourceType::kUnknown:
      break;
  }
  return invalid_alteration(concat("Unknown resource type ", static_cast<int>(alteration.type)));
}

void refuse_repeated(std::vector<Alteration>& alterations) {
  std::map<std::pair<std::int8_t, std::string_view>, int> times;
  for (const Alteration& alteration : alterations)
    ++times[{alteration.type, alteration.wanted.resource.name}];
  for (Alteration& alteration : alterations) {
    if (times[{alteration.type, alteration.wanted.resource.name}] == 1) continue;
    alteration.outcome = invalid_alteration("The request names this resource twice.");
  }
}

template <class Response>
Response build_response(const std::vector<Alteration>& alterations) {
  Response response;
  for (const Alteration& alteration : alterations) {
    auto& result = response.responses.emplace_back();
    result.resource_type = alteration.type;
    result.resource_name = alteration.wanted.resource.name;
    result.error_code = static_cast<std::int16_t>(alteration.outcome->code);
    result.error_message = alteration.outcome->nullable_message();
    if (alteration.outcome->code == ErrorCode::kUnknownServerError) result.error_message.reset();
  }
  return response;
}

// Assigns the controller's results, in order, to the alterations without a result.
void take_outcomes(std::vector<Alteration>& alterations, std::vector<controller::AlteredResource>&& altered) {
  auto next = altered.begin();
  for (Alteration& alteration : alterations) {
    if (alteration.outcome) continue;
    alteration.outcome =
        next != altered.end() ? std::move((next++)->error) : ApiError(ErrorCode::kUnknownServerError, "");
  }
}

template <class Response>
void alter(const dispatch::RequestContext& context, const ConfigService& service,
           std::vector<Alteration> alterations, bool replace, bool validate_only,
           dispatch::Reply<Response> reply) {
  const Access access(context);
  const bool is_forwarded =
      context.client->is_forwarded || purpose_in(context.client_id_or_empty()) == "changes";
  refuse_repeated(alterations);
  controller::AlterConfigsCommand command;
  command.replace = replace;
  command.validate_only = validate_only;
  for (Alteration& alteration : alterations) {
    if (!alteration.outcome) alteration.outcome = check_rights(access, alteration);
    if (!alteration.outcome && changes_access(service, alteration.wanted, replace) &&
        !access.allows_cluster(Operation::kAlter))
      alteration.outcome = ApiError(ErrorCode::kClusterAuthorizationFailed);
    if (!alteration.outcome)
      alteration.outcome = check_here(service, alteration, replace, validate_only, is_forwarded);
    if (!alteration.outcome && !is_forwarded) alteration.outcome = check_cordons(service, alteration.wanted);
    if (!alteration.outcome) command.resources.push_back(alteration.wanted);
  }
  if (command.resources.empty()) {
    reply.send(build_response<Response>(alterations));
    return;
  }
  service.alter(*context.client, std::move(command),
                [alterations = std::move(alterations),
                 reply = std::move(reply)](std::vector<controller::AlteredResource> altered) mutable {
                  take_outcomes(alterations, std::move(altered));
                  reply.send(build_response<Response>(alterations));
                });
}

template <class Resource>
Alteration begin_alteration(const Resource& resource) {
  Alteration alteration;
  alteration.type = resource.resource_type;
  alteration.wanted.resource =
      ConfigResource(static_cast<ConfigResourceType>(resource.resource_type), resource.resource_name);
  return alteration;
}

}  // namespace

void handle_alter_configs(const dispatch::RequestContext& context, const ConfigService& service,
                          protocol::AlterConfigsRequest&& request,
                          dispatch::Reply<protocol::AlterConfigsResponse> reply) {
  std::vector<Alteration> alterations;
  for (auto& resource : request.resources) {
    Alteration& alteration = alterations.emplace_back(begin_alteration(resource));
    for (auto& config : resource.configs) {
      alteration.wanted.changes.emplace_back(std::move(config.name), ConfigOperation::kSet,
                                             std::move(config.value));
    }
  }
  alter(context, service, std::move(alterations), true, request.validate_only, std::move(reply));
}

void handle_incremental_alter_configs(const dispatch::RequestContext& context, const ConfigService& service,
                                      protocol::IncrementalAlterConfigsRequest&& request,
                                      dispatch::Reply<protocol::IncrementalAlterConfigsResponse> reply) {
  constexpr std::int8_t kLastOperation = static_cast<std::int8_t>(ConfigOperation::kSubtract);
  std::vector<Alteration> alterations;
  for (auto& resource : request.resources) {
    Alteration& alteration = alterations.emplace_back(begin_alteration(resource));
    for (auto& config : resource.configs) {
      alteration.has_unknown_operation |=
          config.config_operation < 0 || config.config_operation > kLastOperation;
      alteration.wanted.changes.emplace_back(std::move(config.name),
                                             static_cast<ConfigOperation>(config.config_operation),
                                             std::move(config.value));
    }
  }
  alter(context, service, std::move(alterations), false, request.validate_only, std::move(reply));
}

}  // namespace barnabas::broker
