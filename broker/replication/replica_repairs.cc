#include "broker/replication/replica_repairs.h"

#include <algorithm>
#include <utility>

#include "common/contains.h"
#include "common/logging.h"
#include "controller/features.h"
#include "controller/managers/cluster_view.h"
#include "storage/log/log_tiering.h"

namespace barnabas::broker {
namespace {

using RepairState = ReplicaDamage::State;
// Without a state, the log begins after its damage.
using RepairOutcome = storage::StorageResult<std::optional<RepairState>>;

const Logger repairs_logger("kafka.server.ReplicaRepairs");

constexpr std::chrono::milliseconds kBetweenRepairSteps(100);
constexpr std::chrono::milliseconds kBetweenPatchSteps(5);
constexpr std::ptrdiff_t kMaxWritingPatches = 4;  // each holds some megabytes
constexpr std::int64_t kAfterFailedRepairMs = 10'000;
constexpr std::int64_t kMaxLeaderlessMs = 300'000;

RepairOutcome cut_replica(Partition& partition) {
  if (auto done = partition.cut_damage(); !done) return std::unexpected(done.error());
  return partition.log().is_damaged() ? RepairState::kWaiting : RepairState::kCopying;
}

// After these three, `damage` has the offsets that are lost, if there are any.
RepairOutcome end_copying(storage::Log& log, storage::Damage& damage) {
  storage::LogRepair repair(log);
  const auto fillers = repair.find_fillers(damage.copying.value().from, INT64_MAX);
  if (!fillers) return std::unexpected(fillers.error());
  std::optional<storage::Damage> lost = *fillers;
  if (log.log_end_offset() < damage.committed_end)
    storage::add_damage(lost, {log.log_end_offset(), damage.committed_end, {}});
  if (lost) repair.note_loss({lost->from, lost->to, damage.cause});
  if (auto done = repair.end_copying(!lost); !done) return std::unexpected(done.error());
  if (lost) damage = {lost->from, lost->to, damage.cause};
  return lost ? RepairState::kLost : RepairState::kRepaired;
}

RepairOutcome find_loss(Partition& partition, storage::Damage& damage, bool begins_later) {
  partition.wake_all();
  storage::Log& log = partition.log();
  storage::LogRepair repair(log);
  const std::int64_t from =
      log.tiering().has_remote_part() ? std::max(damage.from, log.local_start_offset()) : damage.from;
  const auto lost = repair.find_fillers(from, damage.to);
  if (!lost) return std::unexpected(lost.error());
  if (!*lost) return begins_later ? std::nullopt : std::optional(RepairState::kRepaired);
  // Markers may stand before the first filler.
  damage = {log.tiering().has_remote_part() && from == log.local_start_offset() ? from : (*lost)->from,
            (*lost)->to, damage.cause};
  repair.note_loss(damage);
  return RepairState::kLost;
}

// Leaves out the followers that lack the same oldest segments. Their start does not show what they have
// copied back, so they must have been asked before `source`, as the in-sync ones are.
std::optional<std::int64_t> end_of_followers(Partition& partition, const controller::PartitionImage& state,
                                             const storage::Damage& damage, std::int32_t source) {
  const bool is_last_source =
      source >= 0 && !contains(state.isr, source) && state.isr.size() + 1 == state.replicas.size();
  if (is_last_source && storage::lacks_only_oldest(partition.log()))
    if (const auto end = partition.watermark().highest_follower_end(damage.to); end > damage.from) return end;
  return partition.watermark().highest_follower_end();
}

// A `source` that is behind may end in the removed segments. It then catches up only under an in-sync
// replica that has more of them.
std::int32_t best_source(Partition& partition, const controller::PartitionImage& state,
                         const storage::Damage& damage, std::int32_t source) {
  if (source < 0 || contains(state.isr, source)) return source;
  for (const ReadableReplica& replica : partition.watermark().readable_at(damage.to - 1))
    if (state.directory_of(replica.broker) != controller::kDirectoryLost) return replica.broker;
  return source;
}

// Gives up only what no follower has. The one with the most records can then catch up, and lead.
RepairOutcome give_up_records(Partition& partition, std::int64_t followers_end, storage::Damage& damage) {
  storage::Log& log = partition.log();
  storage::LogRepair repair(log);
  // The object store may have the records.
  if (log.config()->is_tiered && log.remote_tier() != nullptr && log.tiering().copied_end() < 0)
    return RepairState::kWaiting;
  if (auto done = repair.leave_to_copies(); !done) return std::unexpected(done.error());
  const bool begins_later = storage::lacks_only_oldest(log) && followers_end <= damage.from;
  if (begins_later) {
    const auto first = repair.first_record();
    if (!first) return std::unexpected(first.error());
    if (auto done = repair.begin_at(*first); !done) return std::unexpected(done.error());
  }
  const auto is_done = repair.give_up(followers_end);
  if (!is_done) return std::unexpected(is_done.error());
  if (*is_done && !log.is_damaged()) return find_loss(partition, damage, begins_later);
  partition.wake_all();
  return RepairState::kWaiting;
}

void log_repair(const storage::Log& log, const storage::Damage& damage, RepairState state) {
  const TopicPartition& name = log.partition();
  switch (state) {
    case RepairState::kWaiting:
      if (storage::lacks_only_oldest(log))
        return repairs_logger.warn(
            "The replica of ", name, " begins at offset ", damage.to,
            ", because its oldest segments were removed. It leaves the lead to a complete ",
            "replica, and copies the segments back when a fifth of its disk stays free");
      return repairs_logger.warn("The damaged replica of ", name,
                                 " waits for its repair. If it waits for a replica that ",
                                 "will not return, remove that one with kafka-reassign-partitions");
    case RepairState::kCopying:
      return repairs_logger.info("The damaged replica of ", name, " copies the records that it lacks");
    case RepairState::kRepaired:
      return repairs_logger.info("The damaged replica of ", name, " is repaired");
    case RepairState::kLost:
      return repairs_logger.error(
          name, " has lost records between the offsets ", damage.from, " and ",
          std::max(damage.to - 1, damage.from),
          ", because no replica could supply them. Look for them in the files *.damaged in the partition's ",
          "directories on all brokers. To end this report, delete ",
          "barnabas.lost there and restart the broker");
  }
}

}  // namespace

void ReplicaRepairs::add(const TopicPartition& partition, std::int32_t holder) {
  const MutexLock lock(mutex_);
  if (holder >= 0) holders_[partition] = holder;
  ++open_[partition];
  if (!std::exchange(runs_, true)) run_after({});
}

void ReplicaRepairs::recall_losses() {
  for (const auto& log : environment_.logs.logs()) {
    const auto loss = storage::LogRepair(*log).loss();
    if (!loss) continue;
    const MutexLock lock(mutex_);
    damages_.try_emplace(log->partition(), log->topic_id(),
                         ReplicaDamage{log->partition(), *loss, RepairState::kLost});
  }
}

void ReplicaRepairs::stop() {
  {
    const MutexLock step(step_);
    repairs_.clear();
    const MutexLock lock(mutex_);
    stopped_ = true;
  }
  environment_.peers->stop();
}

std::vector<ReplicaDamage> ReplicaRepairs::damages() const {
  std::vector<ReplicaDamage> all;
  const MutexLock lock(mutex_);
  for (const auto& [name, known] : damages_)
    if (environment_.partitions.find(known.first, name.partition)) all.push_back(known.second);
  // A restore asks at once, before the first step.
  for (const auto& entry : open_)
    if (const auto found = environment_.partitions.find(entry.first.topic, entry.first.partition);
        found && !damages_.contains(entry.first))
      if (const auto loss = storage::LogRepair((*found)->log()).loss())
        all.push_back({entry.first, *loss, RepairState::kLost});
  return all;
}

void ReplicaRepairs::run_after(std::chrono::milliseconds delay) {
  if (stopped_) return;
  environment_.scheduler.after(delay, [self = shared_from_this()] {
    self->environment_.scheduler.run_blocking(work::kMaintenance, [self] { self->run(); });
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
  const auto count_patches = [this](bool (ReplicaPatch::*is_so)() const) {
    step_.assume_locked();
    return std::ranges::count_if(repairs_, [is_so](const auto& entry) {
      return entry.second.patch && (*entry.second.patch.*is_so)();
    });
  };
  writing_patches_ = count_patches(&ReplicaPatch::is_writing);
  std::vector<controller::ReplicaDirectory> assignments;
  for (const auto& [name, additions] : open) {
    if (step(name, assignments)) continue;
    repairs_.erase(name);
    const MutexLock lock(mutex_);
    if (open_.at(name) != additions) continue;
    open_.erase(name);
    holders_.erase(name);
  }
  const bool hurries = assignments.empty() && count_patches(&ReplicaPatch::is_busy) > 0;
  auto go_on = [self = shared_from_this(), hurries] {
    const MutexLock lock(self->mutex_);
    self->runs_ = !self->open_.empty();
    if (self->runs_) self->run_after(hurries ? kBetweenPatchSteps : kBetweenRepairSteps);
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
    if (const auto loss = storage::LogRepair(log).loss())
      note(partition, *loss, RepairState::kLost);
    else if (const auto known = repairs_.find(name); known != repairs_.end() && known->second.patch)
      note(partition, std::exchange(known->second.patch, nullptr)->damage(), RepairState::kRepaired);
    return has_yielded;
  }
  const std::int64_t now_ms = environment_.clock.monotonic_ms();
  Repair& repair = repairs_.try_emplace(name, Repair{now_ms, now_ms}).first->second;
  if (state->has_leader()) repair.led_ms = now_ms;
  if (repair.patch && repair.patch->partition() != *found) repair.patch.reset();
  const RepairStep next = next_repair_step(*state, describe(*image, *state, partition, *damage, repair));
  const std::int32_t source = repair.patch ? repair.patch->source() : -1;
  // A cut that has failed for lack of space is tried again.
  if (next != RepairStep::kPatch && (next != RepairStep::kCut || damage->copying)) repair.patch.reset();
  if (next == RepairStep::kYield) assign(controller::kDirectoryLost);
  if (next == RepairStep::kReclaim) assign(*directory);
  if (now_ms < repair.not_before_ms) return true;
  RepairOutcome reached = damage->copying ? RepairState::kCopying : RepairState::kWaiting;
  if (next == RepairStep::kPatch) reached = patch(*image, *state, *found, repair, *damage);
  if (next == RepairStep::kCut) reached = cut_replica(partition);
  if (next == RepairStep::kFinish) reached = end_copying(log, *damage);
  // The followers' ends are unknown again if the leader or the replicas have changed since the decision.
  if (const auto end = end_of_followers(partition, *state, *damage, source);
      next == RepairStep::kGiveUp && (end || state->replicas.size() == 1))
    reached = give_up_records(partition, end.value_or(0), *damage);
  if (!reached) {
    repairs_logger.error("Cannot repair the damaged replica of ", name,
                         " yet: ", reached.error().to_string());
    repair.not_before_ms = now_ms + kAfterFailedRepairMs;
  }
  note(partition, *damage, reached.value_or(RepairState::kWaiting));
  return true;
}

DamagedReplica ReplicaRepairs::describe(const controller::MetadataImage& image,
                                        const controller::PartitionImage& state, Partition& partition,
                                        const storage::Damage& damage, const Repair& repair) const {
  // The controller may allow unclean elections by a setting that this broker does not see.
  const bool may_be_unclean =
      controller::ClusterView(image, environment_.settings).unclean_election(partition.name().topic) ||
      !std::ranges::all_of(state.replicas, [&](std::int32_t one) { return image.broker_active(one); });
  const std::int32_t source = repair.patch ? repair.patch->source() : -1;
  const auto followers_end = end_of_followers(partition, state, damage, source);
  const bool is_only_copy = followers_end && *followers_end < std::max(damage.to, damage.from + 1);
  // A patch would keep a batch that has moved in a gap of compaction, so an intact follower must take over.
  const bool awaits_follower = state.leader == environment_.broker_id && damage.from == damage.to &&
                               partition.log().config()->cleanup_compact && !is_only_copy;
  const bool needs_cut = repair.patch && repair.patch->needs_cut(state.leader_epoch);
  return {.broker = environment_.broker_id,
          .can_yield = image.metadata_version() >= controller::kLevelDirectoryAssignment,
          .is_cut = damage.copying.has_value(),
          .has_caught_up = partition.has_caught_up(),
          .is_only_copy = is_only_copy,
          .risks_unclean_election =
              may_be_unclean && environment_.clock.monotonic_ms() - repair.led_ms < kMaxLeaderlessMs,
          .can_patch = !needs_cut && !awaits_follower && storage::LogRepair(partition.log()).can_patch(),
          .lacks_only_oldest = storage::lacks_only_oldest(partition.log()),
          .source = best_source(partition, state, damage, source)};
}

RepairOutcome ReplicaRepairs::patch(const controller::MetadataImage& image,
                                    const controller::PartitionImage& state,
                                    const std::shared_ptr<Partition>& partition, Repair& repair,
                                    storage::Damage& damage) {
  if (!repair.patch) {
    const bool was_compacted = !partition->log().config()->cleanup_compact &&
                               environment_.logs.checkpoints().has_cleaner_offset(partition->name());
    const std::int64_t cleaned_offset =
        was_compacted ? environment_.logs.checkpoints().cleaner_offsets()[partition->name()] : 0;
    const MutexLock lock(mutex_);
    const auto holder = holders_.find(partition->name());
    repair.patch = std::make_unique<ReplicaPatch>(
        ReplicaPatch::Environment{environment_.broker_id, environment_.clock, *environment_.peers,
                                  environment_.quota, cleaned_offset},
        partition, holder == holders_.end() ? -1 : holder->second);
  }
  writing_patches_ -= repair.patch->is_writing() ? 1 : 0;
  const auto progress = repair.patch->step(image, state, writing_patches_ < kMaxWritingPatches);
  writing_patches_ += repair.patch->is_writing() ? 1 : 0;
  if (!progress) return std::unexpected(progress.error());
  if (*progress != ReplicaPatch::Progress::kDone)
    return *progress == ReplicaPatch::Progress::kCopies ? RepairState::kCopying : RepairState::kWaiting;
  const auto done = std::move(repair.patch);
  damage = done->damage();
  return find_loss(*partition, damage, done->begins_later());
}

void ReplicaRepairs::note(const Partition& partition, const storage::Damage& damage,
                          std::optional<RepairState> state) {
  const MutexLock lock(mutex_);
  if (!state) {
    damages_.erase(partition.name());
    return repairs_logger.warn(partition.name(), " now begins at offset ", partition.log().log_start_offset(),
                               ", because its oldest segments were removed and no replica has them");
  }
  const auto [known, is_new] = damages_.try_emplace(partition.name());
  const ReplicaDamage& before = known->second.second;
  const bool is_new_loss = state == RepairState::kLost && damage.to != before.damage.to;
  if (is_new || before.state != state || is_new_loss) log_repair(partition.log(), damage, *state);
  known->second = {partition.topic_id(), {partition.name(), damage, *state}};
}

}  // namespace barnabas::broker
