#include "broker/handlers/share/apis.h"

#include "broker/handlers/share/share_acknowledgements.h"
#include "broker/refuse_request.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;
using protocol::ShareAcknowledgeRequest;
using protocol::ShareAcknowledgeResponse;

ShareAcknowledgeResponse response_of(const ShareService& service, const dispatch::ClientConnection& client,
                                     const std::string& group_id, AcknowledgeResults&& results) {
  ShareAcknowledgeResponse response;
  response.acquisition_lock_timeout_ms =
      service.partitions.environment().config_of(group_id).record_lock_duration_ms;
  for (auto& [id, result] : results) {
    if (response.responses.empty() || response.responses.back().topic_id != id.first) {
      response.responses.emplace_back().topic_id = id.first;
    }
    auto& data = response.responses.back().partitions.emplace_back();
    data.partition_index = id.second;
    take_error(data, result);
    tell_leader(data, response.node_endpoints, service, client, id.first, result.error);
  }
  return response;
}

}  // namespace

void handle_share_acknowledge(const dispatch::RequestContext& context, ShareService& service,
                              ShareAcknowledgeRequest&& request,
                              dispatch::Reply<ShareAcknowledgeResponse> reply) {
  Acknowledgements acknowledgements(context);
  ErrorCode error = check_share_member(service, acknowledgements.access, request);
  if (error == ErrorCode::kNone)
    error = service.sessions.acknowledge(*request.group_id, *request.member_id, request.share_session_epoch);
  if (error != ErrorCode::kNone) return refuse_request(reply, error);
  take_acknowledgements(acknowledgements, request, context.api_version);
  const bool is_final = request.share_session_epoch == share::kFinalShareEpoch;
  acknowledge_all(service, std::move(acknowledgements),
                  [&service, client = context.client, group_id = std::move(*request.group_id),
                   member_id = std::move(*request.member_id), is_final,
                   reply = std::move(reply)](AcknowledgeResults results) mutable {
                    if (is_final) service.end_session(group_id, member_id);
                    reply.send(response_of(service, *client, group_id, std::move(results)));
                  });
}

}  // namespace barnabas::broker
