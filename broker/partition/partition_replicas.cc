// Partition: what the leader and its followers do for each other.
#include <algorithm>

#include "broker/error_mapping.h"
#include "broker/partition/partition.h"
#include "common/text.h"
#include "storage/damage/log_repair.h"
#include "storage/remote/restoration.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;
using records::BatchView;

AppendRefusal refusal(const storage::StorageError& error) {
  return {error_code_of(error.code), error.message, {}};
}

storage::StorageResult<void> append_lowering_epochs(storage::Log& log, std::span<const BatchView> batches) {
  for (const BatchView& batch : batches) {
    if (batch.leader_epoch() >= 0 && batch.leader_epoch() < log.leader_epochs().latest())
      if (auto done = log.assign_epoch(batch.leader_epoch()); !done) return done;
    if (auto done = storage::append_copies(log, {&batch, 1}); !done) return done;
  }
  return {};
}

}  // namespace

bool Partition::altered(const controller::AlterPartition& wanted, const controller::AlteredPartition& reply) {
  if (!watermark_->altered(wanted, reply)) return false;
  if (!reply.error.ok()) return true;
  const MutexLock lock(leadership_mutex_);
  if (reply.state.leader_epoch != leadership_.leader_epoch ||
      reply.state.partition_epoch < leadership_.partition_epoch)
    return true;
  leadership_.partition_epoch = reply.state.partition_epoch;
  leadership_.isr_count = static_cast<std::int32_t>(reply.state.isr.size());
  return true;
}

std::optional<Partition::Following> Partition::following() const {
  const Leadership now = leadership();
  if (retired_.load(std::memory_order_acquire) || now.leader == broker_id_ || now.leader < 0)
    return std::nullopt;
  return Following{now.leader, now.leader_epoch};
}

std::optional<controller::LeaderlessLog> Partition::leaderless_log() const {
  const Leadership now = leadership();
  if (retired_ || now.leader >= 0 || now.replica_count < 2) return std::nullopt;
  // Records that are lost at the end of the log do not count.
  std::int64_t end = log_->log_end_offset();
  const auto damage = log_->is_damaged() ? log_->damage() : std::nullopt;
  if (damage && damage->to >= end) end = std::min(end, damage->last_from);
  std::vector<storage::EpochEntry> epochs = log_->leader_epochs().entries();
  // No checksum covers a batch's epoch, and one that is too high would win the election.
  std::erase_if(epochs, [&now](const storage::EpochEntry& entry) { return entry.epoch > now.leader_epoch; });
  if (end < log_->log_end_offset())
    std::erase_if(epochs, [end](const storage::EpochEntry& entry) { return entry.start_offset >= end; });
  // A log without epochs tells where it starts.
  const storage::EpochEntry last =
      epochs.empty() ? storage::EpochEntry{-1, std::min(end, log_->log_start_offset())} : epochs.back();
  controller::LeaderlessLog log{topic_id_,  name_.partition,   now.leader_epoch,
                                last.epoch, last.start_offset, end};
  if (!damage) return log;
  log.damage_from = damage->from;
  log.damage_to = damage->to;
  log.end_after_cut = storage::LogRepair(*log_).end_after_cut();
  return log;
}

Partition::Position Partition::position() const {
  Position now{log_->log_end_offset(), log_->leader_epochs().latest(), log_->log_start_offset()};
  // The leader sends no consumer here for the records before it.
  if (const auto damage = storage::lacks_only_oldest(*log_) ? log_->damage() : std::nullopt)
    now.log_start_offset = std::max(now.log_start_offset, damage->to);
  return now;
}

bool Partition::can_copy() const {
  return !log_->is_damaged() || (storage::lacks_only_oldest(*log_) && !must_be_complete_);
}

bool Partition::follows(std::int32_t leader_epoch) const {
  return !leading_ && !retired_ && leader_epoch == leader_epoch_;
}

template <class Change>
Result<void, AppendRefusal> Partition::as_follower(std::int32_t leader_epoch, Change change) {
  {
    const SharedLock role(role_);
    if (!follows(leader_epoch))
      return unexpected(AppendRefusal{ErrorCode::kNotLeaderOrFollower, "the leader has changed", {}});
    if (auto changed = change(); !changed) return unexpected(refusal(changed.error()));
  }
  return {};
}

