#include "broker/handlers/share/apis.h"

#include "broker/access.h"
#include "broker/handlers/groups/group_messages.h"
#include "protocol/error_code.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;
using protocol::ShareGroupDescribeRequest;
using protocol::ShareGroupDescribeResponse;
using protocol::ShareGroupHeartbeatRequest;
using protocol::ShareGroupHeartbeatResponse;

constexpr std::string_view kShareVersionFeature = "share.version";

ShareGroupDescribeResponse::DescribedGroup described(groups::share::Description& group, const Access& access,
                                                     bool with_operations) {
  hide_members(group, access);
  auto out = described_group<ShareGroupDescribeResponse>(group, access, with_operations);
  out.assignor_name = std::move(group.assignor);
  for (auto& member : group.members) take_subscriber(out.members.emplace_back(), member);
  return out;
}

}  // namespace

bool serves_share_groups(const MetadataCache& metadata) {
  return metadata.get()->feature(kShareVersionFeature) >= 1;
}

void handle_share_group_heartbeat(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                                  const MetadataCache& metadata, ShareGroupHeartbeatRequest&& request,
                                  dispatch::Reply<ShareGroupHeartbeatResponse> reply) {
  if (!serves_share_groups(metadata)) {
    groups::share::HeartbeatReply refused(ErrorCode::kUnsupportedVersion, "");
    return reply.send(heartbeat_response<ShareGroupHeartbeatResponse>(refused));
  }
  const Access access(context);
  if (const ErrorCode refused =
          subscription_refusal(access, request.group_id, request.subscribed_topic_names);
      refused != ErrorCode::kNone)
    return refuse_request(reply, refused);
  auto command = heartbeat_command<groups::share::HeartbeatCommand>(context, request);
  command.topics = std::move(request.subscribed_topic_names);
  groups.share_heartbeat(std::move(command),
                         [reply = std::move(reply)](groups::share::HeartbeatReply&& told) mutable {
                           reply.send(heartbeat_response<ShareGroupHeartbeatResponse>(told));
                         });
}

void handle_share_group_describe(const dispatch::RequestContext& context, groups::GroupCoordinator& groups,
                                 const MetadataCache& metadata, ShareGroupDescribeRequest&& request,
                                 dispatch::Reply<ShareGroupDescribeResponse> reply) {
  const auto convert = [with_operations = request.include_authorized_operations](auto& group,
                                                                                 const Access& access) {
    return described(group, access, with_operations);
  };
  send_descriptions(Access(context), groups, &groups::GroupCoordinator::describe_shares,
                    serves_share_groups(metadata), std::move(request.group_ids), std::move(reply), convert);
}

}  // namespace barnabas::broker
