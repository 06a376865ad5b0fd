// Chooses the partitions that the console consumer reads.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "common/mutex.h"
#include "tools/clients/consumer.h"
#include "tools/clients/group_client.h"
#include "tools/clients/heartbeats.h"
#include "tools/framework/topic_filter.h"

namespace barnabas::tools {

// What to read. Exactly one of `topic` and `filter` is set.
struct SubscriptionSettings {
  std::optional<std::string> topic;  // created by the server if it does not exist, as its settings allow
  std::optional<TopicFilter> filter;
  std::optional<GroupSettings> group;  // the group that divides the partitions; without one, all are read
  // Called with the partitions and committed offsets of a member when it has joined its group, and before it
  // joins again.
  std::function<void(const Positions&)> assigned = {};
  std::function<void()> revoked = {};
};

// The methods belong to one thread. With a group, another one sends the heartbeats.
class Subscription {
 public:
  Subscription(AdminSettings connection, SubscriptionSettings settings);

  // Updates the partitions and offsets of `consumer` when topics appear, grow or vanish and when the group
  // changes, and commits offsets. To be called when all records that were read have been processed. Throws
  // Failure.
  void maintain(Consumer& consumer);
  // True if the group waits for the next call of maintain() to assign its partitions.
  bool must_join() const { return must_join_; }
  // Commits these offsets of the group at once. Throws Failure.
  void commit(const CommittedOffsets& offsets);
  // Commits what has been read.
  void finish(const Consumer& consumer);

 private:
  bool search(const ConsumerSettings& consumer);
  void heartbeat();
  void join(Consumer& consumer);
  void read_all(Consumer& consumer);

  const SubscriptionSettings settings_;
  AdminClient admin_;
  Mutex mutex_;
  const std::unique_ptr<GroupClient> member_ PT_GUARDED_BY(mutex_);  // null without a group
  std::atomic<bool> must_join_ = false;
  std::map<std::string, std::int32_t> topics_;  // with the number of their partitions
  Consumer::Time next_search_{};
  bool began_ = false;                    // has given partitions to the consumer
  std::optional<Heartbeats> heartbeats_;  // the last member, because its thread uses the others
};

}  // namespace barnabas::tools
