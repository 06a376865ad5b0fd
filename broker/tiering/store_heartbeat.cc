#include "broker/tiering/store_heartbeat.h"

#include <algorithm>

#include "common/logging.h"

namespace barnabas::broker {
namespace {

const Logger store_heartbeat_logger("kafka.log.remote.RemoteLogManager");

constexpr std::int64_t kShortestHeartbeatMs = 500;

}  // namespace

void StoreHeartbeat::beat() {
  storage::Heartbeat now{parts_.cluster(), parts_.shared.identity.node_id, parts_.clock.wall_ms(),
                         std::clamp(parts_.setting("remote.log.manager.task.interval.ms"),
                                    kShortestHeartbeatMs, storage::Heartbeat::kLongestIntervalMs)};
  // The records stay in use while a deleted metadata topic is created again.
  if (now.cluster.is_zero()) now.cluster = written_.cluster;
  for (const auto& partition : parts_.partitions.all())
    if (partition->rules()->log->is_tiered && now.topics.size() < storage::Heartbeat::kMostTopics)
      now.topics.insert(partition->topic_id());
  if (now.cluster.is_zero() || (now.topics.empty() && written_.topics.empty())) return;
  if (now.topics != written_.topics || parts_.clock.monotonic_ms() >= due_ms_) {
    due_ms_ = parts_.clock.monotonic_ms() + now.interval_ms;
    const auto done = storage::write_heartbeat(parts_.store, now);
    if (!done && !has_failed_ && parts_.is_running)
      store_heartbeat_logger.warn(
          "Cannot write this broker's heartbeat to the object store, and will try again. ",
          done.error().message);
    has_failed_ = !done;
    if (done) written_ = std::move(now);
  }
  task_.within(std::chrono::milliseconds(due_ms_ - parts_.clock.monotonic_ms()));
}

}  // namespace barnabas::broker
