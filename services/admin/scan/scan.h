// One page of a search, an export or a copy. Include only in .cc files.
#pragma once

#include "services/admin/routes/record_question.h"

namespace barnabas::services::scan {

// The query parameters that select the records of a scan, followed by `more`.
std::vector<QueryParameter> scan_parameters(std::initializer_list<QueryParameter> more);

// Moves the question to the place of a cursor. False if that is not a cursor for the question's order.
bool move_to_cursor(RecordQuestion& question, std::string_view cursor);

struct ScanPage {
  std::vector<Record> records = {};
  std::int64_t matches_count = 0;          // of a search that only counts
  std::optional<std::string> cursor = {};  // none: the scan is complete
  std::string first_cursor = {};           // by partition: repeats the scan from this page on
  // They include transaction markers and records that compaction has removed.
  std::int64_t searched_offsets = 0, total_offsets = 0;
  std::optional<std::string> decoding_error = {};  // why the filter could not look into a record
};

enum class ScanUse : std::uint8_t {
  kSearch,
  // The cursors keep the ends of up to 1,000 partitions, so that later records stay out.
  kTransfer
};

// The offsets from the first open transaction of each partition on, which a transfer would leave out. Unless
// the question allows that, waits for these transactions, and then fails the job. 0 after the first page,
// whose cursor has fixed the ends. Blocks.
std::int64_t hidden_offsets(Job& job, const RecordQuestion& question);

// Blocks. The caller checks the right to the topic.
Outcome<ScanPage> scan_page(Job& job, const RecordQuestion& question, ScanUse use);

}  // namespace barnabas::services::scan
