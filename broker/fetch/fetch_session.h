// Incremental fetch sessions (KIP-227): a consumer of many partitions sends only the partitions that changed
// since its last fetch, and the response contains only partitions with changes.
#pragma once

#include <atomic>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <unordered_map>
#include <vector>

#include "broker/fetch/fetch_partition.h"
#include "broker/partition/partition_manager.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "common/random.h"
#include "common/spread_mutex.h"
#include "protocol/error_code.h"

namespace barnabas::broker {

// The values of a partition in the last response to the client. Initially -1, so that the first response
// always differs.
struct SentPartition {
  std::int64_t high_watermark = -1;
  std::int64_t log_start_offset = -1;
};

// Limits the total number of partitions in some sessions. Thread-safe. Sessions share ownership, so it can
// outlive the cache.
class FetchSessionRoom {
 public:
  explicit FetchSessionRoom(std::size_t partitions) : limit_(partitions) {}
  bool has(std::size_t partitions) const {
    return taken_.load(std::memory_order_relaxed) + partitions <= limit_;
  }
  bool take() {
    if (taken_.fetch_add(1, std::memory_order_relaxed) < limit_) return true;
    give_back(1);
    return false;
  }
  void give_back(std::size_t partitions) { taken_.fetch_sub(partitions, std::memory_order_relaxed); }

 private:
  const std::size_t limit_;
  std::atomic<std::size_t> taken_{0};
};

// The partitions of a session, and which of them are due: those that a request has to read. A partition rests
// after a read that found nothing to tell. It is due again when the client changes it or when its replica
// wakes its watchers, so idle partitions cost a request nothing. All are due when the Viewer changes.
//
// Guarded by its mutex, because a faulty client can use one session from two connections. Create it with
// make_shared.
class FetchSession : public std::enable_shared_from_this<FetchSession> {
 public:
  // Guarded by the mutex of its session.
  struct Entry final : DataWatcher, std::enable_shared_from_this<Entry> {
    void data_changed(WatchList& list) override;
    void stop_watching();

    std::weak_ptr<FetchSession> session;  // constant
    FetchPartition partition;
    SentPartition told;
    std::uint64_t turn = 0;     // lower ones are served first
    std::uint64_t changes = 0;  // how often it was made due
    bool is_due = false;
    bool is_listed = false;  // in `due_`
    bool is_removed = false;
    std::weak_ptr<Partition> watched;  // weak, so that the files of a deleted topic are closed
    bool is_of_follower = false;
    // The lists of `watched` that have this entry, or null. Only a follower has both.
    const WatchList* for_records = nullptr;
    const WatchList* for_watermark = nullptr;
  };
  using Entries = std::vector<std::shared_ptr<Entry>>;
  // What the result of a read depends on, besides the partition.
  struct Viewer {
    std::uint64_t rights = 0;  // see Authorizer::version
    std::int32_t broker = -1;  // of a follower, with its epoch
    std::int64_t broker_epoch = -1;
    std::int8_t isolation_level = 0;
    bool operator==(const Viewer&) const = default;
  };

  FetchSession(std::int32_t session_id, bool uses_topic_ids, std::shared_ptr<FetchSessionRoom> room)
      : id(session_id), by_topic_id(uses_topic_ids), room_(std::move(room)) {}
  FetchSession(const FetchSession&) = delete;
  ~FetchSession();

  const std::int32_t id;
  const bool by_topic_id;  // created by version 13 or later; a session never mixes ids and names
  // Shared with the partitions of a follower; see SessionTime.
  const std::shared_ptr<std::atomic<std::int64_t>> used_ms = std::make_shared<std::atomic<std::int64_t>>(0);

  Mutex mutex;
  std::int32_t next_epoch GUARDED_BY(mutex) = 1;
  // A sorted map, because clients choose the keys and could cause collisions in a hash table.
  std::map<FetchKey, std::shared_ptr<Entry>> by_key GUARDED_BY(mutex);
  std::weak_ptr<DataWatcher> waiting GUARDED_BY(mutex);  // the fetch to wake, once, for new records
  std::uint64_t wakes GUARDED_BY(mutex) = 0;             // how often there were some

