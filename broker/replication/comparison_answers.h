// The leader's side of a comparison of replicas, in our tagged fields of DescribeCluster.
#pragma once

#include <atomic>
#include <functional>
#include <optional>

#include "broker/replication/comparison_parts.h"
#include "common/mutex.h"
#include "protocol/messages/describe_cluster_request.h"
#include "protocol/messages/describe_cluster_response.h"

namespace barnabas::broker {

using ComparisonQuestion = protocol::DescribeClusterRequest::RangeToCompare;
using ComparisonAnswer = protocol::DescribeClusterResponse::ComparedRange;

// The records of an answer to a question from `from` on; nullopt unless they ascend within its range.
std::optional<std::vector<storage::RecordFingerprint>> prints_of(const ComparisonAnswer& answer,
                                                                 std::int64_t from);

// Keeps nothing between two questions. Thread-safe; must outlive the last callback of the scheduler.
class ComparisonAnswers {
 public:
  explicit ComparisonAnswers(ComparisonParts parts) : parts_(std::move(parts)) {}

  // Calls `done` on any thread. THROTTLING_QUOTA_EXCEEDED beyond the check's rate, or while it is busy.
  void answer(const ComparisonQuestion& question, std::move_only_function<void(ComparisonAnswer)> done);
  // Waits for a running answer. Later ones are errors.
  void stop();

 private:
  protocol::ErrorCode fill(const ComparisonQuestion& question, ComparisonAnswer& answer) EXCLUDES(mutex_);
  protocol::ErrorCode compare(const storage::Log& log, const ComparisonQuestion& question,
                              ComparisonAnswer& answer) REQUIRES(mutex_);

  const ComparisonParts parts_;
  std::atomic<int> running_ = 0;
  Mutex mutex_;
  ComparisonPace pace_ GUARDED_BY(mutex_){parts_};
  bool stopped_ GUARDED_BY(mutex_) = false;
};

}  // namespace barnabas::broker
