#include "storage/directories/log_maintenance.h"

#include <algorithm>

#include "common/mutex.h"

namespace barnabas::storage {
namespace {

// Retention that is overdue at the start does not wait for a whole interval. Kafka's first check comes after
// log.initial.task.delay.ms.
constexpr std::chrono::milliseconds kFirstRetention{30'000};
// When another task is running, a task tries again after this time.
constexpr std::chrono::milliseconds kUntilFree{100};

}  // namespace

// After stop(), timers that still fire find `logs` null.
struct LogMaintenance::Shared {
  Mutex mutex;  // held while a task runs
  LogManager* logs GUARDED_BY(mutex);
  Scheduler& scheduler;

  Shared(LogManager& manager, Scheduler& timers) : logs(&manager), scheduler(timers) {}

  static void schedule(const std::shared_ptr<Shared>& shared, std::chrono::milliseconds delay,
                       std::chrono::milliseconds interval, void (LogManager::*work)()) {
    shared->scheduler.after(delay, [shared, interval, work] {
      shared->scheduler.run_blocking(work::kMaintenance, [shared, interval, work] {
        // Does not wait for the mutex: a slow sync would then block a thread of the shared pool.
        if (!shared->mutex.try_lock()) return schedule(shared, kUntilFree, interval, work);
        {
          const MutexLock lock(shared->mutex, std::adopt_lock);
          if (shared->logs == nullptr) return;
          (shared->logs->*work)();
        }
        schedule(shared, interval, interval, work);
      });
    });
  }
};

LogMaintenance::LogMaintenance(LogManager& logs, Scheduler& scheduler, const MaintenanceIntervals& intervals)
    : shared_(std::make_shared<Shared>(logs, scheduler)) {
  repeat(intervals.flush, &LogManager::flush_due_logs);
  repeat(intervals.recovery_points, &LogManager::checkpoint_recovery_points);
  repeat(intervals.high_watermarks, &LogManager::checkpoint_high_watermarks);
  Shared::schedule(shared_, std::min(kFirstRetention, intervals.retention), intervals.retention,
                   &LogManager::enforce_retention);
  repeat(intervals.deletions, &LogManager::delete_pending_files);
  repeat(std::chrono::seconds(1), &LogManager::check_logs);
  repeat(std::chrono::seconds(1), &LogManager::keep_reserves);
  repeat(intervals.producers, &LogManager::expire_producers);
}

LogMaintenance::~LogMaintenance() {
  stop();
}

void LogMaintenance::repeat(std::chrono::milliseconds interval, void (LogManager::*work)()) {
  Shared::schedule(shared_, interval, interval, work);
}

void LogMaintenance::stop() {
  const MutexLock lock(shared_->mutex);
  shared_->logs = nullptr;
}

}  // namespace barnabas::storage
