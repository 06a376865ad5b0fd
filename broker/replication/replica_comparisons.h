// Compares the partitions that this broker follows with their leaders, as a part of the background check.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "broker/cluster/peers.h"
#include "broker/replication/comparison_answers.h"
#include "broker/replication/replica_difference.h"
#include "common/mutex.h"

namespace barnabas::broker {

// Takes one partition at a time and one step at a time, on the pool for blocking work. A partition is due
// after the check's interval, and when it has another leader or its leader has restarted. Thread-safe; must
// outlive the last callback of the threads.
class ReplicaComparisons {
 public:
  ReplicaComparisons(ComparisonParts parts, network::IoThreads& threads, PeerListener listener);

  void start();
  // Waits for the current step. Not from an I/O thread.
  void stop();

  // From the last comparison of each partition with its present leader.
  std::vector<ReplicaDifference> differences() const;
  // Finished comparisons since the start.
  std::int64_t count() const { return count_; }

 private:
  using Leader = std::pair<std::int32_t, std::int64_t>;  // with its broker epoch
  using Response = Result<protocol::DescribeClusterResponse, client::Error>;
  struct History {
    std::weak_ptr<Partition> replica = {};  // a replica that is removed and added again is another object
    Leader leader{-1, -1};
    std::int64_t due_ms = 0;
    // By leader: no repair before this time, because the last one has not helped.
    std::map<std::int32_t, std::int64_t> repair_ms = {};
  };
  struct Run {
    std::shared_ptr<Partition> partition;
    Partition::Following following;
    Leader leader;
    std::uint64_t secret = 0;
    std::optional<storage::LogComparison> comparison = {};
    int stalls = 0;  // steps in a row without progress
  };
  enum class Next : std::uint8_t { kStep, kPause, kAnswer };

  void continue_with(std::move_only_function<Next()> work);
  Next step() REQUIRES(step_);
  std::optional<Run> run_for(const std::shared_ptr<Partition>& partition) REQUIRES(step_);
  void find_due() REQUIRES(step_);
  void ask(ComparisonQuestion question, std::move_only_function<Next(Response)> then) REQUIRES(step_);
  Next take(const storage::LogExcerpt& own, const Response& response) REQUIRES(step_);
  Next stall(std::string_view why) REQUIRES(step_);
  Next finish() REQUIRES(step_);
  void end_run(std::int64_t due_in_ms) REQUIRES(step_);

  const ComparisonParts parts_;
  Peers peers_;
  Mutex step_ ACQUIRED_BEFORE(mutex_);  // held during a step
  bool stopped_ GUARDED_BY(step_) = false;
  ComparisonPace pace_ GUARDED_BY(step_){parts_};
  std::optional<Run> run_ GUARDED_BY(step_);
  std::vector<std::weak_ptr<Partition>> due_ GUARDED_BY(step_);
  std::int64_t search_ms_ GUARDED_BY(step_) = 0;  // of the next find_due()
  std::map<TopicPartition, History> histories_ GUARDED_BY(step_);
  std::map<std::int32_t, std::int64_t> unable_ GUARDED_BY(step_);  // brokers that do not compare, with epochs
  std::atomic<std::int64_t> count_ = 0;
  mutable Mutex mutex_;
  std::map<std::pair<Uuid, std::int32_t>, ReplicaDifference> differences_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::broker
