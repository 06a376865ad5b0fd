// Members that leave or time out, and the deadlines of consumer groups.
#include "common/logging.h"
#include "coordinators/groups/consumer/classic_bridge.h"
#include "coordinators/groups/consumer/protocol.h"
#include "coordinators/groups/heartbeats/member_records.h"
#include "coordinators/groups/heartbeats/refusals.h"

namespace barnabas::groups::consumer {
namespace {

const Logger consumer_leave_logger("broker.groups.consumer.Protocol");

// Enough to recognize members that return within milliseconds.
constexpr std::size_t kRememberedLeavers = 16;

}  // namespace

HeartbeatReply Protocol::leave(const HeartbeatCommand& command, Instant now, Records& records) {
  const Group* known = find(command.group_id);
  if (known == nullptr) return not_found("Group", command.group_id);
  const Group& group = *known;
  const Member* member = group.find(command.member_id);
  if (command.instance_id) {
    const std::string* holder = group.static_member(*command.instance_id);
    member = holder != nullptr ? group.find(*holder) : nullptr;
    if (auto refused = refuse_instance(member, command.member_id, *command.instance_id)) return *refused;
  }
  if (member == nullptr) return unknown_member(command.member_id, group.id());
  auto reply = accepted<HeartbeatReply>(member->id, command.member_epoch);
  reply.delay_ms = kGoodbyeDelayMs;
  if (command.member_epoch == kLeaveEpoch) {
    consumer_leave_logger.info("[GroupId ", group.id(), "] Member ", member->id, " left the consumer group.");
    std::deque<std::string>& left = soft_[group.id()].left;
    left.push_back(member->id);
    if (left.size() > kRememberedLeavers) left.pop_front();
    note_left(group.id(), *member, now);
    fence(group, {member}, now, records);
    return reply;
  }
  consumer_leave_logger.info("[GroupId ", group.id(), "] Static member ", member->id, " with instance id ",
                             *member->instance_id, " temporarily left the consumer group.");
  Member away = *member;
  away.epoch = kStaticLeaveEpoch;
  away.pending_revocation.clear();
  for (auto& [topic, partitions] : away.assigned) {
    for (auto& [partition, since] : partitions) since = 0;
  }
  records.push_back(current_record(group.id(), away));
  return reply;
}

void Protocol::fence(const Group& group, const std::vector<const Member*>& members, Instant now,
                     Records& records) {
  if (downgrade(group, members, now, records)) return;
  Subscriptions subscriptions = group.subscriptions();
  Counts regexes;
  for (const Member* member : members) {
    add_member_tombstones<CurrentRecord, TargetRecord, MemberRecord>(group.id(), member->id, records);
    add_names(subscriptions, *member, -1);
    if (member->has_regex()) add_to(regexes, *member->regex, 1);
    end_session(group.id(), member->id, now);
  }
  for (const auto& [regex, leaving] : regexes) {
    if (group.subscribers_of(regex) != leaving) continue;
    records.push_back(regex_tombstone(group.id(), regex));
    if (const ResolvedRegex* resolved = group.resolved(regex)) add_regex(subscriptions, *resolved, -1);
  }
  const std::uint64_t hash = hashes_.of(subscriptions, *view_());
  raise_epoch<EpochRecord>(consumer_leave_logger, group.id(), group.epoch() + 1, hash, records);
}

std::optional<Expressions> Protocol::expressions(const std::string& group_id) {
  const Group* group = find(group_id);
  if (group == nullptr) {
    // The group's first heartbeat did not reach the log, or all members have left.
    forget(group_id);
    return std::nullopt;
  }
  Expressions out{.group_id = group_id, .regexes = {}, .cluster = view_()};
  for (const auto& [regex, subscribers] : group->regexes()) out.regexes.push_back(regex);
  if (const auto soft = soft_.find(group_id); soft != soft_.end()) out.may_see = soft->second.may_see;
  return out;
}

void Protocol::resolve(const Expressions& expressions, MatchingTopics&& found, Instant now,
                       Records& records) {
  const Group* known = find(expressions.group_id);
  if (known == nullptr) return forget(expressions.group_id);
  const Group& group = *known;
  SoftState& soft = soft_[group.id()];
  deadlines_.cancel(soft.regexes());
  const ClusterViewPtr cluster = view_();
  Subscriptions subscriptions = group.subscriptions();
  bool raise = false;
  for (auto& [regex, topics] : found) {
    if (group.subscribers_of(regex) == 0) continue;  // the last subscriber has left
    ResolvedRegex resolved;
    resolved.topics = std::move(topics);
    resolved.version = expressions.cluster->version();
    resolved.timestamp_ms = now.wall_ms;
    const ResolvedRegex* before = group.resolved(regex);
    if (before == nullptr ? !resolved.topics.empty() : before->topics != resolved.topics) {
      raise = true;
      if (before != nullptr) add_regex(subscriptions, *before, -1);
      add_regex(subscriptions, resolved, 1);
    }
    records.push_back(regex_record(group.id(), regex, resolved));
  }
  const std::uint64_t hash = hashes_.of(subscriptions, *cluster);
  if (!raise && hash == group.metadata_hash()) return;
  const std::int32_t epoch = group.epoch() + 1;
  raise_epoch<EpochRecord>(consumer_leave_logger, group.id(), epoch, hash, records);
  causes_.note(group.id(), "Other topics match the regular expressions of the group.", now);
  soft.set_checked(cluster->version(), epoch);
  soft.timing = cluster->timing(group.id());
}

// --- Deadlines ---

void Protocol::run(const TimerEvent& event, Instant now, Records& records) {
  const Member* member = overdue_member(event);
  if (member == nullptr) return;
  consumer_leave_logger.info("[GroupId ", event.group_id, "] Member ", member->id,
                             " fenced from the group because ", timeout_reason(event, *member));
  note_timeout(event, *member, now);
  fence(*find(event.group_id), {member}, now, records);
}

void Protocol::loaded(Instant now) {
  const auto timeout_ms = [this](const std::string& id) { return view_()->timing(id).session_timeout_ms; };
  start_sessions(consumer_leave_logger, kGroupType, timeout_ms, now);
  start_rebalances(now);
}

}  // namespace barnabas::groups::consumer
