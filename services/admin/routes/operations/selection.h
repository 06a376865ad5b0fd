// The partitions and brokers that a request refers to.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "services/admin/cluster/offsets.h"
#include "services/admin/cluster/topics.h"
#include "services/admin/job.h"

namespace barnabas::services::operations {

// Partitions by topic. A topic without partitions stands for all of them, no topic for all topics.
using Selection = std::map<std::string, std::set<std::int32_t>>;
using Partitions = std::map<TopicPartition, Partition>;

// The field `topics` of the body. Empty only if the field is absent, or the job has failed.
Selection selection_in_body(Job& job);
// The topic of the path, with the query parameters `partition`.
Selection selection_in_path(Job& job);
// The topics that the user may describe, sorted by name.
std::vector<Topic> visible_topics(Job& job, cluster::Reassignments reassignments);
// Fails if a selected topic or partition does not exist.
Partitions find_partitions(Job& job, const Selection& selection,
                           cluster::Reassignments reassignments = cluster::Reassignments::kOmitted);
inline constexpr QueryParameter kTopicId{
    "topic_id", "string", "Refuses with 409 if the topic was created again, and so has another id."};
void require_topic_id(Job& job);
// Fails if a partition has no leader.
cluster::Leaders find_leaders(Job& job, const Partitions& partitions);
// The partitions of each broker, sorted.
std::map<std::int32_t, std::vector<TopicPartition>> by_broker(const cluster::Leaders& leaders);
// The brokers that are not fenced.
std::set<std::int32_t> active_brokers(Job& job);

// A list of partition numbers or broker ids in a body. Fails if it is empty.
std::vector<std::int32_t> ids_in(JsonFields& fields, std::string_view name);
// The fields `topic_name` and `partition_id`.
Json partition_fields(const TopicPartition& partition);

}  // namespace barnabas::services::operations
