#include "broker/controller_apis/apis.h"

#include <utility>

#include "common/logging.h"
#include "common/once_a_second.h"
#include "common/topic_partition.h"
#include "controller/moved_nodes.h"
#include "protocol/error_code.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;

const Logger quorum_logger("kafka.server.ControllerApis");

// Whether the sender belongs to another cluster.
template <class Request>
bool is_foreign(const dispatch::RequestContext& context, const NodeService& service, const Request& request) {
  const std::string own = service.metadata.get()->cluster_id();
  if (!request.cluster_id || *request.cluster_id == own) return false;
  static OnceASecond complaints;
  if (complaints.is_due())
    quorum_logger.warn("A node at ", context.client->peer_address, " (", context.client_id_or_empty(),
                       ") takes this controller of cluster ", own, " for one of cluster ",
                       *request.cluster_id);
  return true;
}

// Why a request about the metadata log cannot be answered.
template <class Request>
ErrorCode quorum_refusal_of(const dispatch::RequestContext& context, const NodeService& service,
                            const Request& request) {
  const bool is_metadata = request.topics.size() == 1 &&
                           request.topics.front().topic_name == kMetadataTopic &&
                           request.topics.front().partitions.size() == 1 &&
                           request.topics.front().partitions.front().partition_index == 0;
  if constexpr (requires { request.voter_id; })
    if (is_metadata && request.voter_id == service.node_id)
      service.addressed_as_voter(request.topics.front().partitions.front().voter_directory_id);
  if (is_foreign(context, service, request)) return ErrorCode::kInconsistentClusterId;
  if (!is_metadata) return ErrorCode::kInvalidRequest;
  // From version 1 on, the request names the voter that it is for.
  if constexpr (requires { request.voter_id; })
    if (request.voter_id >= 0 && request.voter_id != service.node_id) return ErrorCode::kInvalidVoterKey;
  return ErrorCode::kNone;
}

template <class Response>
auto& part_of(Response& response) {
  auto& topic = response.topics.emplace_back();
  topic.topic_name = kMetadataTopic;
  return topic.partitions.emplace_back();
}

template <class Response>
void refuse_quorum_request(dispatch::Reply<Response>& reply, ErrorCode error) {
  Response response;
  if (error == ErrorCode::kInvalidVoterKey) {
    auto& partition = part_of(response);
    partition.error_code = protocol::wire(error);
    partition.leader_id = -1;
  } else {
    response.error_code = protocol::wire(error);
  }
  reply.send(response);
}

controller::VoterEndpoint endpoint_of(const std::string& listener, const std::string& host,
                                      std::uint16_t port) {
  controller::VoterEndpoint endpoint;
  endpoint.listener = listener;
  endpoint.host = host;
  endpoint.port = port;
  return endpoint;
}

// A controller gets another address only if no other process with its identity follows this leader.
controller::ApiError refusal_of_move(const dispatch::RequestContext& context, const NodeService& service,
                                     std::int32_t id, const std::vector<controller::Endpoint>& endpoints) {
  const auto image = service.metadata.get();
  if (image->controller_id() != service.node_id || !controller::controller_has_moved(*image, id, endpoints))
    return {};
  const auto found =
      id == service.node_id ? Twins::Finding::kTwins : service.twins.examine(id, image->epoch());
  if (found == Twins::Finding::kNone) return {};
  if (found == Twins::Finding::kNotYetKnown)
    return {ErrorCode::kRequestTimedOut, "The controller may still run at its previous address; try again."};
  static OnceASecond complaints;
  if (complaints.is_due())
    quorum_logger.warn("Refusing a second process of controller ", id, " at ", context.client->peer_address,
                       ": it has a copy of the directory of a controller that runs");
  return {ErrorCode::kDuplicateVoter, "Another process runs with this node.id and this directory id."};
}

// FENCED_LEADER_EPOCH tells the sender about a newer epoch.
template <class Partition>
void fill_epoch_answer(Partition& partition, std::int32_t asked_epoch, std::int32_t epoch,
                       std::int32_t leader) {
  partition.leader_epoch = epoch;
  partition.leader_id = leader;
  if (asked_epoch < epoch) partition.error_code = protocol::wire(ErrorCode::kFencedLeaderEpoch);
}

}  // namespace

void handle_vote(const dispatch::RequestContext& context, const NodeService& service,
                 protocol::VoteRequest&& request, dispatch::Reply<protocol::VoteResponse> reply) {
  if (const ErrorCode error = quorum_refusal_of(context, service, request); error != ErrorCode::kNone)
    return refuse_quorum_request(reply, error);
  const auto& asked = request.topics.front().partitions.front();
  controller::VoteRequest vote;
  vote.candidate = {asked.replica_id, asked.replica_directory_id};
  vote.epoch = asked.replica_epoch;
  vote.last_epoch = asked.last_offset_epoch;
  vote.end_offset = asked.last_offset;
  vote.preliminary = asked.pre_vote;
  vote.voter_directory = asked.voter_directory_id;
  const bool is_possible = vote.last_epoch >= 0 && vote.end_offset >= 0 && vote.candidate.id >= 0 &&
                           (vote.preliminary ? vote.last_epoch <= vote.epoch : vote.last_epoch < vote.epoch);
  if (!is_possible) return refuse_quorum_request(reply, ErrorCode::kInvalidRequest);
  service.controller.vote(
      vote, [reply = std::move(reply), epoch = vote.epoch](const controller::VoteAnswer& answer) mutable {
        protocol::VoteResponse response;
        auto& partition = part_of(response);
        fill_epoch_answer(partition, epoch, answer.epoch, answer.leader_id);
        partition.vote_granted = answer.granted;
        // With this error, Apache Kafka's candidates do not count the vote.
        if (answer.is_replaced) partition.error_code = protocol::wire(ErrorCode::kInvalidVoterKey);
        reply.send(response);
      });
}

