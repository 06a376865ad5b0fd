#include "storage/remote/index_cache.h"

#include <list>
#include <map>
#include <tuple>
#include <utility>

#include "common/mutex.h"

namespace barnabas::storage {
namespace {

// Longer than a client repeats a search by default.
constexpr std::int64_t kIndexKeptMs = 120'000;
constexpr std::int64_t kIndexEntryBytes = 256;

}  // namespace

// The oldest values make room for new ones. Thread-safe.
template <class Key, class Value>
class RecentlyLoaded {
 public:
  RecentlyLoaded(const Clock& clock, std::int64_t limit_bytes) : clock_(clock), limit_bytes_(limit_bytes) {}

  std::optional<Value> find(const Key& key) const {
    const MutexLock lock(mutex_);
    const auto found = places_.find(key);
    if (found == places_.end()) return std::nullopt;
    return std::optional<Value>(std::in_place, found->second->value);
  }
  void add(const Key& key, const Value& value, std::size_t more_bytes) {
    const std::int64_t bytes = kIndexEntryBytes + static_cast<std::int64_t>(more_bytes);
    const MutexLock lock(mutex_);
    if (bytes > limit_bytes_ || places_.contains(key)) return;
    places_[key] = entries_.insert(entries_.end(), Entry{key, value, bytes, clock_.monotonic_ms()});
    bytes_ += bytes;
    while (bytes_ > limit_bytes_) drop(entries_.begin());
  }
  void forget(const Key& key) {
    const MutexLock lock(mutex_);
    if (const auto found = places_.find(key); found != places_.end()) drop(found->second);
  }
  // Returns the number of values that are left.
  std::size_t tidy() {
    const MutexLock lock(mutex_);
    while (!entries_.empty() && clock_.monotonic_ms() - entries_.front().loaded_ms >= kIndexKeptMs)
      drop(entries_.begin());
    return entries_.size();
  }

 private:
  struct Entry {
    Key key;
    Value value;
    std::int64_t bytes = 0, loaded_ms = 0;
  };
  using Place = typename std::list<Entry>::iterator;

  void drop(Place entry) REQUIRES(mutex_) {
    bytes_ -= entry->bytes;
    places_.erase(entry->key);
    entries_.erase(entry);
  }

  const Clock& clock_;
  const std::int64_t limit_bytes_;
  mutable Mutex mutex_;
  std::list<Entry> entries_ GUARDED_BY(mutex_);
  std::map<Key, Place> places_ GUARDED_BY(mutex_);
  std::int64_t bytes_ GUARDED_BY(mutex_) = 0;
};

// Each has its own limit, so that the large indexes of a search do not displace its results.
struct IndexCache::Tables {
  Tables(const Clock& clock, std::int64_t bytes)
      : manifests(clock, bytes / 8), indexes(clock, bytes / 4 * 3), results(clock, bytes / 8) {}

  RecentlyLoaded<Uuid, Manifest> manifests;
  RecentlyLoaded<std::pair<Uuid, IndexKind>, std::shared_ptr<const Buffer>> indexes;
  RecentlyLoaded<std::tuple<Uuid, std::int64_t, std::int64_t>, std::optional<TimestampOffset>> results;
};

IndexCache::IndexCache(const Clock& clock, std::int64_t limit_bytes)
    : tables_(std::make_unique<Tables>(clock, limit_bytes)) {}

IndexCache::~IndexCache() = default;

IndexCache::Index IndexCache::index(const PartitionObjects& objects, const RemoteSegment& segment,
                                    IndexKind kind) {
  if (auto known = tables_->indexes.find({segment.id, kind})) return std::move(*known);
  const auto kept = tables_->manifests.find(segment.id);
  const auto manifest = kept ? StoreResult<Manifest>(*kept) : objects.manifest(segment);
  if (!manifest) return std::unexpected(manifest.error());
  auto content = objects.index(*manifest, kind);
  if (!content) {
    forget(segment, kind);
    return std::unexpected(content.error());
  }
  auto loaded = std::make_shared<const Buffer>(std::move(*content));
  tables_->manifests.add(segment.id, *manifest,
                         sizeof(Manifest) + manifest->segment.epochs.size() * sizeof(EpochEntry));
  tables_->indexes.add({segment.id, kind}, loaded, loaded->size());
  return loaded;
}

void IndexCache::forget(const RemoteSegment& segment, IndexKind kind) {
  tables_->manifests.forget(segment.id);
  tables_->indexes.forget({segment.id, kind});
}

IndexCache::Found IndexCache::searched(const RemoteSegment& segment, std::int64_t offset,
                                       std::int64_t timestamp, FunctionRef<Found()> search) {
  if (const auto known = tables_->results.find({segment.id, offset, timestamp})) return *known;
  Found found = search();
  if (found) tables_->results.add({segment.id, offset, timestamp}, *found, 0);
  return found;
}

bool IndexCache::tidy() {
  return tables_->manifests.tidy() + tables_->indexes.tidy() + tables_->results.tidy() > 0;
}

}  // namespace barnabas::storage
