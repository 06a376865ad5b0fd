#include "apps/restore_guard.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "common/text.h"
#include "storage/remote/ownership.h"
#include "tools/framework/print.h"

namespace barnabas::apps {
namespace {

constexpr std::int64_t kMissedHeartbeats = 3;
constexpr std::int64_t kHeartbeatLookMs = 500;
// An older heartbeat needs no wait. This is more than a wrong time zone can explain.
constexpr std::int64_t kOldHeartbeatMs = std::int64_t{48} * 3'600'000;

}  // namespace

storage::StoreResult<void> RestoreGuard::look() {
  const std::int64_t begun_ms = clock_.monotonic_ms();
  const auto heartbeats = storage::read_heartbeats(store_);
  if (!heartbeats) return std::unexpected(heartbeats.error());
  for (const auto& [key, heartbeat] : *heartbeats) {
    const bool is_old = heartbeat.written_ms < clock_.wall_ms() - kOldHeartbeatMs;
    const std::int64_t silent_at_ms =
        is_old ? 0 : clock_.monotonic_ms() + kMissedHeartbeats * heartbeat.interval_ms + kHeartbeatLookMs;
    Watched& known = watched_.try_emplace(key, Watched{heartbeat, silent_at_ms}).first->second;
    known.has_changed |= known.heartbeat != heartbeat;
    known.heartbeat = heartbeat;
  }
  looked_ms_ = begun_ms;
  return {};
}

storage::StoreResult<void> RestoreGuard::check(const storage::StoredTopic& topic, const Uuid& cluster) {
  // The restore replaces a damaged note.
  const auto owner = storage::owner_of(store_, topic.id).value_or(std::nullopt);
  if (owner == cluster) return {};
  bool has_heartbeat = false;
  for (bool is_first = true;; is_first = false) {
    if (auto done = look(); !done) return done;
    std::int64_t silent_at_ms = 0;
    for (const auto& [key, one] : watched_) {
      if (!one.heartbeat.may_have(topic.id)) continue;
      has_heartbeat = true;
      if (one.heartbeat.cluster == cluster) continue;
      if (one.has_changed)
        return storage::unavailable(
            concat("Broker ", one.heartbeat.broker, " of another cluster still runs with it, as ", key,
                   " shows. Stop that cluster, or restore from a copy of the store."));
      silent_at_ms = std::max(silent_at_ms, one.silent_at_ms);
    }
    if (silent_at_ms <= looked_ms_) break;
    if (is_first)
      tools::print_line("Waiting ", (silent_at_ms - looked_ms_ + 999) / 1000,
                        " s to see whether the old cluster still runs.");
    std::this_thread::sleep_for(std::chrono::milliseconds(kHeartbeatLookMs));
  }
  if (has_heartbeat) return {};
  return storage::unavailable(
      "The store has no heartbeat that shows whether its cluster still runs; Apache Kafka writes none. If "
      "that cluster is gone, add --force.");
}

}  // namespace barnabas::apps
