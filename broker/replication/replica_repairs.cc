#include "broker/replication/replica_repairs.h"

#include <algorithm>
#include <utility>

#include "common/logging.h"
#include "controller/features.h"
#include "controller/managers/cluster_view.h"
#include "storage/damage/segment_check.h"

namespace barnabas::broker {
namespace {

using RepairState = ReplicaDamage::State;

const Logger repairs_logger("kafka.server.ReplicaRepairs");

constexpr std::chrono::milliseconds kBetweenRepairSteps(100);
constexpr std::int64_t kAfterFailedRepairMs = 10'000;
constexpr std::int64_t kLeaderlessMaxMs = 300'000;

storage::StorageResult<RepairState> cut_replica(Partition& partition) {
  if (auto done = partition.cut_damage(); !done) return std::unexpected(done.error());
  return partition.log().is_damaged() ? RepairState::kWaiting : RepairState::kCopying;
}

// `damage` then has the offsets that are lost, if there are any.
storage::StorageResult<RepairState> end_repair(storage::Log& log, storage::Damage& damage) {
  const auto fillers = log.find_fillers(damage.cut_at, INT64_MAX);
  if (!fillers) return std::unexpected(fillers.error());
  std::optional<storage::Damage> lost = *fillers;
  if (log.log_end_offset() < damage.committed_end)
    storage::add_damage(lost, {log.log_end_offset(), damage.committed_end, {}});
  if (lost) log.note_loss({lost->from, lost->to, damage.cause});
  if (auto done = log.end_repair(!lost); !done) return std::unexpected(done.error());
  if (lost) damage = {lost->from, lost->to, damage.cause};
  return lost ? RepairState::kLost : RepairState::kRepaired;
}

// Gives up only what no follower has. The one with the most records can then catch up, and lead.
storage::StorageResult<RepairState> give_up_records(Partition& partition, std::int64_t followers_end,
                                                    storage::Damage& damage) {
  storage::Log& log = partition.log();
  // The object store may have the records.
  if (log.config()->is_tiered && log.remote_tier() != nullptr && log.copied_end() < 0)
    return RepairState::kWaiting;
  if (auto done = log.leave_damage_to_copies(); !done) return std::unexpected(done.error());
  const auto is_done = log.give_up_damage(followers_end);
  if (!is_done) return std::unexpected(is_done.error());
  partition.wake_all();
  if (!*is_done || log.is_damaged()) return RepairState::kWaiting;
  const std::int64_t from =
      log.has_remote_part() ? std::max(damage.from, log.local_start_offset()) : damage.from;
  const auto lost = log.find_fillers(from, damage.to);
  if (!lost) return std::unexpected(lost.error());
  if (!*lost) return RepairState::kRepaired;
  // Markers may stand before the first filler.
  damage = {log.has_remote_part() && from == log.local_start_offset() ? from : (*lost)->from, (*lost)->to,
            damage.cause};
  log.note_loss(damage);
  return RepairState::kLost;
}

void log_repair(const TopicPartition& name, const storage::Damage& damage, RepairState state) {
  switch (state) {
    case RepairState::kWaiting:
      return repairs_logger.warn("The damaged replica of ", name,
                                 " waits for its repair. If it waits for a replica that ",
                                 "will not return, remove that one with kafka-reassign-partitions");
    case RepairState::kCopying:
      return repairs_logger.info("The damaged replica of ", name, " copies the records of its leader");
    case RepairState::kRepaired:
      return repairs_logger.info("The damaged replica of ", name, " is repaired");
    case RepairState::kLost:
      return repairs_logger.error(
          name, " has lost records between the offsets ", damage.from, " and ",
          std::max(damage.to - 1, damage.from),
          ", because no replica could supply them. Look for them in the files *.damaged in the partition's ",
          "directories on all brokers; *.cut.damaged are whole segments. To end this report, delete ",
          "barnabas.lost there and restart the broker");
  }
}

}  // namespace

void ReplicaRepairs::add(const TopicPartition& partition) {
  const MutexLock lock(mutex_);
  ++open_[partition];
  if (!std::exchange(runs_, true)) run_after({});
}

void ReplicaRepairs::recall_losses() {
  for (const auto& log : environment_.logs.logs()) {
    const auto loss = log->loss();
    if (!loss) continue;
    const MutexLock lock(mutex_);
    damages_.try_emplace(log->partition(), log->topic_id(),
                         ReplicaDamage{log->partition(), *loss, RepairState::kLost});
  }
}

void ReplicaRepairs::stop() {
  const MutexLock step(step_);
  const MutexLock lock(mutex_);
  stopped_ = true;
}

std::vector<ReplicaDamage> ReplicaRepairs::damages() const {
  std::vector<ReplicaDamage> all;
  const MutexLock lock(mutex_);
  for (const auto& [name, known] : damages_)
    if (environment_.partitions.find(known.first, name.partition)) all.push_back(known.second);
  return all;
}

void ReplicaRepairs::run_after(std::chrono::milliseconds delay) {
  if (stopped_) return;
  environment_.scheduler.after(delay, [self = shared_from_this()] {
    self->environment_.scheduler.run_blocking([self] { self->run(); });
  });
}

void ReplicaRepairs::run() {
  const MutexLock stepping(step_);
  std::map<TopicPartition, std::uint64_t> open;
  {
    const MutexLock lock(mutex_);
    if (stopped_) return;
    open = open_;
  }
  std::vector<controller::ReplicaDirectory> assignments;
  for (const auto& [name, additions] : open) {
    if (step(name, assignments)) continue;
    times_.erase(name);
    const MutexLock lock(mutex_);
    if (open_.at(name) == additions) open_.erase(name);
  }
  auto go_on = [self = shared_from_this()] {
    const MutexLock lock(self->mutex_);
    self->runs_ = !self->open_.empty();
    if (self->runs_) self->run_after(kBetweenRepairSteps);
  };
  if (assignments.empty()) return go_on();
  environment_.assign(std::move(assignments), std::move(go_on));
}

bool ReplicaRepairs::step(const TopicPartition& name,
                          std::vector<controller::ReplicaDirectory>& assignments) {
  const auto image = environment_.metadata.get();
  const auto topic = image->topic(name.topic);
  const controller::PartitionImage* state = topic ? topic->partition(name.partition) : nullptr;
  const auto found = environment_.partitions.find(name.topic, name.partition);
  const auto directory = environment_.logs.directory_of(name);
  if (state == nullptr || !found || !directory || (*found)->log().is_offline()) return false;
  Partition& partition = **found;
  storage::Log& log = partition.log();
  const auto assign = [&](const Uuid& id) {
    auto& assignment = assignments.emplace_back();
    assignment.topic_id = topic->id;
    assignment.partition = name.partition;
    assignment.directory = id;
  };
  auto damage = log.damage();
  if (!damage) {
    const bool has_yielded = state->directory_of(environment_.broker_id) == controller::kDirectoryLost;
    if (has_yielded) assign(*directory);
    if (const auto loss = log.loss()) note(partition, *loss, RepairState::kLost);
    return has_yielded;
  }
  const std::int64_t now_ms = environment_.clock.monotonic_ms();
  Times& times = times_.try_emplace(name, Times{now_ms, now_ms}).first->second;
  if (state->has_leader()) times.led_ms = now_ms;
  if (now_ms < times.not_before_ms) return true;
  // The controller may allow unclean elections by a setting that this broker does not see.
  const bool may_be_unclean =
      controller::ClusterView(*image, environment_.settings).unclean_election(name.topic) ||
      !std::ranges::all_of(state->replicas, [&](std::int32_t one) { return image->broker_active(one); });
  const auto followers_end = partition.watermark().highest_follower_end();
  const RepairStep next = next_repair_step(
      *state, {.broker = environment_.broker_id,
               .can_yield = image->metadata_version() >= controller::kLevelDirectoryAssignment,
               .is_cut = damage->is_cut,
               .has_caught_up = partition.has_caught_up(),
               .is_only_copy = followers_end && *followers_end < std::max(damage->to, damage->from + 1),
               .fears_election = may_be_unclean && now_ms - times.led_ms < kLeaderlessMaxMs});
  storage::StorageResult<RepairState> reached =
      damage->is_cut ? RepairState::kCopying : RepairState::kWaiting;
  if (next == RepairStep::kYield) assign(controller::kDirectoryLost);
  if (next == RepairStep::kReclaim) assign(*directory);
  if (next == RepairStep::kCut) reached = cut_replica(partition);
  if (next == RepairStep::kFinish) reached = end_repair(log, *damage);
  if (next == RepairStep::kGiveUp) reached = give_up_records(partition, followers_end.value_or(0), *damage);
  if (!reached) {
    repairs_logger.error("Cannot repair the damaged replica of ", name,
                         " yet: ", reached.error().to_string());
    times.not_before_ms = now_ms + kAfterFailedRepairMs;
  }
  note(partition, *damage, reached.value_or(RepairState::kWaiting));
  return true;
}

void ReplicaRepairs::note(const Partition& partition, const storage::Damage& damage, RepairState state) {
  const MutexLock lock(mutex_);
  const auto [known, is_new] = damages_.try_emplace(partition.name());
  const ReplicaDamage& before = known->second.second;
  const bool is_new_loss = state == RepairState::kLost && damage.to != before.damage.to;
  if (is_new || before.state != state || is_new_loss) log_repair(partition.name(), damage, state);
  known->second = {partition.topic_id(), {partition.name(), damage, state}};
}

}  // namespace barnabas::broker
