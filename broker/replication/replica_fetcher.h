// Copies partitions from one leader.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "broker/cluster/peers.h"
#include "broker/partition/partition.h"
#include "broker/replication/leader_session.h"
#include "broker/replication_quota.h"
#include "common/clock.h"
#include "common/monitoring/metrics.h"
#include "common/scheduler.h"
#include "network/event_loop.h"
#include "protocol/messages/fetch_response.h"
#include "protocol/messages/list_offsets_response.h"

namespace barnabas::broker {

struct FetcherSettings {
  std::int32_t broker_id = -1;
  std::chrono::milliseconds wait{500};         // replica.fetch.wait.max.ms
  std::chrono::milliseconds timeout{30'000};   // replica.socket.timeout.ms
  std::chrono::milliseconds backoff{1'000};    // replica.fetch.backoff.ms
  std::int32_t bytes_min = 1;                  // replica.fetch.min.bytes
  std::int32_t bytes_max = 10 << 20;           // replica.fetch.response.max.bytes
  std::int32_t partition_bytes_max = 1 << 20;  // replica.fetch.max.bytes
};

// See TieredStorage::skip_remote_part.
using SkipRemotePart = std::function<void(std::shared_ptr<Partition>, const Partition::Following&,
                                          std::function<void(std::string)>)>;

// Has one fetch under way at any time. Its state belongs to the loop's thread, where it appends what it has
// fetched, like a producer's request; whatever may sync runs on the pool. Held by its callbacks, too.
class ReplicaFetcher : public std::enable_shared_from_this<ReplicaFetcher> {
 public:
  struct Environment {
    Peers& peers;
    std::shared_ptr<network::EventLoop> loop;
    Scheduler& pool;
    const Clock& clock;
    std::function<std::int64_t()> broker_epoch;
    ReplicationQuota& quota;            // follower.replication.throttled.rate
    const std::atomic<bool>& is_aside;  // see Replication::set_aside
    std::function<bool(const Partition&)> is_spared_by;
    SkipRemotePart skip_remote_part = {};  // empty without tiered storage
  };
  // The references in `environment` must outlive the last callback.
  ReplicaFetcher(Environment environment, const FetcherSettings& settings, std::int32_t leader)
      : environment_(std::move(environment)), settings_(settings), leader_(leader) {}

  // Records by which a replica was behind the leader's high watermark after the last response; -1 before one.
  using Lag = std::shared_ptr<std::atomic<std::int64_t>>;

  // Any thread. A partition is copied from the log's end on, without waiting for a fetch that the leader
  // holds back for lack of records.
  Lag add(std::shared_ptr<Partition> partition, std::int32_t leader_epoch);
  void remove(std::shared_ptr<Partition> partition);
  // The partition's log has changed without a response, for example by retention or a full disk.
  void refresh(const Partition& partition);
  // Call once a second. Returns whether the leader has stopped answering. Such a leader is asked until it
  // answers or is fenced, even if it has lost its partitions.
  bool check_silence(bool is_leader_active);
  // Begins no more fetches.
  void stop();

  // Totals since the start. Any thread.
  std::int64_t responses() const { return responses_.value(); }
  std::int64_t copied_bytes() const { return copied_bytes_.value(); }

 private:
  using Time = std::chrono::nanoseconds;  // monotonic, of the environment's clock
  // The epoch of the last batch lets the leader find where the two logs diverge. But a batch can have an
  // epoch that the leader does not know for it: after damage, or after a restore of older metadata.
  enum class EpochCheck : std::uint8_t {
    kOpen,
    kPassed,  // all of this log is the leader's, and stays so in this leader epoch
    kOff,     // the same, and fetches leave the epoch out
  };
  struct Source {
    std::shared_ptr<Partition> partition;
    std::int32_t leader_epoch = -1;
    Lag lag;
    Time not_before{};
    int failures = 0;                            // in a row
    std::optional<Time> lowers_epoch_from = {};  // see Partition::Copied::may_lower_epoch
    bool is_caught_up = false;
    Time next_report{};  // while the disk is full
    int answered_reports = 0;
    EpochCheck epoch_check = EpochCheck::kOpen;
  };
  using Work = std::vector<std::function<void()>>;  // that may block

  static ReplicaKey key_of(const Partition& partition) {
    return {partition.topic_id(), partition.name().partition};
  }
  Time time() const { return Time(environment_.clock.monotonic_ns()); }
  bool is_silent() const;
  void count_silence();
  void hurry();
  void fetch();
  void fetch_after(std::chrono::milliseconds delay);
  std::optional<WantedRecords> wanted(const Source& source, Time now) const;
  void update_session(Time now);
  // Returns whether the partition stays due.
  bool update_wanted(const ReplicaKey& key, Time now);
  std::chrono::milliseconds longest_wait(Time now) const;
  void answered(Result<protocol::FetchResponse, client::Error> response);
  void take(const ReplicaKey& key, const protocol::FetchResponse::PartitionData& data, Work& work);
  void copy(Source& source, std::int64_t offset, const protocol::FetchResponse::PartitionData& data,
            Work& work);
  void note_copy(Source& source, const Partition::Copied& copied, const Result<void, AppendRefusal>& done);
  void finish(Work work);
  void pause(Source& source, std::string_view why);
  // Finds out which records the leader has, after it has refused an offset.
  void find_range(const ReplicaKey& key, const Source& source);
  void ask_offset(const Source& source, std::int64_t timestamp,
                  std::function<void(std::optional<std::int64_t>)> done);
  // Follows deletions for the replicas that no fetch will tell of them: those on a full disk, which do not
  // fetch, and those that could not store the start that they were told.
  void ask_starts(Time now);
  static void follow_starts(const protocol::ListOffsetsResponse& response,
                            const std::map<TopicPartition, Source>& asked);
  void skip_remote_part(const ReplicaKey& key, Source& source);
  void match_range(const ReplicaKey& key, std::int32_t leader_epoch, std::int64_t start, std::int64_t end);

  const Environment environment_;
  const FetcherSettings settings_;
  const std::int32_t leader_;

  std::map<ReplicaKey, Source> sources_;
  LeaderSession session_;     // changes only between two fetches
  std::set<ReplicaKey> due_;  // partitions that may differ from what the session has, or are left out of it
  std::vector<ReplicaKey> answered_;  // by the last response, and due as well
  Time hurry_until_{};                // fetches that begin earlier have a short wait
  Time next_starts_{};                // of ask_starts()
  bool waits_long_ = false;           // a fetch that hurry() may give up is under way
  bool busy_ = false;
  bool stopped_ = false;
  bool is_reachable_ = true;
  bool lacks_answer_ = false;  // to the last fetch
  bool probes_ = false;
  std::atomic<bool> counts_silence_ = false;  // the loop has such a task
  std::atomic<int> silent_seconds_ = 0;
  TimerId timer_ = 0;
  Counter responses_, copied_bytes_;
};

}  // namespace barnabas::broker
