// Endpoints for interactive queries, and the partitions that each of them serves.
#include <algorithm>
#include <utility>

#include "coordinators/groups/streams/protocol.h"

namespace barnabas::groups::streams {
namespace {

// Leaves out tasks without a partition: a topic may have fewer partitions than the subtopology has tasks.
EndpointTopic partitions_of(const std::string& topic, std::int32_t count,
                            const std::set<std::int32_t>& tasks) {
  EndpointTopic out{topic, {}};
  std::copy_if(tasks.begin(), tasks.end(), std::back_inserter(out.partitions),
               [count](std::int32_t number) { return number < count; });
  return out;
}

std::vector<EndpointTopic> topics_of(const TaskSet& tasks, const ConfiguredTopology& topology,
                                     const consumer::ClusterView& cluster) {
  std::vector<EndpointTopic> out;
  if (!topology.subtopologies) return out;
  for (const auto& [id, numbers] : tasks) {
    const auto found = topology.subtopologies->find(id);
    if (found == topology.subtopologies->end()) continue;
    std::set<std::string> topics = found->second.source_topics;
    for (const auto& [name, topic] : found->second.repartition_sources) topics.insert(name);
    for (const std::string& topic : topics) {
      const auto known = cluster.topic(topic);
      EndpointTopic served = partitions_of(topic, known ? known->partitions : 0, numbers);
      if (!served.partitions.empty()) out.push_back(std::move(served));
    }
  }
  return out;
}

}  // namespace

std::vector<EndpointPartitions> Protocol::endpoints_of(const Group& group, const Member& updated,
                                                       std::string_view former_id,
                                                       const ConfiguredTopology& topology,
                                                       const consumer::ClusterView& cluster) {
  std::vector<EndpointPartitions> out;
  const auto add = [&](const Member& member) {
    if (!member.endpoint) return;
    out.push_back({*member.endpoint, topics_of(numbers_of(member.assigned.active), topology, cluster),
                   topics_of(member.assigned.standby, topology, cluster)});
  };
  for (const auto& [id, member] : group.members()) {
    if (id != former_id) add(member);
  }
  add(updated);
  return out;
}

}  // namespace barnabas::groups::streams
