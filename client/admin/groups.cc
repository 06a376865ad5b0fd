#include "client/admin/groups.h"

#include <algorithm>

#include "client/admin/first_error.h"
#include "client/admin/gathering.h"
#include "protocol/messages/consumer_group_describe_request.h"
#include "protocol/messages/consumer_group_describe_response.h"
#include "protocol/messages/consumer_protocol_assignment.h"
#include "protocol/messages/consumer_protocol_subscription.h"
#include "protocol/messages/delete_groups_request.h"
#include "protocol/messages/delete_groups_response.h"
#include "protocol/messages/describe_groups_request.h"
#include "protocol/messages/describe_groups_response.h"
#include "protocol/messages/leave_group_request.h"
#include "protocol/messages/leave_group_response.h"
#include "protocol/messages/list_groups_request.h"
#include "protocol/messages/list_groups_response.h"
#include "protocol/messages/share_group_describe_request.h"
#include "protocol/messages/share_group_describe_response.h"
#include "protocol/messages/streams_group_describe_request.h"

namespace barnabas::client {
namespace {

template <class Assignment>
std::vector<TopicPartition> partitions_in(const Assignment& assignment) {
  std::vector<TopicPartition> all;
  for (const auto& topic : assignment.topic_partitions)
    for (const std::int32_t number : topic.partitions) all.push_back({topic.topic_name, number});
  std::ranges::sort(all);
  return all;
}

// Empty if the metadata has another format. Every version begins with the fields of the first.
std::vector<std::string> topics_in(ByteView member_metadata) {
  protocol::Reader reader(member_metadata);
  protocol::ConsumerProtocolSubscription decoded;
  if (reader.int16() < 0 || reader.failed() || !decoded.decode(reader, 0)) return {};
  return std::move(decoded.topics);
}

Group group_of(const protocol::DescribeGroupsResponse::DescribedGroup& group) {
  Group found{group.group_id, group.group_state, "classic", group.protocol_type, group.protocol_data};
  for (const auto& member : group.members) {
    found.members.push_back(
        {member.member_id, member.group_instance_id, member.client_id, member.client_host});
    if (group.protocol_type != "consumer") continue;
    found.members.back().assignment = assigned_partitions(member.member_assignment);
    found.members.back().topics = topics_in(member.member_metadata);
  }
  return found;
}

Group group_of(const protocol::ConsumerGroupDescribeResponse::DescribedGroup& group) {
  Group found{group.group_id,    group.group_state,     "consumer", "consumer", group.assignor_name, -1, {},
              group.group_epoch, group.assignment_epoch};
  for (const auto& member : group.members)
    found.members.push_back({member.member_id, member.instance_id, member.client_id, member.client_host,
                             partitions_in(member.assignment), partitions_in(member.target_assignment),
                             member.member_epoch,
                             member.member_type < 0 ? std::nullopt : std::optional(member.member_type == 1),
                             member.subscribed_topic_names});
  return found;
}

Group group_of(const protocol::ShareGroupDescribeResponse::DescribedGroup& group) {
  Group found{group.group_id,    group.group_state,     "share", "share", "", -1, {},
              group.group_epoch, group.assignment_epoch};
  for (const auto& member : group.members)
    found.members.push_back({member.member_id, std::nullopt, member.client_id, member.client_host,
                             partitions_in(member.assignment), std::nullopt, member.member_epoch,
                             std::nullopt, member.subscribed_topic_names});
  return found;
}

template <class Response, class Request>
AdminCall<Described<Group>> groups_call(std::string_view name, const Destination& coordinator,
                                        Request request) {
  const auto read = [coordinator](const Response& response) -> Result<Described<Group>, Error> {
    Described<Group> all;
    for (const auto& group : response.groups)
      if (auto& added = all.emplace_back(outcome_of(group, group_of(group))))
        added->coordinator = node_of(coordinator);
    return all;
  };
  return admin_call<Response>(name, coordinator, std::move(request), read);
}

void gather_groups(const std::vector<Node>& brokers, const protocol::ListGroupsRequest& request,
                   const Admin& admin, Callback<std::vector<GroupListing>> done) {
  using Groups = std::vector<GroupListing>;
  const auto all =
      std::make_shared<Gathering<Groups>>([done = std::move(done)](Result<Groups, Error> groups) mutable {
        if (groups) std::ranges::sort(*groups, {}, &GroupListing::id);
        done(std::move(groups));
      });
  for (const Node& broker : brokers) {
    const auto listed = [all, id = broker.id](Result<protocol::ListGroupsResponse, Error> response) {
      if (!response) return all->fail(std::move(response.error()));
      if (response->error_code != 0) return all->fail(refusal(response->error_code).error());
      all->add([&](Groups& groups) {
        for (auto& group : response->groups) {
          // Brokers differ in the case of the first letter.
          if (!group.group_type.empty() && group.group_type[0] >= 'a') group.group_type[0] -= 'a' - 'A';
          groups.push_back({std::move(group.group_id), std::move(group.protocol_type),
                            std::move(group.group_state), std::move(group.group_type), id});
        }
      });
    };
    admin.ask<protocol::ListGroupsResponse>(node(broker.id), request, listed);
  }
}

}  // namespace

AdminCall<std::vector<GroupListing>> list_groups(std::vector<Node> brokers,
                                                 const std::vector<std::string>& states,
                                                 const std::vector<std::string>& types) {
  protocol::ListGroupsRequest request;
  request.states_filter = states;
  request.types_filter = types;
  return {"listGroups", std::bind_front(gather_groups, std::move(brokers), std::move(request))};
}

AdminCall<Described<Group>> describe_classic_groups(Destination coordinator, std::vector<std::string> ids) {
  protocol::DescribeGroupsRequest request;
  request.groups = std::move(ids);
  return groups_call<protocol::DescribeGroupsResponse>("describeConsumerGroups", coordinator,
                                                       std::move(request));
}

AdminCall<Described<Group>> describe_consumer_groups(Destination coordinator, std::vector<std::string> ids) {
  protocol::ConsumerGroupDescribeRequest request;
  request.group_ids = std::move(ids);
  return groups_call<protocol::ConsumerGroupDescribeResponse>("describeConsumerGroups", coordinator,
                                                              std::move(request));
}

AdminCall<Described<Group>> describe_share_groups(Destination coordinator, std::vector<std::string> ids) {
  protocol::ShareGroupDescribeRequest request;
  request.group_ids = std::move(ids);
  return groups_call<protocol::ShareGroupDescribeResponse>("describeShareGroups", coordinator,
                                                           std::move(request));
}

AdminCall<Described<StreamsGroup>> describe_streams_groups(Destination coordinator,
                                                           std::vector<std::string> ids,
                                                           bool with_description) {
  protocol::StreamsGroupDescribeRequest request;
  request.include_topology_description = with_description;
  request.group_ids = std::move(ids);
  const auto read = [](const auto& response) -> Result<Described<StreamsGroup>, Error> {
    Described<StreamsGroup> all;
    for (const StreamsGroup& group : response.groups) all.push_back(outcome_of(group, group));
    return all;
  };
  return admin_call<protocol::StreamsGroupDescribeResponse>("describeStreamsGroups", std::move(coordinator),
                                                            std::move(request), read);
}

AdminCall<void> delete_group(const Coordinator& group) {
  using Response = protocol::DeleteGroupsResponse;
  protocol::DeleteGroupsRequest request;
  request.groups_names = {group.key};
  const auto read = [](const Response& response) { return first_error_in(response.results); };
  return admin_call<Response>("deleteConsumerGroups", group, std::move(request), read);
}

AdminCall<void> leave_group(const Coordinator& group, const std::string& member) {
  using Response = protocol::LeaveGroupResponse;
  constexpr std::int16_t kLastWithOneMember = 2;
  protocol::LeaveGroupRequest request;
  request.group_id = group.key;
  request.member_id = member;
  return admin_call<Response>("leaveGroup", group, std::move(request), first_error<Response>,
                              kLastWithOneMember);
}

AdminCall<void> remove_members(const Coordinator& group, const std::vector<MemberDescription>& members) {
  protocol::LeaveGroupRequest request;
  request.group_id = group.key;
  for (const MemberDescription& member : members) {
    request.members.emplace_back().member_id = member.member_id;
    request.members.back().group_instance_id = member.instance_id;
  }
  const auto read = [](const auto& response) {
    Result<void, Error> outcome;
    response.for_each_error([&outcome](std::int16_t code) {
      if (outcome && code != 0 && code != protocol::wire(protocol::ErrorCode::kUnknownMemberId))
        outcome = refusal(code);
    });
    return outcome;
  };
  return admin_call<protocol::LeaveGroupResponse>("leaveGroup", group, std::move(request), read);
}

std::vector<TopicPartition> assigned_partitions(ByteView assignment) {
  std::vector<TopicPartition> partitions;
  protocol::Reader reader(assignment);
  const std::int16_t version = reader.int16();
  protocol::ConsumerProtocolAssignment decoded;
  // Later versions only append fields.
  if (reader.failed() || version < 0 ||
      !decoded.decode(reader, std::min(version, protocol::ConsumerProtocolAssignment::kMaxVersion)))
    return partitions;
  for (const auto& topic : decoded.assigned_partitions)
    for (const std::int32_t number : topic.partitions) partitions.push_back({topic.topic, number});
  std::ranges::sort(partitions);
  return partitions;
}

}  // namespace barnabas::client
