// Tiered storage in a broker: its threads, and the rounds that give them work.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "broker/tiering/backup_loads.h"
#include "broker/tiering/cluster_backup.h"
#include "broker/tiering/leader_tasks.h"
#include "broker/tiering/remote_reads.h"
#include "broker/tiering/store_heartbeat.h"
#include "broker/topic_creator.h"

namespace barnabas::broker {

// Exists only with remote.log.storage.system.enable. Thread-safe.
class TieredStorage {
 public:
  // The arguments outlive the object.
  TieredStorage(SharedParts& shared, const PartitionManager& partitions, client::Sender& own_client,
                TopicCreator& creator);
  ~TieredStorage() { stop(); }

  // Call it when the own client can send. See TieringParts for the arguments.
  void start(std::function<std::int64_t()> broker_epoch, std::function<std::int64_t()> applied_offset);
  // Backs up the partitions that no other broker can take over. Blocks for a few seconds at most.
  void before_leaving();
  // Call it after the own client has stopped, and before the logs close. Idempotent.
  void stop();

  storage::RemoteTier& reads() { return reads_; }
  std::vector<StoreProblem> problems();
  // Call it after a change of topics, leaders or settings.
  void metadata_changed();
  // Moves the start of a tiered log that this broker leads. With old metadata, it moves less far.
  void apply_retention(Partition& partition);
  // See start_follower(). `done` gets the reason of a failure, or an empty text, on any thread.
  void skip_remote_part(std::shared_ptr<Partition> partition, const Partition::Following& following,
                        std::function<void(std::string)> done);

 private:
  using Leaders = std::map<storage::RemotePartition, std::shared_ptr<LeaderTasks>>;
  using Step = std::function<TaskOutcome()>;

  // A round reads the metadata and applies retention. It never waits for the store.
  void round();
  void tend(const std::shared_ptr<Partition>& partition);
  void begin_leading(const std::shared_ptr<Partition>& partition);
  bool loads_own_backup(const Partition& partition) const;
  void begin_loads();
  void sweep_deleted_topics(const std::vector<SegmentTopic::Done>& sources);
  // Runs steps until they are done, unless others of this partition still run.
  void begin(WorkQueue& pool, const storage::RemotePartition& name, Step step);
  void take_steps(WorkQueue& pool, const storage::RemotePartition& name, Step step);
  void retry_after(int failures);

  TieringParts parts_;
  TopicCreator& creator_;
  RemoteReads reads_{parts_};
  StoreHeartbeat heartbeat_{parts_, [this] { rounds_.within({}); }};
  ClusterBackup backup_{parts_};
  ReplicationQuota copy_quota_;
  Leaders leaders_;  // these four belong to the rounds
  std::vector<BackupLoad> due_loads_;
  std::map<storage::RemotePartition, std::int64_t> deleted_since_ms_;
  int failed_rounds_ = 0;
  Mutex mutex_;
  std::set<storage::RemotePartition> busy_ GUARDED_BY(mutex_);
  std::size_t running_loads_ GUARDED_BY(mutex_) = 0;
  WorkQueue copiers_, starters_;
  RepeatedTask rounds_{work::kRemoteRounds, [this] { round(); }};
  MetricsRegistration metrics_;
};

}  // namespace barnabas::broker
