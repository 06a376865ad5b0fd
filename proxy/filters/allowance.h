// The bytes and the time that a filter may spend on the records of one message.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>

#include "common/resources/large_work.h"
#include "records/record.h"

namespace barnabas::proxy {

// The limit for a batch without compression. Stored batches have up to this size, so it must not shrink.
constexpr std::size_t kMaxUnpackedBytes = std::size_t{64} << 20;

// Belongs to the thread that has made it. Bytes are counted without compression.
class Allowance {
 public:
  // For an I/O thread, where all time counts.
  static Allowance quick(std::size_t bytes) { return {bytes, kQuickTime, std::nullopt}; }
  // Only processor time counts, so that a busy machine refuses nothing.
  static Allowance full(std::size_t bytes = kMaxUnpackedBytes) {
    return {bytes, kFullTime, thread_cpu_time()};
  }

  records::RecordLimits limits(std::size_t record_bytes = kMaxUnpackedBytes) const {
    return {.max_batch_bytes = std::min(bytes_max_, kMaxUnpackedBytes),
            .max_record_bytes = std::min(bytes_max_, record_bytes)};
  }
  bool has_room_for(std::size_t bytes) const { return !is_late_ && spent_ + bytes <= bytes_max_; }
  bool is_spent() const { return !has_room_for(0); }
  // Call it before more work begins. It alone reads the clock, so finished work is never late.
  bool may_go_on(std::size_t uncounted_bytes = 0) {
    is_late_ = is_late_ || (std::chrono::steady_clock::now() > deadline_ &&
                            (!cpu_before_ || thread_cpu_time() - *cpu_before_ > kFullTime));
    return has_room_for(uncounted_bytes);
  }
  // A walk that fails may have decompressed up to its limit for the last record. That spends a quick
  // allowance, so only the full one decides that a batch is too large.
  void count(const records::BatchView& batch, const records::BatchRecords& walk, std::size_t written = 0) {
    const bool has_failed = batch.is_compressed() && walk.fault() != records::RecordFault::kNone;
    spent_ += std::max({walk.bytes_read(), written, has_failed ? kMaxUnpackedBytes / 4 : 0});
  }

 private:
  static constexpr std::chrono::milliseconds kQuickTime{100}, kFullTime{10'000};

  Allowance(std::size_t bytes, std::chrono::milliseconds time, std::optional<std::chrono::nanoseconds> cpu)
      : bytes_max_(bytes), deadline_(std::chrono::steady_clock::now() + time), cpu_before_(cpu) {}

  std::size_t bytes_max_;
  std::chrono::steady_clock::time_point deadline_;
  std::optional<std::chrono::nanoseconds> cpu_before_;
  std::size_t spent_ = 0;
  bool is_late_ = false;
};

}  // namespace barnabas::proxy
