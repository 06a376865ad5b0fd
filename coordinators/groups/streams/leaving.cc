// Members that leave or time out, and the deadlines of streams groups.
#include "common/logging.h"
#include "coordinators/groups/heartbeats/member_records.h"
#include "coordinators/groups/heartbeats/refusals.h"
#include "coordinators/groups/streams/protocol.h"
#include "coordinators/groups/streams/target_assignment.h"

namespace barnabas::groups::streams {
namespace {

const Logger streams_leave_logger("broker.groups.streams.Protocol");

// A static member keeps its tasks until its successor joins or its session ends.
Member while_away(Member member) {
  member.epoch = kStaticLeaveEpoch;
  member.pending_revocation.clear();
  for (auto& [subtopology, numbers] : member.assigned.active) {
    for (auto& [number, since] : numbers) since = 0;
  }
  return member;
}

}  // namespace

HeartbeatReply Protocol::leave(const HeartbeatCommand& command, Instant now, Records& records) {
  const Group* group = find(command.group_id);
  if (group == nullptr) return not_found("Group", command.group_id);
  if (command.shuts_application_down) ask_to_shut_down(group->id(), command.member_id);
  const Member* member = group->find(command.member_id);
  if (command.instance_id) {
    member = group->static_member(*command.instance_id, command.member_id);
    if (auto refused = refuse_instance(member, command.member_id, *command.instance_id)) return *refused;
  }
  if (member == nullptr) return unknown_member(command.member_id, group->id());
  if (command.member_epoch == kStaticLeaveEpoch) {
    streams_leave_logger.info("[GroupId ", group->id(), "][MemberId ", member->id, "] Static member ",
                              member->id, " with instance id ", *member->instance_id,
                              " temporarily left the streams group.");
    records.push_back(current_record(group->id(), while_away(*member)));
    return accepted<HeartbeatReply>(command.member_id, command.member_epoch);
  }
  streams_leave_logger.info("[GroupId ", group->id(), "][MemberId ", member->id, "] Member ", member->id,
                            " left the streams group.");
  note_left(group->id(), *member, now);
  fence(*group, *member, now, records);
  return accepted<HeartbeatReply>(command.member_id, command.member_epoch);
}

void Protocol::fence(const Group& group, const Member& member, Instant now, Records& records) {
  add_member_tombstones<CurrentRecord, TargetRecord, MemberRecord>(group.id(), member.id, records);
  records.push_back(
      group.next_epoch_record(group.metadata_hash(), group.validated_topology_epoch(), group.last_configs()));
  // The empty assignment is complete, and without a time it does not delay the next one.
  if (group.members().size() == 1) {
    records.push_back(target_epoch_record<TargetEpochRecord>(group.id(), group.epoch() + 1, 0));
  }
  end_session(group.id(), member.id, now);
}

void Protocol::ask_to_shut_down(const std::string& group_id, const std::string& member_id) {
  auto& asked = soft_[group_id].shut_down_by;
  if (asked) return;
  streams_leave_logger.info("[GroupId ", group_id, "][MemberId ", member_id,
                            "] Shutdown requested for the streams application.");
  asked = member_id;
}

// Runs without a request. Members learn of the assignment with their next heartbeat.
void Protocol::assign_after_delay(const Group& group, Instant now, Records& records) {
  if (group.members().empty()) {
    streams_leave_logger.info("[GroupId ", group.id(),
                              "] Skipping delayed target assignment: group is empty");
    return;
  }
  const auto topology = soft_[group.id()].topology;
  if (topology == nullptr || group.epoch() <= group.target_epoch()) return;
  if (group.is_too_early(view_()->streams_config(group.id()).assignment_interval_ms, now.wall_ms)) return;
  assign_target({group, *topology, group.last_configs(), soft_[group.id()].reported}, group.epoch(),
                now.wall_ms, records);
  streams_leave_logger.info("[GroupId ", group.id(), "] Computed a new target assignment for epoch ",
                            group.epoch(), " with 'sticky' assignor.");
}

// --- Deadlines ---

void Protocol::run(const TimerEvent& event, Instant now, Records& records) {
  if (event.timer == Timer::kInitialDelay) {
    const Group* group = find(event.group_id);
    if (group == nullptr) return forget(event.group_id);
    deadlines_.cancel(soft_[event.group_id].initial_delay());
    return assign_after_delay(*group, now, records);
  }
  const Member* member = overdue_member(event);
  if (member == nullptr) return forget_offsets(event.group_id, event.member_id);
  streams_leave_logger.info("[GroupId ", event.group_id,
                            event.timer == Timer::kSession ? "] Streams member " : "] Member ", member->id,
                            " fenced from the group because ", timeout_reason(event, *member));
  note_timeout(event, *member, now);
  fence(*find(event.group_id), *member, now, records);
}

void Protocol::loaded(Instant now) {
  const auto timeout_ms = [this](const std::string& id) {
    return view_()->streams_config(id).session_timeout_ms;
  };
  start_sessions(streams_leave_logger, kGroupType, timeout_ms, now);
  start_rebalances(now);
}

}  // namespace barnabas::groups::streams
