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
  std::shared_ptr<DataWatcher> only;  // the usual case, in which the list keeps its memory
  std::vector<std::shared_ptr<DataWatcher>> several;
  {
    const MutexLock lock(mutex_);
    if (watchers_.size() == 1)
      only = std::move(watchers_.front());
    else
      several.swap(watchers_);
    watchers_.clear();
    any_.keep_if(false);
  }
  if (only) only->data_changed(*this);
  for (const auto& watcher : several) watcher->data_changed(*this);
}

std::size_t WatchList::size() const {
  const MutexLock lock(mutex_);
  return watchers_.size();
}

}  // namespace barnabas::broker
