// A member of a consumer group with the classic protocol.
#pragma once

#include "client/admin/group_offsets.h"
#include "client/admin/groups.h"
#include "client/admin/topics.h"
#include "client/consumer/member_options.h"
#include "protocol/messages/join_group_response.h"

namespace barnabas::client {

// Does no I/O: its owner runs the calls, and passes their outcomes back. Not thread-safe.
//
// The member gives up all partitions before it joins, as Kafka's consumer does by default; a cooperative
// group accepts such members.
class ClassicMember {
 public:
  using Joined = protocol::JoinGroupResponse;

  ClassicMember(Coordinator group, MemberOptions options)
      : group_(std::move(group)),
        options_(std::move(options)),
        membership_{.instance_id = options_.instance_id} {}

  AdminCall<Joined> join(const std::set<std::string>& topics);
  // False if the member has only got its id, and has to join again. Otherwise synchronize() follows.
  Result<bool, Error> take(const Joined& joined);
  // The topics of all members; empty unless this one is the leader. `found` is what find_topics() says of
  // them.
  std::vector<std::string> watched() const;
  // Has the member's partitions. A leader assigns those of all members, as the group has chosen.
  AdminCall<std::vector<TopicPartition>> synchronize(const Joined& joined, const std::vector<Topic>& found);
  // Whether the leader has to join again, because topics have appeared, grown or vanished.
  bool is_outdated(const std::vector<Topic>& found) const;
  AdminCall<void> heartbeat() const;
  AdminCall<void> leave() const { return leave_group(group_, membership_.member); }
  // Takes the error of any call. True if another join cures it.
  bool take_error(protocol::ErrorCode error);

  // False before the first join, and after the group has removed the member.
  bool is_member() const { return is_member_; }
  // A removed member keeps its last generation, so that the group refuses its commits.
  const Membership& membership() const { return membership_; }

 private:
  const Coordinator group_;
  const MemberOptions options_;
  Membership membership_;
  bool is_member_ = false;
  PartitionCounts watched_;  // at the assignment; 0 for a topic that is missing or hidden
};

}  // namespace barnabas::client
