// The leader's changes of the voters that the metadata log names (KIP-853).
#pragma once

#include "controller/driver/arbitration.h"
#include "controller/driver/quorum_driver.h"

namespace barnabas::controller {

// Checks the changes and appends their records. Used on the controller's thread; the arguments must outlive
// it.
class VoterChanges {
 public:
  VoterChanges(QuorumDriver& quorum, const MetadataReplica& replica, Arbitration& arbitration,
               const Clock& clock, std::int32_t node_id)
      : quorum_(quorum), replica_(replica), arbitration_(arbitration), clock_(clock), node_id_(node_id) {}

  // Why the leader cannot add this voter; the rest is known when it has answered ask_for_versions().
  ApiError check_new_voter(const ReplicaKey& voter) const;
  void ask_for_versions(const Voter& voter, QuorumLink::Done<VersionRange> done);
  // The changes count as soon as they are appended; one must be committed before the next.
  ApiError add_voter(const Voter& voter);
  ApiError remove_voter(const ReplicaKey& voter);
  ApiError update_voter(std::int32_t leader_epoch, const Voter& voter);
  // Turns the quorum with configured voters into one with the same voters in the log.
  ApiError raise_kraft_version(std::int16_t version);
  void keep_own_vote();
  // Whether this node is the only fixed voter, and another controller follows it. With kraft.version 0, that
  // one either cannot join, or takes itself for a voter and may be elected without the latest records.
  bool needs_named_voters() const;

 private:
  ApiResult<VoterSet> named_static_voters() const;
  ApiError append_voters(VoterSet voters);

  QuorumDriver& quorum_;
  const MetadataReplica& replica_;
  Arbitration& arbitration_;
  const Clock& clock_;
  const std::int32_t node_id_;
};

}  // namespace barnabas::controller
