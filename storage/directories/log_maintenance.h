// Runs a LogManager's periodic work on a Scheduler.
#pragma once

#include <chrono>
#include <memory>

#include "common/scheduler.h"
#include "storage/directories/log_manager.h"

namespace barnabas::storage {

struct MaintenanceIntervals {
  std::chrono::milliseconds flush{1000};
  std::chrono::milliseconds recovery_points{60'000};  // log.flush.offset.checkpoint.interval.ms
  std::chrono::milliseconds high_watermarks{5000};    // replica.high.watermark.checkpoint.interval.ms
  std::chrono::milliseconds retention{300'000};       // log.retention.check.interval.ms
  std::chrono::milliseconds deletions{1000};
  std::chrono::milliseconds producers{600'000};  // producer.id.expiration.check.interval.ms
};

// Runs the tasks one at a time on the scheduler's pool for blocking work. The scheduler and the LogManager
// must outlive it. Thread-safe.
class LogMaintenance {
 public:
  LogMaintenance(LogManager& logs, Scheduler& scheduler, const MaintenanceIntervals& intervals);
  ~LogMaintenance();
  LogMaintenance(const LogMaintenance&) = delete;
  LogMaintenance& operator=(const LogMaintenance&) = delete;

  // Waits for a running task; no task runs after it returns. Must not be called from a task of the scheduler.
  void stop();

 private:
  struct Shared;
  void repeat(std::chrono::milliseconds interval, void (LogManager::*work)());

  std::shared_ptr<Shared> shared_;
};

}  // namespace barnabas::storage
