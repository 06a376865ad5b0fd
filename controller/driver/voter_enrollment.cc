#include "controller/driver/voter_enrollment.h"

#include <utility>

#include "common/logging.h"
#include "controller/format.h"

namespace barnabas::controller {

using protocol::ErrorCode;

namespace {

const Logger enrollment_logger("controller.Voters");
constexpr std::int64_t kAskToVoteAgainMs = 100;
constexpr std::int64_t kAskAfterRefusalMs = 60'000;
constexpr std::int64_t kAnswerMs = 3'000;  // more than the time-out of the request
constexpr std::string_view kVotersAreFixed =
    "This controller has no vote, because the cluster has fixed voters. To change that, run: "
    "barnabas features --bootstrap-server HOST:PORT upgrade --feature kraft.version=1";

}  // namespace

// A sole voter raises kraft.version by itself, so the warning waits for that.
void VoterEnrollment::follow_fixed_voters() {
  is_new_fixed_voter_ = config_.joins_voters && quorum_.core().is_voter();
  if (!is_joining_ || quorum_.core().is_voter() || !quorum_.has_caught_up()) return;
  if (!warn_ms_) warn_ms_ = clock_.monotonic_ms() + kAnswerMs;
  if (clock_.monotonic_ms() < *warn_ms_) return;
  warn_ms_ = INT64_MAX;
  enrollment_logger.warn(kVotersAreFixed);
}

// A new node becomes a voter when it has caught up. If it lost its disk, its vote from before goes first.
void VoterEnrollment::ask_to_vote(bool trusts_leader) {
  const QuorumCore& core = quorum_.core();
  if (is_joining_ && core.is_voter() && replica_.named_voters().offset() < core.high_watermark()) {
    is_joining_ = false;
    (void)files_.remove_file(storage::join_path(config_.metadata_directory, kJoiningFile));
  }
  if (quorum_.is_out() || !trusts_leader) return;
  if (core.role() != QuorumCore::Role::kFollower) return;
  if (replica_.named_voters().kraft_version() < 1) return follow_fixed_voters();
  const Voter* leader = quorum_.addresses().find(core.leader_id());
  const Voter* own = core.voters().find(config_.node_id);
  const bool has_lost_vote = quorum_.has_caught_up() && std::exchange(was_voter_, false) && !core.is_voter();
  // Only its settings had made this new node a voter, and the leader had other settings.
  const bool was_mistaken = std::exchange(is_new_fixed_voter_, false) && !core.is_voter();
  if (has_lost_vote && own == nullptr && !was_mistaken && !is_joining_ && !config_.keeps_joining)
    enrollment_logger.warn(
        "This controller is no voter any more. Unless that is intended, run "
        "kafka-metadata-quorum add-controller with its settings");
  // This disk, or the backup on it, was replaced meanwhile by an empty one, which has the vote now.
  if ((has_lost_vote && own != nullptr) || was_mistaken) {
    is_joining_ = true;
    // Without the file, only a restart in the next seconds keeps this node from voting.
    (void)storage::replace_file(files_, storage::join_path(config_.metadata_directory, kJoiningFile), {});
  }
  const bool is_known = own != nullptr && *own == replica_.own_voter();
  if (leader == nullptr || is_known || clock_.monotonic_ms() < ask_to_vote_ms_) return;
  if (!core.is_voter() && (!(is_joining_ || config_.keeps_joining) || core.high_watermark() < 0)) return;
  ask_to_vote_ms_ = clock_.monotonic_ms() + kAnswerMs;
  auto done = quorum_.here<ApiError>([this](const std::optional<ApiError>& refusal) {
    ask_to_vote_ms_ = clock_.monotonic_ms() + kAskToVoteAgainMs;
    // The last two mean that this node has not copied the latest change yet.
    if (!refusal || refusal->ok() || protocol::is_retriable(refusal->code) ||
        refusal->code == ErrorCode::kDuplicateVoter || refusal->code == ErrorCode::kVoterNotFound)
      return;
    enrollment_logger.warn("The leader does not change the voters: ", refusal->message);
    ask_to_vote_ms_ += kAskAfterRefusalMs;
  });
  if (core.is_voter())
    quorum_.link().update_voter(*leader, core.epoch(), replica_.own_voter(), std::move(done));
  else if (own != nullptr)
    quorum_.link().remove_voter(*leader, own->key, std::move(done));
  else
    quorum_.link().add_voter(*leader, replica_.own_voter(), std::move(done));
}

}  // namespace barnabas::controller
