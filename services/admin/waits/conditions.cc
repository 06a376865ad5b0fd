#include "services/admin/waits/conditions.h"

#include <algorithm>
#include <set>

#include "common/strings/text.h"
#include "services/admin/cluster/groups.h"
#include "services/admin/cluster/offsets.h"
#include "services/admin/cluster/records.h"
#include "services/admin/cluster/topics.h"

namespace barnabas::services::waits {
namespace {

using cluster::OffsetSearch;

constexpr std::int64_t kPageBytes = 4 << 20;
// The position of a share group in a partition without records to deliver.
constexpr std::int64_t kAllDelivered = INT64_MAX;

// A group of any type.
struct Readers {
  std::string state;
  std::size_t members = 0;
  bool is_share = false;
  std::set<TopicPartition> assigned = {};
  std::set<std::string> topics = {};
};

Readers readers_of(const Group& group) {
  Readers readers{group.state, group.members.size(), group.type == "share"};
  for (const GroupMember& member : group.members) {
    for (const TopicPartition& partition : member.assignment) {
      readers.assigned.insert(partition);
      readers.topics.insert(partition.topic);
    }
  }
  return readers;
}

Readers readers_of(const StreamsGroupInfo& group) {
  Readers readers{group.state, group.members.size()};
  for (const StreamsSubtopology& subtopology : group.subtopologies) {
    readers.topics.insert(subtopology.read_topics.begin(), subtopology.read_topics.end());
    for (const StreamsMember& member : group.members) {
      const auto tasks = member.assignment.active.find(subtopology.subtopology_id);
      if (tasks == member.assignment.active.end()) continue;
      for (const std::string& topic : subtopology.read_topics)
        for (const std::int32_t number : tasks->second) readers.assigned.insert({topic, number});
    }
  }
  return readers;
}

Readers find_readers(Job& job) {
  const std::string& id = job.request.parameter("group_id");
  job.require(Operation::kDescribe, ResourceType::kGroup, id);
  for (const std::string& topic : job.request.query_values("topic"))
    job.require(Operation::kDescribe, ResourceType::kTopic, topic);
  if (job.failed()) return {};
  auto group = cluster::group(job.requester, id);
  if (group || group.error().kind != ClusterError::Kind::kNotFound)
    return readers_of(job.take(std::move(group)));
  if (const auto share = cluster::share_group(job.requester, id)) return readers_of(*share);
  if (const auto streams = cluster::streams_group(job.requester, id)) return readers_of(*streams);
  job.not_found(concat("Group ", id, " does not exist."));
  return {};
}

// The topics of the query or, without any, those of `own` that the user may see.
std::vector<Topic> wanted_topics(Job& job, const std::set<std::string>& own, Missing& missing) {
  std::vector<std::string> names = job.request.query_values("topic");
  const bool are_given = !names.empty();
  for (const std::string& name : own)
    if (!are_given && job.sees(ResourceType::kTopic, name)) names.push_back(name);
  if (names.empty()) {
    missing.emplace_back("The group has no partitions.");
    return {};
  }
  std::vector<Topic> topics = job.call(cluster::find_topics, names);
  for (const std::string& name : names)
    if (std::ranges::count(topics, name, &Topic::name) == 0)
      missing.push_back(concat("Topic ", name, " does not exist."));
  return topics;
}

std::int64_t number_in_query(Job& job, std::string_view name) {
  const auto number = parse_number<std::int64_t>(job.request.query_value(name).value_or("1"));
  if (!number || *number < 0) job.refuse(concat("'", name, "' must be a number from 0 on."));
  return number.value_or(0);
}

// False if only markers, aborted records and gaps follow `offset`.
bool has_record_from(Job& job, const TopicPartition& partition, std::int64_t offset) {
  RecordQuery query{.topic = partition.topic, .partition = partition.partition, .limit = 1, .max_bytes = 1};
  for (;;) {
    query.start = FromOffsets{{offset}};
    const RecordPage page = job.call(cluster::read_records, query);
    if (job.failed() || !page.records.empty()) return true;
    const PartitionOffsets& reached = page.partitions.front();
    if (reached.next_offset >= reached.latest_offset) return false;
    if (reached.next_offset <= offset) return true;
    offset = reached.next_offset;
  }
}

// Where the group continues.
cluster::Offsets positions_of(Job& job, Readers& readers) {
  const std::string& id = job.request.parameter("group_id");
  cluster::Offsets positions;
  if (readers.is_share) {
    for (const ShareOffset& one : job.call(cluster::share_group, id).offsets)
      if (one.start_offset) positions[one.partition] = one.lag == 0 ? kAllDelivered : *one.start_offset;
  } else {
    for (const GroupOffset& one : job.call(cluster::committed, id))
      positions[one.partition] = one.committed_offset;
  }
  for (const auto& [partition, offset] : positions) readers.topics.insert(partition.topic);
  return positions;
}

}  // namespace

Missing missing_assignments(Job& job, Progress&) {
  const std::int64_t members = number_in_query(job, "members");
  const Readers readers = find_readers(job);
  if (static_cast<std::int64_t>(readers.members) < members)
    return {concat("The group has ", readers.members, " of ", members, " members.")};
  if (readers.state != "Stable") return {concat("The group is in the state ", readers.state, ".")};
  Missing missing;
  for (const Topic& topic : wanted_topics(job, readers.topics, missing))
    for (const Partition& partition : topic.partitions)
      if (const TopicPartition name{topic.name, partition.index}; !readers.assigned.contains(name))
        missing.push_back(concat("No member has partition ", name, "."));
  return missing;
}

Missing missing_reads(Job& job, Progress&) {
  constexpr std::size_t kMaxReads = 10;  // that have found a record; the others are left to a later look
  Readers readers = find_readers(job);
  const cluster::Offsets positions = positions_of(job, readers);
  Missing missing;
  const std::vector<Topic> topics = wanted_topics(job, readers.topics, missing);
  if (const auto offline = cluster::first_offline(topics))
    return {concat("Partition ", *offline, " has no leader.")};
  if (job.failed()) return {};
  const auto ends_for = [&, leaders = cluster::leaders_of(topics)](cluster::Isolation isolation) {
    return job.take(OffsetSearch(job.requester, leaders, OffsetSearch::kLatest, isolation).get());
  };
  const cluster::Offsets ends = ends_for(cluster::Isolation::kUncommitted);
  for (const auto& [partition, stable] : ends_for(cluster::Isolation::kCommitted)) {
    const auto position = positions.find(partition);
    const std::int64_t end = ends.contains(partition) ? ends.at(partition) : stable;
    std::int64_t offset = position == positions.end() ? 0 : position->second;
    // An offset beyond the end says nothing about the records of this log, as in cluster::Backlog.
    if (offset > end && offset != kAllDelivered) offset = 0;
    if (offset >= end) continue;
    if (missing.size() == kMaxReads) {
      missing.emplace_back("Further partitions were not checked.");
      break;
    }
    if (offset < stable && has_record_from(job, partition, offset)) {
      missing.push_back(
          concat("Partition ", partition, " ends at offset ", end, ", but the group has ",
                 position == positions.end() ? "no offset there" : concat("offset ", position->second), "."));
    } else if (stable < end) {
      missing.push_back(concat("Partition ", partition, " has an open transaction at offset ", stable, "."));
    }
  }
  return missing;
}

Missing missing_records(Job& job, Progress& progress) {
  constexpr std::int64_t kPageRecords = 10'000;
  const std::int64_t count = number_in_query(job, "count");
  const std::string& topic = job.request.parameter("topic_name");
  job.require(Operation::kRead, ResourceType::kTopic, topic);
  if (job.failed()) return {};
  const auto page = cluster::read_records(job.requester, {.topic = topic,
                                                          .start = FromOffsets{progress.next_offsets},
                                                          .limit = kPageRecords,
                                                          .max_bytes = kPageBytes});
  if (!page && page.error().kind == ClusterError::Kind::kUnknownTopicOrPartition) {
    progress = {};
    return {concat("Topic ", topic, " does not exist.")};
  }
  if (!page) {
    job.fail(page.error());
    return {};
  }
  progress.records += std::ssize(page->records);
  progress.next_offsets.clear();
  for (const PartitionOffsets& partition : page->partitions) {
    progress.next_offsets.push_back(partition.next_offset);
    progress.has_more |= !page->records.empty() && partition.next_offset < partition.latest_offset;
  }
  if (progress.records >= count) return {};
  return {concat("Topic ", topic, " has ", progress.has_more ? "at least " : "", progress.records, " of ",
                 count, count == 1 ? " record." : " records.")};
}

}  // namespace barnabas::services::waits
