#include "storage/remote/read_ahead.h"

#include <algorithm>

#include "storage/remote/whole_objects.h"

namespace barnabas::storage {
namespace {

constexpr std::int64_t kRangesOfReader = 16;
constexpr std::int64_t kMinRangeBytes = 512 << 10;
constexpr std::int64_t kRangeOverheadBytes = 1024;
constexpr std::int64_t kSlowDownloadMs = 10;
// Without use, a range makes room for another one after the first time, and is freed after the second.
constexpr std::int64_t kRangeProtectedMs = 5'000, kRangeKeptMs = 60'000;

}  // namespace

struct ReadAhead::Range {
  Range(std::int64_t first, std::int64_t bytes, std::atomic<std::int64_t>& counter, std::int64_t now_ms)
      : from(first), until(first + bytes), account(counter), used_ms(now_ms) {
    account += until - from + kRangeOverheadBytes;
  }
  ~Range() { account -= until - from + kRangeOverheadBytes; }

  const std::int64_t from, until;
  std::atomic<std::int64_t>& account;
  std::atomic<std::int64_t> used_ms;
  Mutex mutex;  // held during the download
  bool has_failed GUARDED_BY(mutex) = false;
  std::unique_ptr<std::uint8_t[]> content GUARDED_BY(mutex);
};

ReadAhead::ReadAhead(ObjectStore& store, const Clock& clock, Hooks hooks, std::int64_t limit_bytes)
    : store_(store), clock_(clock), hooks_(std::move(hooks)), limit_bytes_(limit_bytes) {}

std::int64_t ReadAhead::reach_bytes() const {
  return is_store_slow_ ? limit_bytes_ / 2 : 0;
}

// Two thirds of the limit are for requests, and one is for the bytes that are put back.
bool ReadAhead::make_room(std::int64_t bytes) {
  const auto fits = [&] { return requested_bytes_ + bytes <= limit_bytes_ / 3 * 2; };
  const std::int64_t old_ms = clock_.monotonic_ms() - kRangeProtectedMs;
  for (auto at = ranges_.begin(); at != ranges_.end() && !fits();) {
    const Range& range = *at->second;
    at = &range.account == &requested_bytes_ && range.used_ms <= old_ms ? ranges_.erase(at) : std::next(at);
  }
  // The memory of a running download is not measured yet.
  return fits() && !is_memory_short(requested_bytes_ + bytes);
}

std::int64_t ReadAhead::gap_end(const std::string& key, std::int64_t from, std::int64_t until) const {
  const auto next = ranges_.upper_bound({key, from});
  return next != ranges_.end() && next->first.first == key ? std::min(until, next->first.second) : until;
}

bool ReadAhead::request(const std::string& key, std::int64_t from, std::int64_t until, std::int64_t size) {
  const std::int64_t range_bytes = std::max(limit_bytes_ / 2 / kRangesOfReader, kMinRangeBytes);
  const std::int64_t now_ms = clock_.monotonic_ms();
  const MutexLock lock(mutex_);
  while (from < std::min(until, size)) {
    if (const auto found = ranges_.find({key, from}); found != ranges_.end()) {
      found->second->used_ms = now_ms;
      from = found->second->until;
      continue;
    }
    const std::int64_t bytes = gap_end(key, from, std::min(from + range_bytes, size)) - from;
    if (!make_room(bytes)) return false;
    const auto range = std::make_shared<Range>(from, bytes, requested_bytes_, now_ms);
    ranges_[{key, from}] = range;
    hooks_.run([this, object = key, weak = std::weak_ptr(range)] {
      if (const auto wanted = weak.lock()) content_of(object, *wanted);
    });
    from += bytes;
  }
  return true;
}

std::pair<std::shared_ptr<ReadAhead::Range>, std::int64_t> ReadAhead::claim(const std::string& key,
                                                                            std::int64_t from,
                                                                            std::int64_t until) {
  const MutexLock lock(mutex_);
  const auto found = ranges_.find({key, from});
  if (found == ranges_.end()) return {nullptr, gap_end(key, from, until)};
  const std::shared_ptr<Range> range = std::move(found->second);
  ranges_.erase(found);
  // A reader that has become slow requests no more, but will come for the ranges that follow.
  range->used_ms = clock_.monotonic_ms();
  for (auto next = ranges_.find({key, range->until}); next != ranges_.end();
       next = ranges_.find({key, next->second->until}))
    next->second->used_ms = range->used_ms.load();
  if (until < range->until) ranges_[{key, until}] = range;
  return {range, std::min(until, range->until)};
}

StoreResult<SharedBytes> ReadAhead::take(const std::string& key, std::int64_t from, std::int64_t bytes) {
  const auto size = static_cast<std::size_t>(bytes);
  std::shared_ptr<std::uint8_t[]> memory = std::make_unique_for_overwrite<std::uint8_t[]>(size);
  const std::span all(memory.get(), size);
  for (std::int64_t at = from; at < from + bytes;) {
    const auto [range, until] = claim(key, at, from + bytes);
    const auto into = all.subspan(static_cast<std::size_t>(at - from), static_cast<std::size_t>(until - at));
    if (const std::uint8_t* content = range ? content_of(key, *range) : nullptr)
      std::copy_n(content + (at - range->from), into.size(), into.data());
    else if (auto done = download(key, at, into); !done)
      return std::unexpected(done.error());
    at = until;
  }
  return SharedBytes{std::move(memory), all};
}

void ReadAhead::put_back(const std::string& key, std::int64_t from, ByteView bytes) {
  if (bytes.empty()) return;
  const auto range = std::make_shared<Range>(from, std::ssize(bytes), put_back_bytes_, clock_.monotonic_ms());
  {
    const MutexLock lock(range->mutex);
    range->content = std::make_unique_for_overwrite<std::uint8_t[]>(bytes.size());
    std::ranges::copy(bytes, range->content.get());
  }
  const bool has_room = put_back_bytes_ <= limit_bytes_ / 3 && !is_memory_short();
  const MutexLock lock(mutex_);
  // A gap before a requested range would make a fast reader wait for the store.
  if (has_room || ranges_.contains({key, range->until})) ranges_.try_emplace({key, from}, range);
}

void ReadAhead::forget(const std::string& key) {
  const MutexLock lock(mutex_);
  std::erase_if(ranges_, [&key](const auto& entry) { return entry.first.first == key; });
}

const std::uint8_t* ReadAhead::content_of(const std::string& key, Range& range) {
  const MutexLock lock(range.mutex);
  if (!range.content) {
    const auto size = static_cast<std::size_t>(range.until - range.from);
    range.content = std::make_unique_for_overwrite<std::uint8_t[]>(size);
    range.has_failed = !download(key, range.from, {range.content.get(), size});
  }
  return range.has_failed ? nullptr : range.content.get();
}

StoreResult<void> ReadAhead::download(const std::string& key, std::int64_t from,
                                      std::span<std::uint8_t> into) {
  const std::int64_t begun_ms = clock_.monotonic_ms();
  auto done = get_exactly(store_, key, from, into);
  is_store_slow_ = done && clock_.monotonic_ms() - begun_ms >= kSlowDownloadMs;
  if (done) hooks_.on_download(std::ssize(into));
  return done;
}

bool ReadAhead::tidy() {
  const MutexLock lock(mutex_);
  if (ranges_.empty()) return false;
  const std::int64_t old_ms = clock_.monotonic_ms() - (is_memory_short() ? kRangeProtectedMs : kRangeKeptMs);
  std::erase_if(ranges_, [old_ms](const auto& entry) { return entry.second->used_ms <= old_ms; });
  return !ranges_.empty();
}

}  // namespace barnabas::storage
