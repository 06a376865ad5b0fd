// The objects with records. A pack has the size of its index (uint32), the index, one chunk of batches for
// each of its logs, and then the index and its size again. The CRC field of each batch is changed to cover
// the batch's first 16 bytes, too. So damage in one place costs one batch at most.
#pragma once

#include "common/function_ref.h"
#include "records/batch.h"
#include "storage/backup/runs.h"

namespace barnabas::storage {

struct ChunkEntry {
  // Without its marker, a transaction would end like the producer's next one.
  struct Marker {
    std::int64_t offset = 0, producer = 0;
    std::int16_t producer_epoch = 0;
    bool is_commit = false;
    static auto fields(auto& it) { return std::tie(it.offset, it.producer, it.producer_epoch, it.is_commit); }
  };
  PartitionById log;
  std::int64_t start = 0;  // the end of the chunk before
  std::int64_t end = 0;    // the offset after its last batch
  std::int32_t first_epoch = -1;
  std::uint32_t bytes = 0;
  std::vector<Marker> markers = {};

  static auto fields(auto& it) {
    return std::tie(it.log, it.start, it.end, it.first_epoch, it.bytes, it.markers);
  }
};

struct Chunk {
  PartitionById log;
  std::int64_t start = 0;
  Buffer batches;  // at least one
};
Buffer build_pack(std::span<const Chunk> chunks);

using LostOffsets = std::pair<std::int64_t, std::int64_t>;  // without its end

struct UnpackedChunk {
  ChunkEntry entry;
  Buffer batches;                      // with fillers for `lost`
  std::vector<LostOffsets> lost = {};  // damaged batches
};
// Reads the wanted chunks, usually with one or two requests. Fails with kCorrupt if both indexes are damaged.
StoreResult<std::vector<UnpackedChunk>> read_pack(ObjectStore& store, const std::string& key,
                                                  FunctionRef<bool(const ChunkEntry&)> is_wanted);

// Append batches that stand for lost ones.
void add_fillers(Buffer& batches, LostOffsets range, std::int32_t epoch);
void add_marker(Buffer& batches, const ChunkEntry::Marker& marker, std::int32_t epoch);

}  // namespace barnabas::storage
