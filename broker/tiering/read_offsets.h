// How far groups have read. After the loss of all replicas, a group with a commit beyond the end of the log
// would skip the new records. So the log continues behind that commit.
#pragma once

#include <atomic>
#include <map>
#include <set>

#include "broker/shared_parts.h"
#include "client/admin/requester.h"
#include "common/mutex.h"

namespace barnabas::broker {

// Any thread that may block. The references outlive the object.
class ReadOffsets {
 public:
  ReadOffsets(const SharedParts& shared, client::Sender& sender, const std::atomic<bool>& is_running)
      : shared_(shared), sender_(sender), is_running_(is_running) {}

  // The least offset for the next record of a log of which the store has all before `end`. After a certain
  // loss, it is beyond the reach of the groups that cannot be asked. Otherwise the log is mostly a healthy,
  // empty one.
  std::int64_t next_offset(const TopicPartition& partition, std::int64_t end, bool is_loss_certain);

 private:
  struct Survey {
    std::map<TopicPartition, std::int64_t> highest;
    std::set<TopicPartition> shared;  // Share groups also settle records beyond their offsets.
    Result<void, client::Error> outcome = {};
    bool is_patient = false;  // It has waited for the coordinators without a leader.
  };
  Result<void, client::Error> ask(const client::Requester& requester, Survey& survey) const;
  Survey take_survey(bool is_patient) const;

  const SharedParts& shared_;
  client::Sender& sender_;
  const std::atomic<bool>& is_running_;
  Mutex mutex_;
  // Many partitions start at once, and share a survey.
  Survey survey_ GUARDED_BY(mutex_);
  std::int64_t valid_until_ms_ GUARDED_BY(mutex_) = INT64_MIN;
};

}  // namespace barnabas::broker
