// What the classes of this folder share.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <optional>

#include "broker/partition/partition_manager.h"
#include "broker/shared_parts.h"
#include "broker/tiering/read_offsets.h"
#include "broker/tiering/segment_topic.h"
#include "broker/tiering/store_health.h"
#include "common/mutex.h"
#include "coordinators/internal_topics.h"
#include "storage/remote/ownership.h"

namespace barnabas::broker {

// Any thread, until TieredStorage::stop() returns.
struct TieringParts {
  TieringParts(SharedParts& node, const PartitionManager& hosted, client::Sender& own_client)
      : shared(node), partitions(hosted), sender(own_client) {}

  std::int64_t setting(std::string_view key) const { return shared.configs.layers()->integer(key); }
  std::size_t threads(std::string_view key) const { return static_cast<std::size_t>(setting(key)); }
  // See storage/remote/ownership.h. Zero without the metadata topic.
  Uuid cluster() const {
    const auto topic = shared.metadata.get()->topic(kRemoteLogMetadataTopic);
    return topic ? topic->id : Uuid();
  }
  // Whether this broker has a use for the store. A registry creates its topic in an unused cluster, too.
  bool has_content() const;
  bool has_backup() const { return backup_interval_ms > 0; }
  // No history is deleted for so long after a start, so that a wrong setting can be corrected.
  std::int64_t grace_ms() const;
  // No kept point needs the remote segments whose deletion has begun at these times of the wall clock.
  storage::Released released() const;
  // This broker, as the store's heartbeats describe it. Blocks.
  storage::StoreClaim::Claimant claimant() const;
  // By the last look at the store. Nullopt before the first one.
  std::optional<bool> owns(const Uuid& topic_id) const {
    const MutexLock lock(mutex);
    const auto found = ownership.find(topic_id);
    return found == ownership.end() ? std::nullopt : std::optional(found->second);
  }
  // Whether a former leader has had enough time since then to end its upload: 20 intervals of the tasks.
  bool have_uploads_ended(std::int64_t since_ms) const {
    return (clock.monotonic_ms() - since_ms) / 20 >= setting("remote.log.manager.task.interval.ms");
  }

  SharedParts& shared;
  const PartitionManager& partitions;
  client::Sender& sender;
  const Clock& clock = shared.environment.clock;
  const std::int64_t backup_interval_ms = setting("barnabas.backup.interval.ms");
  const std::int64_t history_ms = std::min(setting("barnabas.backup.retention.ms"), INT64_MAX / 2);
  const std::int64_t started_ms = clock.monotonic_ms();
  SegmentTopic segments{sender, clock, shared.identity.node_id};
  storage::StoreIdentity identity{*shared.environment.object_store,
                                  clock,
                                  {[this] { return cluster(); }, [this] { return segments.samples(); }}};
  storage::StoreClaim claim{*shared.environment.object_store, clock, shared.environment.random,
                            [this] { return claimant(); }};
  storage::FencedStore store{*shared.environment.object_store, identity, claim, [this] { return cluster(); }};
  StoreHealth health{clock, partitions};
  std::atomic<bool> is_running = false;
  // A recent time of the wall clock that the backup's keeper has not doubted since.
  std::atomic<std::int64_t> trusted_wall_ms = 0;
  std::atomic<std::int64_t> steady_since_ms = started_ms;  // The wall clock has not gone back since.
  ReadOffsets read_offsets{shared, sender, is_running};
  mutable Mutex mutex;
  std::map<Uuid, bool> ownership GUARDED_BY(mutex);
  // The last offset of the controller's log that this broker has applied. Set before `is_running`.
  std::function<std::int64_t()> applied_offset;
  std::function<std::int64_t()> broker_epoch;  // of this process; set at the same time
};

inline storage::RemotePartition remote_name(const storage::Log& log) {
  return {log.topic_id(), log.partition()};
}

template <class T>
storage::StoreResult<void> without_value(const storage::StoreResult<T>& outcome) {
  return outcome ? storage::StoreResult<void>() : unexpected(outcome.error());
}

}  // namespace barnabas::broker
