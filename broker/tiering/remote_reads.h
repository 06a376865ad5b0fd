// Reads the remote parts of logs, on threads of its own.
#pragma once

#include "broker/replication_quota.h"
#include "broker/tiering/tiering_parts.h"
#include "common/resources/repeated_task.h"
#include "common/resources/work_queue.h"
#include "storage/log/remote_tier.h"
#include "storage/remote/index_cache.h"
#include "storage/remote/read_ahead.h"
#include "storage/remote/read_cache.h"

namespace barnabas::broker {

class RemoteReads final : public storage::RemoteTier {
 public:
  explicit RemoteReads(TieringParts& parts);
  void stop();

  std::int64_t remote_bytes(const storage::Log& log) override;
  storage::StorageResult<void> read(const storage::Log& log, const storage::RemoteRead& wanted,
                                    storage::ReadResult& result) override;
  storage::StorageResult<std::optional<storage::TimestampOffset>> search(const storage::Log& log,
                                                                         std::int64_t timestamp) override;
  void run_search(Task task) override { searchers_.run(std::move(task)); }
  std::chrono::milliseconds fetch_wait() const override;
  std::chrono::milliseconds search_timeout() const override;

 private:
  bool may_load();
  void load(const storage::ReadCache::Load& wanted);
  storage::StoreResult<storage::Stretch> read_stretch(const storage::Log& log,
                                                      const storage::ReadCache::Load& wanted);
  // Reads the metadata if it lacks some of the log's remote part from `offset` on.
  storage::StoreResult<std::shared_ptr<storage::RemoteLog>> segments_of(const storage::Log& log,
                                                                        std::int64_t offset);
  void tidy();
  void wake(const storage::RemotePartition& partition) const;

  TieringParts& parts_;
  ReplicationQuota quota_;
  std::atomic<std::int64_t> running_loads_ = 0;
  storage::IndexCache indexes_;
  storage::ReadAhead ahead_;
  storage::ReadCache cache_;
  RepeatedTask tidying_{work::kRemoteCache, [this] { tidy(); }};
  WorkQueue readers_, searchers_;
  WorkQueue fast_readers_;  // Their loads and downloads do not wait for those of many slow partitions.
};

}  // namespace barnabas::broker
