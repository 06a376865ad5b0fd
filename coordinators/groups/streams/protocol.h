// The rules of streams groups (KIP-1071), as in Kafka 4.4's coordinator: StreamsGroupHeartbeat, the removal
// of members, and descriptions of groups. Rules read the state of the groups, write records and answer. The
// state changes when the records are replayed.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "coordinators/groups/consumer/cluster_view.h"
#include "coordinators/groups/consumer/target_assignment.h"
#include "coordinators/groups/heartbeats/shard_groups.h"
#include "coordinators/groups/streams/commands.h"
#include "coordinators/groups/streams/group.h"
#include "coordinators/groups/streams/internal_topics.h"
#include "coordinators/groups/streams/settings.h"
#include "coordinators/groups/streams/topology_description.h"

namespace barnabas::groups::streams {

inline constexpr std::string_view kGroupType = "streams";  // the group type in ListGroups
inline constexpr std::string_view kProtocolType = "streams";

struct SoftState : GroupSoftState {
  coordinators::Deadline& initial_delay() { return group_timer; }
  // The topology as configured for the topics that the group's metadata hash covers.
  std::shared_ptr<const ConfiguredTopology> topology;
  // The group epoch, metadata version and number of standby tasks at which a heartbeat last found nothing
  // to do. While they are the same, heartbeats without news take a fast path.
  std::int32_t settled_epoch = -1;
  std::int64_t settled_version = -1;
  std::int32_t settled_standby_replicas = 0;
  std::int32_t endpoint_epoch = 0;
  std::optional<std::string> shut_down_by;  // the member that asked for the shutdown
  GroupOffsets reported;
  DescriptionSlot description;
};

// The streams groups of one shard. Used under the shard's lock. The constructor's references must outlive
// this object.
class Protocol : public ShardGroups<Group, SoftState> {
 public:
  using View = std::function<consumer::ClusterViewPtr()>;  // returns the newest view, never null

  Protocol(const Settings& settings, View view) : settings_(settings), view_(std::move(view)) {}

  // --- Requests ---
  // Handles a member that joins, stays or leaves. The answer is valid once the records are in the log.
  HeartbeatReply heartbeat(const HeartbeatCommand& command, Instant now, Records& records);
  // Keeps the description of the group's topology. Writes no record.
  MemberReply take_description(const DescriptionCommand& command);

  // --- Groups ---
  Description describe(const Group& group) const;
  consumer::ClusterViewPtr cluster() const { return view_(); }

  // --- Time ---
  void run(const TimerEvent& event, Instant now, Records& records);

  // --- State ---
  void replay(const Record& record);
  // Call after the last record of the log has been replayed. Starts the sessions.
  void loaded(Instant now);

 private:
  friend class Heartbeat;

  HeartbeatReply leave(const HeartbeatCommand& command, Instant now, Records& records);
  void fence(const Group& group, const Member& member, Instant now, Records& records);
  void assign_after_delay(const Group& group, Instant now, Records& records);
  void ask_to_shut_down(const std::string& group_id, const std::string& member_id);
  void forget_offsets(const std::string& group_id, const std::string& member_id);
  std::uint64_t hash_of(const Topology& topology, const consumer::ClusterView& cluster);
  // The endpoints of all members, where `updated` replaces the member `former_id`.
  static std::vector<EndpointPartitions> endpoints_of(const Group& group, const Member& updated,
                                                      std::string_view former_id,
                                                      const ConfiguredTopology& topology,
                                                      const consumer::ClusterView& cluster);

  const Settings settings_;
  const View view_;
  consumer::TopicHashes hashes_;
};

// Validates a heartbeat before any group is looked up. nullopt if it is valid.
std::optional<MemberReply> refuse(const HeartbeatCommand& command);
std::optional<MemberReply> refuse(const DescriptionCommand& command, const Settings& settings);

}  // namespace barnabas::groups::streams
