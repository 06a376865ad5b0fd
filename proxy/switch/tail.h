// Finds the last records of a partition in its copy, whose offsets are different.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace barnabas::proxy {

// What identifies a committed record.
struct RecordMark {
  std::int64_t offset = 0;
  std::int64_t timestamp_ms = -1;
  std::size_t key = 0;  // hashes; 0: null
  std::size_t value = 0;
  bool has_append_time = false;

  bool is_copy_of(const RecordMark& original) const {
    return key == original.key && value == original.value &&
           (has_append_time || timestamp_ms == original.timestamp_ms);
  }
};
using RecordMarks = std::vector<RecordMark>;  // by offset

// For the offset of each original, that of its latest copy which the copies of all later ones follow. Nullopt
// if a copy is missing, unless compaction explains that.
std::optional<std::map<std::int64_t, std::int64_t>> match_tail(const RecordMarks& originals,
                                                               const RecordMarks& copies);

}  // namespace barnabas::proxy
