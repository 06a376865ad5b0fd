// .txnindex: the aborted transactions that end in a segment.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "storage/log/segment_files.h"

namespace barnabas::storage {

struct AbortedEntry {
  static constexpr std::size_t kBytes = 34;
  std::int64_t producer_id = -1;
  std::int64_t first_offset = -1;
  std::int64_t last_offset = -1;         // of the abort marker
  std::int64_t last_stable_offset = -1;  // when the marker was written

  void encode(std::uint8_t* to) const;
  // False if the version is not 0.
  static bool decode(const std::uint8_t* from, AbortedEntry& entry);
  bool operator==(const AbortedEntry&) const = default;
};

// Ignores an incomplete last entry. Nullopt for an unknown version or entries out of order.
std::optional<std::vector<AbortedEntry>> parse_aborted(ByteView content);

// Loaded whole at first use and kept in memory, since aborts are rare. New entries are in memory until
// store() writes them. Markers in the log are authoritative: recovery rebuilds this file from them. The file
// exists only once it has an entry. Guarded by its segment's mutex.
class TransactionIndex {
 public:
  explicit TransactionIndex(SegmentFiles& files) : files_(files) {}

  // Starts without entries and ignores the file's content; the next store() empties the file.
  void start_empty();
  // EINVAL if parse_aborted() refuses the file.
  IoResult<void> load() REQUIRES(segment_mutex);
  // Requires load() or start_empty(). Marker offsets must ascend.
  void append(const AbortedEntry& entry) { entries_.push_back(entry); }
  // Writes the entries that the file does not have yet.
  IoResult<void> store() REQUIRES(segment_mutex);
  std::span<const AbortedEntry> entries() const { return entries_; }
  // Drops entries whose marker is at or above `offset`.
  IoResult<void> truncate(std::int64_t offset) REQUIRES(segment_mutex);

 private:
  SegmentFiles& files_;
  bool loaded_ = false;
  bool stale_ = false;  // an existing file is outdated; store() empties it
  std::vector<AbortedEntry> entries_;
  std::size_t stored_ = 0;  // entries in the file
};

}  // namespace barnabas::storage
