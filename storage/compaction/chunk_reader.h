// Reads a segment's file in large pieces that hold whole batches.
#pragma once

#include <cstdint>

#include "common/bytes.h"
#include "records/batch.h"
#include "storage/files/file_system.h"

namespace barnabas::storage {

// Single-threaded; the file must outlive it. A chunk grows beyond its usual size for a larger batch, but
// never beyond the file's real size.
class ChunkReader {
 public:
  ChunkReader(File& file, std::int64_t position, std::int64_t end, std::size_t chunk_bytes, Buffer& memory);

  // Returns the next range of whole batches, valid until the next call; empty at the end. EBADMSG if no valid
  // batch starts there, or if a batch is cut off.
  IoResult<ByteView> next();
  // The file position after the range that was returned last.
  std::int64_t position() const { return position_; }

 private:
  IoResult<ByteView> read(std::size_t bytes);

  File& file_;
  std::int64_t position_;
  const std::int64_t end_;
  const std::size_t chunk_bytes_;
  Buffer& memory_;
};

}  // namespace barnabas::storage
