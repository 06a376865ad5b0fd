#include "broker/tiering/store_heartbeat.h"

#include <set>
#include <utility>

#include "common/logging.h"

namespace barnabas::broker {
namespace {

const Logger store_heartbeat_logger("kafka.log.remote.RemoteLogManager");

}  // namespace

storage::StoreResult<void> StoreHeartbeat::read_ownership(const storage::Heartbeat& now) {
  const auto owns = storage::ownership_of(parts_.store, now.topics, now.cluster);
  // No segment leaves the disk until the owner of its topic is known. One partition reports a failure for its
  // topic, or an outage at the start would fill the log.
  std::set<Uuid> reported;
  for (const auto& partition : parts_.partitions.all())
    if (parts_.is_running && now.topics.contains(partition->topic_id()) &&
        !parts_.owns(partition->topic_id()).has_value() &&
        (owns || reported.insert(partition->topic_id()).second))
      parts_.health.note(partition->name(), StoreWork::kRead, without_value(owns));
  const MutexLock lock(parts_.mutex);
  if (owns && std::exchange(parts_.ownership, *owns) != *owns) changed_();
  return without_value(owns);
}

void StoreHeartbeat::beat() {
  storage::Heartbeat now = parts_.claimant().heartbeat;
  // The records stay in use while a deleted metadata topic is created again.
  if (now.cluster.is_zero()) now.cluster = written_.cluster;
  for (const auto& partition : parts_.partitions.all())
    if (partition->rules()->log->is_tiered) now.topics.insert(partition->topic_id());
  if (now.cluster.is_zero()) return;
  now.topics.insert(now.cluster);  // stands for the backup
  if (now.topics != written_.topics || parts_.clock.monotonic_ms() >= due_ms_) {
    due_ms_ = parts_.clock.monotonic_ms() + now.interval_ms;
    const auto takeover = parts_.claim.check_write();
    now.takeover = takeover.value_or(Uuid());
    auto done = takeover ? storage::write_heartbeat(parts_.store, now) : without_value(takeover);
    if (auto read = read_ownership(now); !read) done = std::move(read);
    // A volume can go away under a running broker. The partitions report the cause.
    if (parts_.identity.is_proven() && !parts_.identity.look() && !parts_.identity.is_proven()) changed_();
    const bool fails = !done && !parts_.claim.is_watching();
    if (fails && !has_failed_ && parts_.is_running)
      store_heartbeat_logger.warn(
          "This broker's heartbeat in the object store fails, and will be tried again. ",
          done.error().message);
    has_failed_ = fails;
    if (done) written_ = std::move(now);
  }
  task_.within(std::chrono::milliseconds(due_ms_ - parts_.clock.monotonic_ms()));
}

}  // namespace barnabas::broker
