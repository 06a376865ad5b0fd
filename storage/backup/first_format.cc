#include "storage/backup/first_format.h"

#include "common/hashing/crc32c.h"
#include "storage/log/segment.h"

namespace barnabas::storage {
namespace {

struct FirstPiece {
  std::int32_t writer_epoch = 0;
  std::int64_t start = 0, end = 0;
  std::int32_t last_epoch = -1;
  std::uint32_t bytes = 0, crc = 0;
  OpenTransactions open;
  static auto fields(auto& it) {
    return std::tie(it.writer_epoch, it.start, it.end, it.last_epoch, it.bytes, it.crc, it.open);
  }
};

struct FirstLog {
  std::int32_t broker = -1;
  std::int64_t start = 0, reached = 0, as_of_ms = 0;
  std::vector<FirstPiece> pieces;
  std::map<std::int64_t, std::int64_t> committers;  // with the times of their uploads
  std::map<std::string, std::int64_t> kept;
  static auto fields(auto& it) {
    return std::tie(it.broker, it.start, it.reached, it.as_of_ms, it.pieces, it.committers, it.kept);
  }
};

std::string first_format_folder(const RemotePartition& partition) {
  return concat("topics/", partition.name.topic, '/', partition.topic_id, '/', partition.name.partition, '/');
}

// The current document is "EPOCH-NUMBER.state" with the highest name.
StoreResult<std::optional<Buffer>> current_document(ObjectStore& store, const std::string& folder) {
  for (int attempts = 10;; --attempts) {
    std::string last;
    bool has_any = false;
    const auto listed = store.list(folder, [&](const std::string& key) {
      has_any = true;
      if (key.ends_with(".state")) last = std::max(last, key);
    });
    if (!listed) return std::unexpected(listed.error());
    if (!has_any || (last.empty() && attempts <= 8)) return std::nullopt;
    if (last.empty()) continue;  // a listing can miss both the old and the new one
    auto found = backup_codec::get_fields(store, last);
    if (found) return std::move(*found);
    if (found.error().kind != StoreError::Kind::kMissing || attempts == 0)
      return std::unexpected(found.error());
  }
}

// All partitions have the transactions that the broker has uploaded before this time.
std::int64_t confirmed_by(ObjectStore& store, const std::string& root, std::int32_t broker) {
  const Buffer fields = backup_codec::get_fields(store, concat(root, "brokers/", broker)).value_or(Buffer());
  ByteView in(fields);
  std::pair<std::int64_t, std::int64_t> ticket_and_confirmed;
  return backup_codec::take(in, ticket_and_confirmed) ? ticket_and_confirmed.second : 0;
}

}  // namespace

bool is_of_first_format(const std::string& key) {
  return key.starts_with("definitions/") || key.starts_with("topics/") ||
         (key.starts_with("brokers/") && !key.contains('.'));
}

StoreResult<std::optional<Buffer>> first_format_definitions(ObjectStore& store, const std::string& root) {
  return current_document(store, root + "definitions/");
}

StoreResult<std::optional<Buffer>> first_format_commits(ObjectStore& store, const std::string& root,
                                                        const RemotePartition& partition) {
  return current_document(store, root + first_format_folder(partition));
}

StoreResult<std::optional<BackedUpLog>> best_backup_of(ObjectStore& store, const std::string& root,
                                                       const RemotePartition& partition,
                                                       const BackedUpLog* newer) {
  if (newer != nullptr && newer->reached == 0) return *newer;
  const std::string folder = first_format_folder(partition);
  const auto fields = current_document(store, root + folder);
  if (!fields) return std::unexpected(fields.error());
  if (!*fields) return newer ? std::optional(*newer) : std::nullopt;
  const auto old = backup_codec::from_fields<FirstLog>(**fields, root + folder);
  if (!old) return std::unexpected(old.error());
  BackedUpLog log{.broker = old->broker,
                  .start = old->start,
                  .from = old->pieces.empty() ? old->start : std::max(old->start, old->pieces.front().start),
                  .reached = old->reached,
                  .as_of_ms = old->as_of_ms,
                  .committers = old->committers};
  for (const FirstPiece& piece : old->pieces)
    log.runs.push_back({.series = {},
                        .start = piece.start,
                        .end = piece.end,
                        .bytes = piece.bytes,
                        .last_crc = piece.crc,
                        .open = piece.open,
                        .piece = concat(folder, offset_name(piece.writer_epoch).substr(10), '-', piece.start,
                                        '-', piece.end, '-', piece.crc, ".batches")});
  if (newer != nullptr && newer->end() >= log.end()) return *newer;
  if (newer != nullptr) log.reached = newer->reached;
  const std::int64_t confirmed_ms = log.committers.empty() ? 0 : confirmed_by(store, root, log.broker);
  std::erase_if(log.committers, [confirmed_ms](const auto& entry) { return entry.second < confirmed_ms; });
  return log;
}

StoreResult<Buffer> read_piece(ObjectStore& store, const std::string& root, const Run& run) {
  const std::string key = root + run.piece;
  if (std::cmp_greater(run.bytes, backup_codec::kMaxDocumentBytes))
    return corrupt(key + " is larger than 256 MiB");
  Buffer bytes(static_cast<std::size_t>(run.bytes));
  if (auto done = get_exactly(store, key, 0, bytes); !done) return std::unexpected(done.error());
  if (crc32c(bytes) != run.last_crc) return corrupt(key + " has a wrong checksum");
  return bytes;
}

}  // namespace barnabas::storage
