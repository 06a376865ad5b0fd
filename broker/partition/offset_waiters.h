// Callbacks that wait until an offset of a partition is passed.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <map>

#include "broker/partition/waiter_flag.h"
#include "common/mutex.h"
#include "protocol/error_code.h"

namespace barnabas::broker {

// Thread-safe. A callback runs once, on the thread of the call that ends its wait, without locks held.
class OffsetWaiters {
 public:
  using Done = std::move_only_function<void(protocol::ErrorCode)>;
  static constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

  // Afterwards the caller must look at the offset once more, because it can pass between the caller's last
  // look and this call.
  void add(std::int64_t offset, std::int64_t deadline_ms, Done done);
  // Ends the waits for `offset` and lower ones. Without waiters, this and the next two take no lock.
  void reach(std::int64_t offset, protocol::ErrorCode outcome = protocol::ErrorCode::kNone);
  void fail(protocol::ErrorCode error) { reach(kNever, error); }
  // Ends the waits whose deadline has passed, with REQUEST_TIMED_OUT.
  void expire(std::int64_t now_ms);
  bool empty() const { return !any_.is_raised(); }

 private:
  struct Waiter {
    std::int64_t deadline_ms;
    Done done;
  };
  using Waiters = std::multimap<std::int64_t, Waiter>;

  WaiterFlag any_;
  Mutex mutex_;
  Waiters waiters_ GUARDED_BY(mutex_);  // by offset
};

}  // namespace barnabas::broker
