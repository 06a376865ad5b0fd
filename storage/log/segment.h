// One segment of a log: a .log file with its offset, time and transaction indexes.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/function_ref.h"
#include "common/mutex.h"
#include "records/batch.h"
#include "storage/log/batch_scanner.h"
#include "storage/log/index_file.h"
#include "storage/log/offset_order.h"
#include "storage/log/segment_files.h"
#include "storage/log/transaction_index.h"

namespace barnabas::storage {

struct TimestampMark {
  std::int64_t timestamp = -1;
  std::int64_t offset = -1;  // last offset of the batch that first had it
};

// A batch found by a look-up: its position and fields of its header.
struct FoundBatch {
  std::int64_t position = 0;
  std::int64_t size = 0;
  std::int64_t base_offset = 0;
  std::int64_t next_offset = 0;
  std::int64_t max_timestamp = -1;
  std::int32_t leader_epoch = -1;
};

// Owned by its Log and by reads in progress. One thread writes at a time (the Log's writer mutex). Any thread
// may look up published batches. The mutex of its files guards the indexes.
class Segment {
 public:
  Segment(FileSystem& files, FileCache& cache, std::shared_ptr<const std::string> directory,
          std::int64_t base_offset, std::int32_t index_interval_bytes, std::int64_t opened_ms,
          std::string_view suffix = "");

  std::int64_t base_offset() const { return base_offset_; }
  // Published bytes: whole batches that readers may see.
  std::int64_t size() const { return size_.load(std::memory_order_acquire); }
  // Call this once the file holds `size` bytes of whole batches.
  void set_size(std::int64_t size) { size_.store(size, std::memory_order_release); }
  std::int64_t opened_ms() const { return opened_ms_; }
  SegmentFiles& files() const { return files_; }
  std::string path(std::string_view extension) const { return files_.path(extension); }
  IoResult<std::shared_ptr<File>> file() const { return files_.log(); }

  // Starts a new segment; existing index files are ignored.
  void start_empty();

  // --- writing ---
  // Loads what note_batch() and, with `ends_transactions`, note_aborted() need. A read error thus occurs
  // before the batches are written.
  IoResult<void> prepare(bool ends_transactions);
  // Adds a batch written at `position` to the indexes. Call this in log order, before set_size.
  IoResult<void> note_batch(std::int64_t position, std::int64_t size, std::int64_t last_offset,
                            std::int64_t max_timestamp);
  IoResult<void> note_aborted(const AbortedEntry& entry);
  // Replaces all entries of the transaction index.
  IoResult<void> replace_aborted(std::span<const AbortedEntry> entries);
  struct Fill {
    bool is_index_full = false;
    std::optional<std::int64_t> first_timestamp;  // if first_batch_timestamp() needs no read
  };
  Fill fill(std::int64_t index_bytes) const;
  // Adds the last entry of the time index and writes the indexes to their files.
  IoResult<void> store_indexes();
  // Drops the indexes' content, for rebuilding.
  void reset_indexes();
  // Truncates at `position`, the start of the batch that contains `offset`, and drops index entries from
  // `offset` on.
  IoResult<void> truncate(std::int64_t offset, std::int64_t position);

  // --- look-ups ---
  // The first batch with a last offset >= `offset` that begins below `end`; nullopt if there is none.
  IoResult<std::optional<FoundBatch>> find(std::int64_t offset, std::int64_t end) const;
  // The batch that begins at `position`.
  IoResult<std::optional<FoundBatch>> batch_at(std::int64_t position, std::int64_t end) const;
  // Returns the first batch that ends beyond `limit`; nullopt if all of [start, end) fits. `start` must be
  // the start of a batch, and is the returned position if not even one batch fits.
  IoResult<std::optional<FoundBatch>> first_beyond(std::int64_t start, std::int64_t limit,
                                                   std::int64_t end) const;
  // Returns the start of a batch at or below `position`, the nearest that the index has.
  IoResult<std::int64_t> boundary_before(std::int64_t position) const;
  // The same for the batch that contains `offset`.
  IoResult<std::int64_t> position_before(std::int64_t offset) const;
  // The largest timestamp; -1 if the segment has none. Reads the time index once.
  IoResult<TimestampMark> largest_timestamp() const;
  // The time of its newest record: the largest timestamp or, if there is none, the last write of the .log
  // file.
  IoResult<std::int64_t> newest_ms() const;
  // The same without relying on the end of the time index. The first call may read all batch headers.
  IoResult<std::int64_t> verified_newest_ms() const;
  // Returns an offset to start a search for `timestamp` from: at or below the first record with at least that
  // timestamp.
  IoResult<std::int64_t> offset_before_timestamp(std::int64_t timestamp) const;
  // The largest timestamp of the first batch; -1 if there is none. Read once.
  IoResult<std::int64_t> first_batch_timestamp() const;
  // The aborted transactions whose markers are in this segment. With bounds, at least those that end at or
  // above `from` and begin below `until`.
  IoResult<std::vector<AbortedEntry>> aborted(std::int64_t from = 0, std::int64_t until = INT64_MAX) const;
  // The offset after the last batch, found from the last index entry on; nullopt if the file does not end
  // with whole batches in ascending order.
  IoResult<std::optional<std::int64_t>> find_end() const;
  struct IndexBytes {
    std::int64_t offsets = 0;
    std::int64_t times = 0;
  };
  IoResult<IndexBytes> index_bytes() const;

