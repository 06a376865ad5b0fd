// The share partitions of this broker. They are created on first use and dropped when the leadership moves,
// the topic is deleted or the group is no longer in use.
#pragma once

#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "broker/partition/partition_manager.h"
#include "broker/share/hosted_partition.h"
#include "common/result.h"
#include "common/spread_mutex.h"
#include "coordinators/delivery/share_session.h"

namespace barnabas::share {

// Thread-safe; the mutex is held only for lookups. The referenced objects must outlive the manager.
class SharePartitionManager {
 public:
  SharePartitionManager(broker::PartitionManager& partitions, HostEnvironment environment)
      : partitions_(partitions), environment_(std::move(environment)) {}

  using Found = Result<std::shared_ptr<HostedPartition>, protocol::ErrorCode>;
  // Returns the share partition, created if necessary. The caller must call load() on it. Errors:
  // UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR.
  Found get_or_make(const SharePartitionKey& key);
  // Null if the share partition is not in use on this broker.
  std::shared_ptr<HostedPartition> find(const SharePartitionKey& key) const;
  // Releases the records that a member has acquired.
  void release(const std::string& group_id, const std::string& member_id,
               const std::vector<SessionPartition>& partitions);

  // Called after a metadata change: drops share partitions that this broker no longer leads.
  void drop_outdated();
  // Called when no member of the group is connected. The state is read again when a member returns.
  void drop_group(const std::string& group_id);
  // Drops all share partitions and prevents new ones.
  void shut_down();

  std::vector<std::shared_ptr<HostedPartition>> all() const;
  const HostEnvironment& environment() const { return environment_; }

 private:
  void drop(const HostedPartition& hosted);
  template <class Predicate>
  void drop_if(Predicate&& predicate);

  broker::PartitionManager& partitions_;
  HostEnvironment environment_;
  mutable SpreadMutex mutex_;
  std::unordered_map<SharePartitionKey, std::shared_ptr<HostedPartition>, SharePartitionKeyHash> hosted_
      GUARDED_BY(mutex_);
  bool shut_down_ GUARDED_BY(mutex_) = false;
};

}  // namespace barnabas::share
