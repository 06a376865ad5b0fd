#include "storage/damage/log_checker.h"

#include <algorithm>
#include <random>

#include "common/logging.h"
#include "storage/damage/log_check.h"
#include "storage/damage/log_repair.h"

namespace barnabas::storage {
namespace {

const Logger checker_logger("storage.LogChecker");

// What the opening of a segment counts as, and what a suspicion reads.
constexpr std::int64_t kMinCheckBytes = 16 << 10;
constexpr std::int64_t kSuspectBytes = 1 << 20;
constexpr int kLooksInStep = 100;  // each reads the status of a few files

// Returns nullopt if the log cannot be read now.
std::optional<CheckedPart> check_part(Log& log, std::int64_t offset, std::int64_t bytes) {
  const auto checked = check_records(log, offset, bytes);
  if (checked) return *checked;
  if (const auto code = checked.error().code;
      code != StorageErrorCode::kClosed && code != StorageErrorCode::kDirectoryOffline)
    checker_logger.warn("Cannot check ", log.partition(), " for damage: ", checked.error().to_string());
  return std::nullopt;
}

}  // namespace

void LogChecker::suspect(const TopicPartition& partition, std::int64_t offset) {
  const MutexLock lock(mutex_);
  suspects_.try_emplace(partition, offset);
}

// The order is random, so that a broker that restarts often still checks all its logs.
void LogChecker::begin_pass(const std::vector<std::shared_ptr<Log>>& logs) {
  for (const auto& log : logs)
    if (log->size_bytes() > 0) waiting_.push_back(log);
  std::ranges::shuffle(waiting_, std::minstd_rand(static_cast<std::uint32_t>(clock_.wall_ms())));
  const std::int64_t now = clock_.monotonic_ms();
  next_pass_ms_ = now + std::min(config_.interval_ms, INT64_MAX - now);
}

void LogChecker::look_for_removals(FunctionRef<std::vector<std::shared_ptr<Log>>()> all_logs) {
  if (unseen_.empty())
    for (const auto& log : all_logs()) unseen_.push_back(log);
  for (int looks = 0; looks < kLooksInStep && !unseen_.empty(); ++looks, unseen_.pop_back()) {
    const auto log = unseen_.back().lock();
    if (!log) continue;
    if (const auto done = notice_removed_segments(*log, INT64_MAX); !done)
      checker_logger.warn("Cannot handle the removed segments of ", log->partition(), ": ",
                          done.error().to_string());
  }
}

void LogChecker::step(FunctionRef<std::vector<std::shared_ptr<Log>>()> all_logs) {
  look_for_removals(all_logs);
  std::unordered_map<TopicPartition, std::int64_t> suspects;
  {
    const MutexLock lock(mutex_);
    suspects.swap(suspects_);
  }
  if (!suspects.empty())
    for (const auto& log : all_logs())
      if (const auto found = suspects.find(log->partition()); found != suspects.end())
        check_part(*log, found->second, kSuspectBytes);
  if (config_.bytes_per_second == 0) return;
  if (waiting_.empty() && clock_.monotonic_ms() >= next_pass_ms_) begin_pass(all_logs());
  // A large batch overdraws the budget.
  budget_ = std::min<std::int64_t>(budget_, 0) + config_.bytes_per_second;
  while (budget_ > 0 && !waiting_.empty()) {
    const auto log = waiting_.back().lock();
    if (log && end_offset_ < 0) end_offset_ = log->log_end_offset();
    const auto checked = log ? check_part(*log, offset_, budget_) : std::nullopt;
    if (checked) budget_ -= std::max(checked->bytes, kMinCheckBytes);
    if (checked && checked->next_offset > offset_ && checked->next_offset < end_offset_) {
      offset_ = checked->next_offset;
      continue;
    }
    waiting_.pop_back();
    offset_ = 0;
    end_offset_ = -1;
  }
}

}  // namespace barnabas::storage
