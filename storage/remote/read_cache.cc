#include "storage/remote/read_cache.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace barnabas::storage {
namespace {

constexpr int kStretchesAhead = 2;
constexpr std::size_t kMaxEntries = 20'000;
constexpr std::int64_t kRetryMs = 500;
constexpr double kPaceMs = 1'000;
// The reader of a queued load is woken after the first time without a read, and has left after the second.
constexpr std::int64_t kProbedMs = 100, kLeftMs = 300;
// A reader that asks for a queued load for so long is waiting for it.
constexpr std::int64_t kWaitingMs = 200;
// A stretch makes room after these times without use: if it was read; for a waiting reader; for any reader.
constexpr std::int64_t kBrieflyProtectedMs = 50, kProtectedMs = 2'000, kLongProtectedMs = 30'000;
// It is freed after one of these, and its places are forgotten after the last.
constexpr std::int64_t kKeptMs = 10'000, kKeptUnreadMs = 60'000;
constexpr std::int64_t kRememberedMs = 90'000;

void take_batches(const Stretch& stretch, const RemoteRead& wanted, ReadResult& result) {
  if (stretch.batches.size() == 0) result.next_offset = stretch.end.offset;
  std::size_t from = 0, to = 0;
  records::BatchSplitter splitter(stretch.batches.view);
  for (records::BatchView batch; splitter.next(batch) == records::SplitOutcome::kBatch;) {
    if (batch.next_offset() <= wanted.offset) {
      from = to = splitter.position();
      continue;
    }
    const bool fits = std::cmp_less_equal(splitter.position() - from, wanted.max_bytes);
    if (batch.next_offset() > wanted.bound || !(fits || (to == from && wanted.min_one_batch))) break;
    to = splitter.position();
    result.next_offset = batch.next_offset();
  }
  if (to == from) return;
  result.records.append(stretch.batches.slice(from, to - from));
  if (!wanted.wants_aborted) return;
  for (const AbortedEntry& entry : stretch.aborted)
    if (entry.last_offset >= wanted.offset && entry.first_offset < result.next_offset)
      result.aborted.push_back({entry.producer_id, entry.first_offset});
}

}  // namespace

ReadCache::Entries::iterator ReadCache::last_until(const Key& key) {
  auto found = entries_.upper_bound(key);
  if (found == entries_.begin()) return entries_.end();
  --found;
  return found->first.partition == key.partition && found->first.truncations == key.truncations
             ? found
             : entries_.end();
}

bool ReadCache::is_fast(const Entry& entry) const {
  return entry.pace >= 4 * limits_.min_load_bytes;
}

// A look at a few records, as in the console, loads little. The loads grow with the pace of their reader.
ReadCache::Entry ReadCache::arrive_at(const Key& key, std::int64_t max_bytes, std::int64_t remote_end) {
  const std::int64_t now_ms = clock_.monotonic_ms(), least = limits_.load_bytes / 16;
  Entry fresh{.used_ms = now_ms,
              .is_look = max_bytes < least,
              .paced_ms = now_ms,
              .load_bytes = std::clamp(max_bytes, least, limits_.load_bytes),
              .remote_end = remote_end};
  const auto found = last_until({key.partition, key.truncations, key.offset - 1});
  if (found == entries_.end() || found->second.stretch.end.offset != key.offset) return fresh;
  Entry& before = found->second;
  before.is_passed = true;
  fresh.is_look = false;
  fresh.stretch.begin = before.stretch.end;
  const auto taken = static_cast<double>(before.pace + std::max(before.stretch.memory_bytes, least));
  fresh.pace = std::llround(taken * std::exp(static_cast<double>(before.paced_ms - now_ms) / kPaceMs));
  const std::int64_t grown = std::min(4 * before.load_bytes, limits_.min_load_bytes);
  fresh.load_bytes = std::clamp(std::max(grown, fresh.pace), fresh.load_bytes, limits_.load_bytes);
  if (is_fast(fresh)) fresh.ahead = kStretchesAhead;
  return fresh;
}

