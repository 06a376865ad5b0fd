// Serves remote records from memory, and decides what is loaded next.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "common/clock.h"
#include "common/mutex.h"
#include "common/resources/memory_shares.h"
#include "storage/log/remote_tier.h"
#include "storage/remote/remote_reader.h"

namespace barnabas::storage {

// A load does not belong to a fetch, so it goes on if the store is slower than the fetch's wait. Loads begin
// in the order of their requests when there is room; README.md has the rules for that. Thread-safe; it never
// waits for the store.
class ReadCache {
 public:
  struct Key {
    RemotePartition partition;
    std::uint64_t truncations = 0;
    std::int64_t offset = 0;
    auto operator<=>(const Key&) const = default;
  };
  struct Load {
    Key key;
    std::int64_t bytes = 0;
    RemotePlace known = {};
    std::int64_t ahead_bytes = 0;  // that a fast reader will soon need, from `known` on
  };
  struct Limits {
    std::int64_t bytes = std::max(shares::kRemoteCache.bytes(), 2 * shares::kMiB);
    std::int64_t min_load_bytes = shares::kMiB;  // while other loads wait; it fits a batch of the usual limit
    std::int64_t load_bytes = std::max(bytes / 8, min_load_bytes);
    MemoryShare with_responses = shares::kRemoteResponses;  // Unsent responses keep their stretches, too.
    std::int64_t grown_bytes = shares::kGrownRemoteCache.bytes();
  };
  // Both are called under the cache's mutex. After `begin`, another thread calls loaded().
  struct Loader {
    std::function<bool()> may_begin;
    std::function<void(Load)> begin;
  };

  ReadCache(const Clock& clock, Loader loader, const Limits& limits)
      : clock_(clock), loader_(std::move(loader)), limits_(limits) {}

  // See RemoteTier::read. Reads ahead up to `remote_end`. An error is reported only if waiting will not help.
  StoreResult<void> read(const RemotePartition& partition, const RemoteRead& wanted, std::int64_t remote_end,
                         ReadResult& result);
  void loaded(const Key& key, StoreResult<Stretch> stretch);
  // Frees unused memory and begins waiting loads. Returns the partitions whose readers should try again.
  // Call it several times a second until the cache is empty.
  std::vector<RemotePartition> tidy();
  bool is_empty() const;

 private:
  enum class State : std::uint8_t { kQueued, kLoading, kReady, kEvicted, kFailed };
  enum Pool : std::uint8_t { kCommon, kReserve };
  struct Entry {
    State state = State::kQueued;
    Stretch stretch = {};    // before the load, `begin` is the known place; kEvicted keeps both places
    std::int64_t bytes = 0;  // of the budget
    Pool pool = kCommon;
    std::int64_t used_ms = 0;
    std::int64_t queued_ms = 0;
    bool is_passed = false;  // its reader has gone on to the next one
    bool is_unread = true;   // its reader is expected back
    bool is_look = false;    // its reader has asked only for a few records
    std::int64_t pace = 0;   // the bytes that its reader took in about a second before `paced_ms`
    std::int64_t paced_ms = 0;
    std::int64_t load_bytes = 0;
    std::int64_t remote_end = 0;
    int ahead = 0;  // stretches to load after this one
    std::optional<StoreError> error = {};
  };
  using Entries = std::map<Key, Entry>;

  Entries::iterator last_until(const Key& key) REQUIRES(mutex_);
  // The entry for a load at `key`. Marks the stretch that ends there as passed.
  Entry arrive_at(const Key& key, std::int64_t max_bytes, std::int64_t remote_end) REQUIRES(mutex_);
  bool is_fast(const Entry& entry) const;
  void enqueue(const Key& key, Entry entry) REQUIRES(mutex_);
  void read_ahead(Entries::iterator from) REQUIRES(mutex_);
  void begin_loads() REQUIRES(mutex_);
  // False if the quota or unsent responses hold the load back.
  bool begin(Entries::iterator load, Pool pool, std::int64_t bytes) REQUIRES(mutex_);
  bool begin_in_reserve(Entries::iterator load) REQUIRES(mutex_);
  bool make_room_in_reserve(const Entry& entry) REQUIRES(mutex_);
  // Both evict an unread stretch only after `patience_ms` without use.
  bool make_room(Pool pool, std::int64_t bytes, std::int64_t ceiling, std::int64_t patience_ms)
      REQUIRES(mutex_);
  bool evict_one(Pool pool, std::int64_t patience_ms) REQUIRES(mutex_);
  void evict(Entries::iterator entry) REQUIRES(mutex_);

  const Clock& clock_;
  const Loader loader_;
  const Limits limits_;
  const std::int64_t common_bytes_ = std::max(limits_.bytes, limits_.grown_bytes / 2);
  const std::shared_ptr<std::atomic<std::int64_t>> live_bytes_ =
      std::make_shared<std::atomic<std::int64_t>>(0);
  mutable Mutex mutex_;
  Entries entries_ GUARDED_BY(mutex_);
  std::deque<Entries::iterator> queue_ GUARDED_BY(mutex_);
  std::vector<Entries::iterator> ready_ GUARDED_BY(mutex_);
  std::array<std::int64_t, 2> bytes_ GUARDED_BY(mutex_) = {};  // by Pool
};

}  // namespace barnabas::storage
