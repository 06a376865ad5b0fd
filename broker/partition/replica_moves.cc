#include "broker/partition/replica_moves.h"

#include <optional>
#include <utility>

#include "common/logging.h"
#include "storage/directories/log_move.h"

namespace barnabas::broker {
namespace {

using std::chrono::milliseconds;
using storage::StorageErrorCode;

const Logger moves_logger("kafka.server.ReplicaAlterLogDirsManager");

constexpr std::int64_t kCopyBytes = 1 << 20;
constexpr int kCopiesPerStep = 8;
constexpr milliseconds kThrottled(50);
constexpr milliseconds kUntilRepeated(1000);
constexpr milliseconds kUntilSpaceIsFree(10'000);

}  // namespace

storage::StorageResult<void> ReplicaMoves::begin(const TopicPartition& partition, const std::string& path) {
  const auto before = environment_.logs.move_of(partition);
  const auto begun = environment_.logs.begin_move(partition, path);
  const auto now = environment_.logs.move_of(partition);
  // The controller may have accepted the directory of the move that ends here.
  if (before && (!now || now->to != before->to)) tell(partition, *before->log, before->from, [](bool) {});
  if (!begun) return std::unexpected(begun.error());
  if (!*begun) return {};
  moves_logger.info("Moving ", partition, " to ", path);
  add(partition);
  return {};
}

void ReplicaMoves::resume() {
  for (const TopicPartition& partition : environment_.logs.moving()) add(partition);
}

void ReplicaMoves::stop() {
  {
    const MutexLock lock(mutex_);
    stopped_ = true;
  }
  const MutexLock step(step_);
}

void ReplicaMoves::add(const TopicPartition& partition) {
  {
    const MutexLock lock(mutex_);
    stages_.try_emplace(partition, Stage::kCopying);
    if (stopped_ || std::exchange(runs_, true)) return;
  }
  run_after(milliseconds(0));
}

void ReplicaMoves::run_after(milliseconds delay) {
  auto work = [self = shared_from_this()] {
    self->environment_.scheduler.run_blocking(work::kMaintenance, [self] { self->run(); });
  };
  if (delay.count() == 0) return work();
  environment_.scheduler.after(delay, std::move(work));
}

void ReplicaMoves::run() {
  const MutexLock step_lock(step_);
  std::optional<std::pair<TopicPartition, Stage>> next;
  {
    const MutexLock lock(mutex_);
    for (const auto& [partition, stage] : stages_) {
      if (stopped_ || stage == Stage::kWaiting) continue;
      next = {partition, stage};
      break;
    }
    if (!next) {
      runs_ = false;
      return;
    }
  }
  const bool waits = next->second == Stage::kCopying && environment_.quota.is_exceeded();
  if (!waits) step(next->first, next->second);
  run_after(waits ? kThrottled : milliseconds(0));
}

void ReplicaMoves::step(const TopicPartition& partition, Stage stage) {
  const auto move = environment_.logs.move_of(partition);
  if (!move) return forget(partition);
  auto complete = copy(*move);
  if (complete && !*complete) return;
  // The exchange then has little left to write, while appends wait.
  if (complete)
    if (auto done = move->copy->flush(); !done) complete = std::unexpected(done.error());
  if (complete && stage == Stage::kCopying) return report(partition, *move);
  if (complete)
    if (auto done = environment_.logs.finish_move(partition); !done) complete = std::unexpected(done.error());
  if (!complete) return failed(partition, *move, complete.error());
  moves_logger.info("Moved ", partition, " to ", move->log->directory());
  forget(partition);
}

void ReplicaMoves::forget(const TopicPartition& partition) {
  const MutexLock lock(mutex_);
  stages_.erase(partition);
}

// Returns whether the copy has reached the end of the log.
storage::StorageResult<bool> ReplicaMoves::copy(const storage::LogManager::Move& move) {
  for (int i = 0; i < kCopiesPerStep && !environment_.quota.is_exceeded(); ++i) {
    const std::int64_t end = move.log->log_end_offset();
    const auto copied = storage::extend_copy(*move.log, *move.copy, kCopyBytes);
    if (!copied) return std::unexpected(copied.error());
    environment_.quota.record(*copied);
    if (*copied == 0 || move.copy->log_end_offset() >= end) return true;
  }
  return false;
}

void ReplicaMoves::report(const TopicPartition& partition, const storage::LogManager::Move& move) {
  {
    const MutexLock lock(mutex_);
    stages_[partition] = Stage::kWaiting;
  }
  tell(partition, *move.log, move.to, [self = shared_from_this(), partition](bool accepted) {
    if (accepted)
      self->go_on(partition, Stage::kAccepted);
    else
      self->repeat_after(kUntilRepeated, partition);
  });
}

void ReplicaMoves::tell(const TopicPartition& partition, const storage::Log& log, const Uuid& directory,
                        Reported done) {
  controller::ReplicaDirectory replica;
  replica.topic_id = log.topic_id();
  replica.partition = partition.partition;
  replica.directory = directory;
  environment_.report(replica, std::move(done));
}

void ReplicaMoves::repeat_after(milliseconds delay, const TopicPartition& partition) {
  {
    const MutexLock lock(mutex_);
    if (stopped_) return;
    stages_[partition] = Stage::kWaiting;
  }
  environment_.scheduler.after(
      delay, [self = shared_from_this(), partition] { self->go_on(partition, Stage::kCopying); });
}

void ReplicaMoves::go_on(const TopicPartition& partition, Stage stage) {
  {
    const MutexLock lock(mutex_);
    const auto found = stages_.find(partition);
    if (found == stages_.end() || found->second != Stage::kWaiting) return;
    found->second = stage;
    if (stopped_ || std::exchange(runs_, true)) return;
  }
  run_after(milliseconds(0));
}

void ReplicaMoves::failed(const TopicPartition& partition, const storage::LogManager::Move& move,
                          const storage::StorageError& error) {
  const StorageErrorCode code = error.code;
  // Retention or a truncation has removed what was read.
  if (code == StorageErrorCode::kNotFound || code == StorageErrorCode::kOffsetOutOfRange ||
      code == StorageErrorCode::kClosed)
    return repeat_after(kUntilRepeated, partition);
  if (code == StorageErrorCode::kNoSpace) {
    moves_logger.warn("Moving ", partition, " waits: ", error.message);
    return repeat_after(kUntilSpaceIsFree, partition);
  }
  moves_logger.error("Moving ", partition, " has failed: ", error.to_string());
  forget(partition);
  // If the original's disk has failed, the next start may take the copy instead.
  if (move.log->is_offline()) return;
  environment_.logs.cancel_move(partition);
  tell(partition, *move.log, move.from, [](bool) {});
}

}  // namespace barnabas::broker
