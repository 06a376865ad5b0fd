#include "broker/fetch/fetch_session.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "broker/fetch/fetch_reader.h"
#include "controller/managers/topic_name.h"

namespace barnabas::broker {

void FetchSession::Entry::data_changed(WatchList& list) {
  const std::shared_ptr<FetchSession> owner = session.lock();
  if (!owner) return;
  std::shared_ptr<DataWatcher> fetch;
  {
    const MutexLock lock(owner->mutex);
    if (is_removed) return;
    owner->make_due(*this);
    // A follower gets a new high watermark with its next response, but that ends no wait.
    if (&list == for_watermark) {
      for_watermark = nullptr;
      return;
    }
    if (&list == for_records) for_records = nullptr;
    ++owner->wakes;
    fetch = std::exchange(owner->waiting, {}).lock();
  }
  if (fetch) fetch->data_changed(list);
}

void FetchSession::Entry::stop_watching() {
  for_records = for_watermark = nullptr;
  if (const auto replica = std::exchange(watched, {}).lock()) {
    replica->watchers().remove(this);
    replica->followers().remove(this);
  }
}

FetchSession::~FetchSession() {
  for (const auto& [key, entry] : by_key) entry->stop_watching();
  room_->give_back(by_key.size());
}

bool FetchSession::put(FetchPartition&& partition) {
  auto found = by_key.find(partition.key);
  if (found == by_key.end()) {
    if (partition.key.topic.name().size() > controller::kMaxTopicNameLength || !room_->take()) return false;
    found = by_key.emplace(partition.key, std::make_shared<Entry>()).first;
    found->second->session = weak_from_this();
    move_to_back(*found->second);
  } else {
    partition.key = std::move(found->second->partition.key);  // so that the name is not stored twice
  }
  found->second->partition = std::move(partition);
  make_due(*found->second);
  return true;
}

void FetchSession::remove(const FetchKey& key) {
  const auto found = by_key.find(key);
  if (found == by_key.end()) return;
  if (const auto replica = found->second->watched.lock(); replica && found->second->is_of_follower)
    replica->watermark().forget(used_ms);
  found->second->stop_watching();
  found->second->is_due = false;
  found->second->is_removed = true;
  by_key.erase(found);
  room_->give_back(1);
}

void FetchSession::make_due(Entry& entry) {
  ++entry.changes;
  entry.is_due = true;
  if (!std::exchange(entry.is_listed, true)) due_.push_back(entry.shared_from_this());
}

FetchTopic FetchSession::known(const Uuid& topic_id, const std::string& name) const {
  if (!by_key.empty())
    if (const FetchTopic& any = by_key.begin()->first.topic; any.id() == topic_id && any.name() == name)
      return any;
  FetchTopic topic(topic_id, name);
  const auto first = by_key.lower_bound({topic, std::numeric_limits<std::int32_t>::min()});
  if (first != by_key.end() && first->first.topic == topic) return first->first.topic;
  return topic;
}

void FetchSession::set_viewer(const Viewer& viewer) {
  if (std::exchange(viewer_, viewer) == viewer) return;
  for (const auto& [key, entry] : by_key) make_due(*entry);
}

const FetchSession::Entries& FetchSession::due() {
  std::erase_if(due_, [](const std::shared_ptr<Entry>& entry) {
    entry->is_listed = entry->is_due;
    return !entry->is_listed;
  });
  const auto turn_of = [](const std::shared_ptr<Entry>& entry) { return entry->turn; };
  if (!std::ranges::is_sorted(due_, {}, turn_of)) std::ranges::sort(due_, {}, turn_of);
  return due_;
}

std::shared_ptr<Partition> FetchSession::watch(const std::shared_ptr<Entry>& entry,
                                               const PartitionManager& manager, bool is_follower) {
  if (entry->is_removed) return nullptr;
  std::shared_ptr<Partition> replica = entry->watched.lock();
  if (entry->for_records != nullptr && (entry->for_watermark != nullptr) == is_follower) return replica;
  if (!replica || replica->is_retired() || entry->is_of_follower != is_follower) {
    entry->stop_watching();
    auto found = find_partition(manager, entry->partition.key);
    if (!found) return nullptr;
    entry->watched = replica = std::move(*found);
    entry->is_of_follower = is_follower;
  }
  const auto join = [&entry](const WatchList*& joined, WatchList& list) {
    if (std::exchange(joined, &list) == nullptr) list.add(entry);
  };
  join(entry->for_records, is_follower ? replica->followers() : replica->watchers());
  if (is_follower) join(entry->for_watermark, replica->watchers());
  return replica;
}

void FetchSession::rest(Entry& entry, std::uint64_t changes) {
  if (entry.changes == changes && entry.for_records != nullptr) entry.is_due = false;
}

FetchSessionCache::Slots::iterator FetchSessionCache::evict(Slots::iterator slot) {
  ++evictions_;
  by_id_.erase(slot->session->id);
  return slots_.erase(slot);
}

// Sessions are put in order only here, so that their requests share no list.
bool FetchSessionCache::make_room(const FetchSessionRoom& room, std::size_t partitions, bool is_follower,
                                  std::int64_t now_ms) {
  if (room.has(partitions) && slots_.size() < limits_.slots) return true;
  if (slots_.empty() || (!is_follower && now_ms < none_unused_until_ms_)) return false;
  slots_.sort([](const Slot& left, const Slot& right) { return left.used_ms() < right.used_ms(); });
  none_unused_until_ms_ = slots_.front().used_ms() + limits_.min_eviction_ms;
  const auto is_unused = [&](const Slot& slot) { return now_ms - slot.used_ms() >= limits_.min_eviction_ms; };
  for (auto slot = slots_.begin(); !room.has(partitions);) {
    if (slot == slots_.end() || !is_unused(*slot)) return false;
    slot = slot->is_follower == is_follower ? evict(slot) : std::next(slot);
  }
  if (slots_.size() < limits_.slots) return true;
  auto slot = slots_.begin();
  if (!is_unused(*slot))
    slot = is_follower ? std::ranges::find(slots_, false, &Slot::is_follower) : slots_.end();
  if (slot == slots_.end()) return false;
  evict(slot);
  return true;
}

std::shared_ptr<FetchSession> FetchSessionCache::create(bool by_topic_id, std::size_t partitions,
                                                        bool is_follower) {
  if (partitions > limits_.partitions) return nullptr;
  const auto& room = is_follower ? followers_room_ : consumers_room_;
  const SpreadWriteLock lock(mutex_);
  const std::int64_t now_ms = clock_.monotonic_ms();
  if (!make_room(*room, partitions, is_follower, now_ms)) return nullptr;
  std::int32_t id = 0;
  while (id == 0 || by_id_.contains(id)) {  // 0 means "no session" on the wire
    id = static_cast<std::int32_t>(random_->below(std::numeric_limits<std::int32_t>::max()));
  }
  slots_.push_back({std::make_shared<FetchSession>(id, by_topic_id, room), is_follower});
  *slots_.back().session->used_ms = now_ms;
  by_id_.emplace(id, std::prev(slots_.end()));
  return slots_.back().session;
}

std::shared_ptr<FetchSession> FetchSessionCache::find(std::int32_t id) {
  const SpreadReadLock lock(mutex_);
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? nullptr : found->second->session;
}

void FetchSessionCache::note_use(const FetchSession& session) const {
  *session.used_ms = clock_.monotonic_ms();
}

void FetchSessionCache::remove(std::int32_t id) {
  const SpreadWriteLock lock(mutex_);
  const auto found = by_id_.find(id);
  if (found == by_id_.end()) return;
  slots_.erase(found->second);
  by_id_.erase(found);
}

std::size_t FetchSessionCache::size() const {
  const SpreadReadLock lock(mutex_);
  return slots_.size();
}

std::int64_t FetchSessionCache::evictions() const {
  const SpreadReadLock lock(mutex_);
  return evictions_;
}

}  // namespace barnabas::broker
