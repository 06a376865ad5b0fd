// Reads a log from start to end and skips damaged data. For coordinator state, which must load even from a
// damaged log.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "storage/log/log.h"
#include "storage/log/sound_batches.h"

namespace barnabas::storage {

// Single-threaded; the log must outlive it. Returns batches in log order, each with a valid CRC and offsets
// that fit its segment. Writes one log line per damaged range and continues at the next valid batch.
class SalvageReader {
 public:
  // `window_bytes`: bytes per read; more only for a larger batch.
  SalvageReader(const Log& log, std::size_t window_bytes) : log_(log), window_bytes_(window_bytes) {}

  // Returns null at the end of the log. The batch is valid until the next call.
  StorageResult<const records::BatchView*> next();
  // The number of damaged ranges skipped so far, all before the batch that next() returned last.
  std::size_t damages() const { return damages_; }
  // The first offset of the first of these ranges.
  std::int64_t first_damage() const { return first_damage_; }

 private:
  StorageResult<bool> open_segment();
  void close_segment();

  const Log& log_;
  const std::size_t window_bytes_;
  std::int64_t next_offset_ = 0;  // everything below was read or no longer exists
  std::size_t damages_ = 0;
  std::int64_t first_damage_ = -1;

  std::shared_ptr<Segment> segment_;  // read last; if it has grown, reading continues in it
  std::int64_t segment_bytes_ = 0;    // its size when this pass over it began
  std::int64_t end_offset_ = 0;       // of the segment at that time, exclusive
  std::shared_ptr<File> file_;
  std::optional<SoundBatches> batches_;  // while the segment is read
};

}  // namespace barnabas::storage
