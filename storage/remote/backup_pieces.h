// The backup of one log consists of pieces, which are runs of its committed batches.
#pragma once

#include "records/batch.h"
#include "storage/log/log.h"
#include "storage/remote/backup_folder.h"

namespace barnabas::storage {

struct BackupPiece {
  std::int32_t writer_epoch = 0;
  std::int64_t start = 0;  // the end of the piece before
  std::int64_t end = 0;    // the offset after its last batch
  std::int32_t last_epoch = -1;
  std::uint32_t bytes = 0;
  std::uint32_t crc = 0;
  std::map<std::int64_t, std::int64_t> open =
      {};  // first offsets of the transactions at its end, by producer

  std::string name() const;
  static auto fields(auto& it) {
    return std::tie(it.writer_epoch, it.start, it.end, it.last_epoch, it.bytes, it.crc, it.open);
  }
  bool operator==(const BackupPiece&) const = default;
};

// The document of a log's folder. Times are those of the broker's wall clock.
struct BackedUpLog {
  std::int32_t broker = -1;
  std::int64_t start = 0;     // of the log; the pieces of a tiered log begin later
  std::int64_t reached = 0;   // the high watermark, if the pieces do not reach it yet
  std::int64_t as_of_ms = 0;  // Compaction has removed no tombstone for these pieces before this time.
  std::vector<BackupPiece> pieces = {};
  // When the last commit marker of a producer was uploaded, while other partitions may lack its transaction.
  std::map<std::int64_t, std::int64_t> committers = {};
  // Objects with records that the log has lost, and the time until which they stay.
  std::map<std::string, std::int64_t> kept = {};

  std::int64_t end() const { return pieces.empty() ? start : pieces.back().end; }
  static auto fields(auto& it) {
    return std::tie(it.broker, it.start, it.reached, it.as_of_ms, it.pieces, it.committers, it.kept);
  }
};

// Up to the first one that is incomplete or invalid. Does not check their checksums.
std::vector<records::BatchView> leading_batches(ByteView bytes);
// Whether compaction has removed any record from `offset` to the end of the batches.
bool lacks_offsets(std::span<const records::BatchView> batches, std::int64_t offset);
bool is_commit_marker(const records::BatchView& batch);

// Committed local batches with valid checksums, at least one if there is any.
StoreResult<Buffer> read_committed_batches(const Log& log, std::int64_t offset, std::int64_t max_bytes);
StoreResult<Buffer> read_piece(ObjectStore& store, const std::string& folder, const BackupPiece& piece);

}  // namespace barnabas::storage
