#include "broker/handlers/groups/apis.h"

#include "broker/access.h"
#include "broker/refuse_request.h"

namespace barnabas::broker {

void handle_heartbeat(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                      protocol::HeartbeatRequest&& request,
                      dispatch::Reply<protocol::HeartbeatResponse> reply) {
  if (!Access(context).allows_group(Operation::kRead, request.group_id))
    return refuse_request(reply, protocol::ErrorCode::kGroupAuthorizationFailed);
  groups::HeartbeatCommand command;
  command.group_id = std::move(request.group_id);
  command.generation_id = request.generation_id;
  command.member_id = std::move(request.member_id);
  command.instance_id = std::move(request.group_instance_id);
  auto answer = [client = context.client, group = command.instance_id ? command.group_id : "",
                 instance_id = command.instance_id,
                 reply = std::move(reply)](protocol::ErrorCode&& error) mutable {
    if (error == protocol::ErrorCode::kFencedInstanceId && instance_id)
      client->note({.kind = ClientEvent::Kind::kRefusedMember,
                    .subject = std::move(group),
                    .detail = std::move(*instance_id),
                    .number = protocol::wire(error)});
    protocol::HeartbeatResponse response;
    response.error_code = static_cast<std::int16_t>(error);
    reply.send(response);
  };
  groups.heartbeat(std::move(command), std::move(answer));
}

}  // namespace barnabas::broker
