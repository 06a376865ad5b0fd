// Reads all logs slowly in the background, to find damage before a consumer does.
#pragma once

#include <cstdint>
#include <memory>
#include <unordered_map>
#include <vector>

#include "common/clock.h"
#include "common/function_ref.h"
#include "common/mutex.h"
#include "storage/log/log.h"

namespace barnabas::storage {

struct LogCheckConfig {
  std::int64_t bytes_per_second = 4 << 20;  // barnabas.log.check.bytes.per.second; 0: only suspicions
  std::int64_t interval_ms = 86'400'000;    // barnabas.log.check.interval.ms, from one pass to the next
};

// Any thread may call suspect(). One thread at a time calls step(), once a second.
class LogChecker {
 public:
  LogChecker(const Clock& clock, const LogCheckConfig& config) : clock_(clock), config_(config) {}

  // The next step checks the records of the partition at `offset` first.
  void suspect(const TopicPartition& partition, std::int64_t offset);
  // Also looks for removed segments in some logs, even if the background check is off. `all_logs` is called
  // only at the start of a pass or of a round of these looks, and for suspicions.
  void step(FunctionRef<std::vector<std::shared_ptr<Log>>()> all_logs);

 private:
  void begin_pass(const std::vector<std::shared_ptr<Log>>& logs);
  void look_for_removals(FunctionRef<std::vector<std::shared_ptr<Log>>()> all_logs);

  const Clock& clock_;
  const LogCheckConfig config_;
  Mutex mutex_;
  std::unordered_map<TopicPartition, std::int64_t> suspects_ GUARDED_BY(mutex_);
  std::vector<std::weak_ptr<Log>> unseen_;   // in this round of looks for removed segments
  std::vector<std::weak_ptr<Log>> waiting_;  // of this pass; the last one is being read
  std::int64_t offset_ = 0;                  // where it continues
  std::int64_t end_offset_ = -1;             // where it ended when its turn came; -1 before
  std::int64_t budget_ = 0;
  std::int64_t next_pass_ms_ = INT64_MIN;
};

}  // namespace barnabas::storage
