// The offsets of a log, and their order.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <optional>

#include "common/assert.h"
#include "storage/log/log_locks.h"

namespace barnabas::storage {

// Owned by a Log, whose accessors explain the offsets. Any thread may read one of them without a lock.
class LogOffsets {
 public:
  std::int64_t log_start() const { return log_start_.load(std::memory_order_acquire); }
  std::int64_t local_start() const { return local_start_.load(std::memory_order_acquire); }
  std::int64_t last_stable() const { return last_stable_.load(std::memory_order_acquire); }
  std::int64_t high_watermark() const { return high_watermark_.load(std::memory_order_acquire); }
  std::int64_t recovery_point() const { return recovery_point_.load(std::memory_order_acquire); }
  std::int64_t log_end() const { return log_end_.load(std::memory_order_acquire); }

  // The high watermark begins at `local`.
  void reset(std::int64_t start, std::int64_t local, std::int64_t end, std::int64_t synced)
      REQUIRES(log_state) {
    set(local_start_, local);
    set(log_start_, start);
    set(log_end_, end);
    set(high_watermark_, local);
    set(recovery_point_, synced);
    assert_order();
  }
  // `records_end` is below `end` if the log then ends with a gap.
  void truncate(std::int64_t end, std::int64_t records_end) REQUIRES(log_state) {
    for (Offset* offset : {&high_watermark_, &local_start_, &log_start_})
      set(*offset, std::min(offset->load(), end));
    set(log_end_, end);
    set(recovery_point_, std::min(recovery_point(), records_end));
    assert_order();
  }
  void advance_log_start(std::int64_t start) REQUIRES(log_state) {
    for (Offset* offset : {&log_start_, &local_start_, &high_watermark_, &recovery_point_})
      if (*offset < start) set(*offset, start);
    assert_order();
  }
  void advance_local_start(std::int64_t start) REQUIRES(log_state) {
    set(local_start_, std::max(local_start(), start));
    assert_order();
  }
  void advance_log_end(std::int64_t end) REQUIRES(log_state) {
    set(log_end_, end);
    assert_order();
  }
  void set_high_watermark(std::int64_t offset) REQUIRES(log_state) {
    set(high_watermark_, offset);
    assert_order();
  }
  // Takes the log end if that is lower.
  void set_recovery_point(std::int64_t offset) REQUIRES(log_state) {
    set(recovery_point_, std::min(offset, log_end()));
    assert_order();
  }
  void update_last_stable(std::optional<std::int64_t> first_unstable) REQUIRES(log_state) {
    set(last_stable_, std::min(high_watermark(), std::max(first_unstable.value_or(INT64_MAX), log_start())));
  }

 private:
  using Offset = std::atomic<std::int64_t>;
  static void set(Offset& offset, std::int64_t value) { offset.store(value, std::memory_order_release); }
  // No other order always holds. After a crash, the recovery point can be below the log start, and a repair
  // can move the local start above the high watermark. A truncation lowers the last stable offset only after
  // it has rebuilt the producers.
  void assert_order() const REQUIRES(log_state) {
    ASSERT(log_start() <= high_watermark() && high_watermark() <= log_end());
    ASSERT(log_start() <= local_start() && recovery_point() <= log_end());
  }

  Offset log_start_{0};
  Offset local_start_{0};
  Offset last_stable_{0};
  Offset high_watermark_{0};
  Offset recovery_point_{0};
  Offset log_end_{0};
};

}  // namespace barnabas::storage
