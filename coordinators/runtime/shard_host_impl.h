// Definitions of shard_host.h, for the file that instantiates a coordinator's hosts.
#pragma once

#include <algorithm>

#include "common/assert.h"
#include "common/logging.h"
#include "common/topic_partition.h"
#include "coordinators/runtime/shard_host.h"
#include "coordinators/runtime/shard_host_reads.h"

namespace barnabas::coordinators {
namespace host_detail {

inline const Logger host_logger("broker.coordination.ShardHost");

// Non-atomic writes are split into batches of about this size, which is below any reasonable
// max.message.bytes.
inline constexpr std::size_t kBatchBytes = 256 * 1024;

// Highest vector capacity, in records, that is reused for the next write; records are large.
inline constexpr std::size_t kMaxRoom = 32;

// Replays a log into a new core, which no other thread can access yet.
template <class C>
class Replayer final : public CoordinatorLogReader {
 public:
  Replayer(C& core, Instant now, TopicPartition partition)
      : core_(core), now_(now), partition_(std::move(partition)) {}

  void on_record(std::int64_t offset, std::int64_t producer_id, ByteView key, std::optional<ByteView> value,
                 ByteView note) override {
    const auto record = [&] {
      if constexpr (requires { C::decode(key, value, note); })
        return C::decode(key, value, note);
      else
        return C::decode(key, value);
    }();
    if (!record) {
      host_detail::host_logger.error("Record at offset ", offset, " of ", partition_,
                                     " cannot be decoded; skipping it.");
      return on_damage();
    }
    Effects<typename C::Record> none;
    core_.replay(*record, offset, producer_id, now_, none);
  }
  void on_end_transaction(std::int64_t producer_id, bool committed) override {
    core_.replay_end_transaction(producer_id, committed);
  }
  void on_damage() override {
    if constexpr (requires { core_.records_lost(); }) core_.records_lost();
  }

