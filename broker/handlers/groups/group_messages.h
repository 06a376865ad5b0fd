// What the heartbeats and descriptions of the group protocols have in common. Each protocol has its own types
// of messages, with the same names for these fields. The functions move the fields that they take, and leave
// the others to the caller.
#pragma once

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "broker/handlers/groups/group_access.h"
#include "broker/handlers/repeats.h"
#include "coordinators/groups/group_coordinator.h"

namespace barnabas::broker {

template <class Command, class Request>
Command heartbeat_command(const dispatch::RequestContext& context, Request& request) {
  Command command;
  command.group_id = std::move(request.group_id);
  command.member_id = std::move(request.member_id);
  command.member_epoch = request.member_epoch;
  command.rack_id = std::move(request.rack_id);
  command.client_id = context.client_id_or_empty();
  command.client_host = context.client_host();
  return command;
}

// Includes the assignment if it consists of partitions. A streams group assigns tasks.
template <class Response, class HeartbeatReply>
Response heartbeat_response(HeartbeatReply& told) {
  Response response;
  take_error(response, told);
  response.member_id = std::move(told.member_id);
  response.member_epoch = told.member_epoch;
  response.heartbeat_interval_ms = told.heartbeat_interval_ms;
  if constexpr (requires { response.assignment; }) {
    if (!told.assignment) return response;
    response.assignment = typename Response::Assignment();
    for (auto& [topic, partitions] : *told.assignment) {
      auto& out = response.assignment->topic_partitions.emplace_back();
      out.topic_id = topic;
      out.partitions = std::move(partitions);
    }
  }
  return response;
}

template <class Response>
typename Response::DescribedGroup described_group(groups::DescribedGroup& group, const Access& access,
                                                  bool with_operations) {
  typename Response::DescribedGroup out;
  out.group_id = std::move(group.group_id);
  take_error(out, group);
  out.group_state = std::move(group.state);
  out.group_epoch = group.epoch;
  out.assignment_epoch = group.target_epoch;
  if (with_operations && group.error == protocol::ErrorCode::kNone)
    out.authorized_operations = access.operations_on(ResourceType::kGroup, out.group_id);
  return out;
}

template <class Assignment>
void take_assignment(Assignment& out, std::vector<groups::DescribedTopic>& topics) {
  for (groups::DescribedTopic& topic : topics) {
    auto& added = out.topic_partitions.emplace_back();
    added.topic_id = topic.id;
    added.topic_name = std::move(topic.name);
    added.partitions = std::move(topic.partitions);
  }
}

template <class Member>
void take_subscriber(Member& out, groups::DescribedSubscriber& member) {
  out.member_id = std::move(member.member_id);
  out.rack_id = std::move(member.rack_id);
  out.member_epoch = member.epoch;
  out.client_id = std::move(member.client_id);
  out.client_host = std::move(member.client_host);
  out.subscribed_topic_names = std::move(member.topics);
  take_assignment(out.assignment, member.assignment);
}

template <class Description>
using GroupDescriber = void (groups::GroupCoordinator::*)(std::vector<std::string>,
                                                          groups::Answerer<std::vector<Description>>);

// Responds with `convert(description, access)` for each group. Those that the client may not describe come
// last. If the protocol is not served, each group has the error UNSUPPORTED_VERSION.
template <class Description, class Response, class Convert>
void send_descriptions(const Access& access, groups::GroupCoordinator& coordinator,
                       GroupDescriber<Description> describer, bool is_served,
                       std::vector<std::string> group_ids, dispatch::Reply<Response> reply, Convert convert) {
  std::vector<Description> refused;
  if (is_served) drop_repeats(group_ids);
  std::erase_if(group_ids, [&](const std::string& id) {
    if (is_served && (!access.is_limited() || access.allows_group(Operation::kDescribe, id))) return false;
    Description& group = refused.emplace_back();
    group.group_id = id;
    group.error =
        is_served ? protocol::ErrorCode::kGroupAuthorizationFailed : protocol::ErrorCode::kUnsupportedVersion;
    return true;
  });
  auto answer = [access, convert, refused = std::move(refused),
                 reply = std::move(reply)](std::vector<Description>&& all) mutable {
    std::ranges::move(refused, std::back_inserter(all));
    Response response;
    response.groups.reserve(all.size());
    for (Description& group : all) response.groups.push_back(convert(group, access));
    reply.send(response);
  };
  if (!is_served) return answer({});
  (coordinator.*describer)(std::move(group_ids), std::move(answer));
}

}  // namespace barnabas::broker
