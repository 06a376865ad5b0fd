// A streams group of KIP-1071: the state in its records, and values derived from it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "coordinators/groups/heartbeats/group.h"
#include "coordinators/groups/streams/member.h"
#include "coordinators/groups/streams/records.h"
#include "coordinators/groups/streams/topology.h"

namespace barnabas::groups::streams {

enum class GroupState : std::uint8_t { kEmpty, kNotReady, kAssigning, kReconciling, kStable };
inline constexpr std::size_t kGroupStates = 5;
std::string_view group_state_name(GroupState state);

// Only replay() changes a group. Owned by its shard's table and used under the shard's lock.
class Group : public HeartbeatGroup<Member, Tasks> {
 public:
  using HeartbeatGroup::HeartbeatGroup;

  GroupState state() const;

  // --- Topology ---
  // Null until the first member has sent it.
  const std::shared_ptr<const Topology>& topology() const { return topology_; }
  // The epoch of the topology if its topics passed validation; -1 if not.
  std::int32_t validated_topology_epoch() const { return validated_topology_epoch_; }
  // Whether the group has members and its topology reads the topic.
  bool subscribes(std::string_view topic) const;

  // --- Members ---
  // The member with this instance id, or null. Needs no search if it is `likely_id`.
  const Member* static_member(const std::string& instance_id, const std::string& likely_id) const;

  // --- Assignment ---
  const AssignmentConfigs& last_configs() const { return last_configs_; }

  // --- Owners of tasks, including tasks that they still have to revoke ---
  // The process that owns the active task; nullptr if none does.
  const std::string* active_process(const std::string& subtopology, std::int32_t number) const;
  bool has_standby(const std::string& process_id, const std::string& subtopology, std::int32_t number) const;
  bool has_warmup(const std::string& process_id, const std::string& subtopology, std::int32_t number) const;

  // --- Records ---
  void replay(const MemberRecord& record);
  void replay(const CurrentRecord& record);
  void replay(const TargetRecord& record);
  void replay(const TargetEpochRecord& record) { replay_target_epoch(record); }
  void replay(const TopologyRecord& record);
  void replay(const EpochRecord& record);
  // The record of the group's next epoch.
  Record next_epoch_record(std::uint64_t metadata_hash, std::int32_t validated_topology_epoch,
                           const AssignmentConfigs& configs) const;
  // Adds tombstones for all records of the group.
  void add_tombstones(Records& records) const;

 private:
  // Process ids by task. While a process moves a task from one of its members to another, its id is there
  // twice.
  using Processes = std::map<std::string, std::map<std::int32_t, std::multiset<std::string>>>;

  // Enters a member as the owner of its tasks (`by` is 1), or removes it (-1).
  void own(const Member& member, std::int32_t by);
  void occupy(const AssignedTasks& tasks, const std::string& process_id);
  void release(const AssignedTasks& tasks, const std::string& process_id);

  std::int32_t validated_topology_epoch_ = 0;
  AssignmentConfigs last_configs_;
  // What Apache Kafka has noted about the descriptions in its plugin. It is only passed on: if Barnabas noted
  // its own descriptions here, a Kafka broker that takes the group over would never ask for them.
  std::int32_t stored_description_epoch_ = -1;
  std::int32_t failed_description_epoch_ = -1;
  std::shared_ptr<const Topology> topology_;
  std::map<std::string, std::map<std::int32_t, std::string>> active_processes_;
  Processes standby_processes_;
  Processes warmup_processes_;
};

}  // namespace barnabas::groups::streams
