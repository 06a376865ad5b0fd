// Keeps long work on records away from the I/O threads.
#pragma once

#include <atomic>
#include <chrono>
#include <compare>
#include <cstddef>
#include <functional>
#include <memory>

#include "common/resources/work_queue.h"
#include "proxy/filters/allowance.h"
#include "proxy/filters/filter.h"

namespace barnabas::proxy {

// Where the records of a partition are in their frame. Unlike a Field, it stays valid while a message waits.
struct RecordsAt {
  // No filter has replaced the records yet.
  RecordsAt(const FilterContext& context, const Field& partition);

  ByteView in(ByteView frame) const { return frame.subspan(start, size); }
  auto operator<=>(const RecordsAt&) const = default;

  std::size_t start = 0, size = 0;  // both are 0 without records
};

// The last member of a filter, so that its jobs end first. Any thread.
class RecordWork {
 public:
  // Returns false if the allowance is spent. It may run twice and on any thread, so it changes only notes of
  // the context, to which it has references.
  using Job = std::function<bool(ByteView frame, Allowance allowance)>;

  // The sizes of the two allowances. The first is less than a quarter of kMaxUnpackedBytes.
  explicit RecordWork(std::size_t quick_bytes, std::size_t full_bytes = kMaxUnpackedBytes);
  ~RecordWork() { is_stopping_ = true; }

  // Tries the job with a quick allowance, and then with the full one on another thread. Returns as
  // Filter::waits() does.
  bool run(FilterContext& context, const Resume& resume, Job job);

  // The same for a frame without a context.
  struct Caller {
    ByteView frame;
    std::shared_ptr<std::atomic<bool>> is_waiting;  // its owner keeps alive what the job changes
    bool& has_long_work;                            // of the message
    std::chrono::nanoseconds& time_of_turn;         // of the connection
  };
  bool run(const Caller& caller, const Resume& resume, Job job);

 private:
  const std::size_t quick_bytes_, full_bytes_;
  std::atomic<bool> is_stopping_ = false;
  WorkQueue threads_;
};

}  // namespace barnabas::proxy
