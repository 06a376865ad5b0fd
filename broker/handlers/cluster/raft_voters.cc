#include "broker/handlers/cluster/apis.h"

#include <utility>

#include "protocol/error_code.h"

namespace barnabas::broker {
namespace {

using controller::ApiError;
using protocol::ErrorCode;

// Why the request does not name a voter of this cluster.
template <class Request>
ApiError voter_refusal(const AdminService& service, const Request& request) {
  if (request.cluster_id && *request.cluster_id != service.metadata.get()->cluster_id())
    return ApiError(ErrorCode::kInconsistentClusterId);
  if (request.voter_id < 0 || request.voter_directory_id.is_zero())
    return {ErrorCode::kInvalidRequest, "A voter has a node id and the id of its metadata directory."};
  return {};
}

template <class Response>
void answer_voter_change(dispatch::Reply<Response>& reply, const ApiError& error) {
  Response response;
  // Clients look for the leader of the quorum after this error.
  const bool is_elsewhere = error.code == ErrorCode::kNotController;
  response.error_code = protocol::wire(is_elsewhere ? ErrorCode::kNotLeaderOrFollower : error.code);
  response.error_message = error.nullable_message();
  reply.send(response);
}

}  // namespace

void handle_add_raft_voter(const dispatch::RequestContext&, const AdminService& service,
                           protocol::AddRaftVoterRequest&& request,
                           dispatch::Reply<protocol::AddRaftVoterResponse> reply) {
  if (const ApiError error = voter_refusal(service, request); !error.ok())
    return answer_voter_change(reply, error);
  controller::Voter voter;
  voter.key = {request.voter_id, request.voter_directory_id};
  for (auto& listener : request.listeners) {
    auto& endpoint = voter.endpoints.emplace_back();
    endpoint.listener = std::move(listener.name);
    endpoint.host = std::move(listener.host);
    endpoint.port = listener.port;
  }
  service.controller.add_voter(
      std::move(voter), request.ack_when_committed,
      [reply = std::move(reply)](const ApiError& error) mutable { answer_voter_change(reply, error); });
}

void handle_remove_raft_voter(const dispatch::RequestContext&, const AdminService& service,
                              protocol::RemoveRaftVoterRequest&& request,
                              dispatch::Reply<protocol::RemoveRaftVoterResponse> reply) {
  if (const ApiError error = voter_refusal(service, request); !error.ok())
    return answer_voter_change(reply, error);
  service.controller.remove_voter(
      {request.voter_id, request.voter_directory_id},
      [reply = std::move(reply)](const ApiError& error) mutable { answer_voter_change(reply, error); });
}

}  // namespace barnabas::broker
