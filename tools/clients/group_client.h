// Lets a tool run a member of a consumer group, and wait.
#pragma once

#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "client/consumer/assigned_member.h"
#include "client/consumer/classic_member.h"
#include "common/topic_partition.h"
#include "tools/admin/client.h"
#include "tools/admin/groups.h"
#include "tools/clients/consumer.h"

namespace barnabas::tools {

// Names in comments are those of Kafka's consumer, with its defaults.
struct GroupSettings : client::MemberOptions {
  AdminSettings connection;
  std::string group;                                                // group.id
  std::chrono::milliseconds heartbeat_interval{3'000};              // heartbeat.interval.ms
  std::optional<std::chrono::milliseconds> commit_interval{5'000};  // auto.commit.interval.ms, if enabled
  std::chrono::milliseconds leave_timeout{1'000};                   // the argument of close()
  bool servers_assign = false;                                      // group.protocol=consumer
};

// Not thread-safe. Decides when the member sends, and commits its offsets.
class GroupClient {
 public:
  using Time = std::chrono::steady_clock::time_point;

  explicit GroupClient(GroupSettings settings);
  // Leaves the group, without waiting long for the answer. A member with an instance id stays in it until its
  // session ends.
  ~GroupClient();
  GroupClient(const GroupClient&) = delete;

  // Joins, or joins again with other topics. Waits until the group is complete, and returns the committed
  // offsets of the assigned partitions; -1 without one. Throws Failure.
  CommittedOffsets join(const std::set<std::string>& topics);
  // Whether the member has owned the partition throughout the last join(), so that its position still counts.
  bool keeps(const TopicPartition& partition) const { return kept_.contains(partition); }
  // Sends a heartbeat if it is due. False if the member has to join again. The leader also has to when the
  // topics of other members appear or grow.
  bool heartbeat();
  // Commits what has changed if a commit is due, or anyhow with `now`.
  void commit(const Consumer& consumer, bool now);
  // Commits these offsets at once, also without a commit interval. Throws Failure.
  void commit_now(const CommittedOffsets& offsets);
  // False before join(), and after the group has removed the member. Then heartbeat() must not be called.
  bool is_member() const;

 private:
  using Classic = client::ClassicMember;
  using Assigned = client::AssignedMember;
  using Member = std::variant<Classic, Assigned>;

  CommittedOffsets join(Classic& member, const std::set<std::string>& topics);
  CommittedOffsets join(Assigned& member, const std::set<std::string>& topics);
  std::vector<client::Topic> find_watched(const Classic& member);
  // False if the member has to join again. Throws Failure for errors that do not pass.
  bool send(Assigned& member, client::AdminCall<Assigned::Response> call);
  // Begins with new partitions. Returns their committed offsets.
  CommittedOffsets begin(const std::vector<TopicPartition>& assigned);

  const GroupSettings settings_;
  AdminClient admin_;
  const Coordinator coordinator_;
  Member member_;
  CommittedOffsets committed_;     // of the partitions that the member owns
  std::set<TopicPartition> held_;  // owned without a break since the last join(); only of an assigned member
  std::set<TopicPartition> kept_;  // those of them that were left at its end
  Time next_heartbeat_{}, next_commit_{}, next_count_{};
};

}  // namespace barnabas::tools
