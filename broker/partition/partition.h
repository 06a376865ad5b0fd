// A replica of a partition: as its leader, validation, appends and waiting readers; as a follower, copying.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/partition/data_watch.h"
#include "broker/partition/topic_rules.h"
#include "broker/partition/watermark.h"
#include "common/function_ref.h"
#include "common/mutex.h"
#include "common/result.h"
#include "common/scheduler.h"
#include "common/topic_partition.h"
#include "common/uuid.h"
#include "controller/image/topic_image.h"
#include "protocol/error_code.h"
#include "storage/log/group_commit.h"
#include "storage/log/log.h"

namespace barnabas::broker {

// The reason why an append was rejected, with the invalid records if there are any (KIP-467).
struct AppendRefusal {
  struct Record {
    std::int32_t batch_index = 0;
    std::string message;
  };
  protocol::ErrorCode error = protocol::ErrorCode::kUnknownServerError;
  std::string message;
  std::vector<Record> records;
  // The message is one that Kafka sends instead of the error's default message. Otherwise it follows that.
  bool replaces_default = false;
  // Nothing is wrong, and nothing was appended. The call must be repeated on a thread of this kind.
  const Work* needs = nullptr;
};

// Where and when the logs of partitions are synced.
struct Syncing {
  Scheduler* pool = nullptr;        // null: every append may wait, and obeys flush.messages itself
  bool is_for_each_commit = false;  // barnabas.flush=group
};

// The leadership of a partition, from the metadata log.
struct Leadership {
  std::int32_t leader = -1;
  std::int32_t leader_epoch = 0;
  std::int32_t partition_epoch = -1;
  std::int32_t replica_count = 1;
  std::int32_t isr_count = 1;
  std::int32_t newcomer_count = 0;  // see controller::newcomers_of

  std::int32_t required(std::int32_t min_in_sync) const {
    return std::min(min_in_sync, replica_count - newcomer_count);
  }
};

// Thread-safe. Shared by the PartitionManager and by the requests that use it: the object of a deleted
// partition exists until its last request is done and returns NOT_LEADER_OR_FOLLOWER.
//
// The role of the replica, leader or follower, changes in one step: appends hold `role_mutex_` for reading,
// so that none of them ends up in an epoch of another leader.
class Partition {
 public:
  // `replicas` must outlive the partition; null: it has one replica.
  Partition(TopicPartition name, Uuid topic_id, std::int32_t broker_id, std::shared_ptr<storage::Log> log,
            std::shared_ptr<const TopicRules> rules, Syncing syncing = {},
            const ReplicaRules* replicas = nullptr);

  const TopicPartition& name() const { return name_; }
  const Uuid& topic_id() const { return topic_id_; }
  storage::Log& log() { return *log_; }
  const storage::Log& log() const { return *log_; }
  std::shared_ptr<const TopicRules> rules() const { return rules_.load(); }
  Leadership leadership() const;
  std::int32_t leader_epoch() const { return leader_epoch_.load(std::memory_order_acquire); }
  // Whether the copying from this replica, or to it, counts for the quota, and obeys it while out of sync.
  bool is_throttled_leader() const {
    return rules()->throttled_leaders.contains(name_.partition, broker_id_);
  }
  bool is_throttled_follower() const {
    return rules()->throttled_followers.contains(name_.partition, broker_id_);
  }
  bool is_leader() const { return role() >= Role::kAwaitsRemotePart; }
  bool is_retired() const { return role() == Role::kRetired; }

  // --- changes from a metadata image (on the publisher's thread) ---
  void set_rules(std::shared_ptr<const TopicRules> rules);
  // Applies a newer state of the partition and ignores older partition epochs. If this broker is the leader,
  // a new leader epoch is recorded in the log before the first append in that epoch.
  void apply(const controller::PartitionImage& image);
  // Called when the topic is deleted: rejects all later calls and wakes all waiting readers.
  void retire();

  // --- requests ---

  // Asks the processor for the memory that an append needs. With many partitions it is rarely in a cache,
  // and this way the misses of all partitions in a request overlap.
  void prefetch() const;

  // Returns NONE, NOT_LEADER_OR_FOLLOWER, or FENCED_LEADER_EPOCH or UNKNOWN_LEADER_EPOCH if the client's
  // metadata is older or newer (KIP-320). Does not check an epoch of -1.
  protocol::ErrorCode check_leader(std::int32_t current_leader_epoch) const;
  // The same for consumers that can read from a follower (KIP-392).
  protocol::ErrorCode check_replica(std::int32_t current_leader_epoch) const;

