#include "node/restore/restore_plan.h"

#include <algorithm>

#include "client/admin/cleanup_hold.h"
#include "common/resources/side_by_side.h"
#include "controller/managers/restore_marks.h"
#include "coordinators/internal_topics.h"
#include "node/restore/copy_ids.h"
#include "node/restore/log_plans.h"
#include "services/admin/time_text.h"
#include "storage/backup/stored_segments.h"
#include "storage/remote/ownership.h"

namespace barnabas::node {
namespace {

// Clients that have outlived the cluster may know ids that are not in the store.
constexpr std::int64_t kProducerIdMargin = 10'000'000;
constexpr std::size_t kPlanningThreads = 32;

using StoredHeartbeats = std::map<std::string, storage::StoreResult<storage::Heartbeat>>;

// Tiered topics that the store has, with or without a backup.
void plan_stored_topics(storage::ObjectStore& store, const RestoreChoice& choice,
                        const StoredHeartbeats& heartbeats, const PrintLine& print, RestorePlan& plan) {
  const broker::BackupDefinitions& definitions = plan.definitions();
  const Uuid& cluster = plan.state().cluster;
  std::map<Uuid, std::set<Uuid>> users;  // the clusters whose heartbeats name each topic
  for (const auto& [key, heartbeat] : heartbeats)
    if (heartbeat)
      for (const Uuid& topic : heartbeat->topics) users[topic].insert(heartbeat->cluster);
  std::set<std::string> seen;
  for (storage::StoredTopic& topic : restored_value(storage::scan_store(store, choice.topics))) {
    const auto own = definitions.topics.find(topic.name);
    const bool is_known = plan.backup.known_topics.contains(topic.id);
    const bool is_newer = !is_known && topic.written_ms >= definitions.written_ms;
    const bool is_used = users[topic.id].contains(cluster);
    // The history keeps the segments of deleted topics, and of those that are no longer tiered.
    const bool has_history = plan.state().name && definitions.has_records;
    if (own != definitions.topics.end() && own->second.id == topic.id && has_history &&
        !controller::is_tiered(own->second.configs) && topic.written_ms < definitions.written_ms)
      continue;
    const bool is_left_out = own != definitions.topics.end()
                                 ? own->second.id != topic.id
                                 : !cluster.is_zero() && (choice.cluster ? !(is_newer && is_used)
                                                          : has_history  ? !is_newer
                                                                         : is_known);
    if (is_left_out && is_newer && (is_used || users[topic.id].empty()))
      plan.problems.push_back(concat(
          "Topic ", topic.name, " with the id ", topic.id,
          " is not restored. It is newer than the backup's definitions, and may belong to its cluster."));
    else if (is_left_out)
      print(concat("Leaving out topic ", topic.name, " with the id ", topic.id,
                   ", which is no part of this backup."));
    else if (seen.insert(topic.name).second)
      plan.topics.push_back({std::move(topic)});
    else
      plan.problems.push_back(concat("Topic ", topic.name, " with the id ", topic.id,
                                     " is not restored. The store has a later topic with this name."));
  }
}

void plan_topics(storage::ObjectStore& store, const RestoreChoice& choice,
                 const std::vector<client::Topic>& present, RestorePlan& plan) {
  std::set<std::string> seen;
  for (const PlannedTopic& topic : plan.topics) seen.insert(topic.stored.name);
  for (const auto& [name, topic] : plan.definitions().topics)
    if (!is_internal_topic(name) && (choice.topics.empty() || choice.topics.contains(name)) &&
        seen.insert(name).second)
      plan.topics.push_back({{name, topic.id}, controller::is_tiered(topic.configs)});
  for (const std::string& name : choice.topics) {
    if (seen.contains(name)) continue;
    // After its restore, another cluster may have deleted all objects of the topic.
    const auto living = std::ranges::find(present, name, &client::Topic::name);
    if (!choice.at_ms && !choice.new_name && !choice.cluster && living != present.end() &&
        restored_value(storage::owner_of(store, living->id)))
      plan.topics.push_back({{name, living->id}});
    else
      plan.absent.insert(name);
  }
}

PlannedTopic::Way way_of(const RestorePlan& plan, const RestoreChoice& choice, const PlannedTopic& topic,
                         const std::vector<client::Topic>& present) {
  using Way = PlannedTopic::Way;
  const auto living = std::ranges::find(present, topic.stored.id, &client::Topic::id);
  if (plan.backup.is_own && !choice.new_name && !choice.at_ms && living != present.end() &&
      lacks_leader(*living))
    return Way::kRefill;
  // The tier has only one state, which is its newest.
  return choice.is_drill || choice.new_name || plan.backup.is_own || (choice.at_ms && topic.is_tiered)
             ? Way::kCopy
             : Way::kTakeOver;
}

void plan_definition(const RestorePlan& plan, const RestoreChoice& choice, const PrintLine& print,
                     PlannedTopic& topic) {
  const storage::StoredTopic& stored = topic.stored;
  // Without the settings, a default retention could delete the records at once.
  broker::BackedUpTopic old{
      stored.id, 0, 0, 0, {{"cleanup.policy", "delete"}, {"retention.ms", "-1"}, {"retention.bytes", "-1"}}};
  if (plan.definitions().topics.contains(stored.name)) old = plan.definitions().topics.at(stored.name);
  // The state of a tiered partition has its settings as of another time.
  const bool is_in_point = plan.state().point.topics.contains(stored.id);
  for (const auto& [number, partition] : stored.partitions) {
    old.partitions =
        std::max({old.partitions, number + 1, partition.state ? partition.state->partitions : 0});
    for (const auto& segment : partition.segments)
      old.leader_epoch = std::max(old.leader_epoch, segment.epochs.back().epoch);
    if (!partition.state || is_in_point) continue;
    old.replicas = partition.state->replicas;
    old.configs = partition.state->configs;
  }
  topic.wanted = {choice.new_name.value_or(stored.name), old.partitions};
  if (old.replicas > 0)
    topic.wanted.replication_factor = old.replicas;
  else if (old.partitions > 0)
    print(concat(stored.name,
                 ": the store has no settings; retention is unlimited, and later partitions may be missing"));
  const bool is_copy = topic.way == PlannedTopic::Way::kCopy;
  const bool has_source = is_copy || !plan.state().cluster.is_zero();
  topic.setting = {is_copy ? new_copy_id(stored.id, plan.state().point_ms()) : stored.id,
                   std::min(old.leader_epoch, INT32_MAX - kEpochMargin) + kEpochMargin,
                   has_source ? plan.definitions().next_producer_id + kProducerIdMargin : 0};
  if (topic.is_tiered) old.configs["remote.storage.enable"] = choice.is_drill ? "false" : "true";
  old.configs.erase("leader.replication.throttled.replicas");
  old.configs.erase("follower.replication.throttled.replicas");
  if (topic.wanted.name != plan.definitions().schemas_topic)
    old.configs[std::string(client::kCleanupHold)] = "true";
  if (has_source)
    topic.setting.source =
        controller::RestoredTopic::Source{plan.state().cluster, stored.id, plan.state().point_ms()};
  old.configs[std::string(controller::kRestoredTopic)] =
      concat(topic.setting.to_text(), has_source ? controller::kSourceWaits : "");
  topic.wanted.configs.assign(old.configs.begin(), old.configs.end());
  topic.logs.resize(static_cast<std::size_t>(std::clamp(old.partitions, 0, storage::kMaxStoredPartitions)));
}

// After a start on older disks, the store also has segments with the records that were given up.
void keep_segments_of_point(storage::ObjectStore& store, const BackupState& state,
                            storage::StoredTopic& topic) {
  if (!state.name || state.name->term.line == 0) return;
  for (auto& [number, partition] : topic.partitions)
    if (const auto log = state.point.logs.find({topic.id, number}); log != state.point.logs.end())
      partition.segments =
          restored_value(storage::find_segments(store, {topic.id, {topic.name, number}}, &log->second))
              .segments;
}

// A broker that cannot write to the store cannot tell the keeper what it lacks.
std::map<std::int32_t, std::int64_t> silent_brokers(const RestorePlan& plan,
                                                    const StoredHeartbeats& heartbeats) {
  constexpr std::int64_t kShortestSilenceMs = 10'000;
  std::map<std::int32_t, std::int64_t> silent;
  if (!plan.state().name || *plan.state().name != plan.backup.listing.points.back()) return silent;
  std::int64_t last_ms = 0, allowed_ms = kShortestSilenceMs;
  for (const auto& [key, beat] : heartbeats) {
    if (!beat || beat->cluster != plan.state().cluster) continue;
    silent[beat->broker] = beat->written_ms;
    last_ms = std::max(last_ms, beat->written_ms);
    allowed_ms = std::max(allowed_ms, 3 * (beat->interval_ms + plan.state().point.interval_ms));
  }
  std::erase_if(silent, [&](const auto& entry) { return last_ms - entry.second <= allowed_ms; });
  return silent;
}

void plan_commits(storage::ObjectStore& store, const RestoreChoice& choice, const PrintLine& print,
                  RestorePlan& plan) {
  if (choice.new_name) return;
  const BackupState& state = plan.state();
  plan.commits = state.commits(store, kGroupMetadataTopic, plan.problems);
  plan.share_offsets = state.commits(store, kShareGroupStateTopic, plan.problems);
  if (state.point.late.empty() || state.point.commits_ms == 0 ||
      (plan.commits.empty() && plan.share_offsets.empty()))
    return;
  const std::string text =
      concat("The commits are those of ", services::format_time(state.point.commits_ms),
             ", because later ones have waited for the backup of ", state.point.late.size(), " partitions.");
  choice.topics.empty() ? plan.problems.push_back(text) : print(text);
}

void print_planned(RestorePlan& plan, const PlannedTopic& topic, const PrintLine& print) {
  for (const auto& [number, stored] : topic.stored.partitions)
    plan.problems.insert(plan.problems.end(), stored.problems.begin(), stored.problems.end());
  for (std::int32_t number = 0; const PlannedLog& log : topic.logs) {
    const TopicPartition name{topic.stored.name, number++};
    for (const std::string& line : log.lines) print(concat(name, ": ", line));
    for (const std::string& gap : log.gaps) print(concat(name, ": ", gap));
    plan.has_gaps |= !log.gaps.empty();
    for (const std::string& problem : log.problems) plan.problems.push_back(concat(name, ": ", problem));
    if (!log.refusal.empty()) throw RestoreFailure(log.refusal);
  }
}

}  // namespace

void RestorePlan::try_for(PlannedTopic& topic, FunctionRef<void()> step) {
  try {
    if (topic.stage != PlannedTopic::Stage::kFailed) step();
  } catch (const RestoreFailure& failure) {
    topic.stage = PlannedTopic::Stage::kFailed;
    problems.push_back(concat("Topic ", topic.stored.name, " with the id ", topic.stored.id,
                              " is not restored. ", failure.what()));
  }
}

RestorePlan plan_restore(storage::ObjectStore& store, const RestoreChoice& choice,
                         const std::vector<client::Topic>& present, const PrintLine& print) {
  RestorePlan plan;
  plan.backup = choose_backup(store, choice, present, print);
  plan.problems = plan.backup.problems;
  plan.absent = plan.backup.own_topics;
  if (!plan.absent.empty()) return plan;
  const bool needs_point =
      choice.at_ms || choice.new_name || plan.backup.is_own || (choice.cluster && !plan.state().exists());
  if (plan.state().exists()) {
    print("Backup " + plan.state().in_words());
    if (needs_point && !plan.state().name)
      throw RestoreFailure("This backup is of version 0.3, and has no points.");
    if (!plan.definitions().has_records)
      print(
          "This backup was made without barnabas.backup.interval.ms, so it lacks open segments, untiered "
          "topics, "
          "ACLs, users and quotas.");
    if (needs_point && !plan.definitions().has_records)
      throw RestoreFailure("It has no history of its records.");
    // Before the records, which a running cluster may extend meanwhile.
    const auto is_refilled = [&](const client::Topic& one) {
      return choice.topics.contains(one.name) && lacks_leader(one);
    };
    if (!plan.backup.is_own || std::ranges::none_of(present, is_refilled))
      plan_commits(store, choice, print, plan);
  }
  const StoredHeartbeats heartbeats = restored_value(storage::read_heartbeats(store));
  if (!needs_point) plan_stored_topics(store, choice, heartbeats, print, plan);
  plan_topics(store, choice, present, plan);
  std::vector<std::pair<PlannedTopic*, std::int32_t>> logs;
  for (PlannedTopic& topic : plan.topics) {
    topic.way = way_of(plan, choice, topic, present);
    plan_definition(plan, choice, print, topic);
    if (topic.way == PlannedTopic::Way::kTakeOver) keep_segments_of_point(store, plan.state(), topic.stored);
    const auto living = std::ranges::find(present, topic.stored.id, &client::Topic::id);
    for (std::size_t i = 0; i < topic.logs.size(); ++i)
      if (topic.way != PlannedTopic::Way::kRefill ||
          (i < living->partitions.size() && living->partitions[i].leader < 0))
        logs.emplace_back(&topic, static_cast<std::int32_t>(i));
  }
  const auto silent = silent_brokers(plan, heartbeats);
  for_each_side_by_side(logs.size(), kPlanningThreads, [&](std::size_t i) {
    const auto [topic, number] = logs[i];
    topic->logs[static_cast<std::size_t>(number)] = plan_log(store, plan.backup, silent, *topic, number);
  });
  for (PlannedTopic& topic : plan.topics) plan.try_for(topic, [&] { print_planned(plan, topic, print); });
  if (plan.topics.empty() && plan.problems.empty() && plan.absent.empty() && !plan.state().exists())
    plan.problems.emplace_back(
        choice.at_ms ? "The store has no point at or before that time. See barnabas storage points."
                     : "The store has no segments, and no backup of another cluster. Check its "
                       "URL and prefix. For this cluster's own backup, add --topic or --at.");
  return plan;
}

}  // namespace barnabas::node
