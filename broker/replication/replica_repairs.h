// Repairs the damaged replicas of this broker from the other replicas.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "broker/metadata_cache.h"
#include "broker/partition/partition_manager.h"
#include "broker/replication/repair_step.h"
#include "broker/replication/replica_patch.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "common/scheduler.h"
#include "controller/commands.h"
#include "controller/managers/settings.h"

namespace barnabas::broker {

struct ReplicaDamage {
  // The doctor of another node gets these numbers, and reads them as
  // services::cluster::DamagedReplica::State.
  enum class State : std::uint8_t {
    kWaiting,   // for a replica that has the records, or for free space
    kCopying,   // from that replica
    kRepaired,  // nothing was lost
    kLost,      // no replica had the damaged records
  };
  TopicPartition partition;
  storage::Damage damage;
  State state = State::kWaiting;
};

// Takes the steps of next_repair_step() on the pool for blocking work, while any replica is damaged.
// Thread-safe. Held by its callbacks, too.
class ReplicaRepairs : public std::enable_shared_from_this<ReplicaRepairs> {
 public:
  struct Environment {
    std::int32_t broker_id;
    controller::ControllerSettings settings;  // as far as this broker's file tells them
    const Clock& clock;
    Scheduler& scheduler;
    const MetadataCache& metadata;
    const PartitionManager& partitions;
    const storage::LogManager& logs;
    // Tells the controller which directories hold these replicas, and calls back with any answer.
    std::function<void(std::vector<controller::ReplicaDirectory>, Task done)> assign;
    std::shared_ptr<Peers> peers;  // only for repairs
    ReplicationQuota& quota;       // follower.replication.throttled.rate
  };
  // The references in `environment` must be valid until stop() returns.
  explicit ReplicaRepairs(Environment environment) : environment_(std::move(environment)) {}

  // Call this once, when the logs are loaded. Finds the losses from before this start.
  void recall_losses();
  // Call this when the partition's log has damage, or a new loss. `holder` is a replica that is known to have
  // the records.
  void add(const TopicPartition& partition, std::int32_t holder = -1);
  // Waits for the current step. Repairs go on after the next start.
  void stop();

  // The latest damage of each replica since the start of this broker, also if it is over, and all losses.
  std::vector<ReplicaDamage> damages() const;

 private:
  void run_after(std::chrono::milliseconds delay) REQUIRES(mutex_);
  void run();
  // Returns false when nothing is left to do for the partition.
  bool step(const TopicPartition& name, std::vector<controller::ReplicaDirectory>& assignments)
      REQUIRES(step_);
  struct Repair {
    std::int64_t led_ms = 0;         // when the partition was last seen with a leader
    std::int64_t not_before_ms = 0;  // of the next step, after a failure
    std::unique_ptr<ReplicaPatch> patch = {};
  };
  DamagedReplica describe(const controller::MetadataImage& image, const controller::PartitionImage& state,
                          Partition& partition, const storage::Damage& damage, const Repair& repair) const;
  // Returns nullopt if the log begins later, and has nothing more to report.
  storage::StorageResult<std::optional<ReplicaDamage::State>> patch(
      const controller::MetadataImage& image, const controller::PartitionImage& state,
      const std::shared_ptr<Partition>& partition, Repair& repair, storage::Damage& damage) REQUIRES(step_);
  void note(const Partition& partition, const storage::Damage& damage,
            std::optional<ReplicaDamage::State> state);

  const Environment environment_;
  Mutex step_ ACQUIRED_BEFORE(mutex_);  // held during a step
  std::map<TopicPartition, Repair> repairs_ GUARDED_BY(step_);
  std::ptrdiff_t writing_patches_ GUARDED_BY(step_) = 0;
  mutable Mutex mutex_;
  std::map<TopicPartition, std::uint64_t> open_ GUARDED_BY(mutex_);  // with the number of calls of add()
  std::map<TopicPartition, std::pair<Uuid, ReplicaDamage>> damages_ GUARDED_BY(mutex_);  // with the topic id
  std::map<TopicPartition, std::int32_t> holders_ GUARDED_BY(mutex_);
  bool runs_ GUARDED_BY(mutex_) = false;  // a step is planned or under way
  bool stopped_ GUARDED_BY(mutex_) = false;
};

}  // namespace barnabas::broker
