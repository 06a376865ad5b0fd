// Raises the high watermark of a partition on its leader, and ends the waits for it.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "broker/partition/data_watch.h"
#include "broker/partition/in_sync_replicas.h"
#include "broker/partition/offset_waiters.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "storage/log/log.h"

namespace barnabas::broker {

// What partitions with several replicas need to know about the cluster. Shared by all partitions of a broker.
struct ReplicaRules {
  const Clock& clock;
  std::int64_t lag_max_ms = 30'000;  // replica.lag.time.max.ms
  // See InSyncReplicas::MayJoin.
  std::function<bool(std::int32_t broker, std::int64_t broker_epoch)> may_join;
  // Asks for one call of Watermark::check() in a moment. Called with locks held. May be empty.
  std::function<void(const TopicPartition&)> check_soon = {};
};

// Thread-safe. Held by the partition and by a running sync, which can outlive the partition. lift() runs
// no callbacks; settle() does, so no lock of the partition may be held.
class Watermark {
 public:
  // `after_sync`: records count only when they are on disk (barnabas.flush=group). Without `rules`,
  // partitions have one replica.
  Watermark(std::shared_ptr<storage::Log> log, bool after_sync, std::shared_ptr<WatchList> consumers,
            const ReplicaRules* rules);

  // This broker leads the partition, from now on or still.
  void lead(const controller::PartitionImage& image, std::int32_t self, bool is_new_epoch);
  // Another broker leads the partition, or it has no leader.
  void stop_leading();
  // Another broker leads the partition.
  void note_other_leader() { has_followed_ = true; }
  void set_min_in_sync(std::int32_t replicas) { min_in_sync_ = replicas; }
  void set_flush_messages(std::int64_t records) {
    sync_interval_ = after_sync_ ? 1 : std::max<std::int64_t>(records, 1);
  }
  // Whether the records below `offset` count only after a sync, because of barnabas.flush or flush.messages.
  bool awaits_sync(std::int64_t offset) const { return offset - log_->durable_end() >= sync_interval_; }

  // Raises the high watermark as far as the in-sync replicas allow. True if it has moved.
  bool lift();
  // Ends the waits for the offsets that the high watermark has passed.
  void end_waits();
  // The same, and wakes the consumers.
  void settle() {
    end_waits();
    consumers_->wake();
  }
  void advance() {
    if (lift()) settle();
  }

  // Calls `done` when all records below `offset` are committed, or with the error that prevents it.
  void when_passed(std::int64_t offset, std::int64_t timeout_ms, OffsetWaiters::Done done);
  // Calls `done` when the replicas have deleted all records below `offset`.
  void when_deleted(std::int64_t offset, std::int64_t timeout_ms, OffsetWaiters::Done done);
  void fail_waits(protocol::ErrorCode error);
  std::int64_t low_watermark() const;

  // --- with several replicas ---
  bool is_replicated() const { return replicated_.load(std::memory_order_relaxed); }
  // Whether this broker has taken over from another leader so recently that producers may still wait for that
  // one: for request.timeout.ms, 30 s by default.
  bool is_new_leader() const { return (is_replicated() || has_followed_) && now_ms() < new_until_ms_.load(); }
  static constexpr std::int64_t kNewLeaderMs = 35'000;
  // Whether the high watermark has reached that of the previous leader, and cannot rise for lack of replicas.
  bool has_come_to_rest() const;
  // A follower has fetched. Returns the proposal to the controller that this allows.
  std::optional<controller::AlterPartition> fetched(const FollowerFetch& fetch,
                                                    const SessionTime& session = nullptr);
  // A follower has removed the partition from its session.
  void forget(const SessionTime& session);
  // Times out waits, and proposes to remove followers that have fallen behind. An idle partition needs no
  // such calls; see ReplicaRules::check_soon.
  std::optional<controller::AlterPartition> check();
  // See InSyncReplicas::altered.
  bool altered(const controller::AlterPartition& wanted, const controller::AlteredPartition& reply);
  std::vector<std::int32_t> in_sync() const;
  bool has_follower(std::int32_t broker) const;
  enum class Standing : std::uint8_t { kNoFollower, kOutOfSync, kInSync };
  Standing standing_of(std::int32_t broker) const;
  // See InSyncReplicas::awaits_follower. False if this broker does not lead.
  bool awaits_follower() const;
  // See InSyncReplicas::is_followed. False if this broker does not lead.
  bool is_followed(FetchesSince& fetches) const;
  // See InSyncReplicas::highest_follower_end. Nullopt if this broker does not lead.
  std::optional<std::int64_t> highest_follower_end(std::int64_t offset = INT64_MAX) const;
  std::vector<ReadableReplica> readable_at(std::int64_t offset) const;

 private:
  std::int64_t now_ms() const { return rules_ == nullptr ? 0 : rules_->clock.monotonic_ms(); }
  std::int64_t deadline(std::int64_t timeout_ms) const;
  bool lift_at(std::int64_t time_ms) REQUIRES(mutex_);
  void ask_for_check() REQUIRES(mutex_);
  std::int64_t own_end() const {
    const std::int64_t end = log_->log_end_offset();
    return awaits_sync(end) ? log_->durable_end() : end;
  }
  bool may_join(std::int32_t broker, std::int64_t broker_epoch) const {
    return rules_ != nullptr && rules_->may_join(broker, broker_epoch);
  }

  const std::shared_ptr<storage::Log> log_;
  const bool after_sync_;
  const std::shared_ptr<WatchList> consumers_;
  const ReplicaRules* const rules_;
  std::atomic<std::int32_t> min_in_sync_{1};
  std::atomic<std::int64_t> sync_interval_{after_sync_ ? 1 : INT64_MAX};  // in records
  std::atomic<bool> replicated_{false}, has_followed_{false};
  std::atomic<std::int64_t> new_until_ms_{INT64_MIN};
  mutable Mutex mutex_;  // also keeps the higher watermark of two concurrent appends
  bool leads_ GUARDED_BY(mutex_) = false;
  bool is_confirmed_ GUARDED_BY(mutex_) = false;  // by enough followers, in this leader epoch
  bool awaits_check_ GUARDED_BY(mutex_) = false;
  InSyncReplicas replicas_ GUARDED_BY(mutex_);
  OffsetWaiters commits_;
  OffsetWaiters deletions_;
};

}  // namespace barnabas::broker