void handle_begin_quorum_epoch(const dispatch::RequestContext& context, const NodeService& service,
                               protocol::BeginQuorumEpochRequest&& request,
                               dispatch::Reply<protocol::BeginQuorumEpochResponse> reply) {
  if (const ErrorCode error = quorum_refusal_of(context, service, request); error != ErrorCode::kNone)
    return refuse_quorum_request(reply, error);
  const auto& news = request.topics.front().partitions.front();
  if (news.leader_id < 0 || news.leader_epoch < 0)
    return refuse_quorum_request(reply, ErrorCode::kInvalidRequest);
  std::vector<controller::VoterEndpoint> endpoints;
  for (const auto& listener : request.leader_endpoints)
    endpoints.push_back(endpoint_of(listener.name, listener.host, listener.port));
  service.controller.note_leader(
      {news.leader_epoch, news.leader_id, std::move(endpoints)},
      [reply = std::move(reply), epoch = news.leader_epoch](const controller::LeaderNotice& known) mutable {
        protocol::BeginQuorumEpochResponse response;
        fill_epoch_answer(part_of(response), epoch, known.epoch, known.leader_id);
        reply.send(response);
      });
}

void handle_end_quorum_epoch(const dispatch::RequestContext& context, const NodeService& service,
                             protocol::EndQuorumEpochRequest&& request,
                             dispatch::Reply<protocol::EndQuorumEpochResponse> reply) {
  if (const ErrorCode error = quorum_refusal_of(context, service, request); error != ErrorCode::kNone)
    return refuse_quorum_request(reply, error);
  const auto& news = request.topics.front().partitions.front();
  std::vector<controller::ReplicaKey> successors;
  for (const std::int32_t id : news.preferred_successors) successors.push_back({id, {}});
  if (successors.empty())
    for (const auto& candidate : news.preferred_candidates)
      successors.push_back({candidate.candidate_id, candidate.candidate_directory_id});
  service.controller.note_resignation({news.leader_epoch, news.leader_id}, std::move(successors));
  protocol::EndQuorumEpochResponse response;
  fill_epoch_answer(part_of(response), news.leader_epoch, news.leader_epoch, news.leader_id);
  reply.send(response);
}

void handle_update_raft_voter(const dispatch::RequestContext& context, const NodeService& service,
                              protocol::UpdateRaftVoterRequest&& request,
                              dispatch::Reply<protocol::UpdateRaftVoterResponse> reply) {
  protocol::UpdateRaftVoterResponse response;
  if (is_foreign(context, service, request)) {
    response.error_code = protocol::wire(ErrorCode::kInconsistentClusterId);
    return reply.send(response);
  }
  controller::Voter voter;
  voter.key = {request.voter_id, request.voter_directory_id};
  std::vector<controller::Endpoint> endpoints;
  for (const auto& listener : request.listeners) {
    voter.endpoints.push_back(endpoint_of(listener.name, listener.host, listener.port));
    endpoints.emplace_back(listener.name, listener.host, listener.port, 0);
  }
  if (const auto refusal = refusal_of_move(context, service, request.voter_id, endpoints); !refusal.ok()) {
    response.error_code = protocol::wire(refusal.code);
    return reply.send(response);
  }
  voter.kraft_version = {request.kraft_version_feature.min_supported_version,
                         request.kraft_version_feature.max_supported_version};
  service.controller.update_voter(
      request.current_leader_epoch, std::move(voter),
      [reply = std::move(reply), response = std::move(response)](const controller::ApiError& error) mutable {
        response.error_code = protocol::wire(error.code);
        reply.send(response);
      });
}

void handle_controller_registration(const dispatch::RequestContext& context, const NodeService& service,
                                    protocol::ControllerRegistrationRequest&& request,
                                    dispatch::Reply<protocol::ControllerRegistrationResponse> reply) {
  controller::ControllerRegistration registration;
  registration.id = request.controller_id;
  registration.incarnation_id = request.incarnation_id;
  registration.zk_migration_ready = request.zk_migration_ready;
  for (const auto& listener : request.listeners)
    registration.endpoints.emplace_back(listener.name, listener.host, listener.port,
                                        listener.security_protocol);
  for (const auto& feature : request.features)
    registration.features[feature.name] = {feature.min_supported_version, feature.max_supported_version};
  auto answer = [reply = std::move(reply)](const controller::ApiError& error) mutable {
    protocol::ControllerRegistrationResponse response;
    response.error_code = protocol::wire(error.code);
    if (!error.ok()) response.error_message = error.message;
    reply.send(response);
  };
  if (const auto refusal = refusal_of_move(context, service, registration.id, registration.endpoints);
      !refusal.ok())
    return answer(refusal);
  service.controller.register_controller(std::move(registration), std::move(answer));
}

}  // namespace barnabas::broker
