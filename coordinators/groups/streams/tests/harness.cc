#include "coordinators/groups/streams/tests/harness.h"

#include "common/strings/text.h"

namespace barnabas::groups::streams {

Harness::Harness(Settings with) : settings(with) {
  cluster->add("t", 4);
  protocol = make();
}

std::unique_ptr<Protocol> Harness::make() const {
  return std::make_unique<Protocol>(settings, [this] { return consumer::ClusterViewPtr(cluster); });
}

HeartbeatReply Harness::heartbeat(const HeartbeatCommand& command) {
  if (auto refused = refuse(command)) return *refused;
  Records records;
  HeartbeatReply reply = protocol->heartbeat(command, now, records);
  missing_ = reply.missing_topics;
  append(std::move(records));
  return reply;
}

void Harness::create_missing() {
  for (const InternalTopic& topic : missing_) cluster->add(topic.name, topic.partitions);
}

std::vector<std::size_t> Harness::last_types() const {
  std::vector<std::size_t> out;
  for (const Record& record : last()) out.push_back(record.index());
  return out;
}

std::string Harness::picture(const Protocol& protocol) {
  const auto text = [](const AssignedTasks& tasks) {
    std::string out;
    for (const auto& [subtopology, numbers] : tasks.active) {
      for (const auto& [number, since] : numbers) out += concat(" ", subtopology, "_", number, "@", since);
    }
    return concat(out, " standby ", to_text(tasks.standby), " warmup ", to_text(tasks.warmup));
  };
  std::string out;
  for (const auto& [id, group] : protocol.groups()) {
    out += concat(id, " epoch ", group.epoch(), " hash ", group.metadata_hash(), " topology ",
                  group.topology() == nullptr ? -1 : group.topology()->epoch(), " validated ",
                  group.validated_topology_epoch(), " target ", group.target_epoch(), " at ",
                  group.target_timestamp_ms(), "\n");
    for (const auto& [member_id, member] : group.members()) {
      const Tasks& target = group.target(member_id);
      out += concat("  ", member_id, " of ", member.process_id, " ", member.epoch, "/", member.previous_epoch,
                    " state ", static_cast<int>(member.state), " has", text(member.assigned), " gives back",
                    text(member.pending_revocation), " target ", to_text(target.active), " ",
                    to_text(target.standby), "\n");
    }
  }
  return out;
}

TopologyValue::TopicInfo topic_info(const std::string& name, std::int32_t partitions) {
  TopologyValue::TopicInfo topic;
  topic.name = name;
  topic.partitions = partitions;
  return topic;
}

TopologyValue word_count(const std::string& source) {
  TopologyValue value;
  auto& first = value.subtopologies.emplace_back();
  first.subtopology_id = "0";
  first.source_topics = {source};
  first.repartition_sink_topics = {"repartition"};
  auto& second = value.subtopologies.emplace_back();
  second.subtopology_id = "1";
  second.repartition_source_topics = {topic_info("repartition")};
  second.state_changelog_topics = {topic_info("changelog")};
  return value;
}

TopologyValue one_step(const std::string& source, bool stateful) {
  TopologyValue value;
  auto& only = value.subtopologies.emplace_back();
  only.subtopology_id = "0";
  only.source_topics = {source};
  if (stateful) only.state_changelog_topics = {topic_info("changelog")};
  return value;
}

HeartbeatCommand joining(const std::string& member_id, const TopologyValue& topology,
                         const std::string& process_id) {
  HeartbeatCommand command = staying(member_id, kJoinEpoch);
  command.rebalance_timeout_ms = 60'000;
  command.topology = topology;
  command.active = TaskSet();
  command.standby = TaskSet();
  command.warmup = TaskSet();
  command.process_id = process_id.empty() ? concat("process-", member_id) : process_id;
  command.client_tags = std::map<std::string, std::string>();
  return command;
}

HeartbeatCommand staying(const std::string& member_id, std::int32_t epoch) {
  return command_of<HeartbeatCommand>(member_id, epoch);
}

HeartbeatReply TestMember::beat() {
  obey();
  HeartbeatCommand command = join_;
  command.member_epoch = epoch_;
  if (epoch_ > 0) {
    command = staying(join_.member_id, epoch_);
    command.endpoint_epoch = endpoint_epoch_;
    if (report_) {
      command.active = owned_.active;
      command.standby = owned_.standby;
      command.warmup = owned_.warmup;
    }
  }
  const HeartbeatReply reply = harness_.heartbeat(command);
  if (must_rejoin(reply.error)) {
    epoch_ = 0;
    owned_ = Tasks();
    must_obey_ = false;
    return reply;
  }
  if (reply.error != ErrorCode::kNone) return reply;
  epoch_ = reply.member_epoch;
  endpoint_epoch_ = reply.endpoint_epoch;
  report_ = false;
  if (reply.assignment) {
    told_ = *reply.assignment;
    must_obey_ = true;
  }
  obey();
  return reply;
}

void TestMember::obey() {
  if (lazy || !must_obey_) return;
  owned_ = told_;
  must_obey_ = false;
  report_ = true;
}

void TestMember::leave() {
  harness_.heartbeat(staying(join_.member_id, kLeaveEpoch));
  epoch_ = 0;
  owned_ = Tasks();
  must_obey_ = false;
}

}  // namespace barnabas::groups::streams
