#include "coordinators/groups/share/tests/harness.h"

#include <algorithm>

#include "common/strings/text.h"

namespace barnabas::groups::share {

Harness::Harness(Settings with) : settings(with) {
  cluster->add("t", 6);
  protocol = make();
}

std::unique_ptr<Protocol> Harness::make() const {
  return std::make_unique<Protocol>(settings, [this] { return ClusterViewPtr(cluster); });
}

HeartbeatReply Harness::heartbeat(const HeartbeatCommand& command) {
  if (auto refused = refuse(command)) return *refused;
  Records records;
  HeartbeatOutcome outcome = protocol->heartbeat(command, now, records);
  append(std::move(records));
  if (!outcome.initialization.states.empty()) {
    ++initializations;
    asked.emplace_back(command.group_id, std::move(outcome.initialization));
    if (answers_at_once) answer_initialization();
  }
  return outcome.reply;
}

void Harness::answer_initialization(bool made) {
  const auto [group_id, initialization] = std::move(asked.front());
  asked.pop_front();
  TopicPartitions partitions;
  for (const InitialState& state : initialization.states) {
    partitions[state.topic_id].push_back(state.partition);
  }
  for (auto& [topic, numbers] : partitions) std::sort(numbers.begin(), numbers.end());
  Records records;
  protocol->states_made(group_id, made ? partitions : TopicPartitions(),
                        made ? TopicPartitions() : partitions, records);
  append(std::move(records));
}

std::string Harness::picture(const Protocol& protocol) {
  std::string out;
  const auto put = [&](const TopicPartitions& topics) {
    for (const auto& [topic, partitions] : topics) {
      for (const std::int32_t partition : partitions) out += concat(" ", topic.to_string(), "-", partition);
    }
  };
  for (const auto& [id, group] : protocol.groups()) {
    out += concat(id, " epoch ", group.epoch(), " hash ", group.metadata_hash(), " target ",
                  group.target_epoch(), " at ", group.target_timestamp_ms(), "\n");
    for (const auto& [member_id, member] : group.members()) {
      out += concat("  ", member_id, " ", member.epoch, "/", member.previous_epoch, " has");
      put(member.assigned);
      out += " target";
      put(group.target(member_id));
      out += "\n";
    }
    for (const auto& [topic, count] : group.subscriptions())
      out += concat("  ", topic, " ", count.by_name, "\n");
    if (!group.states()) continue;
    out += "  initializing";
    put(partitions_of(group.states()->initializing));
    out += " initialized";
    put(partitions_of(group.states()->initialized));
    out += concat(" deleting ", group.states()->deleting.size(), "\n");
  }
  return out;
}

HeartbeatCommand joining(const std::string& member_id, std::vector<std::string> topics) {
  auto command = command_of<HeartbeatCommand>(member_id);
  command.topics = std::move(topics);
  return command;
}

HeartbeatCommand staying(const std::string& member_id, std::int32_t epoch) {
  return command_of<HeartbeatCommand>(member_id, epoch);
}

HeartbeatCommand leaving(const std::string& member_id) {
  return staying(member_id, kLeaveEpoch);
}

HeartbeatReply TestMember::beat() {
  HeartbeatCommand command = joining(id_, topics);
  command.member_epoch = epoch_;
  if (epoch_ > 0 && topics == said_) command.topics.reset();
  const HeartbeatReply reply = harness_.heartbeat(command);
  if (must_rejoin(reply.error)) {
    epoch_ = 0;
    has_.clear();
    return reply;
  }
  if (reply.error != ErrorCode::kNone) return reply;
  said_ = topics;
  epoch_ = reply.member_epoch;
  if (reply.assignment) has_ = *reply.assignment;
  return reply;
}

void TestMember::leave() {
  harness_.heartbeat(leaving(id_));
  epoch_ = 0;
  has_.clear();
}

}  // namespace barnabas::groups::share
