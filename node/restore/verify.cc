#include "node/restore/verify.h"

#include "common/clock.h"
#include "common/mutex.h"
#include "common/resources/side_by_side.h"
#include "storage/backup/committed_batches.h"
#include "storage/backup/run_reader.h"
#include "storage/backup/stored_segments.h"

namespace barnabas::node {
namespace {

constexpr std::size_t kVerifyingThreads = 16;

// Thread-safe. The references outlive the object.
class Verification {
 public:
  Verification(storage::ObjectStore& store, RestorePlan& plan, const PrintLine& print)
      : store_(store), plan_(plan), print_(print) {}

  void run() {
    std::vector<std::pair<const PlannedTopic*, storage::RemotePartition>> logs;
    for (const PlannedTopic& topic : plan_.topics)
      for (std::int32_t i = 0; i < std::ssize(topic.logs); ++i)
        if (topic.logs[static_cast<std::size_t>(i)].is_planned)
          logs.push_back({&topic, {topic.stored.id, {topic.stored.name, i}}});
    std::vector<storage::WantedRuns> wanted(logs.size());
    for_each_side_by_side(logs.size(), kVerifyingThreads, [&](std::size_t i) {
      try {
        wanted[i] =
            begin(logs[i].second, logs[i].first->is_tiered && logs[i].first->way == PlannedTopic::Way::kCopy);
      } catch (const RestoreFailure& failure) {
        wanted[i].outcome = storage::unavailable(failure.what());
      }
    });
    for (const std::string& problem :
         storage::read_runs(store_, plan_.state().root(), wanted, kVerifyingThreads))
      complain(problem);
    for (std::size_t i = 0; i < logs.size(); ++i)
      if (!wanted[i].outcome) complain(concat(logs[i].second.name, ": ", wanted[i].outcome.error().message));
    const MutexLock lock(mutex_);
    print_(concat("Read ", records_, " records with ", bytes_, " bytes in ", logs.size(), " partitions."));
  }

 private:
  storage::WantedRuns begin(const storage::RemotePartition& name, bool is_tiered) {
    const auto log = plan_.state().log(store_, name);
    const auto lose = [this, name](storage::LostOffsets lost) {
      complain(concat(name.name, " lacks the offsets ", lost.first, " to ", lost.second - 1, '.'));
      return storage::StoreResult<void>();
    };
    if (is_tiered)
      restored_value(storage::read_segments(
          store_, name, restored_value(storage::find_segments(store_, name, log ? &*log : nullptr)), 0,
          [this](const auto& batches) { return count(batches); }, lose));
    const std::int64_t from = log ? log->from : 0;
    return {{name.topic_id, name.name.partition},
            log.value_or(storage::BackedUpLog()).runs,
            from,
            [this, lose, from](const storage::UnpackedChunk& chunk) {
              for (const storage::LostOffsets& lost : chunk.lost) (void)lose(lost);
              auto batches = storage::leading_batches(chunk.batches);
              std::erase_if(batches, [from](const auto& batch) { return batch.next_offset() <= from; });
              return count(batches);
            },
            lose};
  }

  storage::StoreResult<void> count(const std::vector<records::BatchView>& batches) {
    constexpr std::int64_t kProgressMs = 2000;
    const MutexLock lock(mutex_);
    for (const records::BatchView& batch : batches) {
      bytes_ += std::ssize(batch.bytes());
      records_ += batch.is_control() ? 0 : batch.count();
    }
    if (clock_.monotonic_ms() - printed_ms_ < kProgressMs) return {};
    printed_ms_ = clock_.monotonic_ms();
    const auto& point = plan_.state().name;
    print_(concat("Read ", bytes_ >> 20, " MiB", point ? concat(" of at most ", point->bytes >> 20) : "",
                  " so far."));
    return {};
  }

  void complain(const std::string& problem) {
    const MutexLock lock(mutex_);
    plan_.problems.push_back(problem);
  }

  storage::ObjectStore& store_;
  RestorePlan& plan_;
  const PrintLine& print_;
  const SystemClock clock_;
  Mutex mutex_;
  std::int64_t bytes_ GUARDED_BY(mutex_) = 0, records_ GUARDED_BY(mutex_) = 0;
  std::int64_t printed_ms_ GUARDED_BY(mutex_) = clock_.monotonic_ms();
};

}  // namespace

void verify_plan(storage::ObjectStore& store, RestorePlan& plan, const PrintLine& print) {
  Verification(store, plan, print).run();
}

std::vector<std::string> verify_backup(storage::ObjectStore& store, RestoreChoice choice,
                                       const PrintLine& print) try {
  choice.is_drill = true;  // which reads the segments of tiered topics, too
  RestorePlan plan = plan_restore(store, choice, {}, print);
  if (plan.backup.lacks_last_packs) plan.problems.emplace_back("The later points lack objects.");
  verify_plan(store, plan, print);
  // Each deleted topic has a last point of its own.
  for (const std::string& name : plan.absent) {
    RestoreChoice one = choice;
    one.topics = {name};
    const auto problems = choice.topics.size() == 1
                              ? std::vector{concat("The point has no topic ", name, '.')}
                              : verify_backup(store, one, print);
    plan.problems.insert(plan.problems.end(), problems.begin(), problems.end());
  }
  return plan.problems;
} catch (const RestoreFailure& failure) {
  return {failure.what()};
}

}  // namespace barnabas::node
