#include "broker/handlers/groups/apis.h"

#include "broker/access.h"
#include "common/strings/text.h"

namespace barnabas::broker {
namespace {

using protocol::JoinGroupRequest;
using protocol::JoinGroupResponse;

constexpr std::int16_t kFirstVersionWithKnownMemberIds = 4;
constexpr std::int16_t kFirstVersionWithNullProtocol = 7;
constexpr std::int16_t kFirstVersionThatSkipsAssignments = 9;

groups::JoinCommand command_of(const dispatch::RequestContext& context, JoinGroupRequest&& request) {
  groups::JoinCommand command;
  command.group_id = std::move(request.group_id);
  command.member_id = std::move(request.member_id);
  command.instance_id = std::move(request.group_instance_id);
  command.client_id = context.client_id_or_empty();
  command.client_host = context.client_host();
  command.protocol_type = std::move(request.protocol_type);
  for (auto& protocol : request.protocols) {
    command.protocols.push_back({std::move(protocol.name), std::move(protocol.metadata)});
  }
  command.session_timeout_ms = request.session_timeout_ms;
  // Version 0 has only the session timeout.
  command.rebalance_timeout_ms =
      context.api_version == 0 ? request.session_timeout_ms : request.rebalance_timeout_ms;
  command.reason = request.reason.value_or("not provided");
  command.needs_known_member_id = context.api_version >= kFirstVersionWithKnownMemberIds;
  command.can_skip_assignment = context.api_version >= kFirstVersionThatSkipsAssignments;
  return command;
}

// The settings for which a group can refuse a member, for the doctor.
class JoinSettings {
 public:
  explicit JoinSettings(const groups::JoinCommand& command)
      : instance_id_(command.instance_id.value_or("")), session_timeout_ms_(command.session_timeout_ms) {
    for (const auto& offered : command.protocols)
      if (protocols_.size() < ClientEvents::kMaxTextBytes)
        protocols_ += concat(protocols_.empty() ? "" : ", ", offered.name);
  }

  std::optional<std::string> refused_by(protocol::ErrorCode error) const {
    using enum protocol::ErrorCode;
    if (error == kInconsistentGroupProtocol) return protocols_;
    if (error == kFencedInstanceId) return instance_id_;
    if (error == kInvalidSessionTimeout) return concat(session_timeout_ms_);
    return std::nullopt;
  }

 private:
  std::string protocols_, instance_id_;
  std::int32_t session_timeout_ms_;
};

JoinGroupResponse response_of(groups::JoinReply&& joined, std::int16_t version) {
  JoinGroupResponse response;
  response.error_code = static_cast<std::int16_t>(joined.error);
  response.generation_id = joined.generation_id;
  response.protocol_type = std::move(joined.protocol_type);
  response.protocol_name = std::move(joined.protocol_name);
  if (!response.protocol_name && version < kFirstVersionWithNullProtocol) response.protocol_name = "";
  response.leader = std::move(joined.leader);
  response.skip_assignment = joined.skip_assignment;
  response.member_id = std::move(joined.member_id);
  response.members.reserve(joined.members.size());
  for (auto& member : joined.members) {
    auto& out = response.members.emplace_back();
    out.member_id = std::move(member.member_id);
    out.group_instance_id = std::move(member.instance_id);
    out.metadata = std::move(member.metadata);
  }
  return response;
}

}  // namespace

void handle_join_group(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                       JoinGroupRequest&& request, dispatch::Reply<JoinGroupResponse> reply) {
  if (!Access(context).allows_group(Operation::kRead, request.group_id)) {
    groups::JoinReply refused{.error = protocol::ErrorCode::kGroupAuthorizationFailed};
    return reply.send(response_of(std::move(refused), context.api_version));
  }
  groups::JoinCommand command = command_of(context, std::move(request));
  auto answer = [client = context.client, group = command.group_id, settings = JoinSettings(command),
                 reply = std::move(reply)](groups::JoinReply&& joined) mutable {
    if (auto setting = settings.refused_by(joined.error))
      client->note({.kind = ClientEvent::Kind::kRefusedMember,
                    .subject = std::move(group),
                    .detail = std::move(*setting),
                    .number = protocol::wire(joined.error)});
    reply.send(response_of(std::move(joined), reply.version()));
  };
  groups.join(std::move(command), std::move(answer));
}

}  // namespace barnabas::broker
