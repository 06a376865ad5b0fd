#include "broker/tiering/store_health.h"

#include "common/logging.h"
#include "common/strings/text.h"
#include "storage/remote/tiering_rules.h"

namespace barnabas::broker {
namespace {

const Logger store_health_logger("kafka.log.remote.RemoteLogManager");

constexpr std::int64_t kFailureLogMs = 60'000;
constexpr std::int64_t kFailureKeptMs = 300'000;
// One failure is usual after a change of leaders.
constexpr int kFailuresToReport = 2;

struct WorkNames {
  std::string_view metric, action;
};
constexpr std::array<WorkNames, 4> kWorkNames{{{"copy", "copy segments to"},
                                               {"read", "read records from"},
                                               {"delete", "delete segments from"},
                                               {"start", "start a replica from"}}};

}  // namespace

int StoreHealth::note(const TopicPartition& partition, StoreWork work,
                      const storage::StoreResult<void>& outcome) {
  const MutexLock lock(mutex_);
  if (outcome) {
    failures_.erase({partition, work});
    return 0;
  }
  const auto index = static_cast<std::size_t>(work);
  errors_[index].add();
  Failures& failures = failures_[{partition, work}];
  failures.last_ms = clock_.monotonic_ms();
  failures.cause = outcome.error().message;
  if (++failures.count == 1 || failures.last_ms - failures.logged_ms >= kFailureLogMs) {
    failures.logged_ms = failures.last_ms;
    store_health_logger.warn("Cannot ", kWorkNames[index].action, " the object store for ", partition,
                             ", and will try again. ", failures.cause);
  }
  return failures.count;
}

void StoreHealth::forget_old() {
  const MutexLock lock(mutex_);
  std::erase_if(failures_, [this](const auto& entry) {
    return clock_.monotonic_ms() - entry.second.last_ms > kFailureKeptMs;
  });
}

std::vector<StoreProblem> StoreHealth::problems() {
  const MutexLock lock(mutex_);
  std::vector<StoreProblem> found;
  for (const auto& [key, failures] : failures_) {
    const auto& [name, work] = key;
    const auto partition = partitions_.find(name.topic, name.partition);
    // The objects of a deleted topic may still wait for their deletion.
    if (failures.count < kFailuresToReport || (!partition && work != StoreWork::kDelete)) continue;
    if (work == StoreWork::kCopy && !((*partition)->is_leader() && (*partition)->rules()->log->is_tiered))
      continue;
    found.push_back(
        {name, work, partition ? storage::copy_lag((*partition)->log()).bytes : 0, failures.cause});
  }
  return found;
}

void StoreHealth::write(MetricsWriter& writer) const {
  for (std::size_t i = 0; i < errors_.size(); ++i)
    writer.counter(concat("barnabas_remote_", kWorkNames[i].metric, "_errors_total"),
                   concat("Failed attempts to ", kWorkNames[i].action, " the object store."), {},
                   static_cast<double>(errors_[i].value()));
  writer.counter("barnabas_remote_copy_bytes_total",
                 "Bytes of segments that were copied to the object store.", {},
                 static_cast<double>(copied_bytes.value()));
  writer.counter("barnabas_remote_read_bytes_total",
                 "Bytes that were loaded from the object store for consumers.", {},
                 static_cast<double>(read_bytes.value()));
  std::map<std::string, storage::CopyLag> lags;
  for (const auto& partition : partitions_.all()) {
    if (!partition->is_leader() || !partition->rules()->log->copies_segments()) continue;
    const storage::CopyLag lag = storage::copy_lag(partition->log());
    lags[partition->name().topic].segments += lag.segments;
    lags[partition->name().topic].bytes += lag.bytes;
  }
  for (const auto& [topic, lag] : lags) {
    writer.gauge("barnabas_remote_copy_lag_bytes",
                 "Bytes in closed segments of led partitions without a confirmed copy.", {{"topic", topic}},
                 static_cast<double>(lag.bytes));
    writer.gauge("barnabas_remote_copy_lag_segments",
                 "Closed segments of led partitions without a confirmed copy.", {{"topic", topic}},
                 static_cast<double>(lag.segments));
  }
}

}  // namespace barnabas::broker
