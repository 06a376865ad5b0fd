// Lets the writer of a partition skip the lock of a list of waiters while the list is empty.
#pragma once

#include <atomic>

namespace barnabas::broker {

// A waiter calls raise() and then reads the partition. A writer changes the partition and then calls
// is_raised_after_change(). At least one of them sees the other, since both calls write the flag and the
// later one thereby synchronizes with the earlier one. A load would not do: the partition's offsets are only
// stored with release order, so the load could run before that store is visible.
class WaiterFlag {
 public:
  // These two need the lock of the list.
  void raise() { value_.exchange(1); }
  void keep_if(bool has_waiters) { value_.exchange(has_waiters ? 1 : 0); }

  bool is_raised_after_change() { return value_.fetch_add(0) != 0; }
  // May miss a waiter that another thread is adding.
  bool is_raised() const { return value_.load() != 0; }

 private:
  std::atomic<int> value_{0};
};

}  // namespace barnabas::broker
