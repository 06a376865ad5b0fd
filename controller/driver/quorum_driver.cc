#include "controller/driver/quorum_driver.h"

#include <utility>

#include "common/logging.h"

namespace barnabas::controller {

using protocol::ErrorCode;

namespace {

const Logger driver_logger("controller.Controller");
const Logger driver_voters_logger("controller.Voters");
constexpr std::string_view kOtherAddresses =
    "The metadata log has another address for this controller, and none that its settings name. The node has "
    "moved or is a copy, so it connects only to the controllers in its settings. If it finds no leader, list "
    "all controllers of its cluster in controller.quorum.bootstrap.servers";

}  // namespace

void QuorumDriver::connect(QuorumLink& link, Post post) {
  link_ = &link;
  post_ = std::move(post);
}

MetadataResult<void> QuorumDriver::start(const QuorumStart& from, Random& random) {
  has_caught_up_ = from.is_alone;
  must_name_voters_ = from.must_name_voters;
  if (from.is_copy) addresses_.suspect();
  remember_voters(from.voters);
  if (addresses_.doubts_log() && from.voters.contains(replica_.own_key()))
    driver_logger.warn(kOtherAddresses);
  core_ = std::make_unique<QuorumCore>(replica_.own_key(), from.voters, from.election, replica_.end(),
                                       config_.quorum_times, &random);
  if (config_.arbiter != nullptr) core_->use_arbiter();
  measure_election(false);
  // Made durable together with the first records.
  if (auto done = perform(core_->start(clock_.monotonic_ms())); !done) return done;
  // A follower's fetches say that its whole log is durable. After kill -9, its end may be in memory only.
  if (!core_->is_leader()) return replica_.log().flush();
  has_taken_over_ = true;
  return {};
}

MetadataResult<void> QuorumDriver::perform(QuorumActions actions) {
  for (const QuorumAction& action : actions) {
    MetadataResult<void> done;
    if (const auto* store = std::get_if<StoreElectionState>(&action)) {
      done = store_election_state(store->state);
    } else if (const auto* change = std::get_if<AppendLeaderChange>(&action)) {
      done = append_leader_change(*change);
    } else if (const auto* advance = std::get_if<AdvanceHighWatermark>(&action)) {
      replica_.log().set_high_watermark(advance->offset);
      if (!core_->is_leader()) done = replica_.apply_until(advance->offset);
      replica_.show_committed(advance->offset, has_taken_over_ ? &measurements_.commit_time : nullptr);
      has_caught_up_ |= core_->is_leader();
    } else if (const auto* leader = std::get_if<ChangeLeader>(&action)) {
      if (has_taken_over_ && leader->leader_id != config_.node_id) step_down();
      replica_.set_leader(leader->leader_id);
      measure_election(leader->leader_id >= 0);
      listener_.on_leader_changed();
      driver_logger.info("Quorum epoch ", leader->epoch, ", leader ", leader->leader_id);
    } else if (const auto* ask = std::get_if<AskForVotes>(&action)) {
      send(*ask);
    } else if (const auto* news = std::get_if<AnnounceLeader>(&action)) {
      send(*news);
    } else if (const auto* leaving = std::get_if<AnnounceResignation>(&action)) {
      send(*leaving);
    }
    if (!done) return done;
  }
  return {};
}

MetadataResult<void> QuorumDriver::store_election_state(const ElectionState& state) {
  constexpr std::int64_t kCountsAsSlowMs = 60'000;
  const std::int64_t began_ms = clock_.monotonic_ms();
  auto done =
      replica_.log().store_election_state(state, replica_.named_voters().kraft_version(), core_->voters());
  const std::int64_t now_ms = clock_.monotonic_ms();
  slow_until_ms_ =
      now_ms - began_ms > config_.quorum_times.election_ms / 2 ? now_ms + kCountsAsSlowMs : INT64_MIN;
  return done;
}

void QuorumDriver::react(QuorumActions actions) {
  auto done = perform(std::move(actions));
  if (done && core_->is_leader() && !has_taken_over_) done = take_over();
  if (!done) fail("The metadata quorum", done.error());
  core_->actions_done(clock_.monotonic_ms());
}

bool QuorumDriver::is_settled() const {
  return !needs_flush_ && !replica_.has_pending() && core_->high_watermark() == replica_.end().offset;
}

QuorumDescription QuorumDriver::describe() const {
  QuorumDescription description = core_->describe(clock_.wall_ms());
  if (addresses_.doubts_log())
    for (Voter& node : description.nodes) node.endpoints.clear();
  return description;
}

// --- leading ---

// The new leader's log counts, including records that were not committed before.
MetadataResult<void> QuorumDriver::take_over() {
  if (auto done = replica_.apply_until(core_->epoch_start_offset()); !done) return done;
  if (auto done = check_features(*replica_.latest()); !done) return done;
  has_taken_over_ = true;
  auto done = listener_.on_elected();
  // The only voter refuses changes during a shortage, but it cannot lead without its first records.
  if (!done && done.error().kind == ErrorKind::kRefused && !shortage_.empty())
    done.error().kind = lacks_descriptors_ ? ErrorKind::kNoDescriptor : ErrorKind::kNoSpace;
  return done;
}

void QuorumDriver::step_down() {
  has_taken_over_ = false;
  replica_.drop_uncommitted(core_->high_watermark());
  listener_.on_stepped_down();
  // A follower's fetches say that its whole log is durable.
  if (auto done = replica_.log().flush(); !done) fail("Flush of the metadata log failed", done.error());
  needs_flush_ = false;
  unflushed_bytes_ = 0;
}

void QuorumDriver::resign() {
  if (!core_) return;
  for (const QuorumAction& action : core_->resign())
    if (const auto* leaving = std::get_if<AnnounceResignation>(&action)) send(*leaving);
}

MetadataResult<void> QuorumDriver::append_leader_change(const AppendLeaderChange& change) {
  const VoterHistory& named = replica_.named_voters();
  QuorumFacts facts;
  const bool has_fewer = named.kraft_version() >= 1 && core_->voters().size() < named.voters().size();
  if (has_fewer)
    driver_logger.warn("The quorum goes on with ", core_->voters().size(), " of its ", named.voters().size(),
                       " voters. The others become voters again when they have caught up");
  // One record changes all addresses. Otherwise this node's new one would vouch for the old ones of the
  // others.
  const bool withdraws = addresses_.doubts_log() && core_->is_voter();
  if (must_name_voters_ || has_fewer || withdraws) {
    facts.kraft_version = named.kraft_version();
    facts.voters =
        withdraws ? without_other_addresses(core_->voters(), replica_.own_voter()) : core_->voters();
  }
  const ControlBatchContext context{replica_.end().offset, change.epoch, clock_.wall_ms()};
  const Buffer batch = leader_change_batch(context, config_.node_id, change.voters, change.granted_by, facts);
  if (auto done = replica_.append_leader_change(batch, facts); !done) return done;
  must_name_voters_ = false;
  core_->appended(replica_.end().offset);
  needs_flush_ = true;
  return withdraws ? use_named_voters() : MetadataResult<void>();
}

ApiError QuorumDriver::unwritable() const {
  if (failed()) return {ErrorCode::kKafkaStorageError, "The metadata log cannot be written."};
  if (!leads()) return ApiError(ErrorCode::kNotController);
  if (has_failed_flush_) return {ErrorCode::kKafkaStorageError, shortage_};
  return {};
}

ApiError QuorumDriver::append(ByteView batch, MetadataLoader::Next next) {
  return finish_append(replica_.append(batch, std::move(next)), batch.size());
}

ApiError QuorumDriver::append_facts(const QuorumFacts& facts) {
  const ControlBatchContext context{replica_.end().offset, core_->epoch(), clock_.wall_ms()};
  const Buffer batch = quorum_facts_batch(context, facts);
  if (ApiError error = finish_append(replica_.append(batch, facts), batch.size()); !error.ok()) return error;
  if (auto done = use_named_voters(); !done) return fail("The change of the voters", done.error());
  return {};
}

ApiError QuorumDriver::finish_append(const MetadataResult<void>& written, std::size_t bytes) {
  if (!written) {
    const MetadataError& why = written.error();
    return is_only_voter() && why.is_shortage() ? refuse_for_space(why) : fail("Append", why);
  }
  note_space();
  core_->appended(replica_.end().offset);
  needs_flush_ = true;
  unflushed_bytes_ += static_cast<std::int64_t>(bytes);
  return {};
}

ApiError QuorumDriver::commit() {
  if (!needs_flush_) return {};
  if (failed()) return {ErrorCode::kKafkaStorageError, "The metadata log cannot be written."};
  if (auto done = replica_.log().flush(); !done) {
    // No other controller can take over, so the records wait for the next attempt.
    has_failed_flush_ = !has_link() && done.error().is_shortage();
    return has_failed_flush_ ? refuse_for_space(done.error())
                             : fail("Flush of the metadata log failed", done.error());
  }
  if (std::exchange(has_failed_flush_, false)) note_space();
  needs_flush_ = false;
  unflushed_bytes_ = 0;
  if (auto done = perform(core_->flushed(replica_.end().offset)); !done) return fail("Commit", done.error());
  return {};
}

// --- the voters that count ---

ApiError QuorumDriver::check_voter_change() const {
  if (failed() || !leads()) return ApiError(ErrorCode::kNotLeaderOrFollower);
  if (replica_.named_voters().kraft_version() < 1)
    return {ErrorCode::kUnsupportedVersion,
            "The voters of this cluster are configured, because its kraft.version is 0."};
  if (!core_->is_established())
    return {ErrorCode::kRequestTimedOut, "The new leader has not committed a record yet; try again."};
  if (replica_.named_voters().offset() >= core_->high_watermark())
    return {ErrorCode::kRequestTimedOut,
            "The previous change of the voters is not committed yet; try again."};
  return {};
}

MetadataResult<void> QuorumDriver::use_named_voters() {
  if (replica_.named_voters().kraft_version() < 1 || core_->voters() == replica_.named_voters().voters())
    return {};
  must_name_voters_ = false;
  remember_voters(replica_.named_voters().voters());
  QuorumActions actions =
      core_->change_voters(replica_.own_key(), replica_.named_voters().voters(), clock_.monotonic_ms());
  driver_voters_logger.info("The voters of the quorum are ", core_->voters().ids());
  if (is_only_voter()) (void)files_.remove_file(other_voters_file(config_));
  return perform(std::move(actions));
}

void QuorumDriver::remember_voters(const VoterSet& voters) {
  if (replica_.named_voters().offset() < 0)
    addresses_.accept(voters);  // from the settings, or from kafka-storage
  else
    addresses_.offer(voters, replica_.own_voter());
  if (voters.empty() || voters.is_only(replica_.own_key()) || config_.bootstrap_nodes.empty()) return;
  if (storage::exists(files_, other_voters_file(config_))) return;
  if (auto done = storage::replace_file(files_, other_voters_file(config_), {}); !done)
    driver_voters_logger.warn("Cannot note that the quorum has other voters: ", done.error().to_string());
}

// --- elections ---

void QuorumDriver::measure_election(bool has_leader) {
  const std::int64_t now_ns = clock_.monotonic_ns();
  if (!has_leader)
    leaderless_since_ns_ = leaderless_since_ns_.value_or(now_ns);
  else if (const auto since_ns = std::exchange(leaderless_since_ns_, std::nullopt))
    measurements_.election_time.record((now_ns - *since_ns) / 1000);
}

void QuorumDriver::send(const AskForVotes& ask) {
  for (const std::int32_t id : ask.voters) {
    VoteRequest request = ask.request;
    request.voter_directory = core_->voters().find(id)->key.directory_id;
    for (const Voter& route : addresses_.routes_to(id))
      link_->ask_for_vote(route, request,
                          here<VoteAnswer>([this, id, request](std::optional<VoteAnswer> answer) {
                            if (answer && !is_out()) react(core_->vote_answered(id, request, *answer));
                          }));
  }
  if (ask.asks_arbiter) listener_.on_arbiter_needed(ask.request);
}

void QuorumDriver::send(const AnnounceLeader& news) {
  for (const std::int32_t id : news.voters)
    for (const Voter& route : addresses_.routes_to(id))
      link_->announce_leader(route, {news.epoch, config_.node_id, replica_.own_voter().endpoints},
                             here<LeaderNotice>([this](std::optional<LeaderNotice> known) {
                               if (known && !is_out())
                                 react(core_->leader_announced(known->epoch, known->leader_id));
                             }));
}

void QuorumDriver::send(const AnnounceResignation& leaving) {
  for (const Voter& one : core_->voters().voters())
    if (one.key.id != config_.node_id)
      for (const Voter& route : addresses_.routes_to(one.key.id))
        link_->announce_resignation(route, {leaving.epoch, config_.node_id}, leaving.successors);
}

// The only voter ignores nodes that take it for one of several.
VoteAnswer QuorumDriver::vote(const VoteRequest& request) {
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

LeaderNotice QuorumDriver::note_leader(const LeaderNotice& leader) {
  addresses_.learn(leader.leader_id, leader.endpoints);
  if (!is_out() && !is_only_voter()) react(core_->leader_announced(leader.epoch, leader.leader_id));
  return {core_->epoch(), core_->leader_id()};
}

void QuorumDriver::note_resignation(const LeaderNotice& leader, const std::vector<ReplicaKey>& successors) {
  if (!is_out() && !is_only_voter())
    react(core_->resignation_announced(leader.epoch, leader.leader_id, successors));
}

// --- failures ---

// Logs once per shortage, not per rejected request.
ApiError QuorumDriver::refuse_for_space(const MetadataError& why) {
  if (shortage_.empty()) log_shortage(why, "rejecting changes");
  // Clients get the system's error, which ends the text, but no path.
  const std::size_t colon = why.message.rfind(": ");
  shortage_ = concat("The metadata log cannot be written for now: ",
                     colon == std::string::npos ? why.message : why.message.substr(colon + 2), ".");
  return {ErrorCode::kKafkaStorageError, shortage_};
}

void QuorumDriver::log_shortage(const MetadataError& why, std::string_view effect) {
  lacks_descriptors_ = why.kind == ErrorKind::kNoDescriptor;
  if (lacks_descriptors_)
    driver_logger.error("Metadata log has no file descriptor; ", effect,
                        " until connections close or the limit of open files is raised: ", why);
  else
    driver_logger.error("Metadata log disk is full; ", effect, " until space is freed: ", why);
}

void QuorumDriver::log_relief(std::string_view effect) const {
  driver_logger.info(lacks_descriptors_ ? "Metadata log has file descriptors again; "
                                        : "Metadata log disk has free space again; ",
                     effect);
}

void QuorumDriver::note_space() {
  if (!std::exchange(shortage_, {}).empty()) log_relief("accepting changes");
}

ApiError QuorumDriver::fail(std::string_view what, const MetadataError& why) {
  if (why.is_shortage() && link_ != nullptr && state_ == State::kWorking) {
    state_ = State::kWaitingForSpace;
    log_shortage(why, "this controller leaves the quorum");
    check_space_ms_ = clock_.monotonic_ms() + kCheckSpaceMs;
  }
  if (waits_for_space()) return ApiError(ErrorCode::kNotController);
  needs_flush_ = true;  // what memory holds is no longer what the log holds: never to be shown
  // Later failures follow from the first one, and would hide it at the end of the log.
  if (state_.exchange(State::kFailed) != State::kFailed) {
    measurements_.errors.add();
    driver_logger.fatal(what, ": ", why,
                        ". No change of metadata is possible any more; restart when this is solved");
  }
  if (why.kind == ErrorKind::kIo && config_.on_disk_failure) config_.on_disk_failure(why.message);
  return {ErrorCode::kKafkaStorageError, "The metadata log cannot be written."};
}

// The election state in memory may be ahead of the disk. Nothing was sent that depends on it.
void QuorumDriver::check_space() {
  resign();
  if (has_taken_over_) {
    step_down();
    replica_.show_no_leader();
  }
  if (clock_.monotonic_ms() < check_space_ms_) return;
  check_space_ms_ = clock_.monotonic_ms() + kCheckSpaceMs;
  if (!replica_.log().has_space()) return;
  log_relief("this controller returns to the quorum");
  state_ = State::kWorking;
  auto done = replica_.log().flush();
  if (done) done = use_named_voters();
  if (done) done = perform(core_->restate());
  if (!done) fail("The return to the quorum", done.error());
}

}  // namespace barnabas::controller
