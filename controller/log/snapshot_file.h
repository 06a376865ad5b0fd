// Metadata snapshots (<end offset>-<epoch>.checkpoint) and bootstrap.checkpoint, which has the same format.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/bytes.h"
#include "controller/log/control_records.h"
#include "controller/metadata_error.h"
#include "controller/record.h"
#include "records/batch_builder.h"

namespace barnabas::controller {

// The snapshot contains all records below `end_offset`; `epoch` is the epoch of the last one.
struct SnapshotId {
  std::int64_t end_offset = 0;
  std::int32_t epoch = 0;
  auto operator<=>(const SnapshotId&) const = default;
};

// Formats and parses names like "00000000000000000514-0000000003.checkpoint"; nullopt for other names.
std::string snapshot_name(const SnapshotId& id);
std::optional<SnapshotId> parse_snapshot_name(std::string_view name);

struct SnapshotContent {
  std::int64_t last_contained_ms = 0;
  QuorumFacts facts;
  MetadataRecords records;
};

// Builds the bytes of a snapshot: header, records in batches of about 512 KiB, footer. Offsets start at 0.
// Not thread-safe.
class SnapshotBuilder {
 public:
  // `facts` must be empty below kraft.version 1.
  SnapshotBuilder(std::int32_t epoch, std::int64_t now_ms, std::int64_t last_contained_ms,
                  const QuorumFacts& facts, std::int16_t metadata_version);
  void add(const MetadataRecord& record);
  // Fails with the error of the first record that could not be encoded.
  MetadataResult<Buffer> finish();

 private:
  ControlBatchContext context() const;
  void append(const Buffer& batch, std::int64_t records);
  void close_batch();

  const std::int32_t epoch_;
  const std::int64_t now_ms_;
  const std::int16_t metadata_version_;
  Buffer bytes_;
  std::int64_t next_offset_ = 0;
  std::optional<records::BatchBuilder> batch_;
  std::optional<MetadataError> error_;
};

// The error says what is wrong. A file without a footer is incomplete and rejected.
MetadataResult<SnapshotContent> read_snapshot(ByteView bytes);

// The metadata records of a data batch.
MetadataResult<MetadataRecords> read_records(const records::BatchView& batch);

}  // namespace barnabas::controller
