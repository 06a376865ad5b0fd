// Replay of records, and descriptions of groups.
#include "common/logging.h"
#include "coordinators/groups/heartbeats/descriptions.h"
#include "coordinators/groups/streams/protocol.h"

namespace barnabas::groups::streams {
namespace {

const Logger streams_queries_logger("broker.groups.streams.Protocol");

std::vector<InternalTopic> values_of(const std::map<std::string, InternalTopic>& topics) {
  std::vector<InternalTopic> out;
  for (const auto& [name, topic] : topics) out.push_back(topic);
  return out;
}

std::vector<InternalTopic> as_told(const std::vector<TopologyValue::TopicInfo>& topics) {
  std::map<std::string, InternalTopic> out;
  for (const auto& topic : topics) {
    InternalTopic& added = out[topic.name];
    added.name = topic.name;
    added.partitions = topic.partitions;
    added.replication_factor = topic.replication_factor;
    for (const auto& config : topic.topic_configs) added.configs[config.key] = config.value;
  }
  return values_of(out);
}

std::vector<std::string> sorted(const std::vector<std::string>& names) {
  const std::set<std::string> ordered(names.begin(), names.end());
  return {ordered.begin(), ordered.end()};
}

DescribedSubtopology described(const std::string& id, const Subtopology& subtopology) {
  return {id, sorted(subtopology.source_topics), sorted(subtopology.repartition_sink_topics),
          as_told(subtopology.state_changelog_topics), as_told(subtopology.repartition_source_topics)};
}

DescribedSubtopology described(const std::string& id, const ConfiguredSubtopology& subtopology) {
  return {id,
          {subtopology.source_topics.begin(), subtopology.source_topics.end()},
          {subtopology.repartition_sink_topics.begin(), subtopology.repartition_sink_topics.end()},
          values_of(subtopology.changelogs),
          values_of(subtopology.repartition_sources)};
}

}  // namespace

void Protocol::replay(const Record& record) {
  Group* group = group_for<EpochRecord>(record);
  if (group == nullptr) return;
  std::visit([&](const auto& one) { group->replay(one); }, record);
  if (!is_tombstone(record)) return;
  if (const auto* member = std::get_if<MemberRecord>(&record))
    forget_offsets(group->id(), member->key.member_id);
  if (!group->members().empty()) return;
  const auto soft = soft_.find(group->id());
  if (soft == soft_.end() || !soft->second.shut_down_by) return;
  streams_queries_logger.info("[GroupId ", group->id(),
                              "] Clearing shutdown requested for the streams application.");
  soft->second.shut_down_by.reset();
}

// Does nothing while the member is in the group.
void Protocol::forget_offsets(const std::string& group_id, const std::string& member_id) {
  const Group* group = find(group_id);
  const auto soft = soft_.find(group_id);
  if (group == nullptr || soft == soft_.end() || group->find(member_id) != nullptr) return;
  soft->second.reported.erase(member_id);
}

std::uint64_t Protocol::hash_of(const Topology& topology, const consumer::ClusterView& cluster) {
  consumer::Subscriptions topics;
  for (const std::string& topic : topology.required_topics()) topics[topic].by_name = 1;
  return hashes_.of(topics, cluster);
}

Description Protocol::describe(const Group& group) const {
  auto out = describe_group<Description>(group);
  const auto soft = soft_.find(group.id());
  const auto configured = soft == soft_.end() ? nullptr : soft->second.topology;
  if (configured != nullptr && configured->is_ready()) {
    out.topology_epoch = configured->epoch;
    for (const auto& [id, subtopology] : *configured->subtopologies) {
      out.subtopologies.push_back(described(id, subtopology));
    }
  } else if (group.topology() != nullptr) {
    out.topology_epoch = group.topology()->epoch();
    for (const auto& [id, subtopology] : group.topology()->subtopologies()) {
      out.subtopologies.push_back(described(id, subtopology));
    }
  }
  for (const auto& [id, member] : group.members()) out.members.push_back({member, group.target(id), {}});
  if (soft == soft_.end()) return out;
  for (DescribedMember& one : out.members) {
    const auto reported = soft->second.reported.find(one.member.id);
    if (reported != soft->second.reported.end()) one.reported = reported->second;
  }
  if (out.topology_epoch) out.topology_description = soft->second.description.of(*out.topology_epoch);
  return out;
}

}  // namespace barnabas::groups::streams