  // No CRC covers a batch's offset, and in the gap that a compaction has left, its neighbors do not show a
  // change either. The sum of all batches' last offsets does. Nullopt if note_batch() has not seen them all.
  std::optional<std::uint32_t> offsets_sum() const;
  void set_offsets_sum(std::optional<std::uint32_t> sum);
  OffsetOrder& order() const { return order_; }

  // --- damaged indexes ---
  // The indexes have no checksums. So a look-up compares the entry that it uses with its batch, and does
  // without a wrong one. This is false if that has happened, or if the entries do not ascend.
  IoResult<bool> has_sound_indexes() const;
  // Rebuilds the offset and time indexes of a closed segment. Look-ups continue meanwhile.
  IoResult<void> rebuild_indexes();

  // --- lifecycle ---
  // Continues as an empty segment. Renames the .log file to `path` first, unless that is empty.
  IoResult<void> move_records_to(const std::string& path);
  // For a segment whose files were removed or replaced: writes them again, durably, from the .log file that
  // is still open. Another file with its name gets the ending ".damaged". False if no open file has all
  // records.
  IoResult<bool> put_back();
  // True once log and indexes of a closed segment were made durable.
  bool is_durable() const { return durable_.load(std::memory_order_acquire); }
  void set_durable(bool durable) { durable_.store(durable, std::memory_order_release); }

 private:
  // The last entry of the offset index at or below an offset, or a position.
  using Entry = std::optional<OffsetEntry>;
  IoResult<Entry> entry_before(std::int64_t offset) const REQUIRES(segment_mutex);
  IoResult<Entry> entry_at_or_below(std::int64_t position) const REQUIRES(segment_mutex);
  // Returns the first batch below `end` for which `stops` is true. Begins at the entry, or at `start` if the
  // entry is missing or wrong.
  using Stops = FunctionRef<bool(const FoundBatch&)>;
  IoResult<std::optional<FoundBatch>> search(File& file, const Entry& entry, std::int64_t start,
                                             std::int64_t end, Stops stops) const;
  IoResult<std::int64_t> position_of(const IoResult<Entry>& entry) const;
  // The batch that the entry of the time index names; nullopt if the entry is wrong.
  IoResult<std::optional<FoundBatch>> batch_of(const TimeEntry& entry) const REQUIRES(segment_mutex);
  // Returns the largest timestamp of `known` and the batches from the entry on, up to any damage.
  IoResult<TimestampMark> largest_from(File& file, const Entry& entry, TimestampMark known) const;
  IoResult<void> append_time_entry() REQUIRES(segment_mutex);
  IoResult<void> load_largest() const REQUIRES(segment_mutex);

  const std::int64_t base_offset_;
  const std::int32_t index_interval_bytes_;
  const std::int64_t opened_ms_;
  std::atomic<std::int64_t> size_{0};
  std::atomic<bool> durable_{false};
  mutable std::atomic<bool> has_wrong_entry_{false};
  mutable OffsetOrder order_;
  mutable SegmentFiles files_;

  mutable IndexFile<OffsetEntry> offsets_ GUARDED_BY(segment_mutex){files_};
  mutable IndexFile<TimeEntry> times_ GUARDED_BY(segment_mutex){files_};
  mutable TransactionIndex transactions_ GUARDED_BY(segment_mutex){files_};
  std::int64_t bytes_since_entry_ GUARDED_BY(segment_mutex) = 0;
  mutable TimestampMark largest_ GUARDED_BY(segment_mutex);
  mutable std::atomic<bool> largest_known_ = false;  // changed under the mutex
  mutable bool largest_verified_ GUARDED_BY(segment_mutex) = false;
  mutable std::optional<std::int64_t> first_timestamp_ GUARDED_BY(segment_mutex);
  std::optional<std::uint32_t> offsets_sum_ GUARDED_BY(segment_mutex);
  bool indexes_changed_ GUARDED_BY(segment_mutex) = false;
};

}  // namespace barnabas::storage