  struct ClientAppend {
    std::int16_t produce_version = 12;
    std::int16_t required_acks = -1;
    std::int64_t now_ms = 0;
    // If set, a batch needs this guard to begin a transaction in the partition (KIP-890).
    std::optional<storage::VerificationGuard> guard = {};
    // False on shared threads: a batch may then expand to at most kQuickBytes.
    bool may_take_long = true;
    storage::Waiting waiting = storage::Waiting::kAllowed;
  };
  static constexpr std::size_t kQuickBytes = std::size_t{32} << 20;
  // Called before the first write of a transaction. Returns the guard for the append after the transaction
  // coordinator has verified the partition, or kNoGuard if no verification is needed. Error:
  // NOT_LEADER_OR_FOLLOWER.
  Result<storage::VerificationGuard, protocol::ErrorCode> begin_verification(
      const storage::VerificationRequest& request);
  // Validates and appends a client's records. Does not wake the watchers: the caller first responds to the
  // producer and then calls wake_fetches().
  using Appended = Result<storage::AppendInfo, AppendRefusal>;
  Appended append(ByteView payload, const ClientAppend& how);
  // The same for several payloads of one client, in order and, if the log accepts all of them, in one write.
  // After a refusal with `needs`, the later payloads get the same one.
  std::vector<Appended> append_all(std::span<const ByteView> payloads, const ClientAppend& how);
  // Appends a batch that the broker itself creates, for example for a coordinator.
  Appended append_own(ByteView batch, const storage::AppendOptions& options);
  // Whether all records below `offset` are committed, that is, visible to readers and acknowledged to
  // producers that wait for all replicas.
  bool is_committed(std::int64_t offset) const { return log_->high_watermark() >= offset; }
  // The same for producers that wait for the leader only. False only until a required sync.
  bool is_durable(std::int64_t offset) const { return !watermark_->awaits_sync(offset); }
  // Calls `done` with NONE when is_committed(offset) or is_durable(offset) holds, or with the error that
  // prevents it: immediately if already known, else on another thread. Waiting readers are woken after
  // `done`.
  using Committed = std::move_only_function<void(protocol::ErrorCode)>;
  void when_committed(std::int64_t offset, Committed done, std::int64_t timeout_ms = OffsetWaiters::kNever);
  void when_durable(std::int64_t offset, Committed done);
  // Returns a callback that calls `done` with its error, or else when this replica has synced all its
  // records.
  Committed after_sync(Committed done) const;
  // Wakes those who wait for appended records: the followers, or the consumers of a partition without any.
  void wake_fetches() { (watermark_->is_replicated() ? followers_ : watchers_)->wake(); }
  // For any other change that a fetch may have to report.
  void wake_all() {
    watchers_->wake();
    followers_->wake();
  }

  // Consumers, woken by the high watermark.
  WatchList& watchers() { return *watchers_; }
  // Followers, woken by appends.
  WatchList& followers() { return *followers_; }

  // --- with several replicas: on the leader ---

  // Where the replicas are committed.
  Watermark& watermark() { return *watermark_; }
  const Watermark& watermark() const { return *watermark_; }
  // The controller's reply to a proposal of `watermark()`. False if the proposal must be sent again.
  bool altered(const controller::AlterPartition& wanted, const controller::AlteredPartition& reply);

  // A new leader with an empty tiered log may have lost its disk, or its cluster. It serves nothing until
  // lead_after() has told it what the object store has, so that no offset is used twice.
  bool awaits_remote_part() const { return role() == Role::kAwaitsRemotePart; }
  storage::StorageResult<void> lead_after(std::int32_t leader_epoch,
                                          const std::optional<storage::RemotePrefix>& past,
                                          std::int64_t least_end = 0);
  // Runs a change of the log, or fails if the replica no longer awaits its remote part in this epoch.
  storage::StorageResult<void> while_awaiting(std::int32_t leader_epoch,
                                              FunctionRef<storage::StorageResult<void>()> change);

  // --- on a follower ---

