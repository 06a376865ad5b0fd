// Requests of this controller to the other voters of the quorum: Vote, BeginQuorumEpoch, EndQuorumEpoch,
// Fetch, FetchSnapshot, ControllerRegistration, AddRaftVoter, RemoveRaftVoter, UpdateRaftVoter.
#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <vector>

#include "broker/cluster/counted_servers.h"
#include "common/once_a_second.h"
#include "controller/quorum/quorum_link.h"
#include "network/io_threads.h"

namespace barnabas::node {

// Calls back on an I/O thread. The controller's thread may call; the references must outlive the object.
class VoterLink final : public controller::QuorumLink {
 public:
  // Calls `is_twin` if another process with this node's id follows the leader, or is the leader.
  VoterLink(network::IoThreads& threads, std::int32_t own_id, std::string cluster_id,
            const std::shared_ptr<const security::ClientSecurity>& security, broker::QuorumTraffic& traffic,
            std::int64_t snapshot_part_bytes, std::function<void()> is_twin);

  // For a node that has been its cluster's only controller. Every continuation of its log has its
  // registration. Calls `found` if a node has this cluster's id and other controllers without it. Asks
  // `peers` for the next seconds, and each node before a fetch from it. Call before the first fetch.
  void watch_for_other_history(const std::vector<controller::Voter>& peers, std::function<void()> found);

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
  // Refuses while the voter still fetches from the leader. A voter that keeps fetching is a twin.
  void remove_voter(const controller::Voter& leader, const controller::ReplicaKey& voter,
                    Done<controller::ApiError> done) override;
  void update_voter(const controller::Voter& leader, std::int32_t epoch, const controller::Voter& voter,
                    Done<controller::ApiError> done) override;
  // No callback runs afterwards.
  void stop();

 private:
  // `done` gets false if the node is silent or has another history.
  void check_origin(const controller::Voter& node, std::move_only_function<void(bool)> done);
  void watch_origin(const controller::Voter& node, int rounds);
  void send_fetch(const controller::Voter& leader, const controller::MetadataFetch& fetch,
                  Done<controller::FetchedMetadata> done);
  // Call with the leader that `node` has named.
  void check_leader(const controller::Voter& node, std::int32_t leader_id, std::int32_t epoch);
  // Asks `node` whether it leads in `epoch` under this node's id. With `may_refer`, also the node it names.
  void look_for_twin(const controller::Voter& node, std::int32_t epoch, bool may_refer);
  void check_silence(const controller::Voter& leader, const controller::ReplicaKey& voter,
                     Done<controller::ApiError> done);

  network::IoThreads& threads_;
  const std::int64_t snapshot_part_bytes_;
  const std::int32_t own_id_;
  const std::string cluster_id_;
  const std::function<void()> is_twin_;
  std::function<void()> found_other_history_;
  std::atomic<bool> checks_origins_ = false;     // until a node lists this controller among others
  std::atomic<std::int32_t> candidate_in_ = -1;  // the last epoch in which this process may have led
  OnceASecond twin_searches_;
  // The leader's epoch and wall clock at its first answer to check_silence().
  std::atomic<std::int32_t> watched_epoch_ = -1;
  std::atomic<std::int64_t> watched_since_ms_ = 0;
  broker::CountedServers votes_;
  broker::CountedServers fetches_;  // which wait at the leader
};

}  // namespace barnabas::node
