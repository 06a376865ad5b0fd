// Moves replicas between the log directories of this broker (KIP-113, KIP-858).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "broker/replication_quota.h"
#include "common/mutex.h"
#include "common/scheduler.h"
#include "common/topic_partition.h"
#include "controller/commands.h"
#include "storage/directories/log_manager.h"

namespace barnabas::broker {

// Copies one log at a time, in short steps on the pool for blocking work. When a copy is complete, it reports
// the new directory to the controller, and exchanges the logs after the controller has accepted it: so the
// controller never takes a replica for alive whose disk has failed. Thread-safe. Held by its callbacks, too.
class ReplicaMoves : public std::enable_shared_from_this<ReplicaMoves> {
 public:
  using Reported = std::move_only_function<void(bool accepted)>;
  struct Environment {
    Scheduler& scheduler;
    storage::LogManager& logs;
    ReplicationQuota& quota;  // replica.alter.log.dirs.io.max.bytes.per.second
    // Tells the controller which directory holds a replica.
    std::function<void(const controller::ReplicaDirectory& replica, Reported done)> report;
  };
  // The references in `environment` must be valid until stop() returns.
  explicit ReplicaMoves(Environment environment) : environment_(std::move(environment)) {}

  // Begins to move the log to the directory `path`, or ends its move if it is there already.
  storage::StorageResult<void> begin(const TopicPartition& partition, const std::string& path);
  // Continues the moves that the last stop has interrupted.
  void resume();
  // Waits for the current step. The moves go on after the next start.
  void stop();

 private:
  enum class Stage : std::uint8_t {
    kCopying,
    kWaiting,   // for the controller, or to repeat a step
    kAccepted,  // the controller knows the new directory
  };

  void add(const TopicPartition& partition);
  void run_after(std::chrono::milliseconds delay);
  void run();
  void step(const TopicPartition& partition, Stage stage);
  storage::StorageResult<bool> copy(const storage::LogManager::Move& move);
  void report(const TopicPartition& partition, const storage::LogManager::Move& move);
  void tell(const TopicPartition& partition, const storage::Log& log, const Uuid& directory, Reported done);
  void repeat_after(std::chrono::milliseconds delay, const TopicPartition& partition);
  void go_on(const TopicPartition& partition, Stage stage);
  void failed(const TopicPartition& partition, const storage::LogManager::Move& move,
              const storage::StorageError& error);
  void forget(const TopicPartition& partition);

  const Environment environment_;
  Mutex step_ ACQUIRED_BEFORE(mutex_);  // held during a step
  Mutex mutex_;
  std::map<TopicPartition, Stage> stages_ GUARDED_BY(mutex_);
  bool runs_ GUARDED_BY(mutex_) = false;  // a step is planned or under way
  bool stopped_ GUARDED_BY(mutex_) = false;
};

}  // namespace barnabas::broker
