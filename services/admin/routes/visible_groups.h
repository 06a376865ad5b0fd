// Groups without the topics that the user may not describe. Include only in .cc files.
#pragma once

#include "services/admin/cluster/cluster.h"
#include "services/admin/cluster/groups.h"
#include "services/admin/job.h"

namespace barnabas::services {

inline void hide_topics(const Job& job, Group& group) {
  for (GroupMember& member : group.members)
    std::erase_if(member.assignment,
                  [&](const TopicPartition& one) { return !job.sees(ResourceType::kTopic, one.topic); });
}

template <class Offset>
void hide_topics(const Job& job, std::vector<Offset>& offsets) {
  std::erase_if(offsets,
                [&](const Offset& one) { return !job.sees(ResourceType::kTopic, one.partition.topic); });
}

inline void hide_topics(const Job& job, ShareGroup& group) {
  hide_topics(job, static_cast<Group&>(group));
  hide_topics(job, group.offsets);
}

inline void hide_topics(const Job& job, StreamsGroupInfo& group) {
  const auto is_hidden = [&](const std::string& name) { return !job.sees(ResourceType::kTopic, name); };
  for (StreamsSubtopology& part : group.subtopologies) {
    std::erase_if(part.source_topics, is_hidden);
    std::erase_if(part.read_topics, is_hidden);
  }
}

// What `find` returns for the group in the path.
template <class T>
T of_group_in_path(Job& job, Outcome<T> (*find)(Requester&, const std::string&)) {
  T found = job.call(find, std::string(kDescribeGroup.resource(job.request)));
  hide_topics(job, found);
  return found;
}

// As ListGroups: who may describe the cluster sees all groups.
template <class T>
std::vector<T> listed_groups(Job& job, Outcome<std::vector<T>> (*list)(Requester&)) {
  // A proxy shows the groups that its own user may see; a node must find all.
  if (job.service.authorizer() != nullptr) job.call(cluster::check_rights);
  std::vector<T> groups = job.call(list);
  if (!job.sees(ResourceType::kCluster, kClusterResource))
    std::erase_if(groups, [&](const T& group) { return !job.sees(ResourceType::kGroup, group.group_id); });
  for (T& group : groups) hide_topics(job, group);
  return groups;
}

}  // namespace barnabas::services
