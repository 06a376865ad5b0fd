// The steps in the object store for one partition that this broker leads, and for a deleted one.
#pragma once

#include <cstdint>
#include <memory>

#include "broker/replication_quota.h"
#include "broker/tiering/leader_questions.h"
#include "broker/tiering/tiering_parts.h"
#include "common/resources/work_queue.h"
#include "storage/remote/uploader.h"

namespace barnabas::broker {

struct TaskOutcome {
  bool has_more = false;  // the next step can follow at once
  int failures = 0;       // in a row; a step that the quota holds back counts as one
};

// For one leader epoch. One thread at a time, which may block.
class LeaderTasks {
 public:
  LeaderTasks(TieringParts& parts, ReplicationQuota& quota, WorkQueue& copiers,
              std::shared_ptr<Partition> partition);

  // False after a change of the leader, or of the metadata topic. Any thread.
  bool is_current() const;
  // Deletes some segments and copies one, or a few with the help of idle copiers.
  TaskOutcome step();

 private:
  storage::StoreResult<bool> delete_some();
  storage::StoreResult<bool> copy_one();
  storage::StoreResult<void> store_state();

  TieringParts& parts_;
  ReplicationQuota& quota_;
  WorkQueue& copiers_;
  const std::shared_ptr<Partition> partition_;
  const std::int32_t epoch_ = partition_->leader_epoch();
  const storage::RemotePartition name_ = remote_name(partition_->log());
  storage::Uploader uploader_;
  std::int64_t late_objects_ms_ = 0;
  bool has_removed_state_ = false;
};

// No object is deleted by old metadata: this waits for all that the controller has committed by now.
storage::StoreResult<void> await_newest_image(TieringParts& parts,
                                              std::chrono::seconds timeout = kQuestionTime);

// Deletes some objects of a partition whose topic is not in the metadata. Until `is_final`, the partition
// stays known, because late uploads may arrive. Blocks.
TaskOutcome delete_with_topic(TieringParts& parts, const storage::RemotePartition& name, bool is_final);

}  // namespace barnabas::broker
