// Cuts a batch into smaller ones that its producer could have sent.
#pragma once

#include <bit>
#include <vector>

#include "common/payload.h"
#include "records/record.h"

namespace barnabas::proxy {

// The cuts depend on the sizes without compression, so a batch that is encrypted again gets the same ones.
// Single-threaded.
class BatchCutter {
 public:
  // `batch` owns one valid batch. With `marks`, the number of records in each piece but the last is a mark,
  // unless too few fit.
  BatchCutter(Payload batch, std::size_t limit_bytes, bool marks = false);

  // The marks are 7, 15, 31 and so on. Whole batches with such a count need a check, too.
  static bool is_mark(std::int32_t count) {
    return count >= kLeastMark && std::has_single_bit(static_cast<std::uint32_t>(count) + 1);
  }
  // Whether enough records for a mark fit into a piece, wherever it begins.
  static bool allows_marks(const records::BatchView& batch, std::size_t limit_bytes);
  static bool has_all_timestamps(const records::BatchView& batch);

  // The piece from the record with this index on, which must exist. Only a
  // piece with one record can exceed the limit.
  Buffer cut(std::int32_t first);

 private:
  static constexpr std::int32_t kLeastMark = 7;

  std::int32_t most_records_from(std::int32_t first) const;

  const Payload bytes_;
  const records::BatchView batch_;
  const std::size_t piece_bytes_;
  std::vector<std::uint32_t> sizes_;  // of the records, if it marks
  std::optional<records::BatchRecords> walk_;
  const records::RecordView* record_ = nullptr;
  std::int32_t index_ = 0;  // of record_
};

}  // namespace barnabas::proxy
