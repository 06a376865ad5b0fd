// Requests of this controller to the other voters of the quorum: Vote, BeginQuorumEpoch, EndQuorumEpoch,
// Fetch, FetchSnapshot, ControllerRegistration, AddRaftVoter, RemoveRaftVoter, UpdateRaftVoter.
#pragma once

#include <string>
#include <vector>

#include "broker/cluster/counted_servers.h"
#include "controller/quorum/quorum_link.h"
#include "network/io_threads.h"

namespace barnabas::node {

// Calls back on an I/O thread. The controller's thread may call; the references must outlive the object.
class VoterLink final : public controller::QuorumLink {
 public:
  VoterLink(network::IoThreads& threads, std::int32_t own_id, std::string cluster_id,
            const std::shared_ptr<const security::ClientSecurity>& security, broker::QuorumTraffic& traffic);

  void ask_for_vote(const controller::Voter& voter, const controller::VoteRequest& request,
                    Done<controller::VoteAnswer> done) override;
  void announce_leader(const controller::Voter& voter, const controller::LeaderNotice& leader,
                       Done<controller::LeaderNotice> done) override;
  void announce_resignation(const controller::Voter& voter, const controller::LeaderNotice& leader,
                            const std::vector<controller::ReplicaKey>& successors) override;
  void fetch(const controller::Voter& leader, const controller::MetadataFetch& fetch,
             Done<controller::FetchedMetadata> done) override;
  void fetch_snapshot(const controller::Voter& leader, const controller::SnapshotFetch& fetch,
                      Done<controller::FetchedSnapshot> done) override;
  void register_controller(const controller::Voter& leader,
                           const controller::ControllerRegistration& registration,
                           Done<controller::ApiError> done) override;
  void ask_for_versions(const controller::Voter& node, Done<controller::VersionRange> done) override;
  void add_voter(const controller::Voter& leader, const controller::Voter& voter,
                 Done<controller::ApiError> done) override;
  void remove_voter(const controller::Voter& leader, const controller::ReplicaKey& voter,
                    Done<controller::ApiError> done) override;
  void update_voter(const controller::Voter& leader, std::int32_t epoch, const controller::Voter& voter,
                    Done<controller::ApiError> done) override;
  // No callback runs afterwards.
  void stop();

 private:
  const std::int32_t own_id_;
  const std::string cluster_id_;
  broker::CountedServers votes_;
  broker::CountedServers fetches_;  // which wait at the leader
};

}  // namespace barnabas::node
