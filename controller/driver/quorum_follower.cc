#include "controller/driver/quorum_follower.h"

#include <algorithm>

#include "common/logging.h"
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

// Voters fetch only as followers. They ask the nodes that they know only if they lack the leader's address,
// because it has joined while they were away. Others also do so if the leader is silent. Null: none is known.
const Voter* QuorumFollower::node_to_fetch_from() {
  const Voter* leader = quorum_.addresses().find(quorum_.core().leader_id());
  if (leader != nullptr && (quorum_.core().is_voter() || !leader_is_silent_)) return leader;
  return quorum_.addresses().next(quorum_.core().voters());
}

std::optional<std::int64_t> QuorumFollower::next_fetch_ms() const {
  const bool follows = quorum_.core().role() == QuorumCore::Role::kFollower || !quorum_.core().is_voter();
  if (!follows || quorum_.core().is_leader() || fetches_) return std::nullopt;
  return fetch_again_ms_;
}

void QuorumFollower::fetch_from_leader() {
  const auto due_ms = next_fetch_ms();
  if (quorum_.is_out() || !due_ms || clock_.monotonic_ms() < *due_ms) return;
  const Voter* node = node_to_fetch_from();
  if (node == nullptr) {
    fetch_again_ms_ = clock_.monotonic_ms() + kRetryMs;
    return;
  }
  fetches_ = true;
  if (download_ && node->key.id == quorum_.core().leader_id()) return download(*node);
  const LeaderNotice asked{quorum_.core().epoch(), node->key.id};
  MetadataFetch fetch;
  fetch.replica = {config_.node_id, config_.directory_id};
  fetch.leader_epoch = asked.epoch;
  fetch.offset = replica_.end().offset;
  fetch.last_epoch = replica_.end().epoch;
  fetch.bytes_max = kFetchBytes;
  fetch.high_watermark = quorum_.core().high_watermark();
  fetch.wait_ms = kFetchWaitMs;
  const bool checks = replica_.history().mark().is_set() && checked_epoch_ != asked.epoch;
  if (checks) replica_.history().mark().ask_in(fetch);
  quorum_.link().fetch(
      *node, fetch,
      quorum_.here<FetchedMetadata>([this, asked, checks](std::optional<FetchedMetadata> answer) {
        fetched(asked, checks, std::move(answer));
      }));
}

void QuorumFollower::fetched(const LeaderNotice& asked, bool checks_history,
                             std::optional<FetchedMetadata> answer) {
  fetches_ = false;
  fetch_again_ms_ = clock_.monotonic_ms() + kRetryMs;
  if (!answer) checked_epoch_ = -1;  // another process may take the leader's address
  if (quorum_.is_out()) return;
  leader_is_silent_ = !answer || answer->leader_id < 0 || answer->leader_epoch < quorum_.core().epoch();
  if (!answer) return quorum_.core().leader_disconnected();
  if (answer->error == ErrorCode::kInconsistentClusterId)
    quorum_logger.error("Node ", asked.leader_id, " of the quorum belongs to another cluster than this one, ",
                        config_.cluster_id);
  quorum_.addresses().learn(answer->leader_id, answer->leader_endpoints);
  quorum_.react(quorum_.core().leader_announced(answer->leader_epoch, answer->leader_id));
  if (quorum_.is_out() || answer->error != ErrorCode::kNone || asked.epoch != quorum_.core().epoch() ||
      quorum_.core().role() != QuorumCore::Role::kFollower)
    return;
  fetch_again_ms_ = 0;
  if (checks_history) return check_history(*answer);
  checked_epoch_ = asked.epoch;
  quorum_.core().leader_answered();
  if (auto done = copy(*answer); !done) {
    quorum_.fail("Copying the metadata log", done.error());
    return;
  }
  register_with_leader();
}

void QuorumFollower::check_history(const FetchedMetadata& answer) {
  if (!replica_.history().mark().is_missing_in(answer)) {
    checked_epoch_ = quorum_.core().epoch();
    refuses_leader_ = false;
    return;
  }
  if (!refuses_leader_.exchange(true))
    quorum_logger.error(replica_.history().refusal(concat(answer.leader_id)));
  leader_is_silent_ = true;
  fetch_again_ms_ = clock_.monotonic_ms() + kOtherHistoryRetryMs;
}

MetadataResult<void> QuorumFollower::lost(std::int64_t offset) const {
  return error_of(ErrorKind::kOtherHistory, "the leader's log differs after offset ", offset,
                  ", but records up to ", replica_.committed_end(), " were committed: it has lost its data");
}

