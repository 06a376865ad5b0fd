// Rewrites a segment without its damaged bytes, which move to a file beside the log.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "storage/log/log.h"
#include "storage/log/sound_batches.h"

namespace barnabas::storage {

// Producers with an open transaction, and their epochs.
using OpenProducers = std::map<std::int64_t, std::int16_t>;

// A segment as a LogPatch has completed it, with fillers for what no replica has.
struct PatchedContent {
  std::shared_ptr<File> file;
  std::int64_t bytes = 0;
  OpenProducers open = {};              // before its first batch
  std::set<std::int64_t> fillers = {};  // the offsets of those that may stand for markers
  // Of a filler and a producer: no transaction index tells how the open transaction has ended.
  std::set<std::pair<std::int64_t, std::int64_t>> unknown = {};
};

struct SalvagePlan {
  std::shared_ptr<Segment> segment;
  FileRange range;  // the whole file
  // Damage below this offset is bridged. The segment ends at the first damage above it.
  std::int64_t synced_offset = 0;
  // The segment is known to have reached this offset.
  std::int64_t reached_offset = 0;
  // The right leader epochs of the synced records; empty if they are unknown.
  LeaderEpochCache epochs = {};
  // False if a transaction index is damaged, too. Transactions whose end is unknown are then aborted.
  bool knows_aborts = true;
  // The object store has the records below this offset, so a new segment begins there. Otherwise a copy or a
  // follower would get fillers in place of those records.
  std::int64_t split_offset = -1;
  // The transactions that began in the object store, by producer; each is removed at its marker. If the log
  // has forgotten one, it ends at the first lost offset: with an abort, unless no abort was lost.
  std::map<std::int64_t, ProducerEntry>* unended = nullptr;
  bool lost_no_abort = false;
  const PatchedContent* patched = nullptr;  // is read in place of the segment's file
};

// Empty batches take the place of the lost offsets, and the markers of transactions that ended there are
// written again. Returns false and changes nothing if the log has changed since `view`.
StorageResult<bool> salvage_segment(Log& log, LogEnvironment& environment, const CleaningView& view,
                                    const SalvagePlan& plan);

// Appends a range of `file` to "<offset>.damaged" in `directory`, unless it has only zeros.
IoResult<void> set_aside(FileSystem& files, const std::string& directory, std::int64_t offset, File& file,
                         std::int64_t position, std::int64_t end_position);
// The same for several ranges, in the file of the first one.
IoResult<void> set_aside(FileSystem& files, const std::string& directory, File& file,
                         std::span<const FileRange> ranges);

// An empty batch that covers the offsets from `from` to below `to`.
Buffer filler_batch(std::int64_t from, std::int64_t to, std::int32_t leader_epoch);
// Whether a salvage may have written this batch in place of a lost marker, maybe at another offset.
// `last_timestamp` is that of the last original batch before it in the segment, 0 if there is none.
bool may_be_salvaged_marker(const records::BatchView& batch, std::optional<std::int64_t> last_timestamp);
// For a transaction marker.
bool is_commit(const records::BatchView& batch);

}  // namespace barnabas::storage
