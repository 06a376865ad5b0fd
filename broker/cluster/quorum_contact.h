// Explains why a node has no active controller.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/cluster/controller_location.h"
#include "common/mutex.h"

namespace barnabas::controller {
struct Voter;
}

namespace barnabas::broker {

// Without a leader, a node asks all controllers in turn for their metadata. This keeps who has answered, and
// logs the begin and the end of an outage. Thread-safe. Times are monotonic.
class QuorumContact {
 public:
  enum class Answer : std::uint8_t { kNone, kOfOther, kOfLeader };
  using Node = ControllerLocation::Node;

  // Replaces the voters. Ignores a list that is empty, or that lacks an address.
  void set_voters(const std::vector<controller::Voter>& voters);
  // `known` are the voters as far as they have ids, until set_voters() names others.
  void note(const client::Address& asked, Answer answer, const ControllerLocation& known,
            std::int64_t now_ms);
  // Sentences with the cause and the next step; empty with a leader, and during an ordinary election.
  std::string outage() const;

 private:
  std::string explain(const std::vector<Node>& known, std::int64_t without_leader_ms) const REQUIRES(mutex_);

  mutable Mutex mutex_;
  std::vector<Node> voters_ GUARDED_BY(mutex_);
  std::optional<std::int64_t> since_ms_ GUARDED_BY(mutex_);
  std::map<std::string, bool> is_silent_ GUARDED_BY(mutex_);  // by address, since then
  std::string outage_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::broker
