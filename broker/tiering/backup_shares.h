// A broker's shares of the backup: one for each partition that it leads.
#pragma once

#include "broker/tiering/commit_reader.h"
#include "broker/tiering/tiering_parts.h"
#include "storage/backup/pack_writer.h"

namespace barnabas::broker {

// How many packs may be on their way, within the memory for uploads.
std::size_t backup_threads();

// One thread at a time, which may block.
class BackupShares {
 public:
  struct Rounds {
    std::int64_t period_ms = 0;
    std::function<bool()> has_time;
    std::function<void(const storage::StoreError&)> on_failure;  // any thread
  };

  BackupShares(TieringParts& parts, std::string root, Rounds rounds);

  // Reads the commits, and then takes the ends of the logs. So the ends include what was written before the
  // commits. `draft` is null except on the keeper. Does nothing unless the note has enrolled this process.
  void look(const storage::KeeperNote& note, const storage::Point* draft);
  // Uploads up to those ends, which answers the ticket. True if the time was too short.
  bool upload(std::int64_t ticket);
  // For the time that remains.
  void rewrite();

  const storage::Report& report() const { return report_; }
  bool is_enrolled() const { return writer_.has_value(); }
  std::int64_t take_uploaded_bytes() { return writer_ ? writer_->take_uploaded_bytes() : 0; }

 private:
  // For one leader epoch.
  struct Share {
    std::shared_ptr<Partition> partition;
    std::int32_t epoch = 0;
    // The high watermark of a new leader may be below committed records.
    std::int64_t first_end = 0;
    std::optional<storage::LogBackup> records = {};
    std::optional<CommitReader> commits = {};
    std::optional<std::int64_t> end = {};  // as of the last look, unless that has failed
    std::int64_t ticket = 0;
    // A ticket that waits for an end. Open transactions may never leave a later one stable.
    std::optional<std::pair<std::int64_t, std::int64_t>> awaited = {};

    bool is_led() const { return partition->check_leader(epoch) == protocol::ErrorCode::kNone; }
    void answer(std::int64_t current);
  };

  void follow(const storage::KeeperNote& note);
  bool add_shares(const storage::KeeperNote& note, const storage::Point* draft, const BackupChoice& choice);
  bool look_at(Share& share, const controller::MetadataImage& image, const BackupChoice& choice);
  storage::PackWriter::Work work();
  storage::StoreResult<void> learn_of_successors(std::int64_t ticket);
  void update_report();

  TieringParts& parts_;
  const std::string root_;
  const Rounds rounds_;
  std::optional<storage::PackWriter> writer_;
  std::map<PartitionById, Share> shares_;
  storage::Report report_;
  bool has_changed_ = false;  // the report, apart from its shares
};

}  // namespace barnabas::broker
