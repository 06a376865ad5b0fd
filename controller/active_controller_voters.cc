// ActiveController: voters that the metadata log names, and how they change (KIP-853).
#include <algorithm>
#include <utility>

#include "common/logging.h"
#include "common/text.h"
#include "controller/active_controller.h"
#include "controller/format.h"
#include "records/batch.h"

namespace barnabas::controller {

using protocol::ErrorCode;

namespace {

const Logger voters_logger("controller.Voters");
constexpr std::int64_t kAskToVoteAgainMs = 100;
constexpr std::int64_t kAskAfterRefusalMs = 60'000;
constexpr std::int64_t kAnswerMs = 3'000;  // more than the time-out of the request

std::string ids_of(const VoterSet& voters) {
  std::string text;
  for (const Voter& voter : voters.voters()) text += concat(text.empty() ? "" : ", ", voter.key.id);
  return text;
}

}  // namespace

ReplicaKey ActiveController::own_key() const {
  return {config_.node_id, named_voters_.kraft_version() >= 1 ? config_.directory_id : Uuid()};
}

Voter ActiveController::own_voter() const {
  Voter self;
  self.key = {config_.node_id, config_.directory_id};
  const Voter* known = named_voters_.voters().find(config_.node_id);
  if (known != nullptr && config_.controller_endpoints.empty()) self.endpoints = known->endpoints;
  for (const Endpoint& at : config_.controller_endpoints) {
    VoterEndpoint& endpoint = self.endpoints.emplace_back();
    endpoint.listener = at.listener;
    endpoint.host = at.host;
    endpoint.port = at.port;
  }
  return self;
}

void ActiveController::remember_voters(const VoterSet& voters) {
  if (named_voters_.offset() < 0)
    addresses_.accept(voters);  // from the settings, or from kafka-storage
  else
    addresses_.offer(voters, own_voter());
  if (voters.empty() || voters.is_only(own_key()) || config_.bootstrap_nodes.empty()) return;
  if (storage::exists(environment_.files, other_voters_file())) return;
  if (auto done = storage::replace_file(environment_.files, other_voters_file(), {}); !done)
    voters_logger.warn("Cannot note that the quorum has other voters: ", done.error().to_string());
}

// An empty file. It outlasts damage to the records that have added the other voters.
std::string ActiveController::other_voters_file() const {
  return storage::join_path(config_.metadata_directory, "barnabas.other-voters");
}

// --- the voters that count ---

MetadataResult<void> ActiveController::learn_voters(ByteView records, std::int64_t offset) {
  records::BatchSplitter batches(records);
  for (records::BatchView batch; batches.next(batch) == records::SplitOutcome::kBatch;)
    if (batch.is_control() && batch.base_offset() >= offset)
      named_voters_.add(batch.base_offset(), read_control_batch(batch).facts);
  return use_named_voters();
}

MetadataResult<void> ActiveController::use_named_voters() {
  if (named_voters_.kraft_version() < 1 || core_->voters() == named_voters_.voters()) return {};
  must_name_voters_ = false;
  remember_voters(named_voters_.voters());
  QuorumActions actions = core_->change_voters(own_key(), named_voters_.voters(), clock_.monotonic_ms());
  voters_logger.info("The voters of the quorum are ", ids_of(core_->voters()));
  if (is_only_voter()) (void)environment_.files.remove_file(other_voters_file());
  return perform(std::move(actions));
}

// --- changes, on the leader ---

ApiError ActiveController::check_voter_change() const {
  if (failed_ || !leads()) return ApiError(ErrorCode::kNotLeaderOrFollower);
  if (named_voters_.kraft_version() < 1)
    return {ErrorCode::kUnsupportedVersion,
            "The voters of this cluster are configured, because its kraft.version is 0."};
  if (core_->high_watermark() <= core_->epoch_start_offset())
    return {ErrorCode::kRequestTimedOut, "The new leader has not committed a record yet; try again."};
  if (named_voters_.offset() >= core_->high_watermark())
    return {ErrorCode::kRequestTimedOut,
            "The previous change of the voters is not committed yet; try again."};
  return {};
}

ApiError ActiveController::check_new_voter(const ReplicaKey& voter) const {
  if (ApiError error = check_voter_change(); !error.ok()) return error;
  if (link_ == nullptr)
    return {ErrorCode::kInvalidRequest,
            "This node is set up to be the only controller. To allow others, restart it with "
            "barnabas.controllers.may.join=true."};
  if (core_->voters().find(voter.id) != nullptr)
    return {ErrorCode::kDuplicateVoter,
            concat("Node ", voter.id, " is a voter already; the voters are ", ids_of(core_->voters()), ".")};
  return {};
}

void ActiveController::ask_for_versions(const Voter& voter, QuorumLink::Done<VersionRange> done) {
  link_->ask_for_versions(voter, here<VersionRange>(std::move(done)));
}

ApiError ActiveController::append_facts(const QuorumFacts& facts) {
  const ControlBatchContext context{log_->end().offset, core_->epoch(), clock_.wall_ms()};
  const Buffer batch = quorum_facts_batch(context, facts);
  if (ApiError error = write(batch); !error.ok()) return error;
  learn(facts, context.base_offset);
  written(batch.size());
  if (auto done = use_named_voters(); !done) return fail("The change of the voters", done.error());
  return {};
}

ApiError ActiveController::add_voter(const Voter& voter) {
  if (ApiError error = check_new_voter(voter.key); !error.ok()) return error;
  const std::int16_t version = named_voters_.kraft_version();
  if (voter.kraft_version.min > version || voter.kraft_version.max < version)
    return {ErrorCode::kInvalidRequest,
            concat("Node ", voter.key.id, " supports kraft.version ", voter.kraft_version.min, " to ",
                   voter.kraft_version.max, ", but the cluster has version ", version, ".")};
  if (!core_->is_caught_up(voter.key, clock_.wall_ms()))
    return {ErrorCode::kRequestTimedOut,
            concat("Node ", voter.key.id, " with directory ", voter.key.directory_id,
                   " has not caught up with the metadata log; try again when it has.")};
  if (ApiError error = withdraw_pair(); !error.ok()) return error;
  QuorumFacts facts;
  facts.voters = core_->voters().with(voter);
  return append_facts(facts);
}

ApiError ActiveController::remove_voter(const ReplicaKey& voter) {
  if (ApiError error = check_voter_change(); !error.ok()) return error;
  const Voter* known = core_->voters().find(voter.id);
  if (known == nullptr || known->key != voter)
    return {ErrorCode::kVoterNotFound, concat("Node ", voter.id, " with directory ", voter.directory_id,
                                              " is no voter; the voters are ", ids_of(core_->voters()), ".")};
  if (core_->voters().size() == 1) return {ErrorCode::kInvalidRequest, "The only voter cannot be removed."};
  if (ApiError error = withdraw_pair(); !error.ok()) return error;
  QuorumFacts facts;
  facts.voters = core_->voters().without(voter.id);
  return append_facts(facts);
}

ApiError ActiveController::update_voter(std::int32_t leader_epoch, const Voter& voter) {
  if (leads() && leader_epoch != core_->epoch())
    return ApiError(leader_epoch < core_->epoch() ? ErrorCode::kFencedLeaderEpoch
                                                  : ErrorCode::kUnknownLeaderEpoch);
  if (ApiError error = check_voter_change(); !error.ok()) return error;
  const std::int16_t version = named_voters_.kraft_version();
  if (voter.endpoints.empty() || voter.kraft_version.min > version || voter.kraft_version.max < version)
    return ApiError(ErrorCode::kInvalidRequest);
  const Voter* known = core_->voters().find(voter.key.id);
  if (known == nullptr || known->key != voter.key) return ApiError(ErrorCode::kVoterNotFound);
  if (*known == voter) return {};
  QuorumFacts facts;
  facts.voters = core_->voters().with(voter);
  return append_facts(facts);
}

// The leader's endpoints may have moved, and a leader that is no voter any more ends its work when the others
// have agreed to that.
void ActiveController::keep_own_vote() {
  if (link_ == nullptr || !check_voter_change().ok()) return;
  if (!core_->is_voter()) {
    voters_logger.info("This node is no voter any more, so another one leads");
    return react(core_->resign());
  }
  if (*core_->voters().find(config_.node_id) == own_voter()) return;
  QuorumFacts facts;
  facts.voters = core_->voters().with(own_voter());
  if (append_facts(facts).ok()) commit();
}

// --- from configured voters to named ones ---

ApiResult<VoterSet> ActiveController::named_static_voters() const {
  VoterSet named;
  for (const Voter& configured : core_->voters().voters()) {
    if (configured.key.id == config_.node_id) {
      named = named.with(own_voter());
      continue;
    }
    const auto known = loader_->latest()->controllers().find(configured.key.id);
    const Uuid directory = core_->directory_of(configured.key.id);
    if (known == loader_->latest()->controllers().end() || directory.is_zero())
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

ApiError ActiveController::raise_kraft_version(std::int16_t version) {
  if (ApiError error = unwritable(); !error.ok()) return error;
  auto voters = named_static_voters();
  if (!voters) return std::move(voters.error());
  QuorumFacts facts;
  facts.kraft_version = version;
  facts.voters = std::move(*voters);
  if (ApiError error = append_facts(facts); !error.ok()) return error;
  voters_logger.info("Raised kraft.version to ", version, ": the metadata log names the voters from now on");
  return {};
}

// --- on followers ---

// A new node becomes a voter when it has caught up. If it lost its disk, its vote from before goes first.
void ActiveController::ask_to_vote() {
  if (is_joining_ && core_->is_voter() && named_voters_.offset() < core_->high_watermark()) {
    is_joining_ = false;
    (void)environment_.files.remove_file(storage::join_path(config_.metadata_directory, kJoiningFile));
  }
  if (is_out() || checked_epoch_ != core_->epoch()) return;
  if (core_->role() != QuorumCore::Role::kFollower || named_voters_.kraft_version() < 1) return;
  const Voter* leader = addresses_.find(core_->leader_id());
  const Voter* own = core_->voters().find(config_.node_id);
  const bool has_lost_vote = has_caught_up_ && std::exchange(was_voter_, false) && !core_->is_voter();
  if (has_lost_vote && own == nullptr && !is_joining_ && !config_.keeps_joining)
    voters_logger.warn(
        "This controller is no voter any more. Unless that is intended, run "
        "kafka-metadata-quorum add-controller with its settings");
  // This disk, or the backup on it, was replaced meanwhile by an empty one, which has the vote now.
  if (has_lost_vote && own != nullptr) {
    is_joining_ = true;
    // Without the file, only a restart in the next seconds keeps this node from voting.
    (void)storage::replace_file(environment_.files,
                                storage::join_path(config_.metadata_directory, kJoiningFile), {});
  }
  const bool is_known = own != nullptr && *own == own_voter();
  if (leader == nullptr || is_known || clock_.monotonic_ms() < ask_to_vote_ms_) return;
  if (!core_->is_voter() && (!(is_joining_ || config_.keeps_joining) || core_->high_watermark() < 0)) return;
  ask_to_vote_ms_ = clock_.monotonic_ms() + kAnswerMs;
  auto done = here<ApiError>([this](const std::optional<ApiError>& refusal) {
    ask_to_vote_ms_ = clock_.monotonic_ms() + kAskToVoteAgainMs;
    // The last two mean that this node has not copied the latest change yet.
    if (!refusal || refusal->ok() || protocol::is_retriable(refusal->code) ||
        refusal->code == ErrorCode::kDuplicateVoter || refusal->code == ErrorCode::kVoterNotFound)
      return;
    voters_logger.warn("The leader does not change the voters: ", refusal->message);
    ask_to_vote_ms_ += kAskAfterRefusalMs;
  });
  if (core_->is_voter())
    link_->update_voter(*leader, core_->epoch(), own_voter(), std::move(done));
  else if (own != nullptr)
    link_->remove_voter(*leader, own->key, std::move(done));
  else
    link_->add_voter(*leader, own_voter(), std::move(done));
}

}  // namespace barnabas::controller
