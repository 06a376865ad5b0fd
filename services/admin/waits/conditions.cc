#include "services/admin/waits/conditions.h"

#include <algorithm>
#include <set>

#include "common/strings/text.h"
#include "services/admin/cluster/cluster.h"
#include "services/admin/cluster/coordinators.h"
#include "services/admin/cluster/groups.h"
#include "services/admin/cluster/offsets.h"
#include "services/admin/cluster/records.h"
#include "services/admin/cluster/topics.h"
#include "services/admin/routes/record_question.h"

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
  cluster::Offsets positions = {};  // where the group continues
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

// The message names no topic, because the user may not know it.
void require_all_seen(Job& job, const std::set<std::string>& topics) {
  const auto is_seen = [&job](const std::string& topic) { return job.sees(ResourceType::kTopic, topic); };
  if (!std::ranges::all_of(topics, is_seen))
    job.fail({ClusterError::Kind::kUnauthorized, "This wait needs Describe on all topics of the group."});
}

// The topics of the query or, without any, those of `own`.
std::vector<Topic> wanted_topics(Job& job, const std::set<std::string>& own, Missing& missing) {
  std::vector<std::string> names = job.request.query_values("topic");
  if (names.empty()) {
    require_all_seen(job, own);
    names.assign(own.begin(), own.end());
  }
  if (job.failed()) return {};
  if (names.empty()) {
    missing.emplace_back("The group has no partitions that you may see.");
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

void add_positions(Job& job, const std::string& id, Readers& readers) {
  cluster::Offsets& positions = readers.positions;
  if (readers.is_share) {
    for (const ShareOffset& one : job.call(cluster::share_group, id).offsets)
      if (one.start_offset) positions[one.partition] = one.lag == 0 ? kAllDelivered : *one.start_offset;
  } else {
    for (const GroupOffset& one : job.call(cluster::committed, id))
      positions[one.partition] = one.committed_offset;
  }
  for (const auto& [partition, offset] : positions) readers.topics.insert(partition.topic);
}

struct LogEnds {
  cluster::Offsets stable, written;  // for read_committed and for read_uncommitted
};

// Fails the job, with an error that may pass, if a partition has no leader.
LogEnds log_ends_of(Job& job, const std::vector<Topic>& topics) {
  if (const auto offline = cluster::first_offline(topics))
    job.fail({ClusterError::Kind::kRetriable, concat("Partition ", *offline, " has no leader.")});
  if (job.failed()) return {};
  const auto ends_for = [&, leaders = cluster::leaders_of(topics)](cluster::Isolation isolation) {
    return job.take(OffsetSearch(job.requester, leaders, OffsetSearch::kLatest, isolation).get());
  };
  LogEnds ends;
  ends.written = ends_for(cluster::Isolation::kUncommitted);
  ends.stable = ends_for(cluster::Isolation::kCommitted);
  // A transaction may have ended between the two requests.
  for (const auto& [partition, stable] : ends.stable)
    ends.written[partition] = std::max(ends.written[partition], stable);
  return ends;
}

std::string open_transaction(const TopicPartition& partition, std::int64_t offset) {
  return concat("Partition ", partition, " has an open transaction at offset ", offset, ".");
}

// Adds the partitions of the readers' topics that they have not finished. `who` names them in a sentence.
void add_unread(Job& job, const Readers& readers, std::string_view who, const LogEnds& ends,
                Missing& missing) {
  constexpr std::size_t kMaxReads = 10;  // that have found a record; the others are left to a later look
  for (const auto& [partition, stable] : ends.stable) {
    if (!readers.topics.contains(partition.topic)) continue;
    const auto position = readers.positions.find(partition);
    const bool has_position = position != readers.positions.end();
    const std::int64_t end = ends.written.at(partition);
    std::int64_t offset = has_position ? position->second : 0;
    // An offset beyond the end says nothing about the records of this log, as in cluster::Backlog.
    if (offset > end && offset != kAllDelivered) offset = 0;
    if (offset >= end) continue;
    if (missing.size() == kMaxReads) missing.emplace_back("Further partitions were not checked.");
    if (missing.size() > kMaxReads) return;
    if (offset < stable && has_record_from(job, partition, offset)) {
      missing.push_back(concat("Partition ", partition, " ends at offset ", end, ", but ", who, " has ",
                               has_position ? concat("offset ", position->second) : "no offset there", "."));
    } else if (stable < end) {
      missing.push_back(open_transaction(partition, stable));
    }
  }
}

// Describe on the cluster lists all groups, but the descriptions leave out those that the user may not see.
void add_undescribed(Job& job, const std::set<std::string>& known, Missing& missing) {
  for (const auto& [type, by_coordinator] : job.call(cluster::list_groups))
    for (const auto& [coordinator, ids] : by_coordinator)
      for (const std::string& id : ids)
        if (!known.contains(id))
          missing.push_back(concat("Group ", id, " is new, or you may not describe it or its topics."));
}

// The groups that read records, with their positions, except those that the query leaves out.
std::map<std::string, Readers> all_readers(Job& job, Missing& missing) {
  // A proxy shows the groups that its own user may see. A node and a command must find all.
  const bool is_command = job.service.node == nullptr && !job.service.clusters;
  if (job.service.authorizer() != nullptr) job.call(cluster::check_rights);
  if (is_command) {
    auto allowed = cluster::check_rights(job.requester);
    if (!allowed && allowed.error().kind == ClusterError::Kind::kUnauthorized)
      allowed.error().message =
          "The wait for all groups needs Describe on the cluster. Name a group instead.";
    if (!allowed) job.fail(allowed.error());
  }
  std::map<std::string, Readers> all;
  const auto add = [&all](const Group& group) {
    Readers& readers = all[group.group_id] = readers_of(group);
    // A retry topic may be created with its first record, and is assigned only later.
    for (const GroupMember& member : group.members)
      readers.topics.insert(member.topics.begin(), member.topics.end());
  };
  const std::vector<std::string> excepted = job.request.query_values("except");
  std::set<std::string> known(excepted.begin(), excepted.end());
  for (const Group& group : job.call(cluster::groups)) {
    known.insert(group.group_id);
    if (group.protocol_type.empty() || group.protocol_type == "consumer") add(group);
  }
  for (const ShareGroup& group : job.call(cluster::share_groups)) add(group);
  for (const StreamsGroupInfo& group : job.call(cluster::streams_groups))
    all[group.group_id] = readers_of(group);
  for (const auto& [id, readers] : all) known.insert(id);
  if (is_command) add_undescribed(job, known, missing);
  for (const std::string& id : excepted) all.erase(id);
  for (auto& [id, readers] : all) {
    add_positions(job, id, readers);
    if (!job.sees(ResourceType::kGroup, id))
      job.fail({ClusterError::Kind::kUnauthorized, "This wait needs Describe on all groups."});
    require_all_seen(job, readers.topics);
  }
  return all;
}

// Reads all positions before all ends. Both only rise, so if no position is below its end, there was an
// instant at which no group had anything to read. `read_ends` gets the ends of the groups' topics.
Missing unread_by_any(Job& job, cluster::Offsets& read_ends) {
  Missing missing;
  std::map<std::string, Readers> all = all_readers(job, missing);
  if (!missing.empty()) return missing;
  // A classic group is also in this state between the first two requests of its first member.
  const auto is_unused = [](const auto& one) { return one.second.members == 0 && one.second.topics.empty(); };
  for (const std::string& id : job.request.query_values("group")) {
    if (std::ranges::count(job.request.query_values("except"), id) > 0)
      job.refuse(concat("Group ", id, " cannot be both awaited and left out."));
    else if (!all.contains(id))
      missing.push_back(concat("Group ", id, " does not exist."));
    else if (is_unused(*all.find(id)))
      missing.push_back(concat("Group ", id, " has no members, and no offsets that you may see."));
  }
  const bool has_unused = std::erase_if(all, is_unused) > 0;
  if (all.empty() && missing.empty())
    missing.emplace_back(has_unused ? "There is no group with members, or with offsets that you may see."
                                    : "There is no group.");
  std::set<std::string> read;
  for (const auto& [id, readers] : all) {
    read.insert(readers.topics.begin(), readers.topics.end());
    if (readers.members > 0 && readers.state != "Stable")
      missing.push_back(concat("Group ", id, " is in the state ", readers.state, "."));
  }
  std::vector<Topic> topics =
      job.call(cluster::describe_topics, std::nullopt, cluster::Reassignments::kOmitted);
  // The list leaves out the topics that a command's user may not describe. Asking by name is refused instead.
  std::set<std::string> unlisted = read;
  for (const Topic& topic : topics) unlisted.erase(topic.name);
  if (!unlisted.empty())
    for (Topic& topic : job.call(cluster::find_topics, std::vector(unlisted.begin(), unlisted.end())))
      topics.push_back(std::move(topic));
  std::erase_if(topics, [&](const Topic& topic) {
    return !read.contains(topic.name) && (std::ranges::count(cluster::kInternalTopics, topic.name) > 0 ||
                                          !job.sees(ResourceType::kTopic, topic.name));
  });
  const LogEnds ends = log_ends_of(job, topics);
  for (const auto& [id, readers] : all)
    add_unread(job, readers, concat("group ", id, readers.members > 0 ? "" : ", which has no members,"), ends,
               missing);
  for (const auto& [partition, stable] : ends.stable) {
    const std::int64_t end = ends.written.at(partition);
    if (read.contains(partition.topic))
      read_ends[partition] = end;
    else if (stable < end)  // the marker of a pipeline's output can be later than that of its offsets
      missing.push_back(open_transaction(partition, stable));
  }
  return missing;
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

Missing missing_reads(Job& job, Progress& progress) {
  Readers readers = find_readers(job);
  add_positions(job, job.request.parameter("group_id"), readers);
  Missing missing;
  const std::vector<Topic> topics = wanted_topics(job, readers.topics, missing);
  progress.topics.clear();
  for (const Topic& topic : topics) progress.topics.insert(topic.name);
  readers.topics = progress.topics;
  add_unread(job, readers, "the group", log_ends_of(job, topics), missing);
  // A rebalance may give the group further topics.
  if (missing.empty() && readers.members > 0 && readers.state != "Stable" &&
      !job.request.query_value("topic"))
    missing.push_back(concat("The group is in the state ", readers.state, "."));
  return missing;
}

Missing missing_reads_of_all(Job& job, Progress& progress) {
  const auto given = job.request.query_value("quiet_ms");
  const std::chrono::milliseconds quiet(given ? parse_number<std::int64_t>(*given).value_or(-1)
                                              : kUsualQuietMs);
  if (quiet.count() < 0 || quiet.count() > kMaxQuietMs)
    job.bad_request(concat("'quiet_ms' must be from 0 to ", kMaxQuietMs, "."));
  const Time began = std::chrono::steady_clock::now();
  cluster::Offsets ends;
  Missing missing = unread_by_any(job, ends);
  progress.topics.clear();
  for (const auto& [partition, end] : ends) progress.topics.insert(partition.topic);
  const auto since = std::exchange(progress.quiet_since, std::nullopt);
  if (job.failed() || !missing.empty()) return missing;
  const bool has_stayed = since && ends == progress.ends;
  if (quiet.count() == 0 || (has_stayed && began - *since >= quiet)) return {};
  progress.quiet_since = has_stayed ? *since : std::chrono::steady_clock::now();
  progress.ends = std::move(ends);
  return {concat("The groups have caught up, but their topics were not quiet for ", quiet.count(), " ms.")};
}

Missing missing_records(Job& job, Progress& progress) {
  const std::int64_t count = number_in_query(job, "count");
  const std::string& topic = job.request.parameter("topic_name");
  job.require(Operation::kRead, ResourceType::kTopic, topic);
  RecordQuestion question = read_record_question(job.request);
  if (!question.error.empty()) job.bad_request(question.error);
  if (job.failed()) return {};
  RecordQuery& query = question.query;
  query.start = FromOffsets{progress.next_offsets};
  query.limit = kMaxPageRecords;
  query.max_bytes = kPageBytes;
  question.search.order = RecordSearch::Order::kOldest;  // continues in all partitions
  if (question.search.matches) query.search = question.search;
  const auto page = read_decoded(job, query);
  if (!page && page.error().kind == ClusterError::Kind::kUnknownTopicOrPartition) {
    progress = {};
    return {concat("Topic ", topic, " does not exist.")};
  }
  if (!page) {
    job.fail(page.error());
    return {};
  }
  // A record that cannot be decoded does not end the wait, because other records may still match.
  question.allows_incomplete |= !page->lacks_registry;
  if (auto error = job.take(take_filter_error(question, *page))) progress.filter_error = std::move(*error);
  if (job.failed()) return {};
  progress.records += std::ssize(page->records);
  const std::vector<std::int64_t> before = std::exchange(progress.next_offsets, {});
  for (const PartitionOffsets& partition : page->partitions) {
    progress.next_offsets.push_back(partition.next_offset);
    progress.has_more |= partition.next_offset < partition.latest_offset;
  }
  progress.has_more &= progress.next_offsets != before;
  if (progress.records >= count) return {};
  return {concat("Topic ", topic, " has ", progress.has_more ? "at least " : "", progress.records, " of ",
                 count, query.search ? " matching" : "", count == 1 ? " record." : " records.",
                 progress.filter_error.empty() ? "" : " The filter cannot decode a record. ",
                 progress.filter_error)};
}

}  // namespace barnabas::services::waits