MetadataResult<void> QuorumFollower::copy(const FetchedMetadata& answer) {
  if (answer.snapshot) {
    if (answer.snapshot->offset < quorum_.core().high_watermark()) return lost(answer.snapshot->offset);
    download_ = Download{*answer.snapshot, {}};
    return {};
  }
  if (answer.diverging) return truncate(*answer.diverging);
  if (!answer.records.empty()) {
    const std::int64_t from = replica_.end().offset;
    if (auto done = replica_.copy(answer.records); !done) return done;
    fetched_records_ += replica_.end().offset - from;
    // The flush comes last, because a full disk repeats only that.
    quorum_.core().log_changed(replica_.end());
    if (auto done = quorum_.use_named_voters(); !done) return done;
    if (auto done = replica_.log().flush(); !done) return done;
  }
  auto done = quorum_.perform(quorum_.core().committed(answer.high_watermark));
  if (answer.high_watermark > 0 && quorum_.core().high_watermark() >= answer.high_watermark) {
    quorum_.note_caught_up();
    current_at_ms_ = clock_.monotonic_ms();
  }
  return done;
}

MetadataResult<void> QuorumFollower::truncate(const OffsetAndEpoch& leader_end) {
  const LogEnd own = replica_.log().end_of_epoch(leader_end.epoch);
  std::int64_t target = std::min(leader_end.offset, replica_.end().offset);
  // Without that epoch here, the logs part at the end of an earlier one, which the next fetch finds.
  if (leader_end.epoch > 0 && own.offset >= 0)
    target = own.epoch == leader_end.epoch ? std::min(target, own.offset) : own.offset;
  if (target < replica_.committed_end()) return lost(target);
  quorum_logger.info("Truncating the metadata log from offset ", replica_.end().offset, " to ", target,
                     ", where it differs from the leader's");
  if (auto done = replica_.truncate(target); !done) return done;
  quorum_.core().log_changed(replica_.end());
  if (auto done = quorum_.use_named_voters(); !done) return done;
  return replica_.log().flush();
}

// The active controller records the endpoints and features of all others.
void QuorumFollower::register_with_leader() {
  const MetadataImage& image = *replica_.committed().latest();
  if (registered_epoch_ == quorum_.core().epoch() || image.metadata_version() < kLevelControllerRegistration)
    return;
  const Voter* leader = quorum_.addresses().find(quorum_.core().leader_id());
  if (leader == nullptr) return;
  const auto known = image.controllers().find(config_.node_id);
  if (known != image.controllers().end() && known->second->incarnation_id == registration_.incarnation_id)
    return;
  registered_epoch_ = quorum_.core().epoch();
  quorum_.link().register_controller(*leader, registration_,
                                     quorum_.here<ApiError>([this](std::optional<ApiError> refusal) {
                                       if (!refusal || !refusal->ok()) registered_epoch_ = 0;
                                     }));
}

// --- snapshots of the leader ---

void QuorumFollower::download(const Voter& leader) {
  const LeaderNotice asked{quorum_.core().epoch(), leader.key.id};
  SnapshotFetch fetch;
  fetch.replica = {config_.node_id, config_.directory_id};
  fetch.leader_epoch = asked.epoch;
  fetch.snapshot = download_->id;
  fetch.position = static_cast<std::int64_t>(download_->bytes.size());
  fetch.bytes_max = kFetchBytes;
  quorum_.link().fetch_snapshot(
      leader, fetch, quorum_.here<FetchedSnapshot>([this, asked](std::optional<FetchedSnapshot> part) {
        downloaded(asked, std::move(part));
      }));
}

void QuorumFollower::downloaded(const LeaderNotice& asked, std::optional<FetchedSnapshot> part) {
  fetches_ = false;
  if (quorum_.is_out() || !download_) return;
  if (!part || part->error != ErrorCode::kNone || part->bytes.empty() ||
      asked.epoch != quorum_.core().epoch() || quorum_.core().role() != QuorumCore::Role::kFollower) {
    // The next fetch names a newer snapshot if this one is gone.
    download_.reset();
    fetch_again_ms_ = clock_.monotonic_ms() + kRetryMs;
    return;
  }
  quorum_.core().leader_answered();
  download_->bytes.insert(download_->bytes.end(), part->bytes.begin(), part->bytes.end());
  if (static_cast<std::int64_t>(download_->bytes.size()) < part->size) return;
  const Download whole = std::move(*std::exchange(download_, std::nullopt));
  if (auto done = take_snapshot(whole); !done) quorum_.fail("Taking the leader's snapshot", done.error());
}

MetadataResult<void> QuorumFollower::take_snapshot(const Download& snapshot) {
  if (auto done = replica_.restart(snapshot.id, snapshot.bytes, quorum_.core().leader_id()); !done)
    return done;
  quorum_logger.info("Took the leader's snapshot, which ends at offset ", snapshot.id.offset);
  quorum_.core().log_changed(replica_.end());
  if (auto done = replica_.log().flush(); !done) return done;
  if (auto done = quorum_.use_named_voters(); !done) return done;
  return quorum_.perform(quorum_.core().committed(snapshot.id.offset));
}

}  // namespace barnabas::controller
