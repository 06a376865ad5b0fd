// Members that leave or time out.
#include "common/logging.h"
#include "coordinators/groups/heartbeats/member_records.h"
#include "coordinators/groups/heartbeats/refusals.h"
#include "coordinators/groups/share/protocol.h"

namespace barnabas::groups::share {
namespace {

const Logger share_leave_logger("broker.groups.share.Protocol");

}  // namespace

HeartbeatReply Protocol::leave(const HeartbeatCommand& command, Instant now, Records& records) {
  const Group* group = find(command.group_id);
  if (group == nullptr) return not_found("Group", command.group_id);
  const Member* member = group->find(command.member_id);
  if (member == nullptr) return unknown_member(command.member_id, group->id());
  share_leave_logger.info("[GroupId ", group->id(), "] Member ", member->id, " left the share group.");
  note_left(group->id(), *member, now);
  fence(*group, *member, now, records);
  return accepted<HeartbeatReply>(command.member_id, command.member_epoch);
}

void Protocol::fence(const Group& group, const Member& member, Instant now, Records& records) {
  add_member_tombstones<CurrentRecord, TargetRecord, MemberRecord>(group.id(), member.id, records);
  const std::uint64_t hash = hashes_.of(group.subscriptions_with(&member, nullptr), *view_());
  raise_epoch<EpochRecord>(share_leave_logger, group.id(), group.epoch() + 1, hash, records);
  end_session(group.id(), member.id, now);
}

void Protocol::run(const TimerEvent& event, Instant now, Records& records) {
  const Member* member = overdue_member(event);
  if (member == nullptr) return;
  share_leave_logger.info("[GroupId ", event.group_id, "] Member ", member->id,
                          " fenced from the group because the member session expired.");
  note_timeout(event, *member, now);
  fence(*find(event.group_id), *member, now, records);
}

void Protocol::loaded(Instant now) {
  const auto timeout_ms = [this](const std::string& id) {
    return view_()->share_timing(id).session_timeout_ms;
  };
  start_sessions(share_leave_logger, kGroupType, timeout_ms, now);
}

}  // namespace barnabas::groups::share
