#include "node/test_controls/emptied_logs.h"

#include <future>

#include "common/strings/text.h"

namespace barnabas::node {
namespace {

constexpr std::int64_t kUntilReplicatedMs = 20'000;

// Calls `start(place, done)` for each partition, and waits for all of them.
template <class Start>
Result<void, std::string> await_partitions(const std::vector<std::shared_ptr<broker::Partition>>& leaders,
                                           Start start) {
  std::vector<std::future<protocol::ErrorCode>> outcomes;
  for (std::size_t place = 0; place < leaders.size(); ++place) {
    const auto promise = std::make_shared<std::promise<protocol::ErrorCode>>();
    outcomes.push_back(promise->get_future());
    start(place, [promise](protocol::ErrorCode error) { promise->set_value(error); });
  }
  for (std::size_t place = 0; place < leaders.size(); ++place)
    if (const auto error = outcomes[place].get(); error != protocol::ErrorCode::kNone)
      return unexpected(
          concat("Cannot empty ", leaders[place]->name(), ": ", protocol::error_name(error), "."));
  return {};
}

}  // namespace

Result<void, std::string> EmptiedLogs::empty(const std::vector<std::shared_ptr<broker::Partition>>& leaders) {
  std::vector<std::int64_t> ends;
  for (const auto& leader : leaders) ends.push_back(leader->log().log_end_offset());
  // With acks=1, a record is acknowledged before it can be deleted.
  const auto replicated = await_partitions(leaders, [&](std::size_t place, auto done) {
    broker::Partition& leader = *leaders[place];
    leader.watermark().when_passed(ends[place], kUntilReplicatedMs, done);
  });
  if (!replicated) return replicated;
  return await_partitions(leaders, [&](std::size_t place, auto done) {
    broker::Partition& leader = *leaders[place];
    if (leader.log().log_start_offset() >= ends[place]) return done(protocol::ErrorCode::kNone);
    {
      const MutexLock lock(mutex_);
      ends_[{leader.topic_id(), leader.name().partition}] = ends[place];
    }
    if (!leader.log().delete_records_before(ends[place]))
      return done(protocol::ErrorCode::kKafkaStorageError);
    leader.wake_fetches();
    leader.watermark().when_deleted(ends[place], kUntilReplicatedMs, done);
  });
}

broker::PartitionManager::EmptiedBelow EmptiedLogs::look_up() const {
  return [this](const Uuid& topic_id, std::int32_t partition) -> std::int64_t {
    const MutexLock lock(mutex_);
    const auto found = ends_.find({topic_id, partition});
    return found == ends_.end() ? 0 : found->second;
  };
}

void EmptiedLogs::forget() {
  const MutexLock lock(mutex_);
  ends_.clear();
}

}  // namespace barnabas::node
