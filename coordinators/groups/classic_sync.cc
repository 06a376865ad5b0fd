// SyncGroup: stores the leader's assignment before the members get it.
#include "common/assert.h"
#include "common/logging.h"
#include "coordinators/groups/classic_protocol.h"
#include "coordinators/runtime/log_errors.h"

namespace barnabas::groups {
namespace {

const Logger sync_logger("broker.groups.ClassicProtocol");

// How long the leader's answer may wait until the other members have sent SyncGroup. A leader that gives up
// partitions joins again at once, and members that have not sent SyncGroup by then never learn of the
// generation.
constexpr std::int32_t kLeaderAnswerDelayMs = 100;

void refuse(SyncAnswerer answerer, ErrorCode error, Effects& effects) {
  effects.answer(std::move(answerer), SyncReply{.error = error});
}

bool differs(const std::optional<std::string>& said, const std::optional<std::string>& is) {
  return said && is && *said != *is;
}

}  // namespace

void ClassicProtocol::sync(SyncCommand&& command, SyncAnswerer answerer, Instant now, Effects& effects) {
  ClassicGroup* group = table_.find(command.group_id);
  if (group == nullptr || group->in(GroupState::kEmpty)) {
    return refuse(std::move(answerer), ErrorCode::kUnknownMemberId, effects);
  }
  if (const ErrorCode error = check_sync(*group, command); error != ErrorCode::kNone) {
    return refuse(std::move(answerer), error, effects);
  }
  switch (group->state()) {
    case GroupState::kEmpty:
    case GroupState::kPreparingRebalance:
      return refuse(std::move(answerer), ErrorCode::kRebalanceInProgress, effects);
    case GroupState::kCompletingRebalance:
      return sync_in_completing(std::move(command), std::move(answerer), *group, effects);
    case GroupState::kStable: {
      has_synced(*group, command.member_id);
      SyncReply reply;
      reply.protocol_type = group->protocol_type();
      reply.protocol_name = group->protocol_name();
      reply.assignment = group->find(command.member_id)->assignment;
      effects.answer(std::move(answerer), std::move(reply));
      if (group->pending_sync.empty()) answer_leader(*group, now, effects);
      return;
    }
  }
}

ErrorCode ClassicProtocol::check_sync(const ClassicGroup& group, const SyncCommand& command) const {
  const ErrorCode error = group.validate(command.member_id, command.instance_id);
  if (error != ErrorCode::kNone) return error;
  if (command.generation_id != group.generation_id()) return ErrorCode::kIllegalGeneration;
  if (differs(command.protocol_type, group.protocol_type()) ||
      differs(command.protocol_name, group.protocol_name())) {
    return ErrorCode::kInconsistentGroupProtocol;
  }
  return ErrorCode::kNone;
}

void ClassicProtocol::has_synced(ClassicGroup& group, const std::string& member_id) {
  group.pending_sync.erase(member_id);
  if (group.pending_sync.empty()) deadlines_.cancel(group.sync_deadline);
}

void ClassicProtocol::sync_in_completing(SyncCommand&& command, SyncAnswerer answerer, ClassicGroup& group,
                                         Effects& effects) {
  ClassicMember& member = *group.find(command.member_id);
  if (member.waiting_sync) refuse(std::move(member.waiting_sync), ErrorCode::kRebalanceInProgress, effects);
  member.waiting_sync = std::move(answerer);
  has_synced(group, command.member_id);
  if (!group.is_leader(command.member_id)) return;
  sync_logger.info("Assignment received from leader ", command.member_id, " for group ", group.id(),
                   " for generation ", group.generation_id(), ". The group has ", group.size(), " members, ",
                   group.static_members(), " of which are static.");
  Write& write = effects.add_write();
  write.records.push_back(group.record(&command.assignments));
  write.replay = false;
  write.done = [this, id = group.id(), incarnation = group.incarnation(),
                generation_id = group.generation_id(), assignments = std::move(command.assignments)](
                   ErrorCode error, Instant now, Effects& more) mutable {
    assigned(id, incarnation, generation_id, assignments, error, now, more);
  };
}

void ClassicProtocol::assigned(const std::string& group_id, std::uint64_t incarnation,
                               std::int32_t generation_id, std::vector<MemberAssignment>& assignments,
                               ErrorCode error, Instant now, Effects& effects) {
  ClassicGroup* group = table_.find(group_id, incarnation);
  // A member may have joined in the meantime. That rebalance has answered all parked requests.
  if (group == nullptr || !group->in(GroupState::kCompletingRebalance) ||
      group->generation_id() != generation_id) {
    return;
  }
  if (error != ErrorCode::kNone) {
    const ErrorCode told = coordination::coordinator_error(error);
    reset_assignments(*group, told, now, effects);
    return rebalance_or_complete_join(
        *group, concat("the assignment could not be stored (", protocol::error_name(told), ")"), now,
        effects);
  }
  for (auto& [id, member] : group->members()) member.assignment.clear();
  for (MemberAssignment& one : assignments) {
    if (ClassicMember* member = group->find(one.member_id)) member->assignment = std::move(one.assignment);
  }
  propagate_assignment(*group, ErrorCode::kNone, now, effects);
  group->transition_to(GroupState::kStable, now.wall_ms);
}

void ClassicProtocol::reset_assignments(ClassicGroup& group, ErrorCode error, Instant now, Effects& effects) {
  ASSERT(group.in(GroupState::kCompletingRebalance));
  for (auto& [id, member] : group.members()) member.assignment.clear();
  propagate_assignment(group, error, now, effects);
}

void ClassicProtocol::propagate_assignment(ClassicGroup& group, ErrorCode error, Instant now,
                                           Effects& effects) {
  const bool leader_waits = error == ErrorCode::kNone && !group.pending_sync.empty();
  for (auto& [id, member] : group.members()) {
    if (!leader_waits || !group.is_leader(id)) answer_sync(group, member, error, now, effects);
  }
  if (leader_waits) {
    deadlines_.set(group.leader_answer_deadline, now.mono_ms + kLeaderAnswerDelayMs,
                   {.kind = DeadlineKind::kLeaderAnswer, .group_id = group.id()});
  }
}

void ClassicProtocol::answer_sync(const ClassicGroup& group, ClassicMember& member, ErrorCode error,
                                  Instant now, Effects& effects) {
  if (!member.waiting_sync) return;
  SyncReply reply{.error = error};
  if (error == ErrorCode::kNone) {
    reply.protocol_type = group.protocol_type();
    reply.protocol_name = group.protocol_name();
    reply.assignment = member.assignment;
  }
  effects.answer(std::exchange(member.waiting_sync, nullptr), std::move(reply));
  // The session may have expired while the parked request kept the member alive.
  keep_alive(member, group, now);
}

void ClassicProtocol::answer_leader(ClassicGroup& group, Instant now, Effects& effects) {
  deadlines_.cancel(group.leader_answer_deadline);
  if (!group.in(GroupState::kStable) || !group.leader()) return;
  if (ClassicMember* leader = group.find(*group.leader())) {
    answer_sync(group, *leader, ErrorCode::kNone, now, effects);
  }
}

}  // namespace barnabas::groups
