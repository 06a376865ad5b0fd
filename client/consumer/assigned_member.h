// A member of a consumer group whose coordinator assigns the partitions (KIP-848).
#pragma once

#include "client/admin/group_offsets.h"
#include "client/consumer/member_options.h"
#include "common/uuid.h"
#include "protocol/messages/consumer_group_heartbeat_response.h"

namespace barnabas::client {

// Does no I/O: its owner runs the calls, and passes their responses back. Not thread-safe.
class AssignedMember {
 public:
  using Response = protocol::ConsumerGroupHeartbeatResponse;

  AssignedMember(Coordinator group, MemberOptions options);

  // Takes and gives up partitions in one step, which the next heartbeat confirms. Returns the member's
  // partitions, except those of topics that have appeared since the search for `names`.
  std::vector<TopicPartition> accept(const std::set<std::string>& topics,
                                     const std::map<Uuid, std::string>& names);
  // Also joins.
  AdminCall<Response> heartbeat() const;
  AdminCall<Response> leave() const;
  // False for an error that another join does not cure.
  bool take(const Response& response);

  // False if accept() is due.
  bool is_settled() const { return is_member() && assigned_ == owned_; }
  bool is_member() const { return membership_.generation >= 0; }
  const Membership& membership() const { return membership_; }

 private:
  const Coordinator group_;
  const MemberOptions options_;
  Membership membership_;
  std::set<std::string> topics_;
  std::map<Uuid, std::set<std::int32_t>> assigned_, owned_;  // by the coordinator; at the last accept()
};

}  // namespace barnabas::client
