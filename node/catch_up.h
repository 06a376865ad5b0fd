// Decides when a node that has started is in sync again, so that the next one may stop.
#pragma once

#include <cstdint>
#include <string>

#include "common/function_ref.h"
#include "common/mutex.h"

namespace barnabas::node {

class Node;

// What a node still has to copy.
struct Backlog {
  std::size_t replicas = 0;
  bool lacks_vote = false;
  std::uint64_t progress = 0;  // changes with each copied record
  bool operator==(const Backlog&) const = default;
};

// Leaves out the replicas that have no leader or no log, and those that a reassignment adds.
Backlog backlog_of(const Node& node);

// Lives as long as the node. Thread-safe.
class CatchUp {
 public:
  // Why the next node should not stop yet, as a sentence without names of topics. It stays empty once the
  // backlog was empty, or has not changed for five minutes. `now_ms` is monotonic.
  std::string obstacle(std::int64_t now_ms, FunctionRef<Backlog()> measure);

 private:
  Mutex mutex_;
  bool has_ended_ GUARDED_BY(mutex_) = false;
  Backlog last_ GUARDED_BY(mutex_);
  std::int64_t changed_ms_ GUARDED_BY(mutex_) = 0;
};

}  // namespace barnabas::node
