// State machine of share groups (KIP-932), with the behavior of Kafka 4.3: ShareGroupHeartbeat 1, session
// timeouts, initialization of share partitions, and descriptions of groups. Requests read the state of the
// groups and return records and an answer. The state changes when the records are replayed.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "coordinators/groups/consumer/cluster_view.h"
#include "coordinators/groups/consumer/target_assignment.h"
#include "coordinators/groups/heartbeats/shard_groups.h"
#include "coordinators/groups/share/commands.h"
#include "coordinators/groups/share/group.h"
#include "coordinators/groups/share/settings.h"

namespace barnabas::groups::share {

using consumer::ClusterViewPtr;

inline constexpr std::string_view kGroupType = "share";  // as in ListGroups

struct SoftState : GroupSoftState {
  // A heartbeat at this revision of the group and this metadata version changed at most its own member.
  // Until settled_until_ms, the same holds for all heartbeats while revision and version stay the same.
  std::uint64_t settled_revision = 0;
  std::int64_t settled_version = -1;
  std::int64_t settled_until_ms = 0;
};

// The share groups of one shard. Used under the shard's lock.
class Protocol : public ShardGroups<Group, SoftState> {
 public:
  using View = std::function<ClusterViewPtr()>;  // returns the newest view, never null

  Protocol(const Settings& settings, View view) : settings_(settings), view_(std::move(view)) {}

  // --- Requests. Send an answer only after its records are in the log ---
  // For members that join, stay or leave.
  HeartbeatOutcome heartbeat(const HeartbeatCommand& command, Instant now, Records& records);

  // Sets the start offsets of an empty group. Creates the group if it does not exist.
  AlterOffsetsOutcome alter_offsets(const AlterOffsetsCommand& command, Instant now, Records& records) const;
  // Starts to delete the offsets of topics in an empty group. Call states_removed when the persister has
  // deleted the states.
  DeleteOffsetsOutcome delete_offsets(const DeleteOffsetsCommand& command, Records& records) const;
  void states_removed(const std::string& group_id, const std::vector<Uuid>& topics, Records& records) const;
  // Starts the deletion of an empty group. The persister must delete its states first.
  GroupDeletion begin_deletion(const Group& group, Records& records) const;
  // The persister initialized the states in `made` and failed to initialize those in `not_made`.
  void states_made(const std::string& group_id, const TopicPartitions& made, const TopicPartitions& not_made,
                   Records& records) const;
  // Removes the states of deleted topics from all groups.
  void topics_deleted(const std::vector<Uuid>& topics, Records& records) const;
  // Removes the states of all topics that are not in the cluster view. Does nothing before the first
  // metadata.
  void forget_missing_topics(Records& records) const;

  // --- Groups ---
  Description describe(const Group& group) const;
  // Empty if there is no such group.
  TopicPartitions initialized(const std::string& group_id) const;
  const Settings& settings() const { return settings_; }

  // --- Time ---
  void run(const TimerEvent& event, Instant now, Records& records);

  // --- State ---
  void replay(const Record& record, Instant now);
  // Called after the last record of the log. Starts the sessions.
  void loaded(Instant now);

 private:
  friend class Heartbeat;

  HeartbeatReply leave(const HeartbeatCommand& command, Instant now, Records& records);
  // Removes the member and raises the epoch.
  void fence(const Group& group, const Member& member, Instant now, Records& records);

  const Settings settings_;
  const View view_;
  consumer::TopicHashes hashes_;
};

// Validates a heartbeat without looking at its group. Returns the error response, or nullopt if it is valid.
std::optional<MemberReply> refuse(const HeartbeatCommand& command);

}  // namespace barnabas::groups::share