  struct Following {
    std::int32_t leader = -1;
    std::int32_t leader_epoch = -1;
    bool operator==(const Following&) const = default;
  };
  // Nullopt if this broker leads the partition, if it has no leader, or after retire().
  std::optional<Following> following() const;
  // Nullopt unless the partition has several replicas and no leader.
  std::optional<controller::LeaderlessLog> leaderless_log() const;
  // Where the next fetch from the leader begins.
  struct Position {
    std::int64_t offset = 0;
    std::int32_t last_epoch = -1;       // of the record before it
    std::int64_t log_start_offset = 0;  // It confirms deletions, so it is the one on disk.
    bool operator==(const Position&) const = default;
  };
  Position position() const;
  // False while the log has damage that must keep it out of the in-sync replicas.
  bool can_copy() const;
  // The log may be from an earlier time as a replica, after which nobody has kept tombstones for it. It must
  // restart() before it fetches.
  bool is_outdated() const { return is_outdated_.load(); }
  // Whether the metadata shows fewer in-sync replicas than min.insync.replicas.
  bool lacks_in_sync() const;
  // What the leader has answered to a fetch.
  struct Copied {
    ByteView records;
    std::int64_t high_watermark = -1;
    std::int64_t log_start_offset = -1;
    std::int64_t fetch_offset = -1;  // if known; the log must still end there
    bool may_lower_epoch = false;    // a batch may have a lower leader epoch than the one before
    storage::Waiting waiting =
        storage::Waiting::kAllowed;  // otherwise the caller commits unless is_durable()
  };
  // Appends the leader's records as they are and follows its offsets. NOT_LEADER_OR_FOLLOWER: this broker no
  // longer follows that leader epoch.
  Result<void, AppendRefusal> copy(std::int32_t leader_epoch, const Copied& copied);
  // Removes what the leader does not have: its log leaves this one at the end of `epoch` (KIP-595).
  Result<void, AppendRefusal> truncate(std::int32_t leader_epoch, const storage::EpochEndOffset& epoch);
  // Deletes the records below the leader's log start, for a replica that cannot fetch.
  Result<void, AppendRefusal> follow_start(std::int32_t leader_epoch, std::int64_t start);
  // Removes all records; copying goes on at `offset`.
  Result<void, AppendRefusal> restart(std::int32_t leader_epoch, std::int64_t offset);
  // The same after records that only the object store has.
  Result<void, AppendRefusal> follow_after(std::int32_t leader_epoch, const storage::RemotePrefix& past);
  // See LogRepair::truncate. Does nothing unless this broker follows another one.
  storage::StorageResult<void> cut_damage();
  // Whether the log has reached a leader's high watermark since cut_damage().
  bool has_caught_up() const { return has_caught_up_.load(); }

 private:
  enum class Role : std::uint8_t {
    kRetired,           // for good
    kFollower,          // also while the partition has no leader
    kAwaitsRemotePart,  // a leader that serves nothing yet
    kLeader,
  };
  Role role() const { return role_.load(std::memory_order_acquire); }
  bool has_role(Role wanted, std::int32_t epoch) const { return role() == wanted && leader_epoch() == epoch; }

  std::optional<AppendRefusal> refuse_append(const TopicRules& rules, const ClientAppend& how) const;
  records::ValidationOptions validation(const TopicRules& rules, const ClientAppend& how) const;
  bool takes_appends() const { return role() == Role::kLeader; }
  AppendRefusal not_leader() const;
  Appended write_and_advance(const records::BatchView& batch, storage::AppendOptions options);
  // The caller holds role_mutex_ for reading and has checked that this broker leads in `epoch`.
  Appended write(const records::BatchView& batch, std::int32_t epoch, const storage::AppendOptions& options);
  std::vector<Appended> write_all(std::span<const records::BatchView> batches, std::int32_t epoch,
                                  const storage::LogConfig& config, const ClientAppend& how);
  // After an append, without locks: the high watermark follows it, with group commit after a sync.
  void advance();
  // Runs `change` if this broker follows in `leader_epoch`.
  template <class Change>
  Result<void, AppendRefusal> as_follower(std::int32_t leader_epoch, Change change,
                                          storage::Waiting waiting = storage::Waiting::kAllowed);
  storage::Waiting possible(storage::Waiting waiting) const {
    return group_commit_ ? waiting : storage::Waiting::kAllowed;
  }
  AppendRefusal busy() const;

  const TopicPartition name_;
  const Uuid topic_id_;
  const std::int32_t broker_id_;
  const std::shared_ptr<storage::Log> log_;
  const std::shared_ptr<WatchList> watchers_;  // shared, because a running sync can outlive the partition
  const std::shared_ptr<WatchList> followers_ = std::make_shared<WatchList>();
  const std::shared_ptr<Watermark> watermark_;
  const std::shared_ptr<storage::GroupCommit> group_commit_;  // null without a pool
  std::atomic<std::shared_ptr<const TopicRules>> rules_;
  mutable SharedMutex role_mutex_;  // held for writing while the next two change
  std::atomic<Role> role_{Role::kFollower};
  std::atomic<std::int32_t> leader_epoch_{-1};
  std::atomic<bool> has_caught_up_{false};
  std::atomic<bool> is_outdated_{false};
  bool is_being_added_ GUARDED_BY(role_mutex_) = false;
  std::atomic<bool> must_be_complete_{false};  // before it joins the in-sync replicas
  mutable Mutex leadership_mutex_;
  Leadership leadership_ GUARDED_BY(leadership_mutex_);
};

}  // namespace barnabas::broker
