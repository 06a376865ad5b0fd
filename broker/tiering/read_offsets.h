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

  // The least offset for the next record of a log of which the store has all before `end`. If a group cannot
  // be asked, it is so far ahead that none can have got there.
  std::int64_t next_offset(const TopicPartition& partition, std::int64_t end);

 private:
  struct Survey {
    std::map<TopicPartition, std::int64_t> highest;
    std::set<TopicPartition> shared;  // Share groups also settle records beyond their offsets.
    bool is_complete = false;
  };
  // False if a broker has not answered.
  bool ask(const client::Requester& requester, Survey& survey) const;

  const SharedParts& shared_;
  client::Sender& sender_;
  const std::atomic<bool>& is_running_;
  Mutex mutex_;
  // Many partitions start at once, and share a survey.
  Survey survey_ GUARDED_BY(mutex_);
  std::int64_t valid_until_ms_ GUARDED_BY(mutex_) = INT64_MIN;
};

}  // namespace barnabas::broker
