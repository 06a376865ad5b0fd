#include "broker/handlers/groups/apis.h"

#include <algorithm>

#include "broker/access.h"
#include "broker/handlers/groups/group_messages.h"
#include "protocol/error_code.h"

namespace barnabas::broker {
namespace {

using protocol::ConsumerGroupDescribeRequest;
using protocol::ConsumerGroupDescribeResponse;
using protocol::ConsumerGroupHeartbeatRequest;
using protocol::ConsumerGroupHeartbeatResponse;
using protocol::ErrorCode;

constexpr std::string_view kGroupVersionFeature = "group.version";
constexpr std::int16_t kFirstVersionWithClientMadeIds = 1;
constexpr std::int8_t kClassicMember = 0;
constexpr std::int8_t kConsumerMember = 1;

bool is_served(const groups::GroupCoordinator& groups, const MetadataCache& metadata) {
  return groups.settings().consumer.enabled && metadata.get()->feature(kGroupVersionFeature) >= 1;
}

groups::consumer::HeartbeatCommand command_of(const dispatch::RequestContext& context,
                                              ConsumerGroupHeartbeatRequest&& request) {
  auto command = heartbeat_command<groups::consumer::HeartbeatCommand>(context, request);
  command.instance_id = std::move(request.instance_id);
  command.rebalance_timeout_ms = request.rebalance_timeout_ms;
  command.topics = std::move(request.subscribed_topic_names);
  command.regex = std::move(request.subscribed_topic_regex);
  command.assignor = std::move(request.server_assignor);
  command.needs_member_id = context.api_version >= kFirstVersionWithClientMadeIds;
  if (!request.topic_partitions) return command;
  auto& owned = command.owned.emplace();
  for (auto& topic : *request.topic_partitions) {
    std::vector<std::int32_t>& partitions = owned[topic.topic_id];
    partitions.insert(partitions.end(), topic.partitions.begin(), topic.partitions.end());
  }
  for (auto& [topic, partitions] : owned) {
    std::sort(partitions.begin(), partitions.end());
    partitions.erase(std::unique(partitions.begin(), partitions.end()), partitions.end());
  }
  return command;
}

ConsumerGroupDescribeResponse::DescribedGroup described(groups::consumer::Description& group,
                                                        const Access& access, bool with_operations) {
  hide_members(group, access);
  auto out = described_group<ConsumerGroupDescribeResponse>(group, access, with_operations);
  out.assignor_name = std::move(group.assignor);
  for (auto& member : group.members) {
    auto& added = out.members.emplace_back();
    take_subscriber(added, member);
    added.instance_id = std::move(member.instance_id);
    added.subscribed_topic_regex = std::move(member.regex);
    take_assignment(added.target_assignment, member.target);
    added.member_type = member.is_classic ? kClassicMember : kConsumerMember;
  }
  return out;
}

}  // namespace

void handle_consumer_group_heartbeat(const dispatch::RequestContext& context,
                                     groups::GroupCoordinator& groups, const MetadataCache& metadata,
                                     ConsumerGroupHeartbeatRequest&& request,
                                     dispatch::Reply<ConsumerGroupHeartbeatResponse> reply) {
  if (!is_served(groups, metadata)) {
    groups::consumer::HeartbeatReply refused(ErrorCode::kUnsupportedVersion, "");
    return reply.send(heartbeat_response<ConsumerGroupHeartbeatResponse>(refused));
  }
  const Access access(context);
  groups::consumer::HeartbeatCommand command = command_of(context, std::move(request));
  if (const ErrorCode refused = subscription_refusal(access, command.group_id, command.topics);
      refused != ErrorCode::kNone)
    return refuse_request(reply, refused);
  if (access.is_limited()) {
    command.may_see = [access](const std::string& topic) {
      return access.allows_topic(Operation::kDescribe, topic, Audit::kAllowed);
    };
  }
  auto answer = [client = context.client, group = command.instance_id ? command.group_id : "",
                 instance_id = command.instance_id,
                 reply = std::move(reply)](groups::consumer::HeartbeatReply&& told) mutable {
    if (told.error == ErrorCode::kUnreleasedInstanceId && instance_id)
      client->note({.kind = ClientEvent::Kind::kRefusedMember,
                    .subject = std::move(group),
                    .detail = std::move(*instance_id),
                    .number = protocol::wire(told.error)});
    reply.send(heartbeat_response<ConsumerGroupHeartbeatResponse>(told));
  };
  groups.consumer_heartbeat(std::move(command), std::move(answer));
}

void handle_consumer_group_describe(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                                    const MetadataCache& metadata, ConsumerGroupDescribeRequest&& request,
                                    dispatch::Reply<ConsumerGroupDescribeResponse> reply) {
  const auto convert = [with_operations = request.include_authorized_operations](auto& group,
                                                                                 const Access& access) {
    return described(group, access, with_operations);
  };
  send_descriptions(Access(context), groups, &groups::GroupCoordinator::describe_consumers,
                    is_served(groups, metadata), std::move(request.group_ids), std::move(reply), convert);
}

}  // namespace barnabas::broker
