// Where a backup has the records of a log. README.md explains the words.
#pragma once

#include <compare>

#include "storage/backup/backup_codec.h"

namespace barnabas::storage {

using PartitionById = std::pair<Uuid, std::int32_t>;

// Ends with "/". For `cluster`, see ownership.h.
inline std::string backup_root(const Uuid& cluster) {
  return concat(kBackups, cluster, '/');
}

// A broker's process, since the keeper has enrolled it.
struct Writer {
  std::int64_t joined_ms = 0;  // after each point that lacks it, and not after the first one that has it
  std::uint32_t token = 0;     // chosen at random by the process

  static auto fields(auto& it) { return std::tie(it.joined_ms, it.token); }
  auto operator<=>(const Writer&) const = default;
};

// Packs with ascending numbers, which are deleted together.
struct Series {
  Writer writer;
  std::uint32_t number = 0;

  // Below the root of the backup.
  std::string key(std::uint32_t pack) const {
    return concat("records/", writer.joined_ms, '-', writer.token, '-', number, '/', pack);
  }
  static auto fields(auto& it) { return std::tie(it.writer, it.number); }
  auto operator<=>(const Series&) const = default;
};

// The first offsets of open transactions, by producer.
using OpenTransactions = std::map<std::int64_t, std::int64_t>;

// The packs `first` to `last` of a series have the log's batches from `start` to below `end`.
struct Run {
  Series series;
  std::uint32_t first = 0, last = 0;
  std::int64_t shared_ms = -1;  // when the series began, if other logs use it, too
  std::int64_t start = 0, end = 0, bytes = 0;
  // Of the last batch; they show whether a log has the same records. Without the checksum, none has.
  std::int32_t last_epoch = -1;
  std::optional<std::uint32_t> last_crc = {};
  OpenTransactions open = {};  // at its end

  // These two are not stored.
  bool may_grow = false;
  std::string piece = {};  // the key of its only object in the first format; `last_crc` then covers all of it

  bool is_shared() const { return shared_ms >= 0; }
  static auto fields(auto& it) {
    return std::tie(it.series, it.first, it.last, it.shared_ms, it.start, it.end, it.bytes, it.last_epoch,
                    it.last_crc, it.open);
  }
  bool operator==(const Run& other) const { return fields(*this) == fields(other); }
};

// Times are those of the leader's wall clock.
struct BackedUpLog {
  std::int32_t broker = -1, leader_epoch = -1;
  std::int64_t start = 0;
  // Tiered storage has the records from `start` to below `from`, and the last of them in this epoch and
  // segment.
  std::int64_t from = 0;
  std::int32_t tiered_epoch = -1;
  Uuid tiered_last = {};
  std::int64_t tiered_bytes = 0;
  std::vector<Run> runs = {};        // Compaction has removed the records between them.
  std::vector<Series> pending = {};  // of runs that will replace some of these
  std::int64_t reached = 0;          // the high watermark, if the runs do not reach it yet
  std::int64_t as_of_ms = 0;         // Compaction has removed no tombstone for these runs before this time.
  std::int64_t whole_ms = 0;         // when the log was last read from its start
  std::int64_t cut_ms = -1;          // since when the first run has deleted records
  // The producers whose last transactions other partitions may lack, with the leader's Report::news.
  std::map<std::int64_t, std::int64_t> committers = {};

  std::int64_t end() const { return runs.empty() ? from : std::max(from, runs.back().end); }
  std::int64_t bytes() const {
    std::int64_t all = tiered_bytes;
    for (const Run& run : runs) all += run.bytes;
    return all;
  }
  std::vector<Series> series() const {
    std::vector<Series> all = pending;
    for (const Run& run : runs) all.push_back(run.series);
    return all;
  }
  static auto fields(auto& it) {
    return std::tie(it.broker, it.leader_epoch, it.start, it.from, it.tiered_epoch, it.tiered_last,
                    it.tiered_bytes, it.runs, it.pending, it.reached, it.as_of_ms, it.whole_ms, it.cut_ms,
                    it.committers);
  }
  bool operator==(const BackedUpLog&) const = default;
};

}  // namespace barnabas::storage
