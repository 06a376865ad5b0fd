// The broker's share coordinator: finds the shard of a share partition and responds once the log has
// committed the change.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "common/monitoring/metrics.h"
#include "common/mutex.h"
#include "common/scheduler.h"
#include "controller/image/metadata_image.h"
#include "coordinators/runtime/coordinator_log.h"
#include "coordinators/share/host.h"
#include "coordinators/share/persister.h"
#include "coordinators/share/settings.h"

namespace barnabas::share {

// Requests since the start. Thread-safe.
struct ShareStateCounts {
  Counter writes;            // includes rejected writes, and reads with a new leader epoch
  Summary write_latency_ms;  // until the response
};

// Thread-safe, with a lock per shard. Answerers are called from any thread, without holding a lock. Fails at
// once if the shard is not available; LocalPersister retries. Lives as long as the broker. The references
// must outlive it and its last timer and append.
class ShareStateCoordinator final : public Persister, private ShareStatePorts {
 public:
  ShareStateCoordinator(const ShareStateSettings& settings, const Clock& clock, Scheduler& scheduler,
                        coordinators::CoordinatorLog& log);
  ShareStateCoordinator(const ShareStateCoordinator&) = delete;
  ShareStateCoordinator& operator=(const ShareStateCoordinator&) = delete;

  // --- Partitions of __share_group_state ---
  // Called when the topic exists. Until then, the configured partition count is used.
  void set_partition_count(std::int32_t count);
  bool topic_exists() const { return topic_exists_; }
  std::int32_t partition_for(const SharePartitionKey& key) const;
  void on_leader(std::int32_t partition, std::int32_t leader_epoch) { shards_.lead(partition, leader_epoch); }
  void on_resign(std::int32_t partition) { shards_.resign(partition); }
  // Drops all states.
  void on_topic_deleted();
  // Drops all shards; later requests fail with NOT_COORDINATOR. See ShardTable::shut_down.
  void shut_down() { shards_.shut_down(); }

  // --- The cluster ---
  // Updates the known topics and the feature share.version.
  void set_cluster(std::shared_ptr<const controller::MetadataImage> image) { image_ = std::move(image); }
  // Removes the states of the partitions of deleted topics.
  void on_topics_deleted(const std::vector<Uuid>& topic_ids);

  void initialize(SharePartitionKey key, std::int32_t state_epoch, std::int64_t start_offset,
                  Answerer<StateResult> answerer) override;
  void read(SharePartitionKey key, std::int32_t leader_epoch, Answerer<PartitionState> answerer) override;
  void read_summary(SharePartitionKey key, std::int32_t leader_epoch,
                    Answerer<StateSummary> answerer) override;
  void write(SharePartitionKey key, StateWrite state, Answerer<StateResult> answerer) override;
  void remove(SharePartitionKey key, Answerer<StateResult> answerer) override;

  // --- For metrics ---
  const ShareStateCounts& counts() const { return counts_; }
  // The offsets up to which the partitions of __share_group_state were last pruned.
  std::map<std::int32_t, std::int64_t> pruned_offsets() const;

 private:
  // Runs `decide` in the shard of `key` and writes its record. `failure` is the start of the message for log
  // errors.
  template <class Answer, class Decide>
  void ask(const SharePartitionKey& key, std::string_view failure, Answerer<Answer> answerer, Decide decide);

  std::int32_t partition_count(const Uuid& topic_id) const override;
  bool share_groups_enabled() const override;
  void prune(std::int32_t shard) override;
  void delete_records(std::int32_t shard, std::int64_t before);  // may wait for the disk

  const Clock& clock_;
  Scheduler& scheduler_;
  coordinators::CoordinatorLog& log_;
  std::atomic<std::shared_ptr<const controller::MetadataImage>> image_;
  std::atomic<bool> topic_exists_{false};
  ShareStateCounts counts_;
  mutable Mutex pruned_mutex_;
  std::map<std::int32_t, std::int64_t> pruned_offsets_ GUARDED_BY(pruned_mutex_);
  ShareStateShards shards_;
};

}  // namespace barnabas::share