Result<void, AppendRefusal> Partition::copy(std::int32_t leader_epoch, const Copied& copied) {
  std::vector<BatchView> batches;
  records::BatchSplitter splitter(copied.records);
  BatchView batch;
  records::SplitOutcome outcome{};
  while ((outcome = splitter.next(batch)) == records::SplitOutcome::kBatch) {
    if (!batch.crc_is_valid())
      return unexpected(AppendRefusal{ErrorCode::kCorruptMessage,
                                      concat("the batch at offset ", batch.base_offset(), " is damaged"),
                                      {}});
    batches.push_back(batch);
  }
  // The limit of a fetch can cut the last batch; the next fetch begins with it.
  if (outcome != records::SplitOutcome::kEnd && outcome != records::SplitOutcome::kTruncated)
    return unexpected(
        AppendRefusal{ErrorCode::kCorruptMessage, "the leader's answer has no valid batch", {}});
  bool is_higher = false;
  auto done = as_follower(leader_epoch, [&]() -> storage::StorageResult<void> {
    // The response may be to a fetch from before the log was found damaged, or was cut.
    if (!can_copy() || (copied.fetch_offset >= 0 && copied.fetch_offset != log_->log_end_offset()))
      return storage::fail(storage::StorageErrorCode::kDamaged, "this replica is damaged");
    if (auto written = copied.may_lower_epoch ? append_lowering_epochs(*log_, batches)
                                              : storage::append_copies(*log_, batches);
        !written)
      return written;
    if (log_->log_end_offset() >= copied.high_watermark) has_caught_up_ = true;
    const std::int64_t before = log_->high_watermark();
    log_->raise_high_watermark(copied.high_watermark);
    is_higher = log_->high_watermark() > before;
    const std::int64_t start = std::min(copied.log_start_offset, log_->high_watermark());
    if (start > log_->log_start_offset())
      if (auto deleted = log_->delete_records_before(start); !deleted)
        return std::unexpected(deleted.error());
    return {};
  });
  if (is_higher) watchers_->wake();
  return done;
}

Result<void, AppendRefusal> Partition::truncate(std::int32_t leader_epoch,
                                                const storage::EpochEndOffset& epoch) {
  return as_follower(leader_epoch, [&]() -> storage::StorageResult<void> {
    std::int64_t target = std::min(epoch.end_offset, log_->log_end_offset());
    if (epoch.epoch >= 0) {
      const storage::EpochEndOffset own = log_->leader_epochs().end_offset_for(epoch.epoch);
      // Without that epoch here, the logs part at the end of an earlier one, and the next fetch finds out
      // where.
      if (own.end_offset >= 0)
        target = own.epoch == epoch.epoch ? std::min(target, own.end_offset) : own.end_offset;
    }
    return log_->truncate_to(target);
  });
}

storage::StorageResult<void> Partition::cut_damage() {
  // Exclusive, so that no response that was checked against the old end is appended to the new one.
  const ExclusiveLock role(role_);
  if (!following() || leading_) return {};
  has_caught_up_ = false;
  return storage::LogRepair(*log_).cut();
}

Result<void, AppendRefusal> Partition::follow_start(std::int32_t leader_epoch, std::int64_t start) {
  return as_follower(leader_epoch, [&]() -> storage::StorageResult<void> {
    start = std::min(start, log_->log_end_offset());
    if (start <= log_->log_start_offset() || !can_copy()) return {};
    log_->raise_high_watermark(start);
    if (auto deleted = log_->delete_records_before(start); !deleted) return std::unexpected(deleted.error());
    return log_->inventory().store();
  });
}

Result<void, AppendRefusal> Partition::restart(std::int32_t leader_epoch, std::int64_t offset) {
  return as_follower(leader_epoch, [&] { return log_->truncate_fully_and_start_at(offset); });
}

Result<void, AppendRefusal> Partition::follow_after(std::int32_t leader_epoch, const storage::LogPast& past) {
  return as_follower(leader_epoch, [&] {
    // A repeated attempt must not remove records that were copied and confirmed meanwhile.
    return log_->log_end_offset() < past.end ? log_->tiering().continue_after(past)
                                             : storage::StorageResult<void>();
  });
}

storage::StorageResult<void> Partition::lead_after(std::int32_t leader_epoch,
                                                   const std::optional<storage::LogPast>& past) {
  {
    const ExclusiveLock role(role_);
    if (!leading_ || leader_epoch != leader_epoch_ || !awaits_remote_part_) return {};
    if (past)
      if (auto done = storage::lead_after(*log_, *past, leader_epoch); !done) return done;
    if (auto done = log_->assign_epoch(leader_epoch); !done) return done;
    log_->tiering().mark_original();
    awaits_remote_part_ = false;
  }
  advance();
  wake_all();
  return {};
}

}  // namespace barnabas::broker
