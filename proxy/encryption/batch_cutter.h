// Cuts a batch into smaller ones that its producer could have sent.
#pragma once

#include "common/payload.h"
#include "records/record.h"

namespace barnabas::proxy {

// The cuts depend on the sizes without compression, so a batch that is encrypted again gets the same ones.
// Single-threaded.
class BatchCutter {
 public:
  // `batch` owns one valid batch.
  BatchCutter(Payload batch, std::size_t limit_bytes);

  // The piece from the record with this index on, which must exist. Only a
  // piece with one record can exceed the limit.
  Buffer cut(std::int32_t first);

 private:
  const Payload bytes_;
  const records::BatchView batch_;
  const std::size_t piece_bytes_;
  std::optional<records::BatchRecords> walk_;
  const records::RecordView* record_ = nullptr;
  std::int32_t index_ = 0;  // of record_
};

}  // namespace barnabas::proxy
