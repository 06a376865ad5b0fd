// What the leader of a partition knows about its followers, and which replicas are in sync.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "common/function_ref.h"
#include "controller/image/topic_image.h"
#include "controller/node_commands.h"

namespace barnabas::broker {

// The position of a follower, from its fetch.
struct FollowerFetch {
  std::int32_t broker = -1;
  std::int64_t broker_epoch = -1;      // -1: unknown
  std::int64_t offset = 0;             // the follower has all records below it
  std::int64_t log_start_offset = -1;  // -1: unknown
  bool is_full = false;  // It only reports its offsets. In the ISR, it would hold up the next write.
};
// The PartitionMaxBytes that says so. No setting gives this value.
inline constexpr std::int32_t kBytesOfFullFollower = -1;

// The time of the last request in a fetch session. Each request repeats the follower's position in all
// partitions of the session, although the leader reads only those that have changed.
using SessionTime = std::shared_ptr<const std::atomic<std::int64_t>>;

// The first fetch of each follower may be old, for example after a network fault. Its second one follows a
// response.
struct FetchesSince {
  std::int64_t asked_ms = 0;
  std::map<std::int32_t, std::int64_t> first_ms = {};  // by broker, when its first fetch was noticed
};

// A replica that consumers can read from.
struct ReadableReplica {
  std::int32_t broker = -1;
  std::int64_t end_offset = 0;
};

// Kafka's rules for the high watermark and the in-sync replicas (ISR), as a plain object without locks and
// clocks. Times are monotonic. The ISR changes only when the controller has agreed. While a proposal is open,
// its new members already count for the high watermark: a record is committed only if every possible leader
// has it.
class InSyncReplicas {
 public:
  // Whether the controller would accept the broker, registered with this epoch, as an in-sync replica.
  using MayJoin = FunctionRef<bool(std::int32_t broker, std::int64_t broker_epoch)>;

  explicit InSyncReplicas(std::int64_t lag_max_ms) : lag_max_ms_(lag_max_ms) {}

  // A leader epoch of `self` begins at `log_end`. No follower has fetched in it yet.
  void lead(const controller::PartitionImage& image, std::int32_t self, std::int64_t log_end,
            std::int64_t now_ms);
  // A newer state of the partition in the same leader epoch.
  void update(const controller::PartitionImage& image, std::int64_t now_ms);

  bool has_follower(std::int32_t broker) const;
  // Whether an in-sync follower has not fetched in this leader epoch yet. Nothing is committed until it has.
  bool awaits_follower() const;
  // Whether the fetches since a question show that no other leader had committed a record by then.
  bool is_followed(FetchesSince& fetches, std::int64_t now_ms, std::int32_t min_in_sync) const;
  // Whether that many replicas are known to have all committed records. Otherwise committed() may be too low.
  bool has_enough_complete(std::int32_t min_in_sync) const;
  // The highest log end of all followers; nullopt until all have fetched in this leader epoch. Does not wait
  // for a follower that a reassignment removes, nor count it, once it has been silent for the longest lag.
  // Leaves out the followers that have no record below `offset`.
  std::optional<std::int64_t> highest_follower_end(std::int64_t now_ms,
                                                   std::int64_t offset = INT64_MAX) const;
  // Whether the follower keeps asking for records that it was sent, as it does if they are damaged. True
  // once for each offset.
  bool is_stuck(std::int32_t broker) const;
  // False if the broker has no replica, or a newer process. `session` is null for a fetch without one.
  bool fetched(const FollowerFetch& fetch, std::int64_t log_end, std::int64_t now_ms,
               const SessionTime& session = nullptr);
  // Whether the follower's last fetch was in a session, but not in this one.
  bool has_other_session(std::int32_t broker, const SessionTime& session) const;
  // Call this soon after an append. A follower that had all records had them until its last request.
  void note_end(std::int64_t log_end);
  // Later requests of this session say nothing about the partition.
  void forget(const SessionTime& session);
  // Whether all in-sync followers have all records, so that time alone changes nothing.
  bool is_level(std::int64_t log_end) const;

