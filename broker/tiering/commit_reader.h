// Follows a partition of __consumer_offsets or __share_group_state for the backup.
#pragma once

#include "broker/tiering/backup_documents.h"
#include "common/function_ref.h"
#include "coordinators/groups/offset_store.h"
#include "storage/log/log.h"

namespace barnabas::broker {

// For one leader epoch. One thread at a time, which may block.
class CommitReader {
 public:
  // Reads up to the high watermark. True if commits() has changed, which repeated commits do not cause.
  storage::StoreResult<bool> read(const storage::Log& log, const controller::MetadataImage& image,
                                  const BackupChoice& choice, FunctionRef<bool()> is_current);
  // The fields of the BackedUpCommits. Nullopt before the first read().
  const std::optional<Buffer>& commits() const { return encoded_; }

 private:
  void replay_commits(const records::BatchView& batch);
  void replay_shares(const records::BatchView& batch);
  BackedUpCommits committed(const controller::MetadataImage& image, const BackupChoice& choice) const;

  groups::OffsetStore offsets_;
  // The first records that share groups have not settled.
  std::map<std::pair<std::string, PartitionById>, std::int64_t> share_starts_;
  std::int64_t next_ = 0;
  std::pair<std::int64_t, std::int64_t> encoded_at_{-1, -1};  // `next_` and the offset of the metadata
  std::optional<Buffer> encoded_;
};

}  // namespace barnabas::broker
