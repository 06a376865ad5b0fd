#include "node/voter_link.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <utility>

#include "broker/cluster/metadata_fetch.h"
#include "broker/cluster/peers.h"
#include "broker/controller_apis/twins.h"
#include "client/versions.h"
#include "common/topic_partition.h"
#include "protocol/error_code.h"
#include "protocol/messages/add_raft_voter_request.h"
#include "protocol/messages/add_raft_voter_response.h"
#include "protocol/messages/api_versions_response.h"
#include "protocol/messages/begin_quorum_epoch_request.h"
#include "protocol/messages/begin_quorum_epoch_response.h"
#include "protocol/messages/controller_registration_request.h"
#include "protocol/messages/controller_registration_response.h"
#include "protocol/messages/describe_cluster_request.h"
#include "protocol/messages/describe_cluster_response.h"
#include "protocol/messages/describe_quorum_request.h"
#include "protocol/messages/describe_quorum_response.h"
#include "protocol/messages/end_quorum_epoch_request.h"
#include "protocol/messages/end_quorum_epoch_response.h"
#include "protocol/messages/fetch_request.h"
#include "protocol/messages/fetch_response.h"
#include "protocol/messages/fetch_snapshot_request.h"
#include "protocol/messages/fetch_snapshot_response.h"
#include "protocol/messages/remove_raft_voter_request.h"
#include "protocol/messages/remove_raft_voter_response.h"
#include "protocol/messages/update_raft_voter_request.h"
#include "protocol/messages/update_raft_voter_response.h"
#include "protocol/messages/vote_request.h"
#include "protocol/messages/vote_response.h"

