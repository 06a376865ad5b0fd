#include "node/restore/restore_guard.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "common/strings/text.h"
#include "storage/remote/ownership.h"

namespace barnabas::node {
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
  storage::StoreResult<void> outcome;
  for (const auto& [key, read] : *heartbeats) {
    if (!read) {
      outcome = storage::unavailable(read.error().message + ". If the old cluster is gone, add --force.");
      continue;
    }
    const storage::Heartbeat& heartbeat = *read;
    const bool is_old = heartbeat.written_ms < clock_.wall_ms() - kOldHeartbeatMs;
    const std::int64_t silent_at_ms =
        is_old ? 0 : clock_.monotonic_ms() + kMissedHeartbeats * heartbeat.interval_ms + kHeartbeatLookMs;
    Watched& known =
        watched_.try_emplace(key, Watched{heartbeat, silent_at_ms, looked_ms_ >= 0 && !listed_.contains(key)})
            .first->second;
    known.has_changed |= known.heartbeat != heartbeat;
    known.heartbeat = heartbeat;
  }
  for (const auto& entry : *heartbeats) listed_.insert(entry.first);
  looked_ms_ = begun_ms;
  fresh_until_ms_ = outcome ? clock_.monotonic_ms() + kHeartbeatLookMs : 0;
  return outcome;
}

storage::StoreResult<void> RestoreGuard::check(const storage::StoredTopic& topic, const Uuid& cluster) {
  // The restore replaces a damaged note.
  const auto owner = storage::owner_of(store_, topic.id).value_or(std::nullopt);
  if (owner == cluster) return {};
  std::int64_t kafka_ms = 0;  // Apache Kafka may have replaced the brokers that wrote heartbeats
  for (const auto& [number, partition] : topic.partitions)
    if (partition.is_from_kafka) kafka_ms = std::max(kafka_ms, partition.written_ms);
  bool has_heartbeat = false;
  for (bool is_first = true;; is_first = false) {
    if (!is_first || clock_.monotonic_ms() >= fresh_until_ms_)
      if (auto done = look(); !done) return done;
    std::int64_t silent_at_ms = 0;
    for (const auto& [key, one] : watched_) {
      if (!one.heartbeat.may_have(topic.id)) continue;
      has_heartbeat |= one.heartbeat.written_ms > kafka_ms;
      if (one.heartbeat.cluster == cluster) continue;
      if (one.has_changed)
        return storage::unavailable(concat("Broker ", one.heartbeat.broker,
                                           " of another cluster still runs with it, as ", key,
                                           " shows. Stop that cluster, or practice with --drill."));
      silent_at_ms = std::max(silent_at_ms, one.silent_at_ms);
    }
    if (silent_at_ms <= looked_ms_) break;
    if (is_first)
      print_(concat("Waiting ", (silent_at_ms - looked_ms_ + 999) / 1000,
                    " s to see whether the old cluster still runs."));
    std::this_thread::sleep_for(std::chrono::milliseconds(kHeartbeatLookMs));
  }
  if (has_heartbeat) return {};
  return storage::unavailable(
      "The store has no heartbeat that shows whether its cluster still runs; Apache Kafka writes none. If "
      "that cluster is gone, add --force.");
}

storage::StoreResult<void> RestoreGuard::check_user(const Uuid& cluster) {
  if (cluster.is_zero())
    return storage::unavailable("Cannot find __remote_log_metadata. The log of the brokers may say why.");
  const auto is_seen = [&](const auto& entry) {
    return entry.second.has_changed && entry.second.heartbeat.cluster == cluster;
  };
  if (std::ranges::any_of(watched_, is_seen)) return {};
  const auto looked = look();
  if (std::ranges::any_of(watched_, is_seen)) return {};
  return looked ? storage::unavailable(
                      "The cluster writes no heartbeat to this store. Give it the same store as this "
                      "command, and repeat the command.")
                : looked;
}

}  // namespace barnabas::node
