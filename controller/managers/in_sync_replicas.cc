#include "controller/managers/in_sync_replicas.h"

#include <algorithm>
#include <set>

#include "common/contains.h"
#include "controller/managers/cluster_view.h"
#include "controller/managers/partition_change.h"

namespace barnabas::controller {
namespace {

using protocol::ErrorCode;

constexpr auto kRecovering = static_cast<std::int8_t>(LeaderRecoveryState::kRecovering);

// The leader may know an older or a newer state of the partition than this controller.
ErrorCode check_epochs(const PartitionImage& partition, std::int32_t leader, const AlterPartition& wanted) {
  if (wanted.leader_epoch > partition.leader_epoch || wanted.partition_epoch > partition.partition_epoch)
    return ErrorCode::kNotController;
  if (wanted.leader_epoch < partition.leader_epoch) return ErrorCode::kFencedLeaderEpoch;
  if (leader != partition.leader) return ErrorCode::kInvalidRequest;
  return wanted.partition_epoch < partition.partition_epoch ? ErrorCode::kInvalidUpdateVersion
                                                            : ErrorCode::kNone;
}

ErrorCode check_replicas(const ClusterView& view, const PartitionImage& partition, std::int32_t leader,
                         const AlterPartition& wanted) {
  const MetadataImage& image = view.image();
  std::set<std::int32_t> isr;
  for (const InSyncReplica& replica : wanted.isr) {
    if (!partition.has_replica(replica.broker) || !isr.insert(replica.broker).second)
      return ErrorCode::kInvalidRequest;
  }
  if (!isr.contains(leader)) return ErrorCode::kInvalidRequest;
  if (wanted.recovery_state == kRecovering &&
      (isr.size() > 1 || partition.recovery_state == LeaderRecoveryState::kRecovered))
    return ErrorCode::kInvalidRequest;
  for (const InSyncReplica& replica : wanted.isr) {
    if (!image.broker_active(replica.broker)) return ErrorCode::kIneligibleReplica;
    // Its last fetch may be from before the failure.
    if (!contains(partition.isr, replica.broker) &&
        partition.directory_of(replica.broker) != kDirectoryLost &&
        !view.has_directory(replica.broker, partition))
      return ErrorCode::kIneligibleReplica;
    if (replica.epoch != -1 && replica.epoch != image.broker(replica.broker)->epoch)
      return ErrorCode::kIneligibleReplica;
  }
  return ErrorCode::kNone;
}

PartitionImage with_change(PartitionImage partition, const protocol::PartitionChangeRecord& record) {
  if (record.isr) partition.isr = *record.isr;
  if (record.leader_recovery_state != -1)
    partition.recovery_state = static_cast<LeaderRecoveryState>(record.leader_recovery_state);
  if (record.leader != -2) {  // -2: unchanged
    partition.leader = record.leader;
    ++partition.leader_epoch;
  }
  ++partition.partition_epoch;
  return partition;
}

}  // namespace

AlteredPartition InSyncManager::alter_one(const MetadataImage& image, std::int32_t leader,
                                          const AlterPartition& wanted, MetadataRecords& records) const {
  AlteredPartition altered;
  altered.topic_id = wanted.topic_id;
  altered.partition = wanted.partition;
  const auto refuse = [&altered](ErrorCode code) {
    altered.error = ApiError(code);
    return altered;
  };
  const auto topic = image.topic(wanted.topic_id);
  if (!topic) return refuse(ErrorCode::kUnknownTopicId);
  const PartitionImage* partition = topic->partition(wanted.partition);
  if (partition == nullptr) return refuse(ErrorCode::kUnknownTopicOrPartition);
  ErrorCode error = check_epochs(*partition, leader, wanted);
  const ClusterView view(image, settings_);
  if (error == ErrorCode::kNone) error = check_replicas(view, *partition, leader, wanted);
  // The leader then commits without the refused replica. A delayed copy of its request may arrive when that
  // replica is eligible again, so a record raises the partition epoch.
  const auto refuse_for_now = [&] {
    protocol::PartitionChangeRecord unchanged;
    unchanged.topic_id = wanted.topic_id;
    unchanged.partition_id = wanted.partition;
    unchanged.isr = partition->isr;
    records.emplace_back(std::move(unchanged));
    return refuse(ErrorCode::kIneligibleReplica);
  };
  const bool adds = std::ranges::any_of(
      wanted.isr, [&](const InSyncReplica& one) { return !contains(partition->isr, one.broker); });
  if (adds && error == ErrorCode::kIneligibleReplica) return refuse_for_now();
  if (error != ErrorCode::kNone) return refuse(error);

  PartitionChange change = change_of(view, *topic, wanted.partition);
  change.target_isr.clear();
  for (const InSyncReplica& replica : wanted.isr) change.target_isr.push_back(replica.broker);
  if (const std::int32_t aside = sick_ != nullptr ? sick_->aside() : -1;
      contains(change.target_isr, aside) && !contains(partition->isr, aside) &&
      view.can_spare(aside, topic->name, *partition))
    return refuse_for_now();
  // The leader asks again, and waits for all in-sync replicas until then. So a delayed copy does no harm.
  if (!adds && sick_ != nullptr && view.reports(leader) && view.can_spare(leader, topic->name, *partition) &&
      std::ssize(wanted.isr) <= change.min_isr &&
      sick_->delays_shrink(leader, partition->isr.size() - wanted.isr.size()))
    return refuse(ErrorCode::kOperationNotAttempted);
  change.recovers = wanted.recovery_state != kRecovering;
  if (view.unclean_election(topic->name)) change.election = Election::kUnclean;
  altered.state = *partition;
  if (auto record = change.build()) {
    altered.state = with_change(*partition, *record);
    records.emplace_back(std::move(*record));
  }
  // The end of a reassignment can take the leadership from the broker that asks.
  if (altered.state.leader != leader) return refuse(ErrorCode::kNewLeaderElected);
  return altered;
}

Decision<std::vector<AlteredPartition>> InSyncManager::alter(
    const MetadataImage& image, std::int32_t leader, const std::vector<AlterPartition>& partitions) const {
  Decision<std::vector<AlteredPartition>> decision;
  for (const AlterPartition& wanted : partitions)
    decision.reply.push_back(alter_one(image, leader, wanted, decision.records));
  return decision;
}

}  // namespace barnabas::controller