StoreResult<void> ReadCache::read(const RemotePartition& partition, const RemoteRead& wanted,
                                  std::int64_t remote_end, ReadResult& result) {
  const Key key{partition, wanted.truncations, wanted.offset};
  const MutexLock lock(mutex_);
  Entry fresh = arrive_at(key, wanted.max_bytes, remote_end);
  const auto found = last_until(key);
  if (found != entries_.end() && (found->first == key || wanted.offset < found->second.stretch.end.offset)) {
    Entry& entry = found->second;
    if (entry.state == State::kReady && wanted.wants_aborted && wanted.bound > entry.stretch.undecided_from)
      evict(found);
    entry.ahead = std::max(entry.ahead, fresh.ahead);
    if (fresh.pace > 0) {
      entry.pace = fresh.pace;
      entry.paced_ms = fresh.paced_ms;
    }
    if (entry.state != State::kFailed) entry.used_ms = fresh.used_ms;
    if (entry.state == State::kReady) {
      entry.is_passed = false;
      take_batches(entry.stretch, wanted, result);
      if (found->first != key) entry.is_look = false;
      entry.is_unread =
          result.next_offset < entry.stretch.end.offset && (!entry.is_look || result.records.empty());
      read_ahead(found);
      if (result.next_offset >= entry.stretch.end.offset) entry.ahead = 0;  // Its reader will not come back.
      begin_loads();
      return {};
    }
    if (auto error = std::exchange(entry.error, std::nullopt)) return std::unexpected(std::move(*error));
    if (entry.state != State::kEvicted) {
      result.is_pending = true;
      // Without `min_one_batch`, the fetch has records of other partitions, and does not wait.
      if (entry.state == State::kQueued && wanted.min_one_batch &&
          entry.used_ms - entry.queued_ms >= kWaitingMs && begin_in_reserve(found))
        std::erase(queue_, found);
      return {};
    }
    fresh.stretch.begin = entry.stretch.begin;
    // Its reader takes small pieces, and needs the protection of a consumer.
    if (found->first != key || !entry.is_look) {
      fresh.is_look = false;
      fresh.load_bytes = std::max(fresh.load_bytes, std::min(4 * entry.load_bytes, limits_.min_load_bytes));
    }
    entries_.erase(found);
  }
  result.is_pending = true;
  enqueue(key, std::move(fresh));
  begin_loads();
  return {};
}

void ReadCache::enqueue(const Key& key, Entry entry) {
  if (entries_.size() >= kMaxEntries) return;
  entry.queued_ms = entry.used_ms;
  const auto load = entries_.emplace(key, std::move(entry)).first;
  if (load->second.pace < limits_.min_load_bytes || !begin_in_reserve(load)) queue_.push_back(load);
}

void ReadCache::read_ahead(Entries::iterator from) {
  const Entry& entry = from->second;
  const Key key{from->first.partition, from->first.truncations, entry.stretch.end.offset};
  if (entry.state != State::kReady || entry.ahead == 0 || key.offset >= entry.remote_end) return;
  if (const auto next = entries_.find(key); next != entries_.end()) {
    next->second.pace = entry.pace;
    next->second.ahead = std::max(next->second.ahead, entry.ahead - 1);
    if (next->second.ahead == entry.ahead - 1) read_ahead(next);
    return;
  }
  Entry next{.stretch = {.begin = entry.stretch.end},
             .used_ms = clock_.monotonic_ms(),
             .pace = entry.pace,
             .paced_ms = entry.paced_ms,
             .load_bytes = limits_.load_bytes,
             .remote_end = entry.remote_end,
             .ahead = entry.ahead - 1};
  // Room for two more loads stays free for other readers.
  if (make_room_in_reserve(next) ||
      (queue_.empty() && make_room(kCommon, 3 * limits_.load_bytes, limits_.bytes, kLongProtectedMs)))
    enqueue(key, std::move(next));
}

void ReadCache::begin_loads() {
  for (; !queue_.empty(); queue_.pop_front()) {
    const Entry& entry = queue_.front()->second;
    // A small load grows if its first batch is larger.
    const std::int64_t bytes = std::max(queue_.size() > 1 ? 0 : entry.load_bytes, limits_.min_load_bytes);
    const std::int64_t patience_ms =
        entry.used_ms - entry.queued_ms >= kWaitingMs ? kProtectedMs : kLongProtectedMs;
    // The reserve gives way when memory has become short.
    while (limits_.with_responses.is_spent(*live_bytes_))
      if (!evict_one(kReserve, patience_ms)) break;
    if (!make_room(kCommon, bytes, common_bytes_, patience_ms) || !begin(queue_.front(), kCommon, bytes))
      return;
  }
}

bool ReadCache::begin(Entries::iterator load, Pool pool, std::int64_t bytes) {
  if (limits_.with_responses.is_spent(*live_bytes_) || !loader_.may_begin()) return false;
  Entry& entry = load->second;
  entry.state = State::kLoading;
  entry.pool = pool;
  entry.bytes = bytes;
  bytes_[pool] += bytes;
  loader_.begin({load->first, std::min(bytes, entry.load_bytes), entry.stretch.begin,
                 is_fast(entry) ? 2 * entry.pace : 0});
  return true;
}

bool ReadCache::begin_in_reserve(Entries::iterator load) {
  return make_room_in_reserve(load->second) &&
         begin(load, kReserve, std::max(load->second.load_bytes, limits_.min_load_bytes));
}

