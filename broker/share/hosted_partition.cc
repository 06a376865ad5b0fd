#include "broker/share/hosted_partition.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "broker/error_mapping.h"
#include "broker/share/log_batches.h"
#include "broker/share/offset_reset.h"
#include "common/logging.h"
#include "storage/files/cached_reads.h"
#include "storage/log/log_tiering.h"
#include "storage/log/remote_tier.h"

namespace barnabas::share {
namespace {

using protocol::ErrorCode;

const Logger partition_logger("kafka.server.share.SharePartition");

// The maximum number of reads in one call that skip aborted, deleted or compacted records. Longer ranges need
// several calls, because the partition is locked during a call.
constexpr int kMaxTries = 16;
// How long pages that were read are expected in the page cache.
constexpr std::int64_t kWarmMs = 1'000;
// Limits one write, so that a record of __share_group_state stays well below the maximum message size.
constexpr std::size_t kMaxBatchesPerWrite = 10'000;

storage::ReadBound bound_of(bool committed_only) {
  return committed_only ? storage::ReadBound::kLastStable : storage::ReadBound::kHighWatermark;
}

bool overlaps(const std::vector<StateBatch>& left, const std::vector<StateBatch>& right) {
  return std::ranges::any_of(left, [&](const StateBatch& one) {
    return std::ranges::any_of(right, [&](const StateBatch& other) {
      return one.first_offset <= other.last_offset && other.first_offset <= one.last_offset;
    });
  });
}

}  // namespace

ShareLimits limits_of(const broker::ShareGroupConfig& config) {
  ShareLimits limits;
  limits.max_in_flight = config.partition_max_record_locks;
  limits.delivery_count_limit = config.delivery_count_limit;
  limits.lock_duration_ms = config.record_lock_duration_ms;
  limits.renew_acknowledge = config.renew_acknowledge;
  limits.has_dead_letters = config.has_dead_letters;
  return limits;
}

void ShareCounts::count(std::span<const AcknowledgeBatch> batches) const {
  const auto add = [this](std::int8_t type, std::int64_t records) {
    const auto index = static_cast<std::size_t>(type) - 1;  // type 0 is a gap, which has no record
    if (index < acknowledged.size()) acknowledged[index]->add(records);
  };
  for (const AcknowledgeBatch& batch : batches) {
    if (batch.types.size() == 1) add(batch.types.front(), batch.last_offset - batch.first_offset + 1);
    if (batch.types.size() == 1) continue;
    for (const std::int8_t type : batch.types) add(type, 1);
  }
}

StateResult client_error(StateResult&& result) {
  switch (result.error) {
    case ErrorCode::kNone:
    case ErrorCode::kGroupIdNotFound:
    case ErrorCode::kUnknownTopicOrPartition:
      break;
    case ErrorCode::kNotCoordinator:
    case ErrorCode::kCoordinatorNotAvailable:
    case ErrorCode::kCoordinatorLoadInProgress:
      result.error = ErrorCode::kCoordinatorNotAvailable;
      break;
    case ErrorCode::kFencedLeaderEpoch:
    case ErrorCode::kFencedStateEpoch:
      result.error = ErrorCode::kNotLeaderOrFollower;
      break;
    default:
      result.error = ErrorCode::kUnknownServerError;
  }
  return std::move(result);
}

HostedPartition::HostedPartition(SharePartitionKey key, std::shared_ptr<broker::Partition> partition,
                                 HostEnvironment& environment, Lost lost)
    : key_(std::move(key)),
      partition_(std::move(partition)),
      leader_epoch_(partition_->leader_epoch()),
      environment_(environment),
      lost_(std::move(lost)),
      load_start_ms_(environment.clock.monotonic_ms()) {}

bool HostedPartition::is_current() const {
  return partition_->is_leader() && partition_->leader_epoch() == leader_epoch_;
}

const broker::ShareGroupConfig& HostedPartition::config() {
  const auto version =
      environment_.config_version ? std::optional(environment_.config_version()) : std::nullopt;
  if (!version || std::exchange(config_version_, version) != version)
    config_ = environment_.config_of(key_.group_id);
  return config_;
}

void HostedPartition::load() {
  if (load_begun_.exchange(true)) return;
  environment_.persister.read(key_, leader_epoch_, [self = shared_from_this()](PartitionState&& state) {
    self->on_loaded(std::move(state));
  });
}

void HostedPartition::on_loaded(PartitionState&& state, bool may_block) {
  StateResult result = client_error(StateResult(state.result));
  std::int64_t start = state.start_offset;
  if (result.error == ErrorCode::kNone && start < 0) {
    std::optional<storage::CachedReadsOnly> cached;
    if (!may_block) cached.emplace();
    const auto offset =
        reset_offset(partition_->log(), environment_.config_of(key_.group_id).auto_offset_reset,
                     environment_.clock.wall_ms());
    if (cached && cached->has_missed()) {
      Task again = [self = shared_from_this(), state = std::move(state)]() mutable {
        self->on_loaded(std::move(state), true);
      };
      const storage::Log& log = partition_->log();
      if (log.remote_tier() != nullptr && log.tiering().has_remote_part())
        return log.remote_tier()->run_search(std::move(again));
      return environment_.scheduler.run_blocking(work::kDiskReads, std::move(again));
    }
    if (offset) start = *offset;
    if (!offset) result = {broker::error_code_of(offset.error().code), offset.error().message};
    // Share consumers repeat their fetch only after some errors.
    if (result.error == ErrorCode::kRequestTimedOut) result.error = ErrorCode::kKafkaStorageError;
  }
  {
    const MutexLock lock(mutex_);
    if (status_ == Status::kLoading) {
      status_ = result.error == ErrorCode::kNone ? Status::kReady : Status::kFailed;
      if (status_ == Status::kReady) {
        core_.emplace(start, state.batches, partition_->log().log_end_offset());
      }
    }
    state_epoch_ = state.state_epoch;
    load_result_ = result;
  }
  environment_.counts.load_time_ms->record(environment_.clock.monotonic_ms() - load_start_ms_);
  if (result.error != ErrorCode::kNone) {
    partition_logger.error("Cannot load the state of share partition ", key_.group_id, ":",
                           partition_->name().topic, "-", key_.partition, ": ", result.error_message);
    lost_(*this);
  } else if (state.start_offset < 0 &&
             environment_.config_of(key_.group_id).auto_offset_reset != "earliest") {
    // Otherwise the next load would begin at the log end of that time, and skip the records in between.
    push({{}, false, {}});
  }
  send_dead_letters();
  watchers_.wake();
}

std::optional<StateResult> HostedPartition::loaded() const {
  const MutexLock lock(mutex_);
  if (status_ == Status::kLoading) return std::nullopt;
  return load_result_;
}

HostedPartition::Look HostedPartition::look(std::int64_t max_bytes, bool min_one_batch, bool committed_only) {
  Look out;
  out.error = partition_->check_leader(leader_epoch_);
  if (out.error == ErrorCode::kFencedLeaderEpoch || out.error == ErrorCode::kUnknownLeaderEpoch) {
    out.error = ErrorCode::kNotLeaderOrFollower;
  }
  if (out.error != ErrorCode::kNone) return out;
  const auto bound = bound_of(committed_only);
  const storage::Log& log = partition_->log();
  for (int attempt = 0; attempt < 2; ++attempt) {
    core_->move_log_start(log.log_start_offset());
    out.offset = core_->next_fetch_offset();
    auto read = log.read(out.offset, max_bytes, min_one_batch, bound, storage::Waiting::kRefused);
    if (read) {
      out.read = std::move(*read);
      return out;
    }
    out.error = broker::error_code_of(read.error().code);
    out.message = std::move(read.error().message);
    if (out.error != ErrorCode::kOffsetOutOfRange) return out;
  }
  // The offset is above the log end because the log lost records. New records will reach it.
  out.error = ErrorCode::kNone;
  return out;
}

HostedPartition::Readable HostedPartition::readable(std::int64_t max_bytes) {
  const MutexLock lock(mutex_);
  Readable out;
  if (status_ != Status::kReady || is_warming_ || !core_->can_acquire(limits())) return out;
  out.can_acquire = true;
  if (max_bytes <= 0) return out;
  std::optional<storage::CachedReadsOnly> cached;
  if (environment_.clock.monotonic_ms() > may_block_until_ms_) cached.emplace();
  const Look found = look(max_bytes, true, config_.read_committed);
  if (cached && cached->has_missed()) {
    warm_up(max_bytes, limits().max_in_flight);
    return out;
  }
  out.error = found.error;
  out.bytes = static_cast<std::int64_t>(found.read.records.size());
  return out;
}

HostedPartition::Taken HostedPartition::take(const Wants& wants) {
  const MutexLock lock(mutex_);
  Taken taken;
  if (is_warming_) return taken;
  const broker::ShareGroupConfig& now = config();
  std::optional<storage::CachedReadsOnly> cached;
  for (int attempt = 0; attempt < kMaxTries; ++attempt) {
    taken.goes_on = false;
    if (status_ != Status::kReady || !core_->can_acquire(limits_of(now))) break;
    const bool may_block = may_block_until_ms_ != INT64_MIN &&
                           std::exchange(may_block_until_ms_, INT64_MIN) >= environment_.clock.monotonic_ms();
    if (!may_block && !cached) cached.emplace();
    taken.goes_on = take_once(wants, now, taken);
    if (!taken.goes_on) break;
  }
  if (cached && cached->has_missed()) {
    taken = {};
    warm_up(wants.max_bytes, wants.max_records);
  }
  taken.lock_duration_ms = now.record_lock_duration_ms;
  arm_timer();
  return taken;
}

// Makes the reads of take_once(), without the mutex. That call reports any errors.
void HostedPartition::warm_up(std::int64_t max_bytes, std::int32_t max_records) {
  is_warming_ = true;
  environment_.scheduler.run_blocking(
      work::kDiskReads,
      [self = shared_from_this(), offset = core_->next_fetch_offset(), next_new = core_->next_new_offset(),
       max_bytes, max_records, bound = bound_of(config_.read_committed)] {
        if (const auto read = self->partition_->log().read(offset, max_bytes, true, bound))
          log_batches(read->records, std::max(next_new, offset), max_records);
        {
          const MutexLock lock(self->mutex_);
          self->is_warming_ = false;
          self->may_block_until_ms_ = self->environment_.clock.monotonic_ms() + kWarmMs;
        }
        self->watchers_.wake();
      });
}

// Returns true if it acquired nothing but skipped records, so that the next call can find more.
bool HostedPartition::take_once(const Wants& wants, const broker::ShareGroupConfig& config, Taken& taken) {
  Look found = look(wants.max_bytes, wants.min_one_batch, config.read_committed);
  if (found.error != ErrorCode::kNone) {
    taken.error = found.error;
    taken.message = std::move(found.message);
    return false;
  }
  if (found.read.records.empty()) return false;
  // At most max_records offsets after the next new record can be acquired, so later headers are not read.
  const auto batches =
      log_batches(found.read.records, std::max(core_->next_new_offset(), found.offset), wants.max_records);
  if (const auto* cached = storage::CachedReadsOnly::current(); cached != nullptr && cached->has_missed())
    return false;
  SharePartition::Acquire request;
  request.member = wants.member;
  request.record_limit = wants.record_limit;
  request.batch_size = wants.batch_size;
  request.max_records = wants.max_records;
  request.fetch_offset = found.offset;
  request.batches = batches;
  request.aborted = config.read_committed ? &found.read.aborted : nullptr;
  request.now_ms = environment_.clock.monotonic_ms();
  taken.acquired = core_->acquire(request, limits_of(config));
  if (taken.acquired.empty()) return core_->next_fetch_offset() > found.offset;
  const std::int64_t first = taken.acquired.front().first_offset;
  const std::int64_t last = taken.acquired.back().last_offset;
  std::size_t from = 0, to = 0;
  for (const LogBatch& batch : batches) {
    if (batch.base_offset <= first) from = batch.position;
    if (batch.base_offset <= last) to = batch.position + batch.bytes;
  }
  taken.records = slice(found.read.records, from, std::max(from, to) - from);
  for (const AcquiredRange& range : taken.acquired) taken.count += range.last_offset - range.first_offset + 1;
  return false;
}

void HostedPartition::acknowledge(const std::string& member, std::vector<AcknowledgeBatch> batches,
                                  Answerer answerer) {
  SharePartition::Change change;
  {
    const MutexLock lock(mutex_);
    const ShareLimits now = limits();
    if (status_ == Status::kReady) {
      change = core_->acknowledge(member, batches, now, environment_.clock.monotonic_ms());
      arm_timer();
    } else {
      change.error = ErrorCode::kUnknownTopicOrPartition;
    }
  }
  carry_out(std::move(change), std::move(answerer));
}

void HostedPartition::release(const std::string& member, Answerer answerer) {
  SharePartition::Change change;
  {
    const MutexLock lock(mutex_);
    const ShareLimits now = limits();
    if (status_ == Status::kReady) change = core_->release(member, now);
  }
  carry_out(std::move(change), std::move(answerer));
}

void HostedPartition::carry_out(SharePartition::Change&& change, Answerer&& answerer) {
  if (change.error != ErrorCode::kNone || change.batches.empty()) {
    return answerer({change.error, std::string(change.message)});
  }
  push({std::move(change.batches), true, std::move(answerer)});
}

void HostedPartition::push(PendingWrite write) {
  {
    const MutexLock lock(mutex_);
    waiting_.push_back(std::move(write));
    if (is_writing_) return;
    is_writing_ = true;
  }
  pump();
}

std::optional<StateWrite> HostedPartition::next_write() {
  if (waiting_.empty() || status_ != Status::kReady) return std::nullopt;
  StateWrite write;
  write.state_epoch = state_epoch_;
  write.leader_epoch = leader_epoch_;
  write.start_offset = core_->start_offset();
  write.delivery_complete_count = core_->delivery_complete_count();
  while (!waiting_.empty()) {
    PendingWrite& next = waiting_.front();
    const bool fits = write.batches.size() + next.batches.size() <= kMaxBatchesPerWrite;
    if (!write.batches.empty() && (!fits || overlaps(write.batches, next.batches))) break;
    for (const StateBatch& batch : next.batches) append_joined(write.batches, batch);
    writing_.push_back(std::move(next));
    waiting_.pop_front();
  }
  return write;
}

void HostedPartition::pump() {
  while (true) {
    std::optional<StateWrite> write;
    std::deque<PendingWrite> refused;
    bool is_done = false;
    {
      const MutexLock lock(mutex_);
      write = next_write();
      if (!write) {
        is_writing_ = false;
        refused.swap(waiting_);
        is_done = is_retiring_ && !is_sending_;
      }
    }
    if (!write) {
      for (PendingWrite& each : refused) {
        if (each.answerer) each.answerer({ErrorCode::kNotLeaderOrFollower, {}});
      }
      if (is_done) lost_(*this);
      return;
    }
    // The loop continues after both the callback and the return of write(). This prevents recursion when the
    // persister calls back immediately.
    auto met = std::make_shared<std::atomic<bool>>(false);
    environment_.persister.write(key_, std::move(*write),
                                 [self = shared_from_this(), met](StateResult&& result) {
                                   self->on_written(std::move(result));
                                   if (met->exchange(true)) self->pump();
                                 });
    if (!met->exchange(true)) return;
  }
}

void HostedPartition::on_written(StateResult&& result) {
  const bool persisted = result.error == ErrorCode::kNone;
  if (!persisted) {
    partition_logger.error("Cannot save the state of share partition ", key_.group_id, ":",
                           partition_->name().topic, "-", key_.partition, ": ", result.error_message);
  }
  const StateResult told = client_error(std::move(result));
  std::vector<PendingWrite> written;
  {
    const MutexLock lock(mutex_);
    const ShareLimits now = limits();
    written.swap(writing_);
    if (core_) {
      for (const PendingWrite& each : written) {
        if (!each.confirms) continue;
        core_->finish(each.batches, persisted, now, environment_.clock.monotonic_ms());
      }
      arm_timer();
    }
  }
  for (PendingWrite& each : written) {
    if (each.answerer) each.answerer(StateResult(told));
  }
  if (told.error == ErrorCode::kNotLeaderOrFollower || told.error == ErrorCode::kUnknownTopicOrPartition ||
      told.error == ErrorCode::kGroupIdNotFound) {
    lost_(*this);
  }
  send_dead_letters();
  watchers_.wake();
}

bool HostedPartition::is_ready() const {
  const MutexLock lock(mutex_);
  return status_ == Status::kReady;
}

void HostedPartition::send_dead_letters() {
  DeadLetterJob job;
  {
    const MutexLock lock(mutex_);
    if (status_ != Status::kReady || is_sending_ || !core_->may_have_dead_letters()) return;
    job.letters = core_->dead_letters(limits());
    if (job.letters.empty()) return;
    is_sending_ = true;
  }
  job.group_id = key_.group_id;
  job.source = partition_;
  job.is_wanted = [weak = weak_from_this()] {
    const auto self = weak.lock();
    return self && self->is_ready() && self->is_current();
  };
  job.done = [weak = weak_from_this()](std::span<const DeadLetters> done) {
    if (const auto self = weak.lock()) self->on_dead_letters(done);
  };
  environment_.dead_letters->add(std::move(job));
}

// The write is queued under the same lock, so that a retiring partition is never seen idle before it.
void HostedPartition::on_dead_letters(std::span<const DeadLetters> done) {
  bool was_writing = false;
  {
    const MutexLock lock(mutex_);
    waiting_.push_back({core_->archive(done), false, {}});
    is_sending_ = false;
    was_writing = std::exchange(is_writing_, true);
  }
  send_dead_letters();
  if (!was_writing) pump();
}

void HostedPartition::arm_timer() {
  if (status_ != Status::kReady) return;
  const std::int64_t due_ms = core_->next_deadline_ms();
  if (due_ms >= timer_at_ms_) return;
  if (timer_ != 0) environment_.scheduler.cancel(timer_);
  timer_at_ms_ = due_ms;
  const std::int64_t delay_ms = std::max<std::int64_t>(0, due_ms - environment_.clock.monotonic_ms());
  timer_ = environment_.scheduler.after(std::chrono::milliseconds(delay_ms), [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->on_timer();
  });
}

void HostedPartition::on_timer() {
  std::vector<StateBatch> expired;
  {
    const MutexLock lock(mutex_);
    const ShareLimits now = limits();
    timer_ = 0;
    timer_at_ms_ = INT64_MAX;
    if (status_ != Status::kReady) return;
    expired = core_->expire(now, environment_.clock.monotonic_ms());
    arm_timer();
  }
  if (expired.empty()) return;
  for (const StateBatch& batch : expired) {
    environment_.counts.lock_timeouts->add(batch.last_offset - batch.first_offset + 1);
  }
  push({std::move(expired), false, {}});
  watchers_.wake();
}

void HostedPartition::fence() {
  {
    const MutexLock lock(mutex_);
    status_ = Status::kFenced;
    if (timer_ != 0) environment_.scheduler.cancel(timer_);
    timer_ = 0;
  }
  watchers_.wake();
}

bool HostedPartition::fence_when_idle() {
  {
    const MutexLock lock(mutex_);
    is_retiring_ = is_writing_ || is_sending_ || status_ == Status::kLoading;
    if (is_retiring_) return false;
  }
  fence();
  return true;
}

bool HostedPartition::keep() {
  const MutexLock lock(mutex_);
  if (is_retiring_ && is_sending_ && !is_writing_) return false;
  is_retiring_ = false;
  return true;
}

HostedPartition::Numbers HostedPartition::numbers() const {
  const MutexLock lock(mutex_);
  if (!core_) return {};
  return {core_->in_flight_count(), core_->in_flight().size()};
}

}  // namespace barnabas::share