  // The offset below which all records are committed; -1 if that is unknown. With fewer in-sync replicas than
  // `min_in_sync`, it does not pass the records of earlier leaders. `own_end` is the end of the leader's
  // records that count: those on disk.
  std::int64_t committed(std::int64_t own_end, std::int64_t log_end, std::int32_t min_in_sync,
                         std::int64_t now_ms, MayJoin may_join) const;
  // The lowest log start offset of all possible leaders, `own_start` included. With fewer in-sync replicas
  // than `min_in_sync`, any replica may have all committed records and so be eligible (KIP-966).
  std::int64_t lowest_start(std::int64_t own_start, std::int32_t min_in_sync) const;

  // A change of the ISR to ask the controller for, if one is due and none is open: with the caught-up
  // follower `joining`, or without the replicas that have fallen behind. Sets neither topic nor partition.
  std::optional<controller::AlterPartition> add(std::int32_t joining, std::int64_t high_watermark,
                                                std::int64_t now_ms, MayJoin may_join);
  std::optional<controller::AlterPartition> remove_silent(std::int64_t log_end, std::int64_t now_ms);
  // The controller's reply to a proposal. False if the proposal must be sent again.
  bool altered(const controller::AlterPartition& wanted, const controller::AlteredPartition& reply,
               std::int64_t now_ms);

  const std::vector<std::int32_t>& members() const { return isr_; }
  std::int32_t partition_epoch() const { return partition_epoch_; }
  bool is_short_of(std::int32_t min_in_sync) const;
  // The in-sync followers that have the record at `offset`.
  std::vector<ReadableReplica> readable_at(std::int64_t offset) const;

 private:
  static constexpr std::int64_t kLongAgo = std::numeric_limits<std::int64_t>::min() / 2;

  struct Follower {
    std::int32_t broker = -1;
    std::int64_t broker_epoch = -1;
    std::int64_t end = -1;  // -1: has not fetched in this leader epoch
    std::int64_t start = -1;
    std::int64_t known_since_ms = kLongAgo;
    std::int64_t caught_up_ms = kLongAgo;   // the last time at which it had all records
    std::int64_t last_fetch_ms = kLongAgo;  // and the log end at that time:
    std::int64_t log_end_then = -1;
    bool keeps_pace = false;   // its last fetch began where the log ended at the one before
    std::int64_t repeats = 0;  // fetches of the same offset in a row, although there were records
    bool has_all = false;      // and each request of its session says so again
    SessionTime session = {};

    std::int64_t last_request_ms() const {
      return has_all && session ? std::max(last_fetch_ms, session->load()) : last_fetch_ms;
    }
    void end_rest() {
      if (!has_all) return;
      last_fetch_ms = last_request_ms();
      caught_up_ms = std::max(caught_up_ms, last_fetch_ms);
      has_all = false;
    }
  };

  void set_followers(const controller::PartitionImage& image, std::int64_t now_ms);
  Follower* find(std::int32_t broker);
  bool is_caught_up(const Follower& follower, std::int64_t log_end, std::int64_t now_ms) const;
  std::int64_t inherited(std::int32_t min_in_sync) const;
  bool counts(std::int32_t broker) const;
  std::size_t required(std::int32_t min_in_sync, std::size_t replicas) const;
  controller::AlterPartition propose(std::vector<std::int32_t> isr);

  const std::int64_t lag_max_ms_;
  std::int32_t self_ = -1;
  std::int32_t leader_epoch_ = -1;
  std::int32_t partition_epoch_ = -1;
  std::int64_t epoch_start_ = 0;  // the log end when the leader epoch began
  std::vector<std::int32_t> isr_;
  // These are outside the ISR, but have all committed records, or had them before a crash (KIP-966).
  std::optional<std::vector<std::int32_t>> eligible_;
  std::vector<std::int32_t> last_known_;
  std::vector<std::int32_t> removing_;
  std::vector<std::int32_t> newcomers_;
  std::vector<std::int32_t> proposed_;  // empty: no proposal is open
  std::int64_t next_proposal_ms_ = kLongAgo;
  std::vector<Follower> followers_;
};

}  // namespace barnabas::broker