namespace barnabas::node {
namespace {

using controller::Voter;

constexpr std::chrono::milliseconds kTimeout(2'000);  // controller.quorum.request.timeout.ms

client::Address address_of(const Voter& voter) {
  if (voter.endpoints.empty()) return {"", 0};
  return {voter.endpoints.front().host, voter.endpoints.front().port};
}

// The partition's part of a response about the metadata log, or null.
template <class Response>
const auto* part_of(const Result<Response, client::Error>& response) {
  using Part = std::decay_t<decltype(response->topics.front().partitions.front())>;
  const bool is_there = response && response->error_code == 0 && !response->topics.empty() &&
                        !response->topics.front().partitions.empty();
  return is_there ? &response->topics.front().partitions.front() : static_cast<const Part*>(nullptr);
}

template <class Request>
auto& part_for(Request& request) {
  auto& topic = request.topics.emplace_back();
  topic.topic_name = kMetadataTopic;
  return topic.partitions.emplace_back();
}

template <class Listener>
void add_endpoints(std::vector<Listener>& listeners,
                   const std::vector<controller::VoterEndpoint>& endpoints) {
  for (const controller::VoterEndpoint& endpoint : endpoints) {
    Listener& listener = listeners.emplace_back();
    listener.name = endpoint.listener;
    listener.host = endpoint.host;
    listener.port = endpoint.port;
  }
}

// Passes on the error of a response to a change of the voters.
template <class Response>
client::Callback<Response> error_to(controller::QuorumLink::Done<controller::ApiError> done) {
  return [done = std::move(done)](const Result<Response, client::Error>& response) mutable {
    if (!response) return done(std::nullopt);
    controller::ApiError error(protocol::error_from_wire(response->error_code));
    if constexpr (requires { response->error_message; })
      if (response->error_message) error.message = *response->error_message;
    done(std::move(error));
  };
}

}  // namespace

VoterLink::VoterLink(network::IoThreads& threads, std::int32_t own_id, std::string cluster_id,
                     const std::shared_ptr<const security::ClientSecurity>& security,
                     broker::QuorumTraffic& traffic, std::int64_t snapshot_part_bytes,
                     std::function<void()> is_twin)
    : threads_(threads),
      snapshot_part_bytes_(snapshot_part_bytes),
      own_id_(own_id),
      cluster_id_(std::move(cluster_id)),
      is_twin_(std::move(is_twin)),
      votes_(threads, broker::Peers::options("votes", own_id, security), traffic),
      fetches_(threads, broker::Peers::options("quorum", own_id, security), traffic) {}

void VoterLink::stop() {
  votes_.stop();
  fetches_.stop();
}

void VoterLink::ask_for_vote(const Voter& voter, const controller::VoteRequest& request,
                             Done<controller::VoteAnswer> done) {
  protocol::VoteRequest message;
  message.cluster_id = cluster_id_;
  message.voter_id = voter.key.id;
  auto& partition = part_for(message);
  partition.replica_epoch = request.epoch;
  partition.replica_id = request.candidate.id;
  partition.replica_directory_id = request.candidate.directory_id;
  partition.voter_directory_id = request.voter_directory;
  partition.last_offset_epoch = request.last_epoch;
  partition.last_offset = request.end_offset;
  partition.pre_vote = request.preliminary;
  if (!request.preliminary) candidate_in_ = request.epoch;
  votes_.send<protocol::VoteResponse>(
      address_of(voter), std::move(message), {.timeout = kTimeout},
      [this, voter,
       done = std::move(done)](const Result<protocol::VoteResponse, client::Error>& response) mutable {
        const auto* answer = part_of(response);
        if (answer == nullptr) return done(std::nullopt);
        check_leader(voter, answer->leader_id, answer->leader_epoch);
        done(controller::VoteAnswer{
            answer->vote_granted, answer->leader_epoch, answer->leader_id,
            answer->error_code == protocol::wire(protocol::ErrorCode::kInvalidVoterKey)});
      });
}

void VoterLink::check_leader(const Voter& node, std::int32_t leader_id, std::int32_t epoch) {
  if (leader_id == own_id_ && epoch > candidate_in_ && twin_searches_.is_due())
    look_for_twin(node, epoch, true);
}

// The others also name a leader that has just restarted. So only a fetch that succeeds proves a twin.
void VoterLink::look_for_twin(const Voter& node, std::int32_t epoch, bool may_refer) {
  controller::MetadataFetch probe;
  probe.replica.id = -1;
  probe.leader_epoch = epoch;
  probe.bytes_max = 1;
  fetch(node, probe, [this, epoch, may_refer](std::optional<controller::FetchedMetadata> answer) {
    if (!answer || answer->leader_id != own_id_ || answer->leader_epoch != epoch) return;
    if (answer->error == protocol::ErrorCode::kNone) return is_twin_();
    Voter leader;
    leader.endpoints = std::move(answer->leader_endpoints);
    if (may_refer && !leader.endpoints.empty()) look_for_twin(leader, epoch, false);
  });
}

void VoterLink::announce_leader(const Voter& voter, const controller::LeaderNotice& leader,
                                Done<controller::LeaderNotice> done) {
  protocol::BeginQuorumEpochRequest message;
  message.cluster_id = cluster_id_;
  message.voter_id = voter.key.id;
  auto& partition = part_for(message);
  partition.voter_directory_id = voter.key.directory_id;
  partition.leader_id = leader.leader_id;
  partition.leader_epoch = leader.epoch;
  add_endpoints(message.leader_endpoints, leader.endpoints);
  votes_.send<protocol::BeginQuorumEpochResponse>(
      address_of(voter), std::move(message), {.timeout = kTimeout},
      [done = std::move(done)](
          const Result<protocol::BeginQuorumEpochResponse, client::Error>& response) mutable {
        const auto* answer = part_of(response);
        if (answer == nullptr) return done(std::nullopt);
        done(controller::LeaderNotice{answer->leader_epoch, answer->leader_id});
      });
}

void VoterLink::announce_resignation(const Voter& voter, const controller::LeaderNotice& leader,
                                     const std::vector<controller::ReplicaKey>& successors) {
  protocol::EndQuorumEpochRequest message;
  message.cluster_id = cluster_id_;
  auto& partition = part_for(message);
  partition.leader_id = leader.leader_id;
  partition.leader_epoch = leader.epoch;
  for (const controller::ReplicaKey& successor : successors) {
    partition.preferred_successors.push_back(successor.id);
    auto& candidate = partition.preferred_candidates.emplace_back();
    candidate.candidate_id = successor.id;
    candidate.candidate_directory_id = successor.directory_id;
  }
  votes_.send<protocol::EndQuorumEpochResponse>(address_of(voter), std::move(message), {.timeout = kTimeout},
                                                [](const auto&) {});
}

void VoterLink::watch_for_other_history(const std::vector<Voter>& peers, std::function<void()> found) {
  constexpr int kRounds = 10;
  found_other_history_ = std::move(found);
  checks_origins_ = true;
  for (const Voter& peer : peers) watch_origin(peer, kRounds);
}

// The only voter never fetches, and its peers may start together with it.
void VoterLink::watch_origin(const Voter& node, int rounds) {
  if (rounds == 0 || !checks_origins_) return;
  check_origin(node, [this, node, rounds](bool) {
    threads_.after(std::chrono::seconds(1), [this, node, rounds] { watch_origin(node, rounds - 1); });
  });
}

void VoterLink::check_origin(const Voter& node, std::move_only_function<void(bool)> done) {
  constexpr std::int8_t kControllers = 2;  // EndpointType
  protocol::DescribeClusterRequest message;
  message.endpoint_type = kControllers;
  votes_.send<protocol::DescribeClusterResponse>(
      address_of(node), std::move(message), {.timeout = kTimeout},
      [this, done = std::move(done)](
          const Result<protocol::DescribeClusterResponse, client::Error>& response) mutable {
        if (!response) return done(false);
        if (response->error_code != 0 || response->cluster_id != cluster_id_ || response->brokers.empty())
          return done(true);
        const bool is_known = std::ranges::any_of(
            response->brokers, [this](const auto& one) { return one.broker_id == own_id_; });
        if (!is_known) found_other_history_();
        if (is_known && response->brokers.size() > 1) checks_origins_ = false;
        done(is_known);
      });
}

// The snapshot of a leader with another history would replace this node's log.
void VoterLink::fetch(const Voter& leader, const controller::MetadataFetch& fetch,
                      Done<controller::FetchedMetadata> done) {
  if (!checks_origins_) return send_fetch(leader, fetch, std::move(done));
  check_origin(leader, [this, leader, fetch, done = std::move(done)](bool may_fetch) mutable {
    if (!may_fetch) return done(std::nullopt);
    send_fetch(leader, fetch, std::move(done));
  });
}

void VoterLink::send_fetch(const Voter& leader, const controller::MetadataFetch& fetch,
                           Done<controller::FetchedMetadata> done) {
  protocol::FetchRequest message = broker::metadata_fetch_request(cluster_id_, fetch);
  // A node with a log can become the only voter meanwhile, and then leads without asking for votes.
  const bool is_empty = fetch.replica.id == own_id_ && fetch.offset == 0;
  fetches_.send<protocol::FetchResponse>(
      address_of(leader), std::move(message), {.timeout = kTimeout},
      [this, leader, is_empty,
       done = std::move(done)](Result<protocol::FetchResponse, client::Error> response) mutable {
        if (!response) return done(std::nullopt);
        controller::FetchedMetadata answer = broker::fetched_metadata(*response);
        if (is_empty) check_leader(leader, answer.leader_id, answer.leader_epoch);
        done(std::move(answer));
      });
}

void VoterLink::fetch_snapshot(const Voter& leader, const controller::SnapshotFetch& fetch,
                               Done<controller::FetchedSnapshot> done) {
  protocol::FetchSnapshotRequest message;
  message.cluster_id = cluster_id_;
  message.replica_id = own_id_;
  message.max_bytes = static_cast<std::int32_t>(std::min(fetch.bytes_max, snapshot_part_bytes_));
  auto& topic = message.topics.emplace_back();
  topic.name = kMetadataTopic;
  auto& partition = topic.partitions.emplace_back();
  partition.current_leader_epoch = fetch.leader_epoch;
  partition.snapshot_id.end_offset = fetch.snapshot.offset;
  partition.snapshot_id.epoch = fetch.snapshot.epoch;
  partition.position = fetch.position;
  partition.replica_directory_id = fetch.replica.directory_id;
  fetches_.send<protocol::FetchSnapshotResponse>(
      address_of(leader), std::move(message), {.timeout = kTimeout},
      [done =
           std::move(done)](const Result<protocol::FetchSnapshotResponse, client::Error>& response) mutable {
        const auto* answer = part_of(response);
        if (answer == nullptr) return done(std::nullopt);
        controller::FetchedSnapshot part;
        part.error = protocol::error_from_wire(answer->error_code);
        part.leader_id = answer->current_leader.leader_id;
        part.leader_epoch = answer->current_leader.leader_epoch;
        part.size = answer->size;
        if (answer->unaligned_records) part.bytes = answer->unaligned_records->to_buffer();
        done(std::move(part));
      });
}

void VoterLink::register_controller(const Voter& leader,
                                    const controller::ControllerRegistration& registration,
                                    Done<controller::ApiError> done) {
  protocol::ControllerRegistrationRequest message;
  message.controller_id = registration.id;
  message.incarnation_id = registration.incarnation_id;
  message.zk_migration_ready = registration.zk_migration_ready;
  for (const controller::Endpoint& endpoint : registration.endpoints) {
    auto& listener = message.listeners.emplace_back();
    listener.name = endpoint.listener;
    listener.host = endpoint.host;
    listener.port = endpoint.port;
    listener.security_protocol = endpoint.security_protocol;
  }
  for (const auto& [name, range] : registration.features) {
    auto& feature = message.features.emplace_back();
    feature.name = name;
    feature.min_supported_version = range.min;
    feature.max_supported_version = range.max;
  }
  votes_.send<protocol::ControllerRegistrationResponse>(
      address_of(leader), std::move(message), {.timeout = kTimeout},
      [this, done = std::move(done)](
          const Result<protocol::ControllerRegistrationResponse, client::Error>& response) mutable {
        if (!response) return done(std::nullopt);
        if (response->error_code == protocol::wire(protocol::ErrorCode::kDuplicateVoter)) is_twin_();
        done(controller::ApiError(protocol::error_from_wire(response->error_code)));
      });
}

void VoterLink::ask_for_versions(const Voter& node, Done<controller::VersionRange> done) {
  votes_.send<protocol::ApiVersionsResponse>(
      address_of(node), client::versions_request(), {.timeout = kTimeout},
      [done = std::move(done)](const Result<protocol::ApiVersionsResponse, client::Error>& response) mutable {
        if (!response || response->error_code != 0) return done(std::nullopt);
        controller::VersionRange range{0, 0};
        for (const auto& feature : response->supported_features)
          if (feature.name == "kraft.version") range = {feature.min_version, feature.max_version};
        done(range);
      });
}

void VoterLink::add_voter(const Voter& leader, const Voter& voter, Done<controller::ApiError> done) {
  protocol::AddRaftVoterRequest message;
  message.cluster_id = cluster_id_;
  message.timeout_ms = static_cast<std::int32_t>(kTimeout.count());
  message.voter_id = voter.key.id;
  message.voter_directory_id = voter.key.directory_id;
  message.ack_when_committed = false;
  add_endpoints(message.listeners, voter.endpoints);
  votes_.send<protocol::AddRaftVoterResponse>(address_of(leader), std::move(message), {.timeout = kTimeout},
                                              error_to<protocol::AddRaftVoterResponse>(std::move(done)));
}

// A voter that has not fetched from a new leader may still be looking for it.
void VoterLink::check_silence(const Voter& leader, const controller::ReplicaKey& voter,
                              Done<controller::ApiError> done) {
  protocol::DescribeQuorumRequest message;
  part_for(message);
  votes_.send<protocol::DescribeQuorumResponse>(
      address_of(leader), std::move(message), {.timeout = kTimeout},
      [this, voter, done = std::move(done)](
          const Result<protocol::DescribeQuorumResponse, client::Error>& response) mutable {
        if (response && response->error_code != 0)
          return done(controller::ApiError(protocol::error_from_wire(response->error_code)));
        const auto* quorum = part_of(response);
        if (quorum == nullptr || quorum->error_code != 0) return done(std::nullopt);
        std::int64_t now_ms = -1;
        std::int64_t heard_ms = -1;
        for (const auto& one : quorum->current_voters) {
          if (one.replica_id == quorum->leader_id) now_ms = one.last_fetch_timestamp;
          if (one.replica_id != voter.id) continue;
          // This node's log is behind. The voter may be this process.
          if (!one.replica_directory_id.is_zero() && one.replica_directory_id != voter.directory_id)
            return done(controller::ApiError(protocol::ErrorCode::kVoterNotFound));
          heard_ms = one.last_fetch_timestamp;
        }
        if (watched_epoch_.exchange(quorum->leader_epoch) != quorum->leader_epoch) watched_since_ms_ = now_ms;
        if (heard_ms > watched_since_ms_ + broker::Twins::kFetchesWithinMs && heard_ms <= now_ms) is_twin_();
        if (heard_ms < 0) heard_ms = watched_since_ms_;
        if (std::abs(now_ms - heard_ms) > broker::Twins::kFetchesWithinMs)
          return done(controller::ApiError());
        done(controller::ApiError(protocol::ErrorCode::kDuplicateVoter));
      });
}

void VoterLink::remove_voter(const Voter& leader, const controller::ReplicaKey& voter,
                             Done<controller::ApiError> done) {
  protocol::RemoveRaftVoterRequest message;
  message.cluster_id = cluster_id_;
  message.voter_id = voter.id;
  message.voter_directory_id = voter.directory_id;
  check_silence(leader, voter,
                [this, leader, message = std::move(message),
                 done = std::move(done)](std::optional<controller::ApiError> refusal) mutable {
                  if (!refusal || !refusal->ok()) return done(std::move(refusal));
                  votes_.send<protocol::RemoveRaftVoterResponse>(
                      address_of(leader), std::move(message), {.timeout = kTimeout},
                      error_to<protocol::RemoveRaftVoterResponse>(std::move(done)));
                });
}

void VoterLink::update_voter(const Voter& leader, std::int32_t epoch, const Voter& voter,
                             Done<controller::ApiError> done) {
  protocol::UpdateRaftVoterRequest message;
  message.cluster_id = cluster_id_;
  message.current_leader_epoch = epoch;
  message.voter_id = voter.key.id;
  message.voter_directory_id = voter.key.directory_id;
  add_endpoints(message.listeners, voter.endpoints);
  message.kraft_version_feature.min_supported_version = voter.kraft_version.min;
  message.kraft_version_feature.max_supported_version = voter.kraft_version.max;
  votes_.send<protocol::UpdateRaftVoterResponse>(
      address_of(leader), std::move(message), {.timeout = kTimeout},
      error_to<protocol::UpdateRaftVoterResponse>(std::move(done)));
}

}  // namespace barnabas::node
