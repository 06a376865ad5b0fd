// What the settings of a topic demand of its records, so that a dry run can tell. Include only in .cc files.
#pragma once

#include <functional>
#include "services/admin/job.h"

namespace barnabas::services {

// For one request, on the job's thread.
class TopicLimits {
 public:
  // Blocks. Does not fail the job: if the settings cannot be read, only the brokers will check the records.
  TopicLimits(Job& job, std::string topic);

  bool are_known() const { return !error_; }
  // Why the brokers would refuse the record, as a sentence; empty if they would not.
  std::string refusal_of(const NewRecord& record) const;
  // Fails the job if retention would delete a record of this age within minutes, or if that is
  // unknown.
  void require_retention(std::int64_t age_ms, const std::function<std::string()>& place) const;

 private:
  Job& job_;
  const std::string topic_;
  const std::int64_t now_ms_;
  std::optional<ClusterError> error_;
  bool compacts_ = false, deletes_ = false, keeps_timestamps_ = true;
  std::int64_t retention_ms_ = -1, before_ms_ = INT64_MAX, after_ms_ = INT64_MAX, bytes_ = INT64_MAX;
};

}  // namespace barnabas::services
