// Follows a partition of __consumer_offsets for the backup.
#pragma once

#include "broker/tiering/backup_documents.h"
#include "common/function_ref.h"
#include "coordinators/groups/offset_store.h"
#include "storage/log/log.h"

namespace barnabas::broker {

// For one leader epoch. One thread at a time, which may block.
class CommitReader {
 public:
  // Returns the encoded BackedUpCommits. The pointer stays the same while consumers only repeat their
  // commits.
  storage::StoreResult<std::shared_ptr<const Buffer>> read(const storage::Log& log,
                                                           const controller::MetadataImage& image,
                                                           FunctionRef<bool()> is_current);

 private:
  void replay(const records::BatchView& batch);
  BackedUpCommits committed(const controller::MetadataImage& image) const;

  groups::OffsetStore offsets_;
  std::int64_t next_ = 0;
  std::int64_t encoded_end_ = -1;
  std::shared_ptr<const Buffer> encoded_;
};

}  // namespace barnabas::broker
