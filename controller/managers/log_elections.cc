#include "controller/managers/log_elections.h"

#include <algorithm>
#include <ranges>

#include "common/logging.h"
#include "controller/managers/partition_change.h"

namespace barnabas::controller {
namespace {

const Logger elections_logger("controller.Elections");

constexpr std::int64_t kBetweenWarningsMs = 30'000;

bool is_ahead(const LeaderlessLog& one, const LeaderlessLog& other) {
  return std::tie(one.last_epoch, one.end_offset) > std::tie(other.last_epoch, other.end_offset);
}

}  // namespace

MetadataRecords LogElections::report(const MetadataImage& image, std::int32_t broker,
                                     const std::vector<LeaderlessLog>& logs, std::int64_t now_ms) {
  Logs& known = by_broker_[broker];
  const Logs before = std::exchange(known, {});
  const std::int64_t epoch = image.broker(broker)->epoch;
  MetadataRecords records;
  for (const LeaderlessLog& log : logs) {
    const auto topic = image.topic(log.topic_id);
    const PartitionImage* partition = topic ? topic->partition(log.partition) : nullptr;
    if (partition == nullptr || partition->has_leader()) continue;
    const std::pair key(log.topic_id, log.partition);
    const auto old = before.find(key);
    const bool is_repeated =
        old != before.end() && old->second.broker_epoch == epoch && old->second.log == log;
    if (known.emplace(key, is_repeated ? old->second : Reported{broker, epoch, now_ms, log}).second)
      elect(image, *topic, log.partition, now_ms, records);
  }
  return records;
}

std::vector<LogElections::Reported> LogElections::logs_of(const MetadataImage& image, const TopicImage& topic,
                                                          std::int32_t number) const {
  const PartitionImage& partition = *topic.partition(number);
  std::vector<Reported> logs;
  for (const std::int32_t broker : partition.replicas) {
    const auto known = by_broker_.find(broker);
    if (known == by_broker_.end() || !ClusterView(image, settings_).may_lead(broker, partition)) continue;
    const auto found = known->second.find({topic.id, number});
    if (found != known->second.end() && found->second.broker_epoch == image.broker(broker)->epoch &&
        found->second.log.leader_epoch == partition.leader_epoch)
      logs.push_back(found->second);
  }
  return logs;
}

std::optional<std::int32_t> LogElections::most_recent(const MetadataImage& image, const TopicImage& topic,
                                                      std::int32_t number) const {
  std::vector<Reported> logs = logs_of(image, topic, number);
  if (logs.empty()) return std::nullopt;
  const auto keepers = crashed_keepers(*topic.partition(number)).value_or(std::vector<std::int32_t>());
  // A log whose records are all deleted may have no epoch. A leader that ends before it would reuse offsets.
  std::int64_t deleted_to = 0;
  for (const Reported& one : logs)
    if (one.log.last_epoch < 0 && (keepers.empty() || std::ranges::count(keepers, one.broker) > 0))
      deleted_to = std::max(deleted_to, std::min(one.log.last_epoch_start, one.log.end_offset));
  // A damaged leader gets back the records that a follower still has after the cut of its own damage.
  const auto loss_of = [all = logs](const Reported& leader) {
    std::int64_t from = leader.log.damage_from;
    for (const Reported& other : all) {
      const bool is_damaged = other.log.damage_from < other.log.damage_to;
      if (other.broker != leader.broker)
        from = std::max(from, is_damaged ? other.log.end_after_cut : other.log.end_offset);
    }
    return std::pair(std::max<std::int64_t>(leader.log.damage_to - from, 0),
                     leader.log.damage_to - leader.log.damage_from);
  };
  const auto is_keeper = [&](const Reported& one) { return std::ranges::count(keepers, one.broker) > 0; };
  // Of equal logs, one that was not in sync may have missed a deletion. So may one on a restored disk, which
  // only its start shows.
  std::ranges::stable_partition(logs, is_keeper);
  const auto start_of = [](const Reported& one) { return one.log.start_offset; };
  if (std::ranges::min(logs | std::views::transform(start_of)) >= 0)
    std::ranges::stable_sort(logs, std::greater(), start_of);
  std::ranges::stable_sort(logs, {}, loss_of);
  std::ranges::stable_sort(logs, is_ahead, &Reported::log);
  const auto keeper = std::ranges::find_if(logs, is_keeper);
  // A replaced leader can have a later epoch that was never committed, in place of records that were.
  const auto continues_keeper = [&](const Reported& one) {
    if (deleted_to > 0 && one.log.end_offset < deleted_to) return false;
    return keeper == logs.end() || one.log.last_epoch == keeper->log.last_epoch ||
           one.log.last_epoch_start >= keeper->log.end_offset;
  };
  const Reported* best = &*std::ranges::find_if(logs, continues_keeper);
  // An epoch without records adds nothing to a keeper's log of the same length, which may have later
  // deletions.
  if (best->log.last_epoch_start < best->log.end_offset || best->log.start_offset < 0) return best->broker;
  for (const Reported& one : logs)
    if (is_keeper(one) && one.log.end_offset == best->log.end_offset &&
        one.log.damage_from >= one.log.damage_to && one.log.start_offset > best->log.start_offset)
      best = &one;
  return best->broker;
}

void LogElections::elect(const MetadataImage& image, const TopicImage& topic, std::int32_t number,
                         std::int64_t now_ms, MetadataRecords& records) {
  const ClusterView view(image, settings_);
  const PartitionImage& partition = *topic.partition(number);
  const auto keepers = crashed_keepers(partition);
  const bool allows_unclean = view.unclean_election(topic.name);
  const std::vector<Reported> logs = logs_of(image, topic, number);
  if (logs.empty() || (!keepers && !allows_unclean)) return;

  const auto is_known = [&](std::int32_t broker) {
    return std::ranges::count(logs, broker, &Reported::broker) > 0;
  };
  const bool has_keepers = keepers && !keepers->empty() && std::ranges::all_of(*keepers, is_known);
  const bool has_enough = has_keepers && std::ssize(*keepers) >= view.min_isr(topic.name, partition);
  const bool is_late =
      now_ms >= std::ranges::max(logs, {}, &Reported::since_ms).since_ms + settings_.session_timeout_ms;
  const bool may_be_unclean = allows_unclean && (!awaits_first_leader(partition) || (has_keepers && is_late));
  const auto is_awaited = [&](std::int32_t broker) {
    if (is_known(broker) || (is_late && (has_enough || may_be_unclean))) return false;
    if (!image.broker_active(broker)) return !may_be_unclean;
    return view.reports(broker) || !has_keepers;
  };
  if (const auto awaited = std::ranges::find_if(partition.replicas, is_awaited);
      awaited != partition.replicas.end()) {
    if (!is_late || now_ms < next_warning_ms_) return;
    next_warning_ms_ = now_ms + kBetweenWarningsMs;
    return elections_logger.warn(
        "Partition ", topic.name, "-", number, " has no replica that is known to be complete, ",
        "and waits for the log of broker ", *awaited, ". Start that broker, or accept a loss ",
        "with kafka-leader-election --election-type unclean");
  }
  PartitionChange change = change_of(view, topic, number);
  change.most_recent = most_recent(image, topic, number);
  if (!has_keepers) change.election = Election::kUnclean;
  elections_logger.info("Broker ", *change.most_recent, " leads ", topic.name, "-", number,
                        ": it has the most recent of ", logs.size(), " logs");
  if (auto record = change.build()) records.emplace_back(std::move(*record));
}

}  // namespace barnabas::controller
