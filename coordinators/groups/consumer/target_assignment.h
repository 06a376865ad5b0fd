// Computes the next target assignment of a consumer group, and the metadata hash that shows whether its
// topics changed.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "common/strings/text_map.h"
#include "coordinators/groups/consumer/assignor.h"
#include "coordinators/groups/consumer/cluster_view.h"
#include "coordinators/groups/consumer/group.h"

namespace barnabas::groups::consumer {

// Caches the hash of each topic until the topic changes. Used under the shard's lock.
class TopicHashes {
 public:
  // The metadata hash over the subscribed topics that exist: id, name, partitions and racks of the replicas
  // (Kafka 4.1+).
  std::uint64_t of(const Subscriptions& subscriptions, const ClusterView& cluster);
  std::size_t size() const { return entries_.size(); }

 private:
  struct Entry {
    std::weak_ptr<const void> identity;  // expires when the topic changes or is deleted
    std::uint64_t hash = 0;
  };
  TextMap<Entry> entries_;
  std::size_t swept_size_ = 0;
};

// Computes the target assignment for group epoch `epoch`. `updated` replaces the member with its id, or the
// static member whose instance id it has. Appends records for the targets that change and for the epoch.
// Returns the target of `updated`.
TopicPartitions assign_target(const Group& group, const Member& updated, std::int32_t epoch, bool homogeneous,
                              const Assignor& assignor, const ClusterView& cluster, std::int64_t now_ms,
                              Records& records);

}  // namespace barnabas::groups::consumer