bool ReadCache::make_room_in_reserve(const Entry& entry) {
  const std::int64_t bytes = std::max(entry.load_bytes, limits_.min_load_bytes);
  const std::int64_t reserve = limits_.grown_bytes - common_bytes_;
  return is_fast(entry) ? make_room(kReserve, bytes, reserve, kProtectedMs)
                        : make_room(kReserve, bytes, reserve / 2, kLongProtectedMs);
}

bool ReadCache::make_room(Pool pool, std::int64_t bytes, std::int64_t ceiling, std::int64_t patience_ms) {
  // The cache grows only for unread stretches.
  while (bytes_[pool] + bytes > limits_.bytes)
    if (!evict_one(pool, kKeptUnreadMs)) break;
  const auto fits = [&]() REQUIRES(mutex_) {
    if (pool == kCommon && bytes_[pool] + bytes <= limits_.bytes) return true;
    const std::int64_t margin = limits_.bytes;  // The growth must not cause a shortage for requests.
    const std::int64_t loading = std::max<std::int64_t>(bytes_[kCommon] + bytes_[kReserve] - *live_bytes_, 0);
    return bytes_[pool] + bytes <= ceiling && !is_memory_short(margin + bytes + loading);
  };
  while (!fits())
    if (!evict_one(pool, patience_ms)) return false;
  return true;
}

bool ReadCache::evict_one(Pool pool, std::int64_t patience_ms) {
  const auto free_from_ms = [pool, patience_ms](Entries::iterator one) -> std::int64_t {
    const Entry& entry = one->second;
    if (entry.pool != pool) return INT64_MAX;
    if (entry.is_passed) return entry.used_ms - kKeptUnreadMs;
    return entry.used_ms + (entry.is_unread ? patience_ms : kBrieflyProtectedMs);
  };
  const auto unused = std::ranges::min_element(ready_, {}, free_from_ms);
  if (unused == ready_.end() || clock_.monotonic_ms() < free_from_ms(*unused)) return false;
  const auto entry = *unused;
  evict(entry);
  if (entry->second.is_passed) entries_.erase(entry);
  return true;
}

void ReadCache::evict(Entries::iterator entry) {
  std::erase(ready_, entry);
  Entry& evicted = entry->second;
  bytes_[evicted.pool] -= std::exchange(evicted.bytes, 0);
  evicted.state = State::kEvicted;
  evicted.stretch = {.begin = evicted.stretch.begin,
                     .end = evicted.stretch.end,
                     .memory_bytes = evicted.stretch.memory_bytes};
}

void ReadCache::loaded(const Key& key, StoreResult<Stretch> stretch) {
  const MutexLock lock(mutex_);
  const auto found = entries_.find(key);
  Entry& entry = found->second;
  entry.used_ms = clock_.monotonic_ms();
  bytes_[entry.pool] -= std::exchange(entry.bytes, 0);
  if (stretch) {
    entry.state = State::kReady;
    entry.stretch = std::move(*stretch);
    // The least size limits the number of small stretches.
    entry.bytes = std::max(entry.stretch.memory_bytes, limits_.load_bytes / 64);
    bytes_[entry.pool] += entry.bytes;
    *live_bytes_ += entry.bytes;
    auto& owner = entry.stretch.batches.owner;
    owner = std::shared_ptr<const void>(
        owner.get(), [owner, live = live_bytes_, bytes = entry.bytes](const void*) { *live -= bytes; });
    ready_.push_back(found);
    read_ahead(found);
  } else {
    entry.state = State::kFailed;
    if (stretch.error().kind != StoreError::Kind::kUnavailable) entry.error = std::move(stretch.error());
  }
  begin_loads();
}

std::vector<RemotePartition> ReadCache::tidy() {
  const MutexLock lock(mutex_);
  const std::int64_t now_ms = clock_.monotonic_ms();
  std::vector<RemotePartition> due;
  for (const auto load : queue_) {
    const std::int64_t idle_ms = now_ms - load->second.used_ms;
    if (idle_ms >= kProbedMs) due.push_back(load->first.partition);
    if (idle_ms >= kLeftMs) load->second.state = State::kEvicted;
  }
  std::erase_if(queue_, [](Entries::iterator load) { return load->second.state == State::kEvicted; });
  for (auto at = entries_.begin(); at != entries_.end();) {
    const Entry& entry = at->second;
    const std::int64_t idle_ms = now_ms - entry.used_ms;
    if (entry.state == State::kReady && idle_ms >= (entry.is_unread ? kKeptUnreadMs : kKeptMs)) evict(at);
    const bool goes = entry.state != State::kLoading &&
                      idle_ms >= (entry.state == State::kFailed ? kRetryMs : kRememberedMs);
    if (goes && entry.state != State::kEvicted) due.push_back(at->first.partition);
    at = goes ? entries_.erase(at) : std::next(at);
  }
  begin_loads();
  return due;
}

bool ReadCache::is_empty() const {
  const MutexLock lock(mutex_);
  return entries_.empty();
}

}  // namespace barnabas::storage
