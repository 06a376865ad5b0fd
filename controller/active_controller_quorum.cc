// ActiveController: one of several voters. Elections, and the log of the leader.
#include <algorithm>
#include <utility>

#include "common/logging.h"
#include "common/text.h"
#include "controller/active_controller.h"
#include "controller/features.h"

namespace barnabas::controller {

using protocol::ErrorCode;

namespace {

const Logger quorum_logger("controller.Quorum");
constexpr std::int64_t kRetryMs = 20;  // controller.quorum.retry.backoff.ms
constexpr std::int64_t kOtherHistoryRetryMs = 500;
constexpr std::int64_t kFetchWaitMs = 500;
constexpr std::int64_t kFetchBytes = 1 << 20;  // controller.quorum.fetch.max.bytes

}  // namespace

void ActiveController::connect(QuorumLink& link, Post post) {
  link_ = &link;
  post_ = std::move(post);
}

void ActiveController::react(QuorumActions actions) {
  auto done = perform(std::move(actions));
  if (done && core_->is_leader() && !is_active_) done = take_over();
  if (!done) fail("The metadata quorum", done.error());
}

// The new leader's log counts, including records that were not committed before.
MetadataResult<void> ActiveController::take_over() {
  if (auto done = apply_until(core_->epoch_start_offset()); !done) return done;
  if (const std::string why = unsupported_reason(loader_->latest()->features()); !why.empty())
    return error_of(ErrorKind::kUnsupported, why);
  is_active_ = true;
  refuses_leader_ = false;
  last_append_ms_ = last_balance_ms_ = clock_.monotonic_ms();
  return write_first_records();
}

// Forgets decisions that are not committed. Their records stay in the log until the next leader replaces
// them.
void ActiveController::step_down() {
  is_active_ = false;
  *loader_ = *committed_;
  loader_->take_changes();
  pending_.clear();
  // Committed control records after the last decision leave nothing to replay.
  applied_end_ = committed_end_ = std::max(committed_end_, core_->high_watermark());
  sessions_ = BrokerSessions(config_.settings.session_timeout_ms);
  cordoned_.clear();
  // A follower's fetches say that its whole log is durable.
  if (auto done = log_->flush(); !done) fail("Flush of the metadata log failed", done.error());
  uncommitted_ = false;
  uncommitted_bytes_ = 0;
}

// Writes nothing, so it also works after a failure of the log.
void ActiveController::resign() {
  for (const QuorumAction& action : core_->resign())
    if (const auto* leaving = std::get_if<AnnounceResignation>(&action)) send(*leaving);
}

void ActiveController::measure_quorum() {
  if (leads()) current_at_ms_ = clock_.monotonic_ms();
  const MutexLock lock(measurements_.mutex);
  measurements_.quorum = {core_->state_name(),     core_->leader_id(),
                          core_->epoch(),          core_->is_leader() ? config_.node_id : core_->voted_id(),
                          core_->high_watermark(), log_->end().offset,
                          fetched_records_,        current_at_ms_};
}

// --- elections ---

void ActiveController::measure_election(bool has_leader) {
  const std::int64_t now_ns = clock_.monotonic_ns();
  if (!has_leader)
    leaderless_since_ns_ = leaderless_since_ns_.value_or(now_ns);
  else if (const auto since_ns = std::exchange(leaderless_since_ns_, std::nullopt))
    measurements_.election_time.record((now_ns - *since_ns) / 1000);
}

void ActiveController::send(const AskForVotes& ask) {
  for (const std::int32_t id : ask.voters) {
    VoteRequest request = ask.request;
    request.voter_directory = core_->voters().find(id)->key.directory_id;
    for (const Voter& route : addresses_.routes_to(id))
      link_->ask_for_vote(route, request,
                          here<VoteAnswer>([this, id, request](std::optional<VoteAnswer> answer) {
                            if (answer && !is_out()) react(core_->vote_answered(id, request, *answer));
                          }));
  }
  if (ask.asks_arbiter) ask_arbiter(ask.request);
}

void ActiveController::send(const AnnounceLeader& news) {
  for (const std::int32_t id : news.voters)
    for (const Voter& route : addresses_.routes_to(id))
      link_->announce_leader(route, {news.epoch, config_.node_id, own_voter().endpoints},
                             here<LeaderNotice>([this](std::optional<LeaderNotice> known) {
                               if (known && !is_out())
                                 react(core_->leader_announced(known->epoch, known->leader_id));
                             }));
}

void ActiveController::send(const AnnounceResignation& leaving) {
  for (const Voter& one : core_->voters().voters())
    if (one.key.id != config_.node_id)
      for (const Voter& route : addresses_.routes_to(one.key.id))
        link_->announce_resignation(route, {leaving.epoch, config_.node_id}, leaving.successors);
}

// The only voter ignores nodes that take it for one of several.
VoteAnswer ActiveController::vote(const VoteRequest& request) {
  VoteAnswer answer{false, core_->epoch(), core_->leader_id()};
  answer.is_replaced = !request.voter_directory.is_zero() && request.voter_directory != config_.directory_id;
  if (is_out()) return answer;
  if (is_only_voter()) {
    // A voter that this one has left behind follows no leader of an earlier epoch than its own.
    if (config_.arbiter != nullptr && !answer.is_replaced) react(core_->leader_announced(request.epoch, -1));
    return answer;
  }
  react(core_->vote_requested(request, answer));
  if (is_out()) answer.granted = false;
  return answer;
}

LeaderNotice ActiveController::note_leader(const LeaderNotice& leader) {
  addresses_.learn(leader.leader_id, leader.endpoints);
  if (!is_out() && !is_only_voter()) react(core_->leader_announced(leader.epoch, leader.leader_id));
  return {core_->epoch(), core_->leader_id()};
}

void ActiveController::note_resignation(const LeaderNotice& leader,
                                        const std::vector<ReplicaKey>& successors) {
  if (!is_out() && !is_only_voter())
    react(core_->resignation_announced(leader.epoch, leader.leader_id, successors));
}

// --- following ---

// Voters fetch only as followers. They ask the nodes that they know only if they lack the leader's address,
// because it has joined while they were away. Others also do so if the leader is silent. Null: none is known.
const Voter* ActiveController::node_to_fetch_from() {
  const Voter* leader = addresses_.find(core_->leader_id());
  if (leader != nullptr && (core_->is_voter() || !leader_is_silent_)) return leader;
  return addresses_.next(core_->voters());
}

void ActiveController::fetch_from_leader() {
  const bool follows = core_->role() == QuorumCore::Role::kFollower || !core_->is_voter();
  if (is_out() || !follows || core_->is_leader() || fetches_ || clock_.monotonic_ms() < fetch_again_ms_)
    return;
  const Voter* node = node_to_fetch_from();
  if (node == nullptr) {
    fetch_again_ms_ = clock_.monotonic_ms() + kRetryMs;
    return;
  }
  fetches_ = true;
  if (download_ && node->key.id == core_->leader_id()) return download(*node);
  const LeaderNotice asked{core_->epoch(), node->key.id};
  MetadataFetch fetch;
  fetch.replica = {config_.node_id, config_.directory_id};
  fetch.leader_epoch = asked.epoch;
  fetch.offset = log_->end().offset;
  fetch.last_epoch = log_->end().epoch;
  fetch.bytes_max = kFetchBytes;
  fetch.high_watermark = core_->high_watermark();
  fetch.wait_ms = kFetchWaitMs;
  const bool checks = history_->mark().is_set() && checked_epoch_ != asked.epoch;
  if (checks) history_->mark().ask_in(fetch);
  link_->fetch(*node, fetch,
               here<FetchedMetadata>([this, asked, checks](std::optional<FetchedMetadata> answer) {
                 fetched(asked, checks, std::move(answer));
               }));
}

void ActiveController::fetched(const LeaderNotice& asked, bool checks_history,
                               std::optional<FetchedMetadata> answer) {
  fetches_ = false;
  fetch_again_ms_ = clock_.monotonic_ms() + kRetryMs;
  if (!answer) checked_epoch_ = -1;  // another process may take the leader's address
  if (is_out()) return;
  leader_is_silent_ = !answer || answer->leader_id < 0 || answer->leader_epoch < core_->epoch();
  if (!answer) return core_->leader_disconnected();
  if (answer->error == ErrorCode::kInconsistentClusterId)
    quorum_logger.error("Node ", asked.leader_id, " of the quorum belongs to another cluster than this one, ",
                        config_.cluster_id);
  addresses_.learn(answer->leader_id, answer->leader_endpoints);
  react(core_->leader_announced(answer->leader_epoch, answer->leader_id));
  if (is_out() || answer->error != ErrorCode::kNone || asked.epoch != core_->epoch() ||
      core_->role() != QuorumCore::Role::kFollower)
    return;
  fetch_again_ms_ = 0;
  if (checks_history) return check_history(*answer);
  checked_epoch_ = asked.epoch;
  core_->leader_answered();
  if (auto done = copy(*answer); !done) {
    fail("Copying the metadata log", done.error());
    return;
  }
  register_with_leader();
}

void ActiveController::check_history(const FetchedMetadata& answer) {
  if (!history_->mark().is_missing_in(answer)) {
    checked_epoch_ = core_->epoch();
    refuses_leader_ = false;
    return;
  }
  if (!refuses_leader_.exchange(true)) quorum_logger.error(history_->refusal(concat(answer.leader_id)));
  leader_is_silent_ = true;
  fetch_again_ms_ = clock_.monotonic_ms() + kOtherHistoryRetryMs;
}

MetadataResult<void> ActiveController::lost(std::int64_t offset) const {
  return error_of(ErrorKind::kOtherHistory, "the leader's log differs after offset ", offset,
                  ", but records up to ", committed_end_, " were committed: it has lost its data");
}

MetadataResult<void> ActiveController::copy(const FetchedMetadata& answer) {
  if (answer.snapshot) {
    if (answer.snapshot->offset < core_->high_watermark()) return lost(answer.snapshot->offset);
    download_ = Download{*answer.snapshot, {}};
    return {};
  }
  if (answer.diverging) return truncate(*answer.diverging);
  if (!answer.records.empty()) {
    const std::int64_t from = log_->end().offset;
    if (auto done = log_->copy(answer.records); !done) return done;
    fetched_records_ += log_->end().offset - from;
    // The flush comes last, because a full disk repeats only that.
    core_->log_changed(log_->end());
    if (auto done = learn_voters(answer.records, from); !done) return done;
    if (auto done = log_->flush(); !done) return done;
  }
  auto done = perform(core_->committed(answer.high_watermark));
  if (answer.high_watermark > 0 && core_->high_watermark() >= answer.high_watermark) {
    has_caught_up_ = true;
    current_at_ms_ = clock_.monotonic_ms();
  }
  return done;
}

MetadataResult<void> ActiveController::truncate(const OffsetAndEpoch& leader_end) {
  const LogEnd own = log_->end_of_epoch(leader_end.epoch);
  std::int64_t target = std::min(leader_end.offset, log_->end().offset);
  // Without that epoch here, the logs part at the end of an earlier one, which the next fetch finds.
  if (leader_end.epoch > 0 && own.offset >= 0)
    target = own.epoch == leader_end.epoch ? std::min(target, own.offset) : own.offset;
  if (target < committed_end_) return lost(target);
  quorum_logger.info("Truncating the metadata log from offset ", log_->end().offset, " to ", target,
                     ", where it differs from the leader's");
  if (auto done = log_->truncate(target); !done) return done;
  core_->log_changed(log_->end());
  named_voters_.truncate(target);
  if (auto done = use_named_voters(); !done) return done;
  return log_->flush();
}

MetadataResult<void> ActiveController::apply_until(std::int64_t offset) {
  if (offset <= applied_end_) return {};
  std::int64_t end = applied_end_;
  auto done = log_->for_each_batch(applied_end_, offset, [&](const records::BatchView& batch) {
    end = batch.next_offset();
    return replay_batch(batch);
  });
  if (done && end > applied_end_) remember(end);
  return done;
}

// --- snapshots of the leader ---

void ActiveController::download(const Voter& leader) {
  const LeaderNotice asked{core_->epoch(), leader.key.id};
  SnapshotFetch fetch;
  fetch.replica = {config_.node_id, config_.directory_id};
  fetch.leader_epoch = asked.epoch;
  fetch.snapshot = download_->id;
  fetch.position = static_cast<std::int64_t>(download_->bytes.size());
  fetch.bytes_max = kFetchBytes;
  link_->fetch_snapshot(leader, fetch,
                        here<FetchedSnapshot>([this, asked](std::optional<FetchedSnapshot> part) {
                          downloaded(asked, std::move(part));
                        }));
}

void ActiveController::downloaded(const LeaderNotice& asked, std::optional<FetchedSnapshot> part) {
  fetches_ = false;
  if (is_out() || !download_) return;
  if (!part || part->error != ErrorCode::kNone || part->bytes.empty() || asked.epoch != core_->epoch() ||
      core_->role() != QuorumCore::Role::kFollower) {
    // The next fetch names a newer snapshot if this one is gone.
    download_.reset();
    fetch_again_ms_ = clock_.monotonic_ms() + kRetryMs;
    return;
  }
  core_->leader_answered();
  download_->bytes.insert(download_->bytes.end(), part->bytes.begin(), part->bytes.end());
  if (static_cast<std::int64_t>(download_->bytes.size()) < part->size) return;
  const Download whole = std::move(*std::exchange(download_, std::nullopt));
  if (auto done = take_snapshot(whole); !done) fail("Taking the leader's snapshot", done.error());
}

MetadataResult<void> ActiveController::take_snapshot(const Download& snapshot) {
  auto content = read_snapshot(snapshot.bytes);
  if (!content) return unexpected(std::move(content.error()));
  MetadataLoader next(empty_image());
  next.set_controller_id(core_->leader_id());
  const BatchPosition position(snapshot.id.offset - 1, snapshot.id.epoch, content->last_contained_ms);
  if (auto done = next.replay(content->records, position); !done) return done;
  if (auto done = log_->restart({snapshot.id.offset, snapshot.id.epoch}, snapshot.bytes); !done) return done;
  quorum_logger.info("Took the leader's snapshot, which ends at offset ", snapshot.id.offset);
  ImageChanges changes = committed_->take_changes();
  changes.merge(changes_between(*committed_->stable(), *next.stable()));
  next.take_changes();
  *loader_ = next;
  pending_.clear();
  named_voters_ = VoterHistory();
  learn(content->facts, snapshot.id.offset - 1);
  loader_->take_changes();
  *committed_ = *loader_;
  committed_->replace_changes(std::move(changes));
  applied_end_ = committed_end_ = snapshot.id.offset;
  core_->log_changed(log_->end());
  if (auto done = use_named_voters(); !done) return done;
  return perform(core_->committed(snapshot.id.offset));
}

// The active controller records the endpoints and features of all others.
void ActiveController::register_with_leader() {
  const MetadataImage& image = *committed_->latest();
  if (registered_epoch_ == core_->epoch() || image.metadata_version() < kLevelControllerRegistration) return;
  const Voter* leader = addresses_.find(core_->leader_id());
  if (leader == nullptr) return;
  const auto known = image.controllers().find(config_.node_id);
  if (known != image.controllers().end() && known->second->incarnation_id == incarnation_id_) return;
  registered_epoch_ = core_->epoch();
  link_->register_controller(*leader, own_registration(),
                             here<ApiError>([this](std::optional<ApiError> refusal) {
                               if (!refusal || !refusal->ok()) registered_epoch_ = 0;
                             }));
}

}  // namespace barnabas::controller
