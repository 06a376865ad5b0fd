// The mutexes of a log.
#pragma once

#include "common/mutex.h"

namespace barnabas::storage {

// The check of locks cannot see that the parts of a log refer to the same mutexes. So the annotations use
// these names, which stand for the mutexes of any log and have no definition.
extern Mutex log_state;
extern Mutex log_flusher ACQUIRED_BEFORE(log_state);
extern Mutex log_writer ACQUIRED_BEFORE(log_flusher);
extern Mutex log_swap ACQUIRED_BEFORE(log_writer);

// Owned by a Log. A thread locks them in this order.
class LogLocks {
 public:
  // Truncation, retention, renaming, closing, checks, the inventory and the replacement of compacted
  // segments. Appends do not lock it, so they do not wait while a compaction replaces files.
  Mutex& swap() const BARNABAS_LOCK_ATTRIBUTE(lock_returned(log_swap)) { return swap_; }
  // Everything that changes the log; held for the whole of an append, including its write.
  Mutex& writer() const BARNABAS_LOCK_ATTRIBUTE(lock_returned(log_writer)) { return writer_; }
  // One flush at a time.
  Mutex& flusher() const BARNABAS_LOCK_ATTRIBUTE(lock_returned(log_flusher)) { return flusher_; }
  // Held only while memory is changed or copied, so that readers never wait for a write or a sync.
  Mutex& state() const BARNABAS_LOCK_ATTRIBUTE(lock_returned(log_state)) { return state_; }

 private:
  mutable Mutex swap_, writer_, flusher_, state_;
};

}  // namespace barnabas::storage
