// The requests of streams groups in a shard with groups of other protocols.
#include "common/logging.h"
#include "coordinators/groups/group_shard.h"
#include "coordinators/runtime/log_errors.h"

namespace barnabas::groups {
namespace {

const Logger streams_requests_logger("broker.groups.GroupShard");

}  // namespace

void GroupShard::streams_heartbeat(const streams::HeartbeatCommand& command,
                                   Answerer<streams::HeartbeatReply> answerer, Instant now,
                                   Effects& effects) {
  const std::string& group_id = command.group_id;
  const ClassicGroup* classic = table_.find(group_id);
  const auto other = table_.foreign.find(group_id);
  const bool is_other = other != table_.foreign.end() && other->second != streams::kGroupType;
  const bool joins = command.joins();
  const bool makes_way = classic != nullptr && joins && classic->in(GroupState::kEmpty);
  if (is_other || (classic != nullptr && !makes_way)) {
    return effects.answer(std::move(answerer),
                          streams::HeartbeatReply(wrong_type(group_id, streams::kGroupType)));
  }
  streams::Records records;
  streams::HeartbeatReply reply = streams_.heartbeat(command, now, records);
  if (records.empty()) return effects.answer(std::move(answerer), std::move(reply));
  Write& write = effects.add_write();
  if (makes_way) {
    streams_requests_logger.info("[GroupId ", group_id,
                                 "] Converted the empty classic group to a streams group.");
    write.records.emplace_back(group_tombstone(group_id));
  }
  for (streams::Record& record : records) write.records.emplace_back(std::move(record));
  write.done = answer_after_write(std::move(answerer), std::move(reply));
}

MemberReply GroupShard::take_topology_description(const streams::DescriptionCommand& command) {
  const std::string& group_id = command.group_id;
  if (streams_.find(group_id) != nullptr) return streams_.take_description(command);
  auto refusal = describe_streams(group_id);
  return {refusal.error, std::move(refusal.error_message)};
}

void GroupShard::make_way(JoinCommand&& command, JoinAnswerer answerer, const streams::Group& group,
                          Effects& effects) {
  streams_requests_logger.info("[GroupId ", group.id(),
                               "] Converted the empty streams group to a classic group.");
  streams::Records tombstones;
  group.add_tombstones(tombstones);
  Write& write = effects.add_write();
  for (streams::Record& record : tombstones) write.records.emplace_back(std::move(record));
  write.done = [this, command = std::move(command), answerer = std::move(answerer)](
                   ErrorCode error, Instant then, Effects& more) mutable {
    if (error != ErrorCode::kNone) {
      return more.answer(std::move(answerer), JoinReply{.error = coordination::coordinator_error(error)});
    }
    classic_.join(std::move(command), std::move(answerer), then, more);
  };
}

}  // namespace barnabas::groups
