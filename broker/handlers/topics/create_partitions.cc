#include "broker/handlers/topics/apis.h"

#include <map>
#include <string>

#include "broker/access.h"
#include "broker/handlers/topics/partition_quota.h"
#include "controller/commands.h"

namespace barnabas::broker {
namespace {

using controller::ApiError;
using controller::NamedResult;
using protocol::CreatePartitionsRequest;
using protocol::CreatePartitionsResponse;
using protocol::ErrorCode;

constexpr std::int16_t kFirstVersionWithGrowthQuota = 3;

void add_result(CreatePartitionsResponse& response, const std::string& name, const ApiError& error) {
  auto& result = response.results.emplace_back();
  result.name = name;
  result.error_code = static_cast<std::int16_t>(error.code);
  result.error_message = error.nullable_message();
}

controller::GrowTopic to_command(CreatePartitionsRequest::CreatePartitionsTopic&& topic) {
  controller::GrowTopic wanted;
  wanted.name = std::move(topic.name);
  wanted.partitions = topic.count;
  if (topic.assignments) {
    wanted.assignments.emplace();
    for (auto& assignment : *topic.assignments)
      wanted.assignments->push_back(std::move(assignment.broker_ids));
  }
  return wanted;
}

}  // namespace

void handle_create_partitions(const dispatch::RequestContext& context, const AdminService& service,
                              CreatePartitionsRequest&& request,
                              dispatch::Reply<CreatePartitionsResponse> reply) {
  const Access access(context);
  std::map<std::string, int> times;
  for (const auto& topic : request.topics) ++times[topic.name];
  controller::CreatePartitionsCommand command;
  command.validate_only = request.validate_only;
  CreatePartitionsResponse response;
  const auto image = service.metadata.get();
  PartitionQuota quota(context, kFirstVersionWithGrowthQuota);
  for (auto& topic : request.topics) {
    int& named = times[topic.name];
    const auto known = image->topic(topic.name);
    if (named == 1 && !access.allows_topic(Operation::kAlter, topic.name)) {
      add_result(response, topic.name, ApiError(ErrorCode::kTopicAuthorizationFailed));
    } else if (named == 1 && known && !quota.permits(topic.count - known->partition_count())) {
      add_result(response, topic.name, PartitionQuota::error());
    } else if (named == 1) {
      command.topics.push_back(to_command(std::move(topic)));
    } else if (named > 1) {
      named = 0;  // one result for all entries with this name
      add_result(response, topic.name, {ErrorCode::kInvalidRequest, "Duplicate topic name."});
    }
  }
  response.throttle_time_ms = quota.throttle_time_ms();
  if (command.topics.empty()) return reply.send(response);
  service.controller.create_partitions(
      std::move(command),
      [response = std::move(response), reply = std::move(reply)](std::vector<NamedResult> results) mutable {
        for (const NamedResult& result : results) add_result(response, result.name, result.error);
        reply.send(response);
      });
}

}  // namespace barnabas::broker
