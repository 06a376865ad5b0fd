#include "broker/partition/watermark.h"

#include <utility>

#include "common/assert.h"
#include "common/contains.h"

namespace barnabas::broker {

using protocol::ErrorCode;

Watermark::Watermark(std::shared_ptr<storage::Log> log, bool after_sync, std::shared_ptr<WatchList> consumers,
                     const ReplicaRules* rules)
    : log_(std::move(log)),
      after_sync_(after_sync),
      consumers_(std::move(consumers)),
      rules_(rules),
      replicas_(rules == nullptr ? 0 : rules->lag_max_ms) {}

void Watermark::lead(const controller::PartitionImage& image, std::int32_t self, bool is_new_epoch) {
  const MutexLock lock(mutex_);
  if (!leads_ && image.leader_epoch > 0) new_until_ms_ = now_ms() + kNewLeaderMs;
  leads_ = true;
  is_confirmed_ &= !is_new_epoch;
  replicated_ = image.replicas.size() > 1;
  if (is_new_epoch)
    replicas_.lead(image, self, log_->log_end_offset(), now_ms());
  else
    replicas_.update(image, now_ms());
}

void Watermark::stop_leading() {
  const MutexLock lock(mutex_);
  leads_ = false;
}

bool Watermark::lift() {
  const MutexLock lock(mutex_);
  return lift_at(replicated_ ? now_ms() : 0);
}

bool Watermark::lift_at(std::int64_t time_ms) {
  if (!leads_) return false;
  const std::int64_t before = log_->high_watermark();
  if (!replicated_) {
    log_->raise_high_watermark(own_end());
    return log_->high_watermark() > before;
  }
  const std::int64_t end = log_->log_end_offset();
  replicas_.note_end(end);
  if (!awaits_check_ && (before < end || !replicas_.is_level(end))) ask_for_check();
  const std::int64_t committed = replicas_.committed(
      own_end(), log_->log_end_offset(), min_in_sync_, time_ms,
      [this](std::int32_t broker, std::int64_t broker_epoch) { return may_join(broker, broker_epoch); });
  ASSERT(committed <= log_->log_end_offset());
  is_confirmed_ = is_confirmed_ || (committed >= before && replicas_.has_enough_complete(min_in_sync_));
  if (committed <= before) return false;
  log_->raise_high_watermark(committed);
  return true;
}

bool Watermark::has_come_to_rest() const {
  const MutexLock lock(mutex_);
  return is_confirmed_ && replicas_.is_short_of(min_in_sync_);
}

void Watermark::ask_for_check() {
  if (rules_ != nullptr && rules_->check_soon && !std::exchange(awaits_check_, true))
    rules_->check_soon(log_->partition());
}

void Watermark::end_waits() {
  bool short_of_replicas = false;
  if (is_replicated()) {
    const MutexLock lock(mutex_);
    short_of_replicas = replicas_.is_short_of(min_in_sync_);
  }
  commits_.reach(log_->high_watermark(),
                 short_of_replicas ? ErrorCode::kNotEnoughReplicasAfterAppend : ErrorCode::kNone);
}

std::int64_t Watermark::deadline(std::int64_t timeout_ms) const {
  return rules_ == nullptr || timeout_ms >= OffsetWaiters::kNever - now_ms() ? OffsetWaiters::kNever
                                                                             : now_ms() + timeout_ms;
}

void Watermark::when_passed(std::int64_t offset, std::int64_t timeout_ms, OffsetWaiters::Done done) {
  if (log_->high_watermark() >= offset) return done(ErrorCode::kNone);
  commits_.add(offset, deadline(timeout_ms), std::move(done));
  bool leads = false;
  {
    const MutexLock lock(mutex_);
    leads = leads_;
    ask_for_check();
  }
  if (!leads) commits_.fail(ErrorCode::kNotLeaderOrFollower);
  if (log_->high_watermark() >= offset) commits_.reach(offset);
}

void Watermark::when_deleted(std::int64_t offset, std::int64_t timeout_ms, OffsetWaiters::Done done) {
  if (low_watermark() >= offset) return done(ErrorCode::kNone);
  deletions_.add(offset, deadline(timeout_ms), std::move(done));
  if (low_watermark() >= offset) return deletions_.reach(offset);
  const MutexLock lock(mutex_);
  ask_for_check();
}

void Watermark::fail_waits(ErrorCode error) {
  commits_.fail(error);
  deletions_.fail(error);
}

std::int64_t Watermark::low_watermark() const {
  const std::int64_t own = log_->log_start_offset();
  if (!is_replicated()) return own;
  const MutexLock lock(mutex_);
  return replicas_.lowest_start(own, min_in_sync_);
}

std::optional<controller::AlterPartition> Watermark::fetched(const FollowerFetch& fetch,
                                                             const SessionTime& session) {
  std::optional<controller::AlterPartition> proposal;
  bool has_risen = false, displaces_session = false;
  {
    const MutexLock lock(mutex_);
    const std::int64_t time_ms = now_ms();
    displaces_session = replicas_.has_other_session(fetch.broker, session);
    if (!leads_ || !replicas_.fetched(fetch, log_->log_end_offset(), time_ms, session)) return std::nullopt;
    if (replicas_.is_stuck(fetch.broker)) log_->suspect(fetch.offset);
    // As the next leader, a follower that has missed a deletion would serve the deleted records.
    if (!fetch.is_full && (fetch.log_start_offset < 0 || fetch.log_start_offset >= log_->log_start_offset()))
      proposal = replicas_.add(
          fetch.broker, log_->high_watermark(), time_ms,
          [this](std::int32_t broker, std::int64_t broker_epoch) { return may_join(broker, broker_epoch); });
    has_risen = lift_at(time_ms);
  }
  // This can be a late fetch of a closed connection. The live session must then tell its position again.
  if (has_risen || displaces_session) settle();
  // The mutex orders this look and that of when_deleted().
  if (!deletions_.empty()) deletions_.reach(low_watermark());
  return proposal;
}

void Watermark::forget(const SessionTime& session) {
  const MutexLock lock(mutex_);
  replicas_.forget(session);
}

std::optional<controller::AlterPartition> Watermark::check() {
  {
    const MutexLock lock(mutex_);
    awaits_check_ = false;
  }
  deletions_.reach(low_watermark());
  commits_.expire(now_ms());
  deletions_.expire(now_ms());
  // A follower that was about to join may have fallen behind.
  if (is_replicated()) advance();
  const MutexLock lock(mutex_);
  if (!commits_.empty() || !deletions_.empty()) ask_for_check();
  return leads_ && replicated_ ? replicas_.remove_silent(log_->log_end_offset(), now_ms()) : std::nullopt;
}

bool Watermark::altered(const controller::AlterPartition& wanted, const controller::AlteredPartition& reply) {
  {
    const MutexLock lock(mutex_);
    if (leads_ && !replicas_.altered(wanted, reply, now_ms())) return false;
  }
  advance();
  return true;
}

std::vector<std::int32_t> Watermark::in_sync() const {
  const MutexLock lock(mutex_);
  return replicas_.members();
}

bool Watermark::has_follower(std::int32_t broker) const {
  const MutexLock lock(mutex_);
  return replicas_.has_follower(broker);
}

Watermark::Standing Watermark::standing_of(std::int32_t broker) const {
  const MutexLock lock(mutex_);
  if (!replicas_.has_follower(broker)) return Standing::kNoFollower;
  return contains(replicas_.members(), broker) ? Standing::kInSync : Standing::kOutOfSync;
}

bool Watermark::awaits_follower() const {
  const MutexLock lock(mutex_);
  return leads_ && replicas_.awaits_follower();
}

bool Watermark::is_followed(FetchesSince& fetches) const {
  const MutexLock lock(mutex_);
  return leads_ && replicas_.is_followed(fetches, now_ms(), min_in_sync_);
}

std::optional<std::int64_t> Watermark::highest_follower_end(std::int64_t offset) const {
  const MutexLock lock(mutex_);
  return leads_ ? replicas_.highest_follower_end(now_ms(), offset) : std::nullopt;
}

std::vector<ReadableReplica> Watermark::readable_at(std::int64_t offset) const {
  const MutexLock lock(mutex_);
  return leads_ ? replicas_.readable_at(offset) : std::vector<ReadableReplica>();
}

}  // namespace barnabas::broker
