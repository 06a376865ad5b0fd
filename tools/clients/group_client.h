// A member of a consumer group with the classic protocol.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/consumer/membership.h"
#include "common/topic_partition.h"
#include "tools/admin/client.h"
#include "tools/admin/groups.h"
#include "tools/clients/consumer.h"

namespace barnabas::tools {

// Names in comments are those of Kafka's consumer, with its defaults.
struct GroupSettings {
  AdminSettings connection;
  std::string group;                                                // group.id
  std::optional<std::string> instance_id = std::nullopt;            // group.instance.id
  std::chrono::milliseconds session_timeout{45'000};                // session.timeout.ms
  std::chrono::milliseconds heartbeat_interval{3'000};              // heartbeat.interval.ms
  std::chrono::milliseconds rebalance_timeout{300'000};             // max.poll.interval.ms
  std::optional<std::chrono::milliseconds> commit_interval{5'000};  // auto.commit.interval.ms, if enabled
  std::chrono::milliseconds leave_timeout{1'000};                   // the argument of close()
  bool servers_assign = false;                                      // group.protocol=consumer
  std::optional<std::string> assignor = std::nullopt;               // group.remote.assignor
  // partition.assignment.strategy
  std::vector<client::Assignor> offered = {client::kAssignors.begin(), client::kAssignors.end()};
};

// Not thread-safe. Gives up all partitions in each rebalance, as Kafka's consumer does by default.
class GroupClient {
 public:
  using Time = std::chrono::steady_clock::time_point;

  explicit GroupClient(GroupSettings settings);
  // Leaves the group, without waiting long for the answer. A member with an instance id stays in it until its
  // session ends.
  virtual ~GroupClient();
  GroupClient(const GroupClient&) = delete;

  // Joins, or joins again with other topics. Waits until the group is complete, and returns the committed
  // offsets of the assigned partitions; -1 without one. Throws Failure.
  virtual CommittedOffsets join(const std::set<std::string>& topics);
  // Whether the member has owned the partition throughout the last join(), so that its position still counts.
  virtual bool keeps(const TopicPartition&) const { return false; }
  // Sends a heartbeat if it is due. False if the member has to join again. The leader also has to when the
  // topics of other members appear or grow.
  virtual bool heartbeat();
  // Commits what has changed if a commit is due, or anyhow with `now`.
  void commit(const Consumer& consumer, bool now);
  // Commits these offsets at once, also without a commit interval. Throws Failure.
  void commit_now(const CommittedOffsets& offsets);
  // False before join(), and after the group has removed the member. Then heartbeat() must not be called.
  bool is_member() const { return generation_ >= 0; }

 protected:
  template <class Response, class Request>
  Response ask(std::string_view call, const Request& request) {
    return admin_.ask<Response>(call, coordinator_, request);
  }
  // Begins with new partitions. Returns their committed offsets.
  CommittedOffsets begin(const std::vector<TopicPartition>& assigned);

  const GroupSettings settings_;
  AdminClient admin_;
  std::string member_;
  std::int32_t generation_ = -1;  // -1: not a member
  Time next_heartbeat_{};

 private:
  // False if the member has to join again. Throws Failure for errors that do not pass.
  bool still_belongs(protocol::ErrorCode error);
  client::Membership membership() const { return {member_, generation_, settings_.instance_id}; }
  protocol::JoinGroupResponse enter(const std::set<std::string>& topics);
  // A topic that is missing or hidden has no partitions.
  client::PartitionCounts count_partitions(const std::set<std::string>& topics);
  // Nullopt if the member has to join again.
  std::optional<std::vector<TopicPartition>> synchronize(const protocol::JoinGroupResponse& joined);

  Coordinator coordinator_;
  CommittedOffsets committed_;  // of the partitions that the member owns
  Time next_commit_{};
  // Of the leader: the topics of all members, and their partitions at the assignment.
  std::set<std::string> watched_;
  client::PartitionCounts counts_;
  Time next_count_{};
};

}  // namespace barnabas::tools