 private:
  C& core_;
  const Instant now_;
  const TopicPartition partition_;
};

}  // namespace host_detail

template <Core C>
ShardHost<C>::~ShardHost() {
  if (timer_ != 0) environment_.scheduler.cancel(timer_);
}

template <Core C>
void ShardHost<C>::lead(std::int32_t leader_epoch) {
  {
    const MutexLock lock(mutex_);
    if (leader_epoch < leader_epoch_) return;
    leader_epoch_ = leader_epoch;
    if (phase_ == Phase::kActive) {
      core_->led(leader_epoch);
      arm_timer();
    }
    if (phase_ != Phase::kAbsent) return;
    phase_ = Phase::kLoading;
  }
  load_when_committed(leader_epoch);
}

// The previous leader may have acknowledged records above this broker's high watermark.
template <Core C>
void ShardHost<C>::load_when_committed(std::int32_t leader_epoch) {
  environment_.log.when_committed(partition_, [weak = this->weak_from_this(), leader_epoch](ErrorCode error) {
    const auto host = weak.lock();
    if (host == nullptr) return;
    host->environment_.scheduler.run_blocking(work::kCoordinators, [weak, leader_epoch, error] {
      if (const auto self = weak.lock()) self->load(leader_epoch, error);
    });
  });
}

template <Core C>
Result<std::unique_ptr<C>, protocol::ErrorCode> ShardHost<C>::replay_log() const {
  auto core = make_(partition_);
  host_detail::Replayer<C> replayer(*core, now(), {environment_.topic, partition_});
  if (const auto read = environment_.log.read(partition_, replayer); !read) return unexpected(read.error());
  return core;
}

template <Core C>
void ShardHost<C>::load(std::int32_t leader_epoch, ErrorCode error) {
  {
    const MutexLock lock(mutex_);
    if (phase_ != Phase::kLoading) return;  // leadership was lost meanwhile
    load_running_ = true;
  }
  const std::int64_t begun_ms = environment_.clock.monotonic_ms();
  auto core = error == ErrorCode::kNone ? replay_log() : unexpected(error);
  Outbox outbox;
  {
    const MutexLock lock(mutex_);
    load_running_ = false;
    if (phase_ == Phase::kLoading && core) {
      phase_ = Phase::kActive;
      environment_.load_times->record(environment_.clock.monotonic_ms() - begun_ms);
      core_ = std::move(*core);
      core_->led(leader_epoch_);
      HostEffects effects;
      core_->loaded(now(), effects);
      carry_out(std::move(effects), outbox);
      end_operation(outbox);
    } else if (phase_ == Phase::kLoading) {
      // A repair or a shortage ends without a new epoch. Any lasting error costs this broker the partition.
      if (core.error() != ErrorCode::kCoordinatorLoadInProgress && !std::exchange(has_failed_load_, true))
        host_detail::host_logger.error("Partition ", partition_, " of ", environment_.topic,
                                       " could not be loaded under epoch ", leader_epoch, ": ",
                                       protocol::error_name(core.error()), ". The broker keeps trying");
      environment_.scheduler.after(kRetryPause, [weak = this->weak_from_this(), leader_epoch] {
        if (const auto self = weak.lock()) self->load_again(leader_epoch);
      });
    }
    load_ended_.notify_all();
  }
  send(outbox);
}

template <Core C>
void ShardHost<C>::load_again(std::int32_t leader_epoch) {
  {
    const MutexLock lock(mutex_);
    if (phase_ != Phase::kLoading || load_running_) return;
  }
  load_when_committed(leader_epoch);
}

template <Core C>
void ShardHost<C>::await_load() {
  ReleasableLock lock(mutex_);
  load_ended_.wait(lock, [this]() REQUIRES(mutex_) { return !load_running_; });
}

template <Core C>
void ShardHost<C>::resign() {
  Outbox outbox;
  {
    const MutexLock lock(mutex_);
    if (phase_ == Phase::kActive) {
      while (!in_flight_.empty()) {
        const PendingPtr pending = in_flight_.front();
        finish(pending, ErrorCode::kNotLeaderOrFollower, outbox);
      }
      HostEffects effects;
      core_->unload(effects);
      for (Task& answer : effects.answers) outbox.push_back(std::move(answer));
      overtaken_.clear();  // finished above
      core_.reset();
      committed_core_.reset();
      for (const ReadPtr& read : std::exchange(late_, {})) answer(*read, ErrorCode::kNotCoordinator, outbox);
    }
    phase_ = Phase::kAbsent;
    leader_epoch_ = -1;
    if (timer_ != 0) environment_.scheduler.cancel(std::exchange(timer_, 0));
  }
  send(outbox);
}

template <Core C>
protocol::ErrorCode ShardHost<C>::unusable() const {
  switch (phase_) {
    case Phase::kAbsent:
      return ErrorCode::kNotCoordinator;
    case Phase::kLoading:
      return ErrorCode::kCoordinatorLoadInProgress;
    case Phase::kActive:
      return ErrorCode::kNone;
  }
  return ErrorCode::kNotCoordinator;
}

template <Core C>
void ShardHost<C>::run(Operation operation, Refused refused) {
  submit(operation, refused, true);
}

template <Core C>
void ShardHost<C>::run_anyway(Operation operation, Refused refused) {
  submit(operation, refused, false);
}

template <Core C>
void ShardHost<C>::submit(Operation operation, Refused refused, bool needs_confirmed) {
  Outbox outbox;
  ErrorCode error = ErrorCode::kNone;
  {
    const MutexLock lock(mutex_);
    error = unusable();
    if (error == ErrorCode::kNone && needs_confirmed && unconfirmed_ > 0)
      error = ErrorCode::kCoordinatorNotAvailable;
    if (error == ErrorCode::kNone) {
      HostEffects effects;
      effects.room = std::move(room_);
      operation(*core_, now(), effects);
      carry_out(std::move(effects), outbox);
      end_operation(outbox);
    }
  }
  if (error != ErrorCode::kNone) return refused(error);
  send(outbox);
}

template <Core C>
void ShardHost<C>::carry_out(HostEffects effects, Outbox& outbox) {
  if (effects.write) {
    write(std::move(*effects.write), outbox);
  } else if (effects.room.capacity() > 0) {
    room_ = std::move(effects.room);
  }
  std::move(effects.answers.begin(), effects.answers.end(), std::back_inserter(outbox));
}

template <Core C>
void ShardHost<C>::write(Write<Record> write, Outbox& outbox) {
  const bool is_empty = write.records.empty() && !write.marker;
  if (is_empty && write.done && !in_flight_.empty())
    in_flight_.back()->done.push_back(std::exchange(write.done, nullptr));
  std::vector<EncodedRecord> encoded;
  encoded.reserve(write.records.size());
  for (const Record& record : write.records) encoded.push_back(C::encode(record));
  const std::span<const Record> records(write.records);
  const std::span<const EncodedRecord> bytes(encoded);
  ErrorCode error = ErrorCode::kNone;
  std::size_t from = 0;
  bool marker = write.marker.has_value();
  while ((marker || from < records.size()) && error == ErrorCode::kNone) {
    std::size_t to = from;
    std::size_t size = 0;
    while (to < records.size() && (write.atomic || to == from || size < host_detail::kBatchBytes)) {
      size += bytes[to].key.size() + (bytes[to].value ? bytes[to].value->size() : 0);
      ++to;
    }
    const auto pending = std::make_shared<Pending>();
    if (to == records.size() && write.done) pending->done.push_back(std::move(write.done));
    error = append(records.subspan(from, to - from), bytes.subspan(from, to - from), write, pending, outbox);
    if (error != ErrorCode::kNone && !pending->done.empty()) write.done = std::move(pending->done.front());
    from = to;
    marker = false;
  }
  if (write.records.capacity() <= host_detail::kMaxRoom) {
    write.records.clear();
    room_ = std::move(write.records);
  }
  if ((error == ErrorCode::kNone && !is_empty) || !write.done) return;
  HostEffects more;
  write.done(error, now(), more);
  carry_out(std::move(more), outbox);
}

template <Core C>
protocol::ErrorCode ShardHost<C>::append(std::span<const Record> records,
                                         std::span<const EncodedRecord> encoded, const Write<Record>& write,
                                         const PendingPtr& pending, Outbox& outbox) {
  auto committed = [weak = this->weak_from_this(), pending](ErrorCode error) {
    if (const auto self = weak.lock()) self->committed(pending, error);
  };
  CoordinatorLog& log = environment_.log;
  appending_ = std::this_thread::get_id();
  const auto first =
      write.marker
          ? log.end_transaction(partition_, leader_epoch_, *write.marker, environment_.commit_timeout_ms,
                                std::move(committed))
          : log.append(partition_, leader_epoch_,
                       {encoded, write.producer_id, write.producer_epoch, write.guard, write.needs_sync},
                       environment_.commit_timeout_ms, std::move(committed));
  appending_ = std::thread::id();
  if (!first) {
    host_detail::host_logger.warn("A write to partition ", partition_, " of ", environment_.topic,
                                  " failed: ", protocol::error_name(first.error()));
    return first.error();
  }
  if (write.marker) {
    core_->replay_end_transaction(write.marker->producer_id, write.marker->commit);
  } else if (write.replay) {
    std::int64_t offset = *first;
    const Instant then = now();
    HostEffects effects;
    for (const Record& record : records) core_->replay(record, offset++, write.producer_id, then, effects);
    carry_out(std::move(effects), outbox);
  }
  in_flight_.push_back(pending);
  std::optional<ErrorCode> result;
  {
    const MutexLock lock(pending->mutex);
    pending->appended = true;
    result = pending->result;
  }
  if (result) finish(pending, *result, outbox);
  return ErrorCode::kNone;
}

// Called by the log: either within an append, with mutex_ held, or later, without a lock.
template <Core C>
void ShardHost<C>::committed(const PendingPtr& pending, ErrorCode error) {
  {
    const MutexLock lock(pending->mutex);
    if (pending->result) return;
    pending->result = error;
    if (!pending->appended) return;  // append() handles the result
  }
  if (appending_ == std::this_thread::get_id()) {
    mutex_.assume_locked();  // by this thread, in append()
    overtaken_.emplace_back(pending, error);
    return;
  }
  Outbox outbox;
  {
    const MutexLock lock(mutex_);
    if (phase_ == Phase::kActive) {
      finish(pending, error, outbox);
      end_operation(outbox);
    }
  }
  send(outbox);
}

template <Core C>
void ShardHost<C>::finish(const PendingPtr& pending, ErrorCode error, Outbox& outbox) {
  const auto place = std::find(in_flight_.begin(), in_flight_.end(), pending);
  if (place == in_flight_.end()) return;  // finished by resign()
  in_flight_.erase(place);
  if (error == ErrorCode::kNone) {
    ++commits_;
    committed_core_.reset();
  } else {
    await_confirmation(outbox);
  }
  for (WriteDone<Record>& done : pending->done) {
    HostEffects more;
    done(error, now(), more);
    carry_out(std::move(more), outbox);
  }
  for (const ReadPtr& read : pending->later)
    if (error == ErrorCode::kNone || !read->query) answer(*read, error, outbox);
}

template <Core C>
void ShardHost<C>::await_confirmation(Outbox& outbox) {
  ++unconfirmed_;
  outbox.emplace_back([this] { confirm_when_committed(); });
}

// A sync can fail for a lack of space or descriptors, and succeed later.
template <Core C>
void ShardHost<C>::confirm_when_committed() {
  {
    const MutexLock lock(mutex_);
    if (phase_ != Phase::kActive) return;
  }
  environment_.log.when_committed(partition_, [weak = this->weak_from_this()](ErrorCode error) {
    const auto self = weak.lock();
    if (self == nullptr) return;
    if (error == ErrorCode::kNone) return self->confirmed();
    self->environment_.scheduler.after(kRetryPause, [weak] {
      if (const auto host = weak.lock()) host->confirm_when_committed();
    });
  });
}

template <Core C>
void ShardHost<C>::confirmed() {
  const auto note = [this]() REQUIRES(mutex_) {
    --unconfirmed_;
    ++commits_;
    committed_core_.reset();
  };
  if (appending_ == std::this_thread::get_id()) {
    mutex_.assume_locked();  // by this thread, in append()
    return note();
  }
  const MutexLock lock(mutex_);
  note();
}

template <Core C>
void ShardHost<C>::end_operation(Outbox& outbox) {
  while (!overtaken_.empty())
    for (const auto& [pending, error] : std::exchange(overtaken_, {})) finish(pending, error, outbox);
  arm_timer();
}

template <Core C>
void ShardHost<C>::arm_timer() {
  if (!core_) return;
  const auto next_ms = core_->next_deadline_ms();
  if (!next_ms || (timer_ != 0 && timer_at_ms_ <= *next_ms)) return;
  if (timer_ != 0) environment_.scheduler.cancel(timer_);
  const std::int64_t delay_ms = std::max<std::int64_t>(*next_ms - environment_.clock.monotonic_ms(), 0);
  timer_at_ms_ = *next_ms;
  timer_ = environment_.scheduler.after(std::chrono::milliseconds(delay_ms),
                                        [weak = this->weak_from_this(), token = ++timer_token_] {
                                          if (const auto self = weak.lock()) self->on_timer(token);
                                        });
}

template <Core C>
void ShardHost<C>::on_timer(std::uint64_t token) {
  Outbox outbox;
  {
    const MutexLock lock(mutex_);
    if (token != timer_token_) return;
    timer_ = 0;
    run_all_due(outbox);
  }
  send(outbox);
}

template <Core C>
void ShardHost<C>::catch_up() {
  Outbox outbox;
  {
    const MutexLock lock(mutex_);
    run_all_due(outbox);
  }
  send(outbox);
}

template <Core C>
void ShardHost<C>::run_all_due(Outbox& outbox) {
  if (phase_ != Phase::kActive) return;
  bool more = true;
  while (more) {
    HostEffects effects;
    more = core_->run_due(now(), effects);
    carry_out(std::move(effects), outbox);
  }
  end_operation(outbox);
}

template <Core C>
void ShardHost<C>::send(Outbox& outbox) {
  for (Task& answer : outbox) answer();
  outbox.clear();
}

}  // namespace barnabas::coordinators
