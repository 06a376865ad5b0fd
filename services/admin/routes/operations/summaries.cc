// Topics and groups with all that a page shows of them, in one response; and their history.
#include "services/admin/routes/operations/summaries.h"

#include <algorithm>
#include <cmath>

#include "client/admin/replicas.h"
#include "common/clock.h"
#include "common/monitoring/metrics.h"
#include "common/strings/text.h"
#include "services/admin/cluster/backlogs.h"
#include "services/admin/cluster/sampling/watch.h"
#include "services/admin/list.h"
#include "services/admin/routes/operations/selection.h"
#include "services/admin/routes/operations/transactions.h"
#include "services/admin/row.h"
#include "services/admin/time_text.h"
#include "services/metrics_response.h"

namespace barnabas::services::operations {
namespace {

using cluster::Ages;
using cluster::Backlog;
using cluster::GroupBacklog;
using cluster::GroupPosition;
using cluster::GroupState;
using cluster::GroupStates;
using Count = std::optional<std::int64_t>;

// A summary shows what is known in time, so that a broker that hangs does not hide the names.
constexpr std::chrono::seconds kDetailTimeout(3);
// For the fetches that find the ages of unread records.
constexpr std::chrono::milliseconds kListTimeout(500), kGroupTimeout(2000), kMetricsTimeout(5000);
constexpr std::size_t kRebalancesShown = 50;

Count count_in(const cluster::Offsets& counts, const TopicPartition& partition) {
  const auto found = counts.find(partition);
  return found == counts.end() ? std::nullopt : Count(found->second);
}

Count sum_of(Count left, Count right) {
  return left && right ? Count(*left + *right) : std::nullopt;
}

// What the leaders know of their partitions. Those of a leader that fails are missing.
struct PartitionDetails {
  cluster::Offsets starts, stable_ends, ends, bytes;
};

PartitionDetails partition_details(Job& job, const std::vector<Topic>& topics) {
  using cluster::Isolation;
  using Search = cluster::OffsetSearch;
  PartitionDetails details;
  if (job.failed()) return details;
  std::map<std::int32_t, cluster::Leaders> led;
  std::map<std::int32_t, std::set<TopicPartition>> held;
  for (const auto& [name, leader] : cluster::leaders_of(topics)) {
    led[leader].emplace(name, leader);
    held[leader].insert(name);
  }
  Requester brief = job.requester.within(kDetailTimeout);
  std::vector<std::pair<cluster::Offsets*, Search>> searches;
  for (const auto& [leader, own] : led) {
    searches.emplace_back(&details.starts, Search(brief, own, Search::kEarliest, Isolation::kUncommitted));
    searches.emplace_back(&details.stable_ends, Search(brief, own, Search::kLatest, Isolation::kCommitted));
    searches.emplace_back(&details.ends, Search(brief, own, Search::kLatest, Isolation::kUncommitted));
  }
  const auto describe = [](const auto& own) { return client::describe_log_dirs(own.first, own.second); };
  for (const auto& [leader, found] : job.ask_each(held, describe, kDetailTimeout)) {
    if (!found) continue;
    for (const client::LogDir& directory : *found)
      for (const auto& topic : directory.topics)
        for (const auto& one : topic.partitions)
          if (!one.is_future_key)
            details.bytes[{topic.name, one.partition_index}] = one.partition_size + one.remote_size;
  }
  for (auto& [offsets, search] : searches)
    if (auto found = search.get()) offsets->merge(*found);
  return details;
}

// Drops the positions in other topics, and adds the lags of the rest.
std::vector<GroupBacklog> backlogs_in(Job& job, GroupStates groups, Ages ages,
                                      std::chrono::milliseconds timeout,
                                      const std::function<bool(const std::string&)>& is_shown) {
  groups = job.call(cluster::with_offsets, std::move(groups));
  for (GroupState& group : groups)
    std::erase_if(group.positions, [&](const GroupPosition& one) { return !is_shown(one.partition.topic); });
  groups = job.call(cluster::with_lags, std::move(groups), nullptr);
  return job.call(cluster::backlogs_of, std::move(groups), ages, timeout);
}

std::map<std::string, std::vector<Backlog>> by_topic(const GroupBacklog& group) {
  std::map<std::string, std::vector<Backlog>> parts;
  for (const Backlog& one : group.partitions) parts[one.partition.topic].push_back(one);
  return parts;
}

Json group_with_lag(const Group& group, const cluster::BacklogSum& sum) {
  return {{"group_id", group.group_id},        {"type", upper_snake(group.type)},
          {"state", upper_snake(group.state)}, {"members_count", group.members.size()},
          {"lag", integer_or_null(sum.lag)},   {"lag_without_offset", sum.lag_without_offset}};
}

// The groups that read each topic, with their lag in it. Null if the groups are not known.
std::optional<std::map<std::string, Json>> readers_of(const Job& job, const std::vector<Topic>& topics) {
  Requester brief = job.requester.within(kDetailTimeout);
  Job look(job, brief);
  std::map<std::string, Json> readers;
  for (const Topic& topic : topics) readers[topic.name] = Json::array();
  const auto is_listed = [&readers](const std::string& name) { return readers.contains(name); };
  for (const GroupBacklog& group :
       backlogs_in(look, visible_groups(look), Ages::kOmitted, kListTimeout, is_listed))
    for (const auto& [name, part] : by_topic(group))
      readers[name].push_back(group_with_lag(group.info, cluster::sum_of_backlogs(part)));
  if (look.failed()) return std::nullopt;
  return readers;
}

// Empty without a controller. Only a partition with a replica that is not in sync can be moving.
client::Reassignments moves_for_summaries(Job& job, const std::vector<Topic>& topics) {
  for (const Topic& topic : topics)
    for (const Partition& partition : topic.partitions)
      if (partition.isr.size() < partition.replicas.size())
        return job.requester.within(std::chrono::seconds(1))
            .call(client::list_reassignments())
            .value_or(client::Reassignments());
  return {};
}

Json topic_summary(const Job& job, const Topic& topic, const client::Reassignments& moves,
                   const PartitionDetails& details,
                   const std::optional<std::map<std::string, Json>>& readers) {
  Count offsets = 0, bytes = 0;
  std::size_t replicas = 0, offline = 0, under_replicated = 0;
  for (const Partition& partition : topic.partitions) {
    const TopicPartition name{topic.name, partition.index};
    const Count start = count_in(details.starts, name), end = count_in(details.ends, name);
    offsets = sum_of(offsets, start && end ? Count(*end - *start) : std::nullopt);
    bytes = sum_of(bytes, count_in(details.bytes, name));
    const auto move = moves.find(name);
    replicas =
        std::max(replicas, move == moves.end() ? partition.replicas.size()
                                               : move->second.replicas.size() - move->second.adding.size());
    offline += partition.leader < 0 ? 1 : 0;
    under_replicated += partition.isr.size() < partition.replicas.size() ? 1 : 0;
  }
  Json summary{{"topic_name", topic.name},
               {"is_internal", topic.internal},
               {"is_protected", job.service.protects(topic)},
               {"partitions_count", topic.partitions.size()},
               {"replication_factor", replicas},
               {"offline_count", offline},
               {"under_replicated_count", under_replicated},
               {"offsets_count", integer_or_null(offsets)},
               {"size_bytes", integer_or_null(bytes)},
               {"groups", readers ? readers->at(topic.name) : Json()}};
  // The brokers write the internal topics themselves.
  if (job.service.encryption_of && !topic.internal) {
    const TopicEncryption found = job.service.encryption_of(topic.name);
    summary["encryption"] = {{"key", found.key.empty() ? Json() : Json(found.key)},
                             {"is_decrypted", found.is_decrypted}};
  }
  return summary;
}

Json list_topic_summaries(Job& job) {
  const bool has_internal = parse_flag(job.request.query_value("internal").value_or("")).value_or(true);
  std::vector<Topic> topics = visible_topics(job, cluster::Reassignments::kOmitted);
  std::erase_if(topics, [&](const Topic& topic) { return topic.internal && !has_internal; });
  const std::size_t total = keep_page(job.request, topics, &Topic::name);
  const PartitionDetails details = partition_details(job, topics);
  const auto readers = readers_of(job, topics);
  const auto moves = moves_for_summaries(job, topics);
  Json list = Json::array();
  for (const Topic& topic : topics) list.push_back(topic_summary(job, topic, moves, details, readers));
  return {{"total_count", total}, {"data", std::move(list)}};
}

Json get_topic_summary(Job& job) {
  const auto topics = job.call(cluster::find_topics, std::vector{job.request.parameter("topic_name")});
  if (topics.empty()) {
    job.fail({ClusterError::Kind::kUnknownTopicOrPartition});
    return {};
  }
  const PartitionDetails details = partition_details(job, topics);
  Json json =
      topic_summary(job, topics.front(), moves_for_summaries(job, topics), details, readers_of(job, topics));
  json["topic_id"] = topics.front().id.to_string();
  Json& partitions = json["partitions"] = Json::array();
  for (const Partition& partition : topics.front().partitions) {
    const TopicPartition name{topics.front().name, partition.index};
    partitions.push_back({{"partition_id", partition.index},
                          {"leader_id", known_number(partition.leader)},
                          {"replicas", partition.replicas},
                          {"in_sync_replicas", partition.isr},
                          {"earliest_offset", integer_or_null(count_in(details.starts, name))},
                          {"last_stable_offset", integer_or_null(count_in(details.stable_ends, name))},
                          {"latest_offset", integer_or_null(count_in(details.ends, name))},
                          {"size_bytes", integer_or_null(count_in(details.bytes, name))}});
  }
  return json;
}

std::vector<GroupBacklog> visible_backlogs(Job& job, GroupStates groups, std::chrono::milliseconds timeout) {
  return backlogs_in(job, std::move(groups), Ages::kIncluded, timeout,
                     [&job](const std::string& topic) { return job.sees(ResourceType::kTopic, topic); });
}

Json group_summary(const GroupBacklog& group) {
  std::set<std::string> topics;
  for (const Backlog& one : group.partitions) topics.insert(one.partition.topic);
  const cluster::BacklogSum sum = cluster::sum_of_backlogs(group.partitions);
  Json json = group_with_lag(group.info, sum);
  json["lag_ms"] = integer_or_null(sum.age_ms);
  json["coordinator_id"] = group.info.coordinator;
  json["topics"] = topics;
  return json;
}

// That of the slowest partition. Records that have arrived since the last sample are no backlog.
Count time_to_catch_up(const Job& job, const GroupBacklog& group) {
  const auto& watch = job.service.watch;
  Count longest = cluster::sum_of_backlogs(group.partitions).lag == 0 ? Count(0) : std::nullopt;
  for (const Backlog& one : group.partitions) {
    if (one.lag == 0) continue;
    const Count own = cluster::catch_up_ms(one.lag, watch->lag_points(group.info.group_id, one.partition));
    if (!own && !(one.age_ms && *one.age_ms < watch->interval().count())) return std::nullopt;
    longest = std::max(longest, own);
  }
  return longest;
}

// The open transactions behind which the group's members wait if they read only committed records.
Json awaited_transactions(const Job& job, const GroupBacklog& group) {
  constexpr std::int64_t kUsualTransactionMs = 2000;
  cluster::Leaders held;
  for (const Backlog& one : group.partitions)
    if (one.held_at) held[one.partition] = *one.held_at;
  Json list = Json::array();
  if (held.empty()) return list;
  Requester brief = job.requester.within(kDetailTimeout);
  Job look(job, brief);
  for (const HeldPartition& one : held_partitions(look, std::move(held)))
    if (!one.transaction ||
        SystemClock().wall_ms() - one.transaction->state.transaction_start_time_ms >= kUsualTransactionMs)
      list.push_back(held_partition_json(job, one));
  return look.failed() ? Json() : list;
}

Json list_group_summaries(Job& job) {
  GroupStates groups = visible_groups(job);
  const std::size_t total =
      keep_page(job.request, groups, [](const GroupState& group) { return group.info.group_id; });
  Json list = Json::array();
  for (const GroupBacklog& group : visible_backlogs(job, std::move(groups), kListTimeout))
    list.push_back(group_summary(group));
  return {{"total_count", total}, {"data", std::move(list)}};
}

Json get_lag_metrics(Job& job) {
  MetricsWriter writer;
  const auto gauge = [&writer](std::string_view name, std::string_view help, const MetricLabels& labels,
                               Count count, double unit) {
    if (count)
      writer.gauge(concat("barnabas_consumergroup_", name), help, labels, static_cast<double>(*count) / unit);
  };
  for (const GroupBacklog& group : visible_backlogs(job, visible_groups(job), kMetricsTimeout)) {
    gauge("catch_up_seconds", "Time until the slowest partition has no lag, at the rate of its recent fall.",
          {{"consumergroup", group.info.group_id}}, time_to_catch_up(job, group), 1000);
    for (const auto& [topic, part] : by_topic(group)) {
      const cluster::BacklogSum sum = cluster::sum_of_backlogs(part);
      const MetricLabels labels{{"consumergroup", group.info.group_id}, {"topic", topic}};
      gauge("lag_seconds", "Age of the oldest unread record.", labels, sum.age_ms, 1000);
      gauge("lag_offsets", "Unread offsets, also of partitions without a committed offset.", labels, sum.lag,
            1);
    }
  }
  return job.answer(metrics_response(job.request, writer.take()));
}

Json member_summary(const Job& job, const GroupMember& member) {
  Json assignment = Json::array();
  for (const TopicPartition& partition : member.assignment)
    if (job.sees(ResourceType::kTopic, partition.topic)) assignment.push_back(partition_fields(partition));
  return {{"member_id", member.member_id},
          {"instance_id", text_or_null(member.instance_id)},
          {"client_id", member.client_id},
          {"host", member.client_host.substr(member.client_host.starts_with('/') ? 1 : 0)},
          {"assignment", std::move(assignment)}};
}

Json get_group_summary(Job& job) {
  const auto groups =
      visible_backlogs(job, visible_groups(job, job.request.parameter("group_id")), kGroupTimeout);
  if (groups.empty()) return {};
  const GroupBacklog& group = groups.front();
  Json members = Json::array(), offsets = Json::array(), causes = Json::array();
  for (const GroupMember& member : group.info.members) members.push_back(member_summary(job, member));
  for (const Backlog& position : group.partitions) {
    Json& json = offsets.emplace_back(partition_fields(position.partition));
    json["offset"] = integer_or_null(position.offset);
    json["latest_offset"] = integer_or_null(position.end);
    json["lag"] = integer_or_null(position.lag);
    json["lag_ms"] = integer_or_null(position.age_ms);
  }
  const Rebalances rebalances(job, job.service.watch->trends());
  const std::vector<ClientEvent> events = rebalances.of(group.info);
  for (auto event = events.rbegin(); event != events.rend() && causes.size() < kRebalancesShown; ++event)
    causes.push_back({{"time", format_time(event->time_ms)},
                      {"client_id", event->host.empty() ? Json() : Json(event->client_id)},
                      {"host", event->host.empty() ? Json() : Json(event->host)},
                      {"reason", event->detail}});
  Json json = group_summary(group);
  json["catch_up_ms"] = integer_or_null(time_to_catch_up(job, group));
  json["assignor"] = group.info.assignor.empty() ? Json() : Json(group.info.assignor);
  json["waits_for"] = awaited_transactions(job, group);
  json["members"] = std::move(members);
  json["offsets"] = std::move(offsets);
  json["rebalances_from"] = rebalances.knows_reasons(group.info) ? "COORDINATOR" : "SAMPLES";
  json["rebalances"] = std::move(causes);
  return json;
}

Json get_history(Job& job) {
  const auto topic = job.request.query_value("topic"), group = job.request.query_value("group");
  if (topic && group) job.refuse("Only one of 'topic' and 'group' may be given.");
  const auto type = topic ? ResourceType::kTopic : group ? ResourceType::kGroup : ResourceType::kCluster;
  job.require(Operation::kDescribe, type, topic.value_or(group.value_or("kafka-cluster")));
  if (job.failed()) return {};
  const auto rate = [](std::optional<double> value) {
    return value ? Json(std::round(*value * 100) / 100) : Json();
  };
  Json list = Json::array();
  for (const cluster::HistoryPoint& point : job.service.watch->points(topic, group))
    list.push_back({{"time", format_time(point.time_ms)},
                    {"written_per_second", rate(point.written_per_second)},
                    {"read_per_second", rate(point.read_per_second)},
                    {"lag", integer_or_null(point.lag)}});
  return {{"interval_ms", job.service.watch->interval().count()}, {"data", std::move(list)}};
}

}  // namespace

GroupStates visible_groups(Job& job, const std::optional<std::string>& only) {
  if (job.service.authorizer() != nullptr) job.call(cluster::check_rights);
  GroupStates groups = job.call(cluster::describe_groups, only);
  std::erase_if(groups,
                [&](const GroupState& one) { return !job.sees(ResourceType::kGroup, one.info.group_id); });
  return groups;
}

Rebalances::Rebalances(const Job& job, const cluster::Trends& trends) {
  for (const ClientEvent& event : trends.members) sampled_[event.subject].push_back(event);
  if (job.service.node == nullptr) return;
  node_id_ = job.service.node->id();
  for (ClientEvent& event : job.service.node->client_events())
    if (event.is_of_group()) noted_[event.subject].push_back(std::move(event));
}

std::vector<ClientEvent> Rebalances::of(const Group& group) const {
  const ByGroup& all = knows_reasons(group) ? noted_ : sampled_;
  const auto found = all.find(group.group_id);
  if (found == all.end()) return {};
  std::vector<ClientEvent> events = found->second;
  std::ranges::stable_sort(events, {}, &ClientEvent::time_ms);  // a group may have changed its protocol
  return events;
}

Rows summary_rows() {
  return {
      Row("GET", "/barnabas/v1/clusters/{cluster_id}/topics", "listTopicSummaries",
          "Topics with their sizes and the groups that read them.", kRightForEach, list_topic_summaries,
          "TopicSummaryList", {},
          {{"internal", "boolean", "Whether internal topics are listed; true by default."}}),
      Row("GET", "/barnabas/v1/clusters/{cluster_id}/topics/{topic_name}", "getTopicSummary",
          "A topic with its partitions and the groups that read it.", kDescribeTopic, get_topic_summary,
          "TopicDetails"),
      Row("GET", "/barnabas/v1/clusters/{cluster_id}/groups", "listGroupSummaries",
          "Groups of all types, with their lags.", kRightForEach, list_group_summaries, "GroupSummaryList"),
      Row("GET", "/barnabas/v1/clusters/{cluster_id}/groups/{group_id}", "getGroupSummary",
          "A group of any type, with its members, its offsets and the causes of its last rebalances.",
          kDescribeGroup, get_group_summary, "GroupDetails"),
      Row("GET", "/barnabas/v1/lag-metrics", "getLagMetrics",
          "The lag of all groups in offsets and in time, in Prometheus' text format.", kRightForEach,
          get_lag_metrics, "", "", {}, {.status = 200, .content_type = MetricsWriter::kContentType}),
      Row("GET", "/barnabas/v1/clusters/{cluster_id}/history", "getHistory",
          "Throughput and lag of the cluster, of a topic or of a group, in the last 360 samples.",
          kRightForEach, get_history, "History", {},
          {{"topic", "string", "Only what is written to this topic."},
           {"group", "string", "Only what this group reads, and its lag."}}),
  };
}

}  // namespace barnabas::services::operations