  // Returns false and stores nothing if the partition limit is reached or the topic name is too long.
  bool put(FetchPartition&& partition) REQUIRES(mutex);
  void remove(const FetchKey& key) REQUIRES(mutex);
  // Called for partitions that returned records, so that the other partitions are served first next time.
  void move_to_back(Entry& entry) REQUIRES(mutex) { entry.turn = ++turns_; }
  // The session's own object for the topic if it has one, because comparisons with that are quicker.
  FetchTopic known(const Uuid& topic_id, const std::string& name) const REQUIRES(mutex);
  void set_viewer(const Viewer& viewer) REQUIRES(mutex);
  // In the order in which they are served.
  const Entries& due() REQUIRES(mutex);
  // Makes the entry due at the next change of its partition, if that is here. Read it afterwards.
  // Returns that replica, or null.
  std::shared_ptr<Partition> watch(const std::shared_ptr<Entry>& entry, const PartitionManager& manager,
                                   bool is_follower) REQUIRES(mutex);
  // For an entry that had nothing to tell. No effect if it has changed since `changes` was taken.
  void rest(Entry& entry, std::uint64_t changes) REQUIRES(mutex);

 private:
  void make_due(Entry& entry) REQUIRES(mutex);

  const std::shared_ptr<FetchSessionRoom> room_;
  Entries due_ GUARDED_BY(mutex);  // and those that have come to rest or were removed since due()
  std::uint64_t turns_ GUARDED_BY(mutex) = 0;
  Viewer viewer_ GUARDED_BY(mutex);
};

// The sessions of a broker. The numbers of sessions and of their partitions are limited. Followers have
// their own room for partitions, so consumers cannot displace them. Thread-safe.
class FetchSessionCache {
 public:
  static constexpr std::int64_t kPartitionBytes = 512;  // the usual memory for a partition, rounded up
  struct Limits {
    std::size_t slots = 1000;                // max.incremental.fetch.session.cache.slots
    std::size_t partitions = 500'000;        // for all consumers, and as many for followers
    std::int64_t min_eviction_ms = 120'000;  // min.incremental.fetch.session.eviction.ms
  };
  FetchSessionCache(Limits limits, const Clock& clock, std::unique_ptr<Random> random)
      : limits_(limits),
        clock_(clock),
        consumers_room_(std::make_shared<FetchSessionRoom>(limits.partitions)),
        followers_room_(std::make_shared<FetchSessionRoom>(limits.partitions)),
        random_(std::move(random)) {}

  // Returns a new session with room for `partitions`, or null; the fetch then continues without a session.
  // Evicts sessions that were unused for `min_eviction_ms`. As in Kafka, a follower also takes the slot of a
  // consumer that is active.
  std::shared_ptr<FetchSession> create(bool by_topic_id, std::size_t partitions, bool is_follower);
  // Null if the id is unknown.
  std::shared_ptr<FetchSession> find(std::int32_t id);
  void note_use(const FetchSession& session) const;
  void remove(std::int32_t id);
  std::size_t size() const;
  // Number of sessions evicted since the broker started.
  std::int64_t evictions() const;

 private:
  struct Slot {
    std::shared_ptr<FetchSession> session;
    bool is_follower = false;

    std::int64_t used_ms() const { return *session->used_ms; }
  };
  using Slots = std::list<Slot>;

  Slots::iterator evict(Slots::iterator slot) REQUIRES(mutex_);
  bool make_room(const FetchSessionRoom& room, std::size_t partitions, bool is_follower, std::int64_t now_ms)
      REQUIRES(mutex_);

  const Limits limits_;
  const Clock& clock_;
  const std::shared_ptr<FetchSessionRoom> consumers_room_;
  const std::shared_ptr<FetchSessionRoom> followers_room_;
  mutable SpreadMutex mutex_;
  std::unique_ptr<Random> random_ GUARDED_BY(mutex_);
  Slots slots_ GUARDED_BY(mutex_);
  std::unordered_map<std::int32_t, Slots::iterator> by_id_ GUARDED_BY(mutex_);
  std::int64_t none_unused_until_ms_ GUARDED_BY(mutex_) = INT64_MIN;
  std::int64_t evictions_ GUARDED_BY(mutex_) = 0;
};

}  // namespace barnabas::broker
