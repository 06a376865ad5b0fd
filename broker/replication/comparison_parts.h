// What both sides of a comparison of replicas use.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>

#include "broker/metadata_cache.h"
#include "broker/partition/partition_manager.h"
#include "common/clock.h"
#include "common/scheduler.h"
#include "storage/damage/log_comparison.h"

namespace barnabas::broker {

// The referenced objects outlive the last callback of the scheduler.
struct ComparisonParts {
  static constexpr std::int64_t kMaxStepBytes = 1 << 20;

  std::int32_t broker_id;
  storage::LogCheckConfig check;
  const Clock& clock;
  Scheduler& scheduler;
  const MetadataCache& metadata;
  const PartitionManager& partitions;
  // Whether a compaction may have removed records from the log.
  std::function<bool(const storage::Log&)> is_compacted;
  // Marks the replica as damaged, because the broker `holder` has records in this range that it has lost.
  std::function<void(Partition&, const storage::OffsetRange&, std::int32_t holder)> mark_lost;

  bool is_in_sync(const Partition& partition, std::int32_t broker) const {
    const auto topic = metadata.get()->topic(partition.topic_id());
    const auto* state = topic ? topic->partition(partition.name().partition) : nullptr;
    return state != nullptr && std::ranges::count(state->isr, broker) > 0;
  }
};

// Half of the check's rate, because a broker both asks and answers. The owner serializes the calls.
class ComparisonPace {
 public:
  explicit ComparisonPace(const ComparisonParts& parts)
      : clock_(parts.clock), bytes_per_second_(static_cast<double>(parts.check.bytes_per_second) / 2) {}

  bool is_exceeded() const { return free_ms_ > static_cast<double>(clock_.monotonic_ms()); }
  // Small steps and compressed records cost more than their bytes. Up to a second can be saved up.
  void record(std::int64_t bytes, std::size_t records) {
    const std::int64_t cost =
        std::max({bytes, static_cast<std::int64_t>(records) * 32, std::int64_t{16} << 10});
    free_ms_ = std::max(free_ms_, static_cast<double>(clock_.monotonic_ms() - 1000)) +
               static_cast<double>(cost) * 1000 / bytes_per_second_;
  }

 private:
  const Clock& clock_;
  const double bytes_per_second_;
  double free_ms_ = 0;  // monotonic
};

}  // namespace barnabas::broker
