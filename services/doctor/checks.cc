// The doctor's route: each check collects the facts for its rules.
#include <algorithm>

#include "common/clock.h"
#include "common/text.h"
#include "services/admin/cluster/records.h"
#include "services/admin/cluster/survey/disks.h"
#include "services/admin/cluster/survey/watch.h"
#include "services/admin/operations/selection.h"
#include "services/admin/operations/summaries.h"
#include "services/admin/operations/transactions.h"
#include "services/admin/row.h"
#include "services/doctor/rules.h"

namespace barnabas::admin::doctor {
namespace {

constexpr std::int64_t kPatienceSeconds = 120, kPatienceSecondsMax = 3600;
constexpr std::size_t kFindingsPerCheck = 20;
// A broker that hangs must leave time for the other checks.
constexpr std::chrono::seconds kCheckTimeout(3);

// What all checks start from.
struct Examination {
  std::int64_t now_ms = 0, patience_ms = 0;
  cluster::Trends trends;
  std::vector<ClientEvent> events;  // of this node
  std::vector<Topic> topics;        // those that the user may describe
};

void add(Findings& findings, std::optional<Finding> finding) {
  if (finding) findings.push_back(std::move(*finding));
}

Findings check_addresses(Job& job, const Examination& known) {
  Findings findings;
  if (job.service.node != nullptr)
    findings = missed_addresses(known.events, job.service.node->id(), known.now_ms);
  std::map<std::int32_t, client::Address> brokers;
  for (const client::Node& broker : job.ask(client::find_brokers()).nodes)
    brokers[broker.id] = broker.address;
  const auto describe = [](const auto& own) { return client::describe_versions(client::node(own.first)); };
  for (const auto& [broker, response] : job.ask_each(brokers, describe)) {
    if (response) continue;
    findings.push_back(
        {.check = "unreached-address",
         .is_error = true,
         .summary = concat("Broker ", broker, " does not respond at its advertised address."),
         .evidence = concat("The cluster sends clients to ", brokers[broker].host, ":", brokers[broker].port,
                            ". The doctor's request there failed: ", ClusterError(response.error()).message),
         .cure = "Check that the broker runs. If it does, put an address into its advertised.listeners that "
                 "clients can reach.",
         .broker_id = broker});
  }
  return findings;
}

Findings check_replicas(Job& job, const Examination& known) {
  std::vector<ConfigResource> topics;
  for (const Topic& topic : known.topics) topics.push_back({ConfigType::kTopic, topic.name});
  std::map<std::string, std::int32_t> least;
  for (auto& [topic, entries] :
       job.ask(client::describe_configs(topics, {.keys = std::vector<std::string>{"min.insync.replicas"}}))) {
    if (!entries && entries.error().code == ErrorCode::kUnknownTopicOrPartition) continue;
    for (const ConfigEntry& entry : job.take(std::move(entries)))
      least[topic.name] = parse_number<std::int32_t>(entry.value.value_or("")).value_or(1);
  }
  Findings findings;
  for (const Topic& topic : known.topics)
    if (least.contains(topic.name)) add(findings, missing_replicas(topic, least.at(topic.name)));
  return findings;
}

// A damaged replica of another broker shows only in the metadata, as offline.
Findings check_damage(Job& job, const Examination& known) {
  Findings findings;
  std::set<std::pair<TopicPartition, std::int32_t>> reported;  // with the broker
  if (const Node* node = job.service.node.get())
    for (const cluster::DamagedReplica& replica : node->damaged_replicas()) {
      auto finding = damaged_replica(replica, node->id());
      if (!finding) continue;
      findings.push_back(std::move(*finding));
      reported.emplace(replica.partition, node->id());
    }
  std::vector<std::string> suspects;
  for (const Topic& topic : known.topics)
    if (std::ranges::any_of(topic.partitions, [](const Partition& partition) {
          return partition.leader < 0 || partition.isr.size() < partition.replicas.size();
        }))
      suspects.push_back(topic.name);
  if (suspects.empty()) return findings;
  // One response has both lists, so a broker that starts or stops meanwhile causes no finding.
  const auto [running, topics] = job.ask(client::find_brokers_and_topics(suspects));
  for (const Topic& topic : topics) {
    const std::string& name = topic.name;
    std::map<std::int32_t, std::vector<std::int32_t>> offline;  // partitions by broker
    for (const auto& partition : topic.partitions)
      for (const std::int32_t broker : partition.offline_replicas)
        if (running.find(broker) != nullptr && !reported.contains({{name, partition.index}, broker}))
          offline[broker].push_back(partition.index);
    for (const auto& [broker, partitions] : offline)
      findings.push_back(offline_replicas(name, partitions, broker));
  }
  return findings;
}

Findings check_disks(Job& job, const Examination& known) {
  Findings findings;
  auto samples = known.trends.disks;
  for (const auto& [name, use] : job.call(cluster::disk_uses))
    add(findings, filling_disk(name, use, samples[name]));
  return findings;
}

Findings check_groups(Job& job, const Examination& known) {
  Findings findings;
  const operations::Rebalances rebalances(job, known.trends);
  cluster::GroupStates groups = operations::visible_groups(job);
  for (const cluster::GroupState& group : groups)
    add(findings, rebalancing(group.info, rebalances.of(group.info), known.now_ms));
  std::set<std::string_view> stalled;
  for (const auto& [key, stall] : known.trends.stalls)
    if (known.trends.last_ms - stall.since_ms >= known.patience_ms) stalled.insert(key.first);
  std::erase_if(groups, [&](const auto& group) { return !stalled.contains(group.info.group_id); });
  groups = job.call(cluster::with_offsets, std::move(groups));
  for (const cluster::GroupState& group : job.call(cluster::with_lags, std::move(groups), nullptr))
    std::ranges::move(stuck_members(group, known.trends, known.patience_ms), std::back_inserter(findings));
  return findings;
}

// The coordinator's transaction that includes the partition; null if there is none.
const client::Transaction* transaction_in(const std::vector<client::Transaction>& all,
                                          const TopicPartition& partition, std::int64_t producer_id) {
  for (const client::Transaction& one : all)
    if (one.state.producer_id == producer_id && one.partitions().contains(partition)) return &one;
  return nullptr;
}

Findings check_transactions(Job& job, const Examination& known) {
  using cluster::OffsetSearch;
  cluster::Leaders held = cluster::leaders_of(known.topics);
  OffsetSearch of_all(job.requester, held, OffsetSearch::kLatest, cluster::Isolation::kUncommitted);
  OffsetSearch of_stable(job.requester, held, OffsetSearch::kLatest, cluster::Isolation::kCommitted);
  cluster::Offsets ends = job.take(of_all.get()), stable = job.take(of_stable.get());
  std::erase_if(held, [&](const auto& entry) { return stable[entry.first] >= ends[entry.first]; });
  if (held.empty()) return {};
  // A transaction counts if the partition has it both before and after the coordinators are asked.
  const operations::ActiveProducers before = operations::active_producers(job, held);
  const auto transactions = operations::all_transactions(job, operations::open_transactions());
  std::map<std::pair<std::int64_t, bool>, OpenTransaction> open;  // by producer, and whether it hangs
  for (const auto& [key, producer] : operations::active_producers(job, held)) {
    const auto& [partition, producer_id] = key;
    const std::int64_t first = producer.current_txn_start_offset;
    if (first < 0 || !before.contains(key) || before.at(key).current_txn_start_offset != first) continue;
    OpenTransaction found{.producer_id = producer_id,
                          .since_ms = producer.last_timestamp,
                          .partition = partition,
                          .first_offset = first};
    if (const auto* listed = transaction_in(transactions, partition, producer_id)) {
      found.id = listed->state.transactional_id;
      found.since_ms = listed->state.transaction_start_time_ms;
      found.timeout_ms = listed->state.transaction_timeout_ms;
    }
    OpenTransaction& sum = open.try_emplace({producer_id, !found.id}, found).first->second;
    ++sum.partitions;
    sum.held_offsets += std::max<std::int64_t>(ends[partition] - first, 0);
  }
  Findings findings;
  for (const auto& [key, one] : open)
    add(findings, blocking_transaction(one, known.now_ms, known.patience_ms));
  return findings;
}

// Empty unless the user may read them.
std::vector<std::optional<Buffer>> last_keys(const Job& job, const std::string& topic,
                                             std::int32_t partition) {
  constexpr std::int32_t kRecords = 100;
  Job look(job, job.requester);
  look.require(Operation::kRead, ResourceType::kTopic, topic);
  const RecordQuery query{.topic = topic,
                          .partition = partition,
                          .start = FromTail{kRecords},
                          .limit = kRecords,
                          .max_bytes = 1 << 20};
  std::vector<std::optional<Buffer>> keys;
  for (Record& record : look.call(cluster::read_records, query).records)
    keys.push_back(std::move(record.key));
  return keys;
}

Findings check_partitions(Job& job, const Examination& known) {
  Findings findings;
  for (const Topic& topic : known.topics) {
    const auto skew = known.trends.skews.find(topic.name);
    if (skew == known.trends.skews.end() || skew->second.samples < cluster::Skew::kLasting) continue;
    const bool is_shown = findings.size() < kFindingsPerCheck;
    const auto keys =
        is_shown ? last_keys(job, topic.name, skew->second.partition) : std::vector<std::optional<Buffer>>();
    findings.push_back(hot_partition(topic, skew->second, known.trends.last_ms, keys));
  }
  return findings;
}

// Writers and readers agree on the name of a topic in which a group has progressed.
Findings check_names(Job& job, const Examination& known) {
  Findings findings = misspelled_topics(known.events, known.topics);
  if (findings.empty()) return findings;
  std::set<std::string> read;
  for (const auto& group : job.call(cluster::with_offsets, job.call(cluster::describe_groups, std::nullopt)))
    for (const cluster::GroupPosition& position : group.positions)
      if (position.offset > 0) read.insert(position.partition.topic);
  std::erase_if(findings, [&](const Finding& finding) {
    return job.failed() || read.contains(finding.topic.value_or(""));
  });
  return findings;
}

constexpr std::pair<std::string_view, Findings (*)(Job&, const Examination&)> kChecks[] = {
    {"damaged files", check_damage},  {"replicas", check_replicas}, {"addresses", check_addresses},
    {"disks", check_disks},           {"groups", check_groups},     {"transactions", check_transactions},
    {"partitions", check_partitions}, {"names", check_names}};

bool may_see(const Job& job, const Finding& finding) {
  return (!finding.topic || job.sees(ResourceType::kTopic, *finding.topic)) &&
         (!finding.transactional_id || job.sees(ResourceType::kTransactionalId, *finding.transactional_id));
}

Json finding_json(const Finding& finding) {
  return {{"check", finding.check},
          {"severity", finding.is_error ? "ERROR" : "WARNING"},
          {"summary", finding.summary},
          {"client", text_or_null(finding.client)},
          {"evidence", finding.evidence},
          {"cure", finding.cure},
          {"topic_name", text_or_null(finding.topic)},
          {"group_id", text_or_null(finding.group)},
          {"transactional_id", text_or_null(finding.transactional_id)},
          {"broker_id", integer_or_null(finding.broker_id)}};
}

Examination begin_examination(Job& job) {
  const auto text = job.request.query_value("patience_seconds");
  const std::int64_t seconds = text ? parse_number<std::int64_t>(*text).value_or(0) : kPatienceSeconds;
  if (seconds < 1 || seconds > kPatienceSecondsMax) {
    job.refuse(concat("'patience_seconds' must be an integer from 1 to ", kPatienceSecondsMax, "."));
    return {};
  }
  Examination known{SystemClock().wall_ms(), seconds * 1000, job.service.watch->trends(), {}, {}};
  if (job.service.node != nullptr) known.events = job.service.node->client_events();
  known.topics = operations::visible_topics(job, cluster::Reassignments::kOmitted);
  return known;
}

Json examine(Job& job) {
  const Examination known = begin_examination(job);
  if (job.failed()) return {};
  Findings all;
  Json unchecked = Json::array();
  std::size_t omitted = 0;
  for (const auto& [subject, check] : kChecks) {
    Requester brief = job.requester.within(kCheckTimeout);
    Job own(job, brief);
    Findings findings = check(own, known);
    if (own.failed()) unchecked.push_back({{"subject", subject}, {"reason", own.error().message}});
    std::erase_if(findings, [&](const Finding& finding) { return !may_see(job, finding); });
    std::ranges::stable_partition(findings, &Finding::is_error);
    const std::size_t shown = std::min(findings.size(), kFindingsPerCheck);
    omitted += findings.size() - shown;
    findings.resize(shown);
    std::ranges::move(findings, std::back_inserter(all));
  }
  std::ranges::stable_partition(all, &Finding::is_error);
  Json list = Json::array();
  for (const Finding& finding : all) list.push_back(finding_json(finding));
  return {{"node_id", job.service.node != nullptr ? Json(job.service.node->id()) : Json()},
          {"observed_seconds", (known.trends.last_ms - known.trends.first_ms) / 1000},
          {"omitted_count", omitted},
          {"unchecked", std::move(unchecked)},
          {"data", std::move(list)}};
}

}  // namespace
}  // namespace barnabas::admin::doctor

namespace barnabas::admin {

Rows doctor_rows() {
  return {{"GET",
           "/barnabas/v1/clusters/{cluster_id}/findings",
           "listFindings",
           "The doctor: problems of the cluster and of its clients, with evidence and cure.",
           Right{Operation::kDescribe},
           doctor::examine,
           "Findings",
           {},
           {{"patience_seconds", "integer",
             "How long a consumer may make no progress: 120 by default. A transaction may be open for a "
             "quarter of it."}}}};
}

}  // namespace barnabas::admin
