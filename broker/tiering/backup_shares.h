// A broker's shares of the backup: one for each partition that it leads.
#pragma once

#include "broker/tiering/commit_reader.h"
#include "broker/tiering/tiering_parts.h"
#include "storage/remote/log_backup.h"

namespace barnabas::broker {

// The leader of __remote_log_metadata-0 writes the definitions.
enum class BackupKind : std::uint8_t { kNone, kRecords, kCommits, kDefinitions };

// For one leader epoch. One thread at a time, which may block.
class BackupShare {
 public:
  BackupShare(TieringParts& parts, const Uuid& cluster, std::shared_ptr<Partition> partition,
              BackupKind kind);
  BackupShare(const BackupShare&) = delete;

  // How many shares may work at a time, within the memory for uploads.
  static std::size_t threads();
  BackupKind kind() const { return kind_; }
  PartitionById id() const { return {partition_->topic_id(), partition_->name().partition}; }
  std::int32_t epoch() const { return folder_.epoch(); }
  bool is_current() const;
  // Lets the next step look at the store again.
  void distrust();

  // Of records and definitions: their end now, and the end up to which the store has whole transactions.
  std::int64_t end() const;
  std::int64_t stable_end() const { return records_ ? records_->stable_end() : defined_offset_; }
  std::int64_t uploaded_bytes() const { return records_ ? records_->uploaded_bytes() : 0; }
  // See LogBackup::step().
  storage::StoreResult<bool> step(std::int64_t confirmed_ms);

  // An empty partition gets a document, too, so that a restore notices a missing one.
  storage::StoreResult<std::shared_ptr<const Buffer>> read_commits();
  bool has_saved(const std::shared_ptr<const Buffer>& commits) const { return commits == saved_; }
  storage::StoreResult<void> save_commits(const std::shared_ptr<const Buffer>& commits);

 private:
  storage::StoreResult<void> save(ByteView document);
  storage::StoreResult<void> save_definitions();
  storage::StoreResult<void> remove_deleted_topics();

  TieringParts& parts_;
  const Uuid cluster_;
  const std::shared_ptr<Partition> partition_;
  const BackupKind kind_;
  const std::int64_t first_end_ = partition_->log().log_end_offset();
  storage::BackupFolder folder_;
  std::optional<storage::LogBackup> records_;
  CommitReader commits_;
  std::shared_ptr<const Buffer> saved_;  // the commits, or the definitions without their time
  std::int64_t defined_offset_ = -1;
  std::set<Uuid> defined_topics_;
  bool must_sweep_ = true;
};

}  // namespace barnabas::broker
