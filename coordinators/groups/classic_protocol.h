// The rules of the classic group protocol, as in Kafka 4.3's coordinator: joins, rebalances and the removal
// of members. JoinGroup 0-9, SyncGroup 0-5, Heartbeat 0-4, LeaveGroup 0-5; KIP-62, 134 (initial delay), 345
// (static members), 394 (known member ids), 429, 814.
#pragma once

#include <string>

#include "common/random.h"
#include "coordinators/groups/commands.h"
#include "coordinators/groups/deadlines.h"
#include "coordinators/groups/effects.h"
#include "coordinators/groups/group_settings.h"
#include "coordinators/groups/group_table.h"
#include "coordinators/groups/heartbeats/rebalance_causes.h"

namespace barnabas::groups {

// Used under the shard's lock. The constructor's references must outlive this object.
class ClassicProtocol {
 public:
  ClassicProtocol(const GroupSettings& settings, Random& random, Deadlines& deadlines, GroupTable& table)
      : settings_(settings), random_(random), deadlines_(deadlines), table_(table) {}

  void join(JoinCommand&& command, JoinAnswerer answerer, Instant now, Effects& effects);
  void sync(SyncCommand&& command, SyncAnswerer answerer, Instant now, Effects& effects);
  ErrorCode heartbeat(const HeartbeatCommand& command, Instant now);
  // If the group's state changes, answers once the new state is in the log.
  void leave(const LeaveCommand& command, Answerer<LeaveReply> answerer, Instant now, Effects& effects);

  // Restarts the member's session timeout.
  void keep_alive(ClassicMember& member, const ClassicGroup& group, Instant now);
  // Handles an expired deadline of any kind but kExpireOffsets.
  void expire(const DeadlineEvent& event, Instant now, Effects& effects);

  // Call after loading. Starts all sessions, and a rebalance in groups above group.max.size.
  void loaded(Instant now, Effects& effects);
  // This broker no longer coordinates the groups: fails all parked requests with NOT_COORDINATOR.
  void unload(Effects& effects);
  // Starts the sessions of a group that was converted from a consumer group.
  void adopt(ClassicGroup& group, Instant now);
  // Starts a rebalance, for which all members have to rejoin. Requires ClassicGroup::can_rebalance().
  void prepare_rebalance(ClassicGroup& group, std::string_view reason, Instant now, Effects& effects);
  // The group becomes a consumer group: fails its parked requests with REBALANCE_IN_PROGRESS, so that the
  // clients join again.
  void interrupt(ClassicGroup& group, Effects& effects);
  // Removes a group and its deadlines. Fails its parked requests with UNKNOWN_MEMBER_ID.
  void erase(ClassicGroup& group, Effects& effects);

  const RebalanceCauses& causes() const { return causes_; }

 private:
  // --- JoinGroup ---
  bool accepts(const ClassicGroup& group, const std::string& member_id) const;
  void join_new(JoinCommand&& command, JoinAnswerer answerer, ClassicGroup& group, Instant now,
                Effects& effects);
  void join_existing(JoinCommand&& command, JoinAnswerer answerer, ClassicGroup& group, Instant now,
                     Effects& effects);
  void ask_to_rejoin(const JoinCommand& command, std::string member_id, JoinAnswerer answerer,
                     ClassicGroup& group, Instant now, Effects& effects);
  void add_member(JoinCommand&& command, std::string member_id, JoinAnswerer answerer, ClassicGroup& group,
                  Instant now, Effects& effects);
  void update_member(JoinCommand&& command, ClassicMember& member, JoinAnswerer answerer, ClassicGroup& group,
                     Instant now, Effects& effects);
  void replace_static_member(JoinCommand&& command, std::string old_id, std::string new_id,
                             JoinAnswerer answerer, ClassicGroup& group, Instant now, Effects& effects);
  void persist_replacement(bool can_skip_assignment, std::string old_id, std::string new_id,
                           ClassicMember before, ClassicGroup& group, Effects& effects);
  void revert_replacement(const std::string& old_id, const std::string& new_id, ClassicMember& before,
                          const std::string& leader, ErrorCode error, ClassicGroup& group, Instant now,
                          Effects& effects);
  void persist_new_group(ClassicGroup& group, Effects& effects);

  // --- SyncGroup ---
  ErrorCode check_sync(const ClassicGroup& group, const SyncCommand& command) const;
  void sync_in_completing(SyncCommand&& command, SyncAnswerer answerer, ClassicGroup& group,
                          Effects& effects);
  void assigned(const std::string& group_id, std::uint64_t incarnation, std::int32_t generation_id,
                std::vector<MemberAssignment>& assignments, ErrorCode error, Instant now, Effects& effects);
  void has_synced(ClassicGroup& group, const std::string& member_id);
  void propagate_assignment(ClassicGroup& group, ErrorCode error, Instant now, Effects& effects);
  void answer_sync(const ClassicGroup& group, ClassicMember& member, ErrorCode error, Instant now,
                   Effects& effects);
  // Answers the parked SyncGroup of a stable group's leader, if there is one.
  void answer_leader(ClassicGroup& group, Instant now, Effects& effects);
  void reset_assignments(ClassicGroup& group, ErrorCode error, Instant now, Effects& effects);

  // --- Heartbeat and LeaveGroup ---
  ErrorCode remove_leaving(const LeavingMember& leaving, ClassicGroup& group, Instant now, Effects& effects);

  // --- Rebalances and sessions ---
  void rebalance_or_complete_join(ClassicGroup& group, std::string_view reason, Instant now,
                                  Effects& effects);
  // Ends the join phase if all members have joined and the initial delay is over.
  void maybe_complete_join(ClassicGroup& group, Instant now, Effects& effects);
  void complete_join(ClassicGroup& group, Instant now, Effects& effects);
  void answer_joins(ClassicGroup& group, Instant now, Effects& effects);
  void end_initial_delay(const DeadlineEvent& event, ClassicGroup& group, Instant now, Effects& effects);
  void expire_session(ClassicGroup& group, const std::string& member_id, Instant now, Effects& effects);
  void expire_sync(ClassicGroup& group, std::int32_t generation_id, Instant now, Effects& effects);
  void await_joins(ClassicGroup& group, std::int32_t timeout_ms, Instant now);
  void set_session(ClassicMember& member, const ClassicGroup& group, std::int64_t timeout_ms, Instant now);
  // Removes a member or a pending member, and its deadline. Fails its parked requests with UNKNOWN_MEMBER_ID.
  void remove_member(ClassicGroup& group, const std::string& member_id, Effects& effects);
  // The same for a member that leaves or fails. `reason` is a sentence.
  void drop_member(ClassicGroup& group, const std::string& member_id, std::string reason, Instant now,
                   Effects& effects);
  void answer_join(ClassicGroup& group, ClassicMember& member, JoinReply reply, Effects& effects);
  // Answers all parked requests of the group.
  void answer_all(ClassicGroup& group, ErrorCode error, Effects& effects);

  const GroupSettings& settings_;
  Random& random_;
  Deadlines& deadlines_;
  GroupTable& table_;
  RebalanceCauses causes_;
};

// The answer to a join that succeeds: the current generation, without its members.
JoinReply current_generation(const ClassicGroup& group, const std::string& member_id);

}  // namespace barnabas::groups
