#include "controller/driver/voter_changes.h"

#include <algorithm>
#include <utility>

#include "common/logging.h"
#include "controller/node_notes.h"

namespace barnabas::controller {

using protocol::ErrorCode;

namespace {

const Logger voters_logger("controller.Voters");

}  // namespace

ApiError VoterChanges::check_new_voter(const ReplicaKey& voter) const {
  if (ApiError error = quorum_.check_voter_change(); !error.ok()) return error;
  if (!quorum_.has_link())
    return {ErrorCode::kInvalidRequest,
            concat("Node ", node_id_,
                   " is set up to be the only controller. To allow others, restart it with the "
                   "list of all controllers, or with barnabas.controllers.may.join=true.")};
  if (quorum_.core().voters().find(voter.id) != nullptr)
    return {ErrorCode::kDuplicateVoter, concat("Node ", voter.id, " is a voter already; the voters are ",
                                               quorum_.core().voters().ids(), ".")};
  if (is_being_removed(*replica_.latest(), voter.id) ||
      was_removed(*replica_.latest(), voter.id, voter.directory_id))
    return {ErrorCode::kInvalidRequest, removed_node_text(voter.id)};
  return {};
}

void VoterChanges::ask_for_versions(const Voter& voter, QuorumLink::Done<VersionRange> done) {
  quorum_.link().ask_for_versions(voter, quorum_.here<VersionRange>(std::move(done)));
}

ApiError VoterChanges::append_voters(VoterSet voters) {
  QuorumFacts facts;
  facts.voters = std::move(voters);
  return quorum_.append_facts(facts);
}

ApiError VoterChanges::add_voter(const Voter& voter) {
  if (ApiError error = check_new_voter(voter.key); !error.ok()) return error;
  const std::int16_t version = replica_.named_voters().kraft_version();
  if (voter.kraft_version.min > version || voter.kraft_version.max < version)
    return {ErrorCode::kInvalidRequest,
            concat("Node ", voter.key.id, " supports kraft.version ", voter.kraft_version.min, " to ",
                   voter.kraft_version.max, ", but the cluster has version ", version, ".")};
  if (!quorum_.core().is_caught_up(voter.key, clock_.wall_ms()))
    return {ErrorCode::kRequestTimedOut,
            concat("Node ", voter.key.id, " with directory ", voter.key.directory_id,
                   " has not caught up with the metadata log; try again when it has.")};
  if (ApiError error = arbitration_.withdraw_pair(); !error.ok()) return error;
  return append_voters(quorum_.core().voters().with(voter));
}

ApiError VoterChanges::remove_voter(const ReplicaKey& voter) {
  if (ApiError error = quorum_.check_voter_change(); !error.ok()) return error;
  const Voter* known = quorum_.core().voters().find(voter.id);
  if (known == nullptr || known->key != voter)
    return {ErrorCode::kVoterNotFound,
            concat("Node ", voter.id, " with directory ", voter.directory_id, " is no voter; the voters are ",
                   quorum_.core().voters().ids(), ".")};
  if (quorum_.core().voters().size() == 1)
    return {ErrorCode::kInvalidRequest, "The only voter cannot be removed."};
  if (ApiError error = arbitration_.withdraw_pair(); !error.ok()) return error;
  return append_voters(quorum_.core().voters().without(voter.id));
}

ApiError VoterChanges::update_voter(std::int32_t leader_epoch, const Voter& voter) {
  if (quorum_.leads() && leader_epoch != quorum_.core().epoch())
    return ApiError(leader_epoch < quorum_.core().epoch() ? ErrorCode::kFencedLeaderEpoch
                                                          : ErrorCode::kUnknownLeaderEpoch);
  if (ApiError error = quorum_.check_voter_change(); !error.ok()) return error;
  const std::int16_t version = replica_.named_voters().kraft_version();
  if (voter.endpoints.empty() || voter.kraft_version.min > version || voter.kraft_version.max < version)
    return ApiError(ErrorCode::kInvalidRequest);
  const Voter* known = quorum_.core().voters().find(voter.key.id);
  if (known == nullptr || known->key != voter.key) return ApiError(ErrorCode::kVoterNotFound);
  if (*known == voter) return {};
  return append_voters(quorum_.core().voters().with(voter));
}

// The leader's endpoints may have moved, and a leader that is no voter any more ends its work when the others
// have agreed to that.
void VoterChanges::keep_own_vote() {
  if (!quorum_.has_link() || !quorum_.check_voter_change().ok()) return;
  if (!quorum_.core().is_voter()) {
    voters_logger.info("This node is no voter any more, so another one leads");
    return quorum_.react(quorum_.core().resign());
  }
  if (*quorum_.core().voters().find(node_id_) == replica_.own_voter()) return;
  if (append_voters(quorum_.core().voters().with(replica_.own_voter())).ok()) quorum_.commit();
}

// --- from configured voters to named ones ---

bool VoterChanges::needs_named_voters() const {
  if (replica_.named_voters().kraft_version() >= 1 || !quorum_.is_only_voter()) return false;
  return std::ranges::any_of(replica_.latest()->controllers(), [this](const auto& one) {
    return one.first != node_id_ && !quorum_.core().directory_of(one.first).is_zero();
  });
}

ApiResult<VoterSet> VoterChanges::named_static_voters() const {
  VoterSet named;
  for (const Voter& configured : quorum_.core().voters().voters()) {
    if (configured.key.id == node_id_) {
      named = named.with(replica_.own_voter());
      continue;
    }
    const auto known = replica_.latest()->controllers().find(configured.key.id);
    const Uuid directory = quorum_.core().directory_of(configured.key.id);
    const bool is_absent = known == replica_.latest()->controllers().end() || directory.is_zero();
    // It keeps its place, so that the majorities stay the same. No node has this directory.
    if (is_absent && is_being_removed(*replica_.latest(), configured.key.id)) {
      Voter leaving = configured;
      leaving.key.directory_id = kDirectoryLost;
      named = named.with(std::move(leaving));
      continue;
    }
    if (is_absent)
      return refuse(ErrorCode::kInvalidUpdateVersion,
                    concat("kraft.version can be raised when all voters follow the leader; node ",
                           configured.key.id, " does not."));
    Voter voter;
    voter.key = {configured.key.id, directory};
    for (const Endpoint& at : known->second->endpoints) {
      VoterEndpoint& endpoint = voter.endpoints.emplace_back();
      endpoint.listener = at.listener;
      endpoint.host = at.host;
      endpoint.port = at.port;
    }
    named = named.with(std::move(voter));
  }
  return named;
}

ApiError VoterChanges::raise_kraft_version(std::int16_t version) {
  if (ApiError error = quorum_.unwritable(); !error.ok()) return error;
  auto voters = named_static_voters();
  if (!voters) return std::move(voters.error());
  QuorumFacts facts;
  facts.kraft_version = version;
  facts.voters = std::move(*voters);
  if (ApiError error = quorum_.append_facts(facts); !error.ok()) return error;
  voters_logger.info("Raised kraft.version to ", version, ": the metadata log names the voters from now on");
  return {};
}

}  // namespace barnabas::controller
