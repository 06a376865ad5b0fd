// The shards of one coordinator: a host for each partition of its topic that this broker leads. A shard is
// the part of a coordinator that one partition stores.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <unordered_map>
#include <utility>
#include <vector>

#include "common/mutex.h"
#include "coordinators/runtime/shard_host.h"

namespace barnabas::coordinators {

// Thread-safe.
template <Core C>
class ShardTable {
 public:
  using Host = ShardHost<C>;
  using HostPtr = std::shared_ptr<Host>;

  // `partitions` is the number that the topic will be created with. `make` makes an empty core.
  ShardTable(HostEnvironment environment, std::int32_t partitions, typename Host::MakeCore make)
      : environment_(std::move(environment)), make_(std::move(make)), partitions_(partitions) {}

  const HostEnvironment& environment() const { return environment_; }
  void set_partition_count(std::int32_t count) { partitions_ = count; }
  std::int32_t partition_count() const { return partitions_; }

  // Null if this broker does not lead the partition.
  HostPtr host(std::int32_t partition) const {
    const SharedLock lock(mutex_);
    const auto found = hosts_.find(partition);
    return found == hosts_.end() ? nullptr : found->second;
  }
  std::vector<HostPtr> all() const {
    std::vector<HostPtr> out;
    const SharedLock lock(mutex_);
    out.reserve(hosts_.size());
    for (const auto& [partition, host] : hosts_) out.push_back(host);
    return out;
  }

  // Called when this broker becomes the leader of a partition, and when it stops being the leader.
  void lead(std::int32_t partition, std::int32_t leader_epoch) {
    HostPtr host;
    {
      const ExclusiveLock lock(mutex_);
      if (shut_down_) return;
      HostPtr& place = hosts_[partition];
      if (place == nullptr) place = std::make_shared<Host>(environment_, partition, make_);
      host = place;
    }
    host->lead(leader_epoch);
  }
  void resign(std::int32_t partition) {
    HostPtr host;
    {
      const ExclusiveLock lock(mutex_);
      const auto node = hosts_.extract(partition);
      if (!node.empty()) host = node.mapped();
    }
    if (host != nullptr) host->resign();
  }
  // Called when the topic is deleted: drops the state of all shards.
  void resign_all() {
    for (const auto& [partition, host] : take_all(false)) host->resign();
  }
  // Drops all shards and ignores later calls of lead(). Blocks until running operations and loads have ended;
  // afterwards no shard uses the log or the clocks.
  void shut_down() {
    for (const auto& [partition, host] : take_all(true)) {
      host->resign();
      host->await_load();
    }
  }

 private:
  using Hosts = std::unordered_map<std::int32_t, HostPtr>;

  Hosts take_all(bool for_good) {
    const ExclusiveLock lock(mutex_);
    shut_down_ |= for_good;
    return std::exchange(hosts_, {});
  }

  const HostEnvironment environment_;
  const typename Host::MakeCore make_;
  std::atomic<std::int32_t> partitions_;
  mutable SharedMutex mutex_;  // guards the map, not the hosts
  Hosts hosts_ GUARDED_BY(mutex_);
  bool shut_down_ GUARDED_BY(mutex_) = false;
};

}  // namespace barnabas::coordinators
