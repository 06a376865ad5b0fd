// Requests to consumer groups, by members of either protocol, and conversions from and to classic groups.
#include "common/logging.h"
#include "common/text.h"
#include "coordinators/groups/group_shard.h"
#include "coordinators/runtime/log_errors.h"

namespace barnabas::groups {
namespace {

const Logger consumer_requests_logger("broker.groups.GroupShard");

// Enough for most heartbeats: the records of a member, of epochs, and of the targets in a small group.
constexpr std::size_t kMostKeptRecords = 32;

}  // namespace

void GroupShard::write_consumer(const std::string& group_id, consumer::Records&& records, Effects& effects,
                                WriteDone done) {
  Write& write = effects.write ? *effects.write : effects.add_write();
  write.records.reserve(write.records.size() + records.size());
  for (consumer::Record& record : records) write.records.emplace_back(std::move(record));
  auto downgrade = consumers_.take_downgrade();
  if (!downgrade) {
    write.done = std::move(done);
    return;
  }
  write.records.emplace_back(std::move(downgrade->record));
  write.done = [this, group_id, reason = downgrade->rebalances_for, done = std::move(done)](
                   ErrorCode error, Instant then, Effects& more) mutable {
    ClassicGroup* group = error == ErrorCode::kNone ? table_.find(group_id) : nullptr;
    if (group != nullptr && group->can_rebalance()) {
      classic_.adopt(*group, then);
      if (!reason.empty()) {
        classic_.prepare_rebalance(
            *group, concat("Downgrade group ", group_id, " from consumer to classic for ", reason, "."), then,
            more);
      }
    }
    done(error, then, more);
  };
}

bool GroupShard::run_consumer_due(Instant now, Effects& effects) {
  const auto event = consumers_.take_due(now);
  if (!event) return false;
  if (event->timer == Timer::kRegexes) {
    if (auto expressions = consumers_.expressions(event->group_id)) {
      effects.answers.emplace_back([resolve = resolve_, expressions = std::move(*expressions)]() mutable {
        resolve(std::move(expressions));
      });
    }
    return true;
  }
  consumer::Records records;
  consumers_.run(*event, now, records);
  write_due(*event, std::move(records), effects);
  return true;
}

void GroupShard::write_due(const TimerEvent& event, consumer::Records&& records, Effects& effects) {
  if (records.empty()) return;
  write_consumer(event.group_id, std::move(records), effects,
                 [this, event](ErrorCode error, Instant then, Effects&) {
                   if (error != ErrorCode::kNone) consumers_.repeat(event, then);
                 });
}

void GroupShard::resolved(const consumer::Expressions& expressions, consumer::MatchingTopics&& found,
                          Instant now, Effects& effects) {
  consumer::Records records;
  consumers_.resolve(expressions, std::move(found), now, records);
  write_due({.timer = Timer::kRegexes, .group_id = expressions.group_id}, std::move(records), effects);
}

void GroupShard::consumer_heartbeat(consumer::HeartbeatCommand&& command,
                                    Answerer<consumer::HeartbeatReply> answerer, Instant now,
                                    Effects& effects) {
  if (consumer::is_partial_join(command)) {
    return effects.answer(std::move(answerer), consumers_.answer_partial_join(command));
  }
  // A group id is unique across all protocols.
  const bool is_known = consumers_.find(command.group_id) != nullptr;
  ClassicGroup* classic = is_known ? nullptr : table_.find(command.group_id);
  const bool is_other = !is_known && table_.foreign.contains(command.group_id);
  const bool joins = command.joins();
  if (is_other || (classic != nullptr && !joins)) {
    return effects.answer(std::move(answerer),
                          consumer::HeartbeatReply(wrong_type(command.group_id, consumer::kGroupType)));
  }
  const bool upgrades = classic != nullptr && !classic->in(GroupState::kEmpty);
  consumer::Records& records = heartbeat_records_;
  if (records.capacity() > kMostKeptRecords) records = consumer::Records();
  records.clear();
  consumer::HeartbeatReply reply = upgrades ? consumers_.upgrade(command, *classic, now, records)
                                            : consumers_.heartbeat(command, now, records);
  if (records.empty()) return effects.answer(std::move(answerer), std::move(reply));
  if (upgrades) classic_.interrupt(*classic, effects);
  if (classic != nullptr) {
    if (!upgrades) {
      consumer_requests_logger.info("[GroupId ", command.group_id,
                                    "] Converted the empty classic group to a consumer group.");
    }
    effects.add_write().records.emplace_back(group_tombstone(command.group_id));
  }
  write_consumer(command.group_id, std::move(records), effects,
                 answer_after_write(std::move(answerer), std::move(reply)));
}

void GroupShard::join(JoinCommand&& command, JoinAnswerer answerer, Instant now, Effects& effects) {
  const streams::Group* of_streams = streams_.find(command.group_id);
  const consumer::Group* group = consumers_.find(command.group_id);
  const bool streams_make_way = of_streams != nullptr && of_streams->members().empty();
  const bool consumers_make_way = group != nullptr && group->members().empty();
  if ((streams_make_way || consumers_make_way) && !command.member_id.empty()) {
    // Refuses a member that returns with its old id. The empty group keeps its protocol.
    return effects.answer(std::move(answerer), JoinReply{.error = ErrorCode::kUnknownMemberId,
                                                         .member_id = std::move(command.member_id)});
  }
  if (streams_make_way) return make_way(std::move(command), std::move(answerer), *of_streams, effects);
  if (consumers_make_way) return make_way(std::move(command), std::move(answerer), *group, effects);
  if (group == nullptr) return classic_.join(std::move(command), std::move(answerer), now, effects);
  join_consumer_group(command, std::move(answerer), *group, now, effects);
}

void GroupShard::make_way(JoinCommand&& command, JoinAnswerer answerer, const consumer::Group& group,
                          Effects& effects) {
  consumer_requests_logger.info("[GroupId ", group.id(),
                                "] Converted the empty consumer group to a classic group.");
  consumer::Records tombstones;
  group.add_tombstones(tombstones);
  const std::string group_id = group.id();
  write_consumer(group_id, std::move(tombstones), effects,
                 [this, command = std::move(command), answerer = std::move(answerer)](
                     ErrorCode error, Instant then, Effects& more) mutable {
                   if (error != ErrorCode::kNone) {
                     return more.answer(std::move(answerer),
                                        JoinReply{.error = coordination::coordinator_error(error)});
                   }
                   classic_.join(std::move(command), std::move(answerer), then, more);
                 });
}

void GroupShard::join_consumer_group(const JoinCommand& command, JoinAnswerer answerer,
                                     const consumer::Group& group, Instant now, Effects& effects) {
  consumer::Records records;
  JoinReply reply = consumers_.join_classic(command, group, now, records);
  if (records.empty()) return effects.answer(std::move(answerer), std::move(reply));
  write_consumer(command.group_id, std::move(records), effects,
                 [this, group_id = command.group_id, answerer = std::move(answerer),
                  reply = std::move(reply)](ErrorCode error, Instant then, Effects& more) mutable {
                   if (error != ErrorCode::kNone) {
                     return more.answer(std::move(answerer),
                                        JoinReply{.error = coordination::coordinator_error(error)});
                   }
                   joined_consumer_group(group_id, std::move(answerer), std::move(reply), then, more);
                 });
}

// Converts the group if only classic members are left, because a classic member has replaced the last member
// of the consumer protocol.
void GroupShard::joined_consumer_group(const std::string& group_id, JoinAnswerer answerer, JoinReply&& reply,
                                       Instant now, Effects& effects) {
  const consumer::Group* group = consumers_.find(group_id);
  consumer::Records records;
  if (group == nullptr || !consumers_.downgrade(*group, {}, now, records)) {
    return effects.answer(std::move(answerer), std::move(reply));
  }
  write_consumer(group_id, std::move(records), effects,
                 [this, group_id, answerer = std::move(answerer), reply = std::move(reply)](
                     ErrorCode, Instant, Effects& more) mutable {
                   // The member has joined even if the conversion failed. In a classic group, all members
                   // have the same protocol.
                   if (const ClassicGroup* classic = table_.find(group_id)) {
                     reply.protocol_name = classic->protocol_name();
                   }
                   more.answer(std::move(answerer), std::move(reply));
                 });
}

void GroupShard::sync(SyncCommand&& command, SyncAnswerer answerer, Instant now, Effects& effects) {
  if (const consumer::Group* group = consumers_.find(command.group_id)) {
    return effects.answer(std::move(answerer), consumers_.sync_classic(command, *group, now));
  }
  classic_.sync(std::move(command), std::move(answerer), now, effects);
}

ErrorCode GroupShard::heartbeat(const HeartbeatCommand& command, Instant now) {
  const consumer::Group* group = consumers_.find(command.group_id);
  return group != nullptr ? consumers_.heartbeat_classic(command, *group, now)
                          : classic_.heartbeat(command, now);
}

void GroupShard::leave(const LeaveCommand& command, Answerer<LeaveReply> answerer, Instant now,
                       Effects& effects) {
  const consumer::Group* group = consumers_.find(command.group_id);
  if (group == nullptr) return classic_.leave(command, std::move(answerer), now, effects);
  consumer::Records records;
  LeaveReply reply = consumers_.leave_classic(command, *group, now, records);
  if (records.empty()) return effects.answer(std::move(answerer), std::move(reply));
  write_consumer(command.group_id, std::move(records), effects,
                 answer_after_write(std::move(answerer), std::move(reply)));
}

}  // namespace barnabas::groups
