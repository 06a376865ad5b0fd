#include "broker/partition/data_watch.h"

#include <algorithm>

namespace barnabas::broker {

void WatchList::add(std::shared_ptr<DataWatcher> watcher) {
  const MutexLock lock(mutex_);
  watchers_.push_back(std::move(watcher));
  any_.raise();
}

void WatchList::remove(const DataWatcher* watcher) {
  if (!any_.is_raised()) return;
  // Destroyed after the mutex is unlocked, because the destructor of a watcher can run other code.
  std::shared_ptr<DataWatcher> removed;
  const MutexLock lock(mutex_);
  const auto found = std::find_if(watchers_.begin(), watchers_.end(),
                                  [watcher](const auto& other) { return other.get() == watcher; });
  if (found == watchers_.end()) return;
  removed = std::move(*found);
  watchers_.erase(found);
  any_.keep_if(!watchers_.empty());
}

void WatchList::wake() {
  if (!any_.is_raised_after_change()) return;
  std::vector<std::shared_ptr<DataWatcher>> woken;
  {
    const MutexLock lock(mutex_);
    woken.swap(watchers_);
    any_.keep_if(false);
  }
  for (const auto& watcher : woken) watcher->data_changed(*this);
}

std::size_t WatchList::size() const {
  const MutexLock lock(mutex_);
  return watchers_.size();
}

}  // namespace barnabas::broker
