#include "broker/handlers/topics/apis.h"

#include <algorithm>
#include <map>
#include <string>

#include "broker/access.h"
#include "broker/configs/config_describer.h"
#include "broker/handlers/topics/partition_quota.h"
#include "controller/commands.h"
#include "controller/managers/tiered_topics.h"

namespace barnabas::broker {
namespace {

using controller::CreatedTopic;
using controller::CreateTopicsCommand;
using protocol::CreateTopicsRequest;
using protocol::CreateTopicsResponse;
using protocol::ErrorCode;

constexpr std::int16_t kFirstVersionWithConfigs = 5;
constexpr std::int16_t kFirstVersionWithQuota = 6;

// 0 for a topic that exists.
std::int64_t new_partitions(const CreateTopicsRequest::CreatableTopic& topic, const AdminService& service) {
  if (service.metadata.get()->topic(topic.name)) return 0;
  if (!topic.assignments.empty()) return static_cast<std::int64_t>(topic.assignments.size());
  return topic.num_partitions == -1 ? service.configs.layers()->integer("num.partitions")
                                    : topic.num_partitions;
}

// A restored topic can get the records of any cluster in the store, and moves the cluster's producer ids.
bool is_forbidden_restore(const CreateTopicsRequest::CreatableTopic& topic, const Access& access) {
  const auto restores = [](const auto& config) { return config.name == controller::kRestoredTopic; };
  return std::ranges::any_of(topic.configs, restores) && !access.allows_cluster(Operation::kAlter);
}

controller::CreateTopic to_command(CreateTopicsRequest::CreatableTopic&& topic, bool cap) {
  controller::CreateTopic wanted;
  wanted.cap_replication_factor = cap;
  wanted.name = std::move(topic.name);
  wanted.partitions = topic.num_partitions;
  wanted.replication_factor = topic.replication_factor;
  for (auto& assignment : topic.assignments) {
    auto& brokers = wanted.assignments.emplace_back();
    brokers.partition = assignment.partition_index;
    brokers.brokers = std::move(assignment.broker_ids);
  }
  for (auto& config : topic.configs)
    wanted.configs.emplace_back(std::move(config.name), std::move(config.value));
  return wanted;
}

void add_configs(CreateTopicsResponse::CreatableTopicResult& result, const ConfigLayers& layers,
                 const controller::ConfigMap& own) {
  result.configs.emplace();
  for (const DescribedConfig& config : describe_topic(layers, own)) {
    auto& shown = result.configs->emplace_back();
    shown.name = config.name;
    shown.value = config.value;
    shown.read_only = config.read_only;
    shown.config_source = static_cast<std::int8_t>(config.source);
    shown.is_sensitive = config.sensitive;
  }
}

void add_result(CreateTopicsResponse& response, const CreatedTopic& created, const ConfigLayers& layers,
                const Access& access, std::int16_t version) {
  auto& result = response.topics.emplace_back();
  result.name = created.name;
  result.error_code = static_cast<std::int16_t>(created.error.code);
  result.error_message = created.error.nullable_message();
  if (!created.error.ok()) return;
  result.topic_id = created.id;
  if (!access.allows_topic(Operation::kDescribeConfigs, created.name, security::Audit::kAllowed)) {
    result.topic_config_error_code = protocol::wire(ErrorCode::kTopicAuthorizationFailed);
    return;
  }
  result.num_partitions = created.partitions;
  result.replication_factor = created.replication_factor;
  if (version >= kFirstVersionWithConfigs) add_configs(result, layers, created.configs);
}

void refuse(CreateTopicsResponse& response, const std::string& name, ErrorCode error, std::string message) {
  auto& result = response.topics.emplace_back();
  result.name = name;
  result.error_code = protocol::wire(error);
  result.error_message = std::move(message);
}

}  // namespace

void handle_create_topics(const dispatch::RequestContext& context, const AdminService& service,
                          CreateTopicsRequest&& request, dispatch::Reply<CreateTopicsResponse> reply) {
  std::map<std::string, int> times;
  for (const auto& topic : request.topics) ++times[topic.name];
  const Access access(context);
  const bool may_create = access.allows_cluster(Operation::kCreate, security::Audit::kAllowed);
  const bool cap = service.configs.layers()->flag("barnabas.replication.factor.cap");
  CreateTopicsCommand command;
  command.validate_only = request.validate_only;
  CreateTopicsResponse response;
  PartitionQuota quota(context, kFirstVersionWithQuota);
  for (auto& topic : request.topics) {
    int& named = times[topic.name];
    if (named == 1 && !may_create && !access.allows_topic(Operation::kCreate, topic.name)) {
      refuse(response, topic.name, ErrorCode::kTopicAuthorizationFailed, "Authorization failed.");
    } else if (named == 1 && is_forbidden_restore(topic, access)) {
      refuse(response, topic.name, ErrorCode::kClusterAuthorizationFailed,
             "A restore needs the right Alter on the cluster.");
    } else if (named == 1 && !quota.permits(new_partitions(topic, service))) {
      CreatedTopic refused;
      refused.name = topic.name;
      refused.error = PartitionQuota::error();
      add_result(response, refused, *service.configs.layers(), access, context.api_version);
    } else if (named == 1) {
      command.topics.push_back(to_command(std::move(topic), cap));
    } else if (named > 1) {
      named = 0;  // one result for all entries with this name
      refuse(response, topic.name, ErrorCode::kInvalidRequest, "Duplicate topic name.");
    }
  }
  response.throttle_time_ms = quota.throttle_time_ms();
  if (command.topics.empty()) return reply.send(response);
  service.controller.create_topics(
      std::move(command),
      [access, layers = service.configs.layers(), response = std::move(response), reply = std::move(reply),
       version = context.api_version](std::vector<CreatedTopic> topics) mutable {
        for (const CreatedTopic& created : topics) add_result(response, created, *layers, access, version);
        reply.send(response);
      });
}

}  // namespace barnabas::broker
