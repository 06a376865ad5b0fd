#include "coordinators/groups/consumer/tests/harness.h"

#include "common/strings/text.h"

namespace barnabas::groups::consumer {

Harness::Harness(Settings with, std::uint64_t seed) : random(seeded_random(seed)), settings(std::move(with)) {
  cluster->add("t", 6);
  protocol = make();
}

std::unique_ptr<Protocol> Harness::make() const {
  return std::make_unique<Protocol>(settings, [this] { return ClusterViewPtr(cluster); }, *random);
}

HeartbeatReply Harness::heartbeat(const HeartbeatCommand& command) {
  if (is_partial_join(command)) return protocol->answer_partial_join(command);
  if (auto refused = refuse(command, settings)) return *refused;
  Records records;
  HeartbeatCommand checked = command;
  if (command.regex) checked.regex_error = regex_error(*command.regex);
  const auto steady = protocol->steady(checked, now);
  HeartbeatReply reply = steady ? *steady : protocol->heartbeat(checked, now, records);
  append(std::move(records));
  advance(0);  // resolves regular expressions
  return reply;
}

void Harness::run(const TimerEvent& event) {
  if (event.timer != Timer::kRegexes) return HeartbeatHarness::run(event);
  if (!resolves) return;
  const auto expressions = protocol->expressions(event.group_id);
  Records records;
  protocol->resolve(*expressions, *matching_topics(*expressions, false), now, records);
  append(std::move(records));
}

std::string Harness::picture(const Protocol& protocol) {
  std::string out;
  const auto put = [&](const Assigned& assigned) {
    for (const auto& [topic, partitions] : assigned) {
      for (const auto& [partition, since] : partitions) {
        out += concat(" ", topic.to_string(), "-", partition, "@", since);
      }
    }
  };
  for (const auto& [id, group] : protocol.groups()) {
    out += concat(id, " epoch ", group.epoch(), " hash ", group.metadata_hash(), " target ",
                  group.target_epoch(), " at ", group.target_timestamp_ms(), "\n");
    for (const auto& [member_id, member] : group.members()) {
      out += concat("  ", member_id, " ", member.epoch, "/", member.previous_epoch, " state ",
                    static_cast<int>(member.state), " has");
      put(member.assigned);
      out += " gives back";
      put(member.pending_revocation);
      out += " target";
      for (const auto& [topic, partitions] : group.target(member_id)) {
        for (const std::int32_t partition : partitions) out += concat(" ", topic.to_string(), "-", partition);
      }
      out += "\n";
    }
    for (const auto& [topic, count] : group.subscriptions()) {
      out += concat("  ", topic, " ", count.by_name, " ", count.by_regex, "\n");
    }
  }
  return out;
}

HeartbeatCommand joining(const std::string& member_id, std::vector<std::string> topics) {
  HeartbeatCommand command = staying(member_id, kJoinEpoch);
  command.rebalance_timeout_ms = 60'000;
  command.topics = std::move(topics);
  command.owned.emplace(TopicPartitions());
  return command;
}

HeartbeatCommand staying(const std::string& member_id, std::int32_t epoch) {
  auto command = command_of<HeartbeatCommand>(member_id, epoch);
  command.needs_member_id = true;
  return command;
}

HeartbeatCommand joining_by_regex(const std::string& member_id, const std::string& regex) {
  HeartbeatCommand command = joining(member_id);
  command.topics.reset();
  command.regex = regex;
  return command;
}

HeartbeatReply TestMember::beat() {
  HeartbeatCommand command = join_;
  command.member_epoch = epoch_;
  if (epoch_ > 0) {
    command.rebalance_timeout_ms = -1;
    command.instance_id = join_.instance_id;
    if (join_.topics == said_.topics) command.topics.reset();
    if (join_.regex == said_.regex) command.regex.reset();
    command.owned.reset();
    if (report_) command.owned = owned_;
  }
  const HeartbeatReply reply = harness_.heartbeat(command);
  if (must_rejoin(reply.error)) {
    epoch_ = 0;
    owned_.clear();
    return reply;
  }
  if (reply.error != ErrorCode::kNone) return reply;
  said_ = join_;
  epoch_ = reply.member_epoch;
  report_ = false;
  if (reply.assignment && !lazy) {
    report_ = owned_ != *reply.assignment;
    owned_ = *reply.assignment;
  }
  return reply;
}

void TestMember::leave(std::int32_t epoch) {
  HeartbeatCommand command = join_;
  command.member_epoch = epoch;
  harness_.heartbeat(command);
  epoch_ = 0;
  owned_.clear();
  report_ = true;
}

}  // namespace barnabas::groups::consumer
