// Notifies waiting fetches when a partition has new data.
#pragma once

#include <memory>
#include <vector>

#include "broker/partition/waiter_flag.h"
#include "common/mutex.h"

namespace barnabas::broker {

class WatchList;

// Waits until a partition has more data. Shared ownership: held by its timer and by the partitions that it
// watches.
class DataWatcher {
 public:
  virtual ~DataWatcher() = default;
  // Called when more data may be readable or the partition was removed. `list` has already removed the
  // watcher; to continue waiting, it must add itself again. Called on any thread, without locks held,
  // possibly late or more than once.
  virtual void data_changed(WatchList& list) = 0;
};

// The watchers of one partition. Thread-safe.
class WatchList {
 public:
  // Keeps `watcher` until the next wake(). Afterwards the caller must read the partition once more, because
  // the awaited change can happen between its last read and this call.
  void add(std::shared_ptr<DataWatcher> watcher);
  // Called by a watcher that no longer waits, so that the lists of idle partitions do not grow.
  void remove(const DataWatcher* watcher);
  // Notifies and removes all watchers. Without watchers this costs one atomic operation.
  void wake();
  std::size_t size() const;

 private:
  WaiterFlag any_;
  mutable Mutex mutex_;
  std::vector<std::shared_ptr<DataWatcher>> watchers_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::broker
