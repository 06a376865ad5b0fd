// Iterates over the batches in a file, by their headers alone or with their records.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "records/batch.h"
#include "storage/files/file_system.h"

namespace barnabas::storage {

enum class ScanOutcome : std::uint8_t {
  kBatch,
  kEnd,      // the end of the range, directly after a batch
  kInvalid,  // no valid batch starts here: cut off, impossible length or unknown magic
  kLegacy,   // a message set of magic 0 or 1 begins here
};

// Reads [position, end) of `file` in windows. Single-threaded; `file` must outlive it.
class BatchScanner {
 public:
  enum class Depth : std::uint8_t { kHeaders, kWhole };

  // `window_bytes`: bytes per read. Batches may be larger; kHeaders skips their records.
  BatchScanner(File& file, std::int64_t position, std::int64_t end, Depth depth,
               std::size_t window_bytes = 8192);

  // Moves to the next batch. The view from batch() is valid until the next call of next().
  IoResult<ScanOutcome> next();
  const records::BatchView& batch() const { return batch_; }
  // The start of the current batch; after kEnd and kInvalid, the position where the scan stopped.
  std::int64_t position() const { return position_; }
  std::int64_t batch_end() const { return next_position_; }

  struct Header {
    std::int64_t base_offset = 0;
    std::int32_t leader_epoch = -1;
  };
  // The fields without a CRC of the batch after the current one; nullopt if none seems to begin there.
  IoResult<std::optional<Header>> peek_next() const;

 private:
  IoResult<bool> has_valid_crc(std::int64_t size, std::uint32_t expected);
  IoResult<ByteView> view(std::int64_t position, std::size_t wanted);

  File& file_;
  std::int64_t position_;
  std::int64_t next_position_;
  const std::int64_t end_;
  const Depth depth_;
  const std::size_t window_bytes_;
  std::unique_ptr<std::uint8_t[]> window_;
  std::size_t capacity_ = 0;
  std::size_t filled_ = 0;
  std::int64_t window_position_ = 0;
  records::BatchView batch_;
};

}  // namespace barnabas::storage
