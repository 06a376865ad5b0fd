#include "controller/active_controller.h"

#include <algorithm>
#include <utility>

#include "common/logging.h"
#include "common/text.h"
#include "controller/image/image_records.h"
#include "records/batch_builder.h"

namespace barnabas::controller {

using protocol::ErrorCode;

namespace {

const Logger controller_logger("controller.Controller");
constexpr std::size_t kMaxBatchBytes = 8 << 20;
constexpr std::int64_t kCheckSpaceMs = 500;

// Leaders that may lack records are marked as recovering.
std::int64_t count_unclean_elections(const MetadataRecords& records) {
  constexpr auto kRecovering = static_cast<std::int8_t>(LeaderRecoveryState::kRecovering);
  return std::ranges::count_if(records, [](const MetadataRecord& record) {
    const auto* change = std::get_if<protocol::PartitionChangeRecord>(&record);
    return change != nullptr && change->leader >= 0 && change->leader_recovery_state == kRecovering;
  });
}

bool concerns_unclean_elections(const MetadataRecord& record) {
  const auto* config = std::get_if<protocol::ConfigRecord>(&record);
  return config != nullptr && config->name == "unclean.leader.election.enable";
}

}  // namespace

IsCordoned ActiveController::cordons(const ConfigSchema& schema) const {
  return [this, &schema](std::int32_t broker) {
    return is_remote(broker) ? cordoned_.contains(broker) : !schema.takes_new_partitions();
  };
}

ActiveController::ActiveController(storage::LogEnvironment& environment, const Clock& clock, Random& random,
                                   const ConfigSchema& schema, const ControllerConfig& config)
    : clock_(clock),
      random_(random),
      config_(config),
      environment_(environment),
      topics_(config_.settings, schema, random, cordons(schema)),
      configs_(schema),
      features_(config_.settings),
      brokers_(config_.settings, random, &log_elections_),
      in_sync_(config_.settings),
      reassignments_(config_.settings, cordons(schema)),
      acls_(random),
      scram_(),
      tokens_(config_.settings.tokens, clock, random),
      sessions_(config_.settings.session_timeout_ms),
      incarnation_id_(Uuid::random(random)) {}

ActiveController::~ActiveController() = default;

void ActiveController::stop() {
  if (core_ && !failed_) resign();
  if (!log_) return;
  if (auto done = log_->close(); !done)
    controller_logger.error("Closing the metadata log failed: ", done.error());
  log_.reset();
}

ApiError ActiveController::fail(std::string_view what, const MetadataError& why) {
  if (why.kind == ErrorKind::kNoSpace && link_ != nullptr && !waits_for_space_.exchange(true)) {
    controller_logger.error(
        "Metadata log disk is full; this controller leaves the quorum until space is freed: ", why);
    check_space_ms_ = clock_.monotonic_ms() + kCheckSpaceMs;
  }
  if (waits_for_space_) return ApiError(ErrorCode::kNotController);
  failed_ = true;
  measurements_.errors.add();
  uncommitted_ = true;  // what memory holds is no longer what the log holds: never to be shown
  controller_logger.fatal(what, ": ", why,
                          ". No change of metadata is possible any more; restart when this is solved");
  return {ErrorCode::kKafkaStorageError, "The metadata log cannot be written."};
}

// The election state in memory may be ahead of the disk. Nothing was sent that depends on it.
void ActiveController::wait_for_space() {
  resign();
  if (is_active_) {
    step_down();
    committed_->set_controller_id(-1);
  }
  if (clock_.monotonic_ms() < check_space_ms_) return;
  check_space_ms_ = clock_.monotonic_ms() + kCheckSpaceMs;
  if (!log_->has_space()) return;
  controller_logger.info("Metadata log disk has free space again; this controller returns to the quorum");
  waits_for_space_ = false;
  auto done = log_->flush();
  if (done) done = use_named_voters();
  if (done) done = perform(core_->restate());
  if (!done) fail("The return to the quorum", done.error());
}

std::string_view ActiveController::trouble() const {
  if (failed_)
    return "The metadata log could not be written: nothing can be created or changed until a restart.";
  if (waits_for_space_) return "The disk that holds the metadata log is full.";
  if (refuses_leader_) return "The metadata log of the active controller has another history.";
  return {};
}

// Logs once per full disk, not per rejected request.
ApiError ActiveController::refuse_for_space(const std::string& why) {
  if (!std::exchange(is_full_, true)) {
    controller_logger.error("Metadata log disk is full; rejecting changes until space is freed: ", why);
  }
  return {ErrorCode::kKafkaStorageError, "The disk that holds the metadata log is full."};
}

// The records of a decision are one batch, and so atomic. Only decisions above the batch limit are split:
// those for the partitions of a very large broker that starts or stops, where a crash in between is harmless.
ApiError ActiveController::append(MetadataRecords records) {
  const auto limit = static_cast<std::size_t>(config_.settings.max_records_per_batch);
  if (records.size() <= limit) return append_batch(records);
  for (std::size_t from = 0; from < records.size(); from += limit) {
    const std::size_t to = std::min(from + limit, records.size());
    const MetadataRecords part(std::make_move_iterator(records.begin() + static_cast<std::ptrdiff_t>(from)),
                               std::make_move_iterator(records.begin() + static_cast<std::ptrdiff_t>(to)));
    if (ApiError error = append_batch(part); !error.ok()) return error;
  }
  return {};
}

ApiError ActiveController::unwritable() const {
  if (failed_) return {ErrorCode::kKafkaStorageError, "The metadata log cannot be written."};
  if (!leads()) return ApiError(ErrorCode::kNotController);
  return {};
}

ApiError ActiveController::write(ByteView batch) {
  auto done = log_->append(batch, core_->epoch());
  if (done) {
    last_batch_ = HistoryMark::of(records::BatchView(batch));
    return {};
  }
  const MetadataError& why = done.error();
  return is_only_voter() && why.kind == ErrorKind::kNoSpace ? refuse_for_space(why.message)
                                                            : fail("Append", why);
}

void ActiveController::written(std::size_t bytes) {
  if (std::exchange(is_full_, false))
    controller_logger.info("Metadata log disk has free space again; accepting changes");
  core_->appended(log_->end().offset);
  uncommitted_ = true;
  uncommitted_bytes_ += static_cast<std::int64_t>(bytes);
  bytes_since_snapshot_ += static_cast<std::int64_t>(bytes);
  last_append_ms_ = clock_.monotonic_ms();
  remember(log_->end().offset);
}

void ActiveController::remember(std::int64_t end_offset) {
  ImageChanges changes = loader_->take_changes();
  PendingState& state = pending_.emplace_back(end_offset, *loader_, last_batch_, clock_.monotonic_ns());
  state.state.replace_changes(std::move(changes));
  applied_end_ = end_offset;
}

void ActiveController::show_committed(std::int64_t high_watermark) {
  while (!pending_.empty() && pending_.front().end_offset <= high_watermark) {
    ImageChanges changes = committed_->take_changes();
    MetadataLoader& next = pending_.front().state;
    changes.merge(next.take_changes());
    *committed_ = std::move(next);
    committed_->replace_changes(std::move(changes));
    committed_end_ = pending_.front().end_offset;
    if (history_) history_->note(pending_.front().mark);
    if (is_active_)
      measurements_.commit_time.record((clock_.monotonic_ns() - pending_.front().since_ns) / 1000);
    pending_.pop_front();
  }
}

ApiError ActiveController::append_batch(const MetadataRecords& records) {
  if (records.empty()) return {};
  if (ApiError error = unwritable(); !error.ok()) return error;
  std::int16_t level = loader_->latest()->metadata_version();
  for (const MetadataRecord& record : records) {
    // The first records of a cluster are encoded for the metadata.version that they set.
    const auto* feature = std::get_if<protocol::FeatureLevelRecord>(&record);
    if (level == 0 && feature && feature->name == kMetadataVersionFeature) level = feature->feature_level;
  }
  records::BatchOptions options;
  options.base_offset = log_->end().offset;
  options.leader_epoch = core_->epoch();
  records::BatchBuilder builder(options);
  const std::int64_t now_ms = clock_.wall_ms();
  for (const MetadataRecord& record : records) {
    const auto value = encode_record(record, level);
    if (!value) return {ErrorCode::kInvalidRequest, value.error().message};
    builder.add(now_ms, std::nullopt, ByteView(*value));
  }
  const std::int32_t count = builder.count();
  const Buffer batch = builder.build();
  if (batch.size() > kMaxBatchBytes) {
    return {ErrorCode::kPolicyViolation, "The request makes more metadata than fits into one batch."};
  }
  // Replayed in memory first: records that the state machine rejects must never reach the log. The new image
  // is not visible yet.
  const BatchPosition position(options.base_offset + count - 1, core_->epoch(), now_ms);
  auto next = loader_->prepare(records, position);
  if (!next) {
    measurements_.errors.add();
    controller_logger.error("Refused to write records that do not fit the metadata: ", next.error());
    return {ErrorCode::kUnknownServerError, "The change does not fit the metadata."};
  }
  if (ApiError error = write(batch); !error.ok()) return error;
  loader_->take(std::move(*next));
  measurements_.appended_records.add(count);
  measurements_.unclean_elections.add(count_unclean_elections(records));
  has_new_settings_ |= std::ranges::any_of(records, concerns_unclean_elections);
  written(batch.size());
  return {};
}

ApiError ActiveController::commit() {
  if (!uncommitted_) return {};
  if (failed_) return {ErrorCode::kKafkaStorageError, "The metadata log cannot be written."};
  if (auto done = log_->flush(); !done) return fail("Flush of the metadata log failed", done.error());
  uncommitted_ = false;
  uncommitted_bytes_ = 0;
  if (auto done = perform(core_->flushed(log_->end().offset)); !done) return fail("Commit", done.error());
  return {};
}

MetadataResult<void> ActiveController::perform(QuorumActions actions) {
  for (const QuorumAction& action : actions) {
    MetadataResult<void> done;
    if (const auto* store = std::get_if<StoreElectionState>(&action)) {
      done = log_->store_election_state(store->state, named_voters_.kraft_version(), core_->voters());
    } else if (const auto* change = std::get_if<AppendLeaderChange>(&action)) {
      done = append_leader_change(*change);
    } else if (const auto* advance = std::get_if<AdvanceHighWatermark>(&action)) {
      log_->set_high_watermark(advance->offset);
      if (!core_->is_leader()) done = apply_until(advance->offset);
      show_committed(advance->offset);
      has_caught_up_ |= core_->is_leader();
    } else if (const auto* leader = std::get_if<ChangeLeader>(&action)) {
      if (is_active_ && leader->leader_id != config_.node_id) step_down();
      loader_->set_controller_id(leader->leader_id);
      loader_->take_changes();
      committed_->set_controller_id(leader->leader_id);
      measure_election(leader->leader_id >= 0);
      ask_to_vote_ms_ = 0;  // the next leader may have other settings
      controller_logger.info("Quorum epoch ", leader->epoch, ", leader ", leader->leader_id);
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

std::optional<std::int64_t> ActiveController::housekeep() {
  if (waits_for_space_) wait_for_space();
  if (waits_for_space_) return kCheckSpaceMs;
  if (failed_) {
    // Brokers would go on asking this node, until the next leader fences them all.
    if (!is_only_voter()) resign();
    return std::nullopt;
  }
  std::optional<std::int64_t> wait;
  const auto until = [&wait, now = clock_.monotonic_ms()](std::int64_t due_ms) {
    const std::int64_t left = std::max<std::int64_t>(due_ms - now, 1);
    wait = std::min(wait.value_or(left), left);
  };
  if (link_ != nullptr && !(core_->is_leader() && is_only_voter())) {
    react(core_->tick(clock_.monotonic_ms()));
    fetch_from_leader();
    ask_to_vote();
    if (core_->next_tick_ms() != INT64_MAX) until(core_->next_tick_ms());
    const bool follows = core_->role() == QuorumCore::Role::kFollower || !core_->is_voter();
    if (follows && !core_->is_leader() && !fetches_) until(fetch_again_ms_);
  }
  if (snapshot_due()) {
    // The quorum works without a snapshot.
    if (auto done = write_snapshot(); !done)
      controller_logger.error("Writing a metadata snapshot failed: ", done.error());
  }
  if (config_.snapshot_after_ms > 0 && bytes_since_snapshot_ > 0)
    until(last_snapshot_ms_ + config_.snapshot_after_ms);
  if (!leads()) return waits_for_space_ ? 1 : wait;
  keep_own_vote();
  inform_arbiter();
  fence_silent_brokers();
  balance_leaders();
  elect_unclean_leaders();
  if (const auto expiry = sessions_.next_expiry_ms()) {
    until(std::min(*expiry, clock_.monotonic_ms() + BrokerSessions::kWatchMs));
    if (config_.settings.balance_after_ms > 0) until(last_balance_ms_ + config_.settings.balance_after_ms);
  }
  if (const auto left = remove_expired_tokens()) until(clock_.monotonic_ms() + *left);
  if (config_.no_op_after_ms > 0) {
    const std::int64_t due = last_append_ms_ + config_.no_op_after_ms;
    if (clock_.monotonic_ms() >= due) {
      append({protocol::NoOpRecord()});
      commit();
    }
    until(last_append_ms_ + config_.no_op_after_ms);
  }
  return waits_for_space_ ? 1 : wait;
}

bool ActiveController::is_settled() const {
  return !uncommitted_ && pending_.empty() && !loader_->in_transaction() &&
         core_->high_watermark() == log_->end().offset;
}

bool ActiveController::snapshot_due() const {
  if (bytes_since_snapshot_ == 0 || !is_settled()) return false;
  if (bytes_since_snapshot_ >= config_.snapshot_after_bytes) return true;
  return config_.snapshot_after_ms > 0 &&
         clock_.monotonic_ms() - last_snapshot_ms_ >= config_.snapshot_after_ms;
}

MetadataResult<void> ActiveController::write_snapshot() {
  if (!is_settled()) {
    return error_of(ErrorKind::kRefused, "a snapshot needs committed metadata");
  }
  // Reset first, so that a failed attempt is only repeated when the next snapshot is due.
  bytes_since_snapshot_ = 0;
  last_snapshot_ms_ = clock_.monotonic_ms();
  const MetadataImage& image = *loader_->latest();
  const SnapshotId id{log_->end().offset, log_->end().epoch};
  QuorumFacts facts;
  if (named_voters_.kraft_version() >= 1) {
    facts.kraft_version = named_voters_.kraft_version();
    facts.voters = core_->voters();
  }
  SnapshotBuilder builder(id.epoch, clock_.wall_ms(), std::max<std::int64_t>(image.timestamp_ms(), 0), facts,
                          image.metadata_version());
  write_image(image, [&](const MetadataRecord& record) { builder.add(record); });
  const auto bytes = builder.finish();
  if (!bytes) return unexpected(bytes.error());
  if (auto done = log_->write_snapshot(id, *bytes); !done) return done;
  return log_->clean(clock_.wall_ms());
}

QuorumDescription ActiveController::describe_quorum() const {
  QuorumDescription description = core_->describe(clock_.wall_ms());
  if (addresses_.doubts_log())
    for (Voter& node : description.nodes) node.endpoints.clear();
  return description;
}

}  // namespace barnabas::controller
