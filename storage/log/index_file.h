// The sparse offset and time indexes of a segment: sorted entries of a fixed size. Most are in the file; the
// newest are still in memory.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/bytes.h"
#include "storage/log/segment_files.h"

namespace barnabas::storage {

// An entry of .index: the batch whose last offset is base + relative_offset starts at `position`.
struct OffsetEntry {
  static constexpr std::size_t kBytes = 8;
  static constexpr auto kFile = SegmentFiles::kOffsets;
  std::int32_t relative_offset = 0;
  std::int32_t position = 0;

  void encode(std::uint8_t* to) const {
    store_be(to, relative_offset);
    store_be(to + 4, position);
  }
  static OffsetEntry decode(const std::uint8_t* from) {
    return {load_be<std::int32_t>(from), load_be<std::int32_t>(from + 4)};
  }
  bool operator==(const OffsetEntry&) const = default;
};

// An entry of .timeindex: `timestamp` is the largest so far. The first batch with it has the last offset base
// + relative_offset.
struct TimeEntry {
  static constexpr std::size_t kBytes = 12;
  static constexpr auto kFile = SegmentFiles::kTimes;
  std::int64_t timestamp = -1;
  std::int32_t relative_offset = 0;

  void encode(std::uint8_t* to) const {
    store_be(to, timestamp);
    store_be(to + 8, relative_offset);
  }
  static TimeEntry decode(const std::uint8_t* from) {
    return {load_be<std::int64_t>(from), load_be<std::int32_t>(from + 8)};
  }
  bool operator==(const TimeEntry&) const = default;
};

// Keeps new entries in memory until store(), and never preallocates the file, which Kafka does to map it. An
// unclean stop loses the entries in memory; recovery then rebuilds the index. Look-ups read a few blocks of
// the file, so that stored entries take no memory. Guarded by its segment's mutex.
template <class Entry>
class IndexFile {
 public:
  explicit IndexFile(SegmentFiles& files) : files_(files) {}

  // Starts without entries and ignores the file's content; the next store() empties the file.
  void start_empty() {
    stored_ = 0;
    stale_ = true;
    loaded_ = true;
    tail_.clear();
  }
  // Takes the number of entries from the file's size, at the first call only. A missing file has none.
  IoResult<void> load() REQUIRES(segment_mutex) {
    if (loaded_) return {};
    auto file = files_.open(Entry::kFile);
    if (!file && file.error().is_not_found()) {
      start_empty();
      return {};
    }
    if (!file) return std::unexpected(file.error());
    const auto size = (*file)->size();
    if (!size) return std::unexpected(size.error());
    stored_ = *size / static_cast<std::int64_t>(Entry::kBytes);
    loaded_ = true;
    return {};
  }

  // After load() or start_empty():
  std::int64_t size() const { return stored_ + static_cast<std::int64_t>(tail_.size()); }
  std::size_t unstored() const { return tail_.size(); }
  void append(const Entry& entry) { tail_.push_back(entry); }

  // The look-ups load the index.
  IoResult<std::optional<Entry>> last() REQUIRES(segment_mutex) {
    if (auto done = load(); !done) return std::unexpected(done.error());
    return last_of(size());
  }
  // Returns how many entries satisfy `holds`, which must be true for a prefix of the entries and false for
  // the rest.
  template <class Holds>
  IoResult<std::int64_t> count_while(Holds holds) REQUIRES(segment_mutex);
  // Returns the last entry of that prefix.
  template <class Holds>
  IoResult<std::optional<Entry>> last_while(Holds holds) REQUIRES(segment_mutex) {
    const auto count = count_while(holds);
    if (!count) return std::unexpected(count.error());
    return last_of(*count);
  }

  // Writes the entries that are only in memory. Creates the file if it is missing.
  IoResult<void> store() REQUIRES(segment_mutex);
  // Drops the entries from this offset on.
  IoResult<void> truncate(std::int32_t relative_offset) REQUIRES(segment_mutex);

 private:
  static constexpr std::int64_t kBlockEntries = 4096 / Entry::kBytes;

  // The last of the first `count` entries.
  IoResult<std::optional<Entry>> last_of(std::int64_t count) REQUIRES(segment_mutex) {
    if (count == 0) return std::nullopt;
    if (count > stored_) return tail_[static_cast<std::size_t>(count - 1 - stored_)];
    std::array<std::uint8_t, Entry::kBytes> bytes;
    if (auto done = read(count - 1, bytes); !done) return std::unexpected(done.error());
    return Entry::decode(bytes.data());
  }
  IoResult<void> read(std::int64_t place, std::span<std::uint8_t> into) REQUIRES(segment_mutex) {
    auto file = files_.open(Entry::kFile);
    if (!file) return std::unexpected(file.error());
    const auto got = (*file)->read_at(place * static_cast<std::int64_t>(Entry::kBytes), into);
    if (!got) return std::unexpected(got.error());
    if (*got != into.size())
      return std::unexpected(IoError{5 /* EIO */, "index ends early: " + files_.path_locked(Entry::kFile)});
    return {};
  }

  SegmentFiles& files_;
  std::int64_t stored_ = 0;
  bool loaded_ = false;
  bool stale_ = false;  // the file may hold outdated entries, which store() removes
  std::vector<Entry> tail_;
};

template <class Entry>
template <class Holds>
IoResult<std::int64_t> IndexFile<Entry>::count_while(Holds holds) {
  if (auto done = load(); !done) return std::unexpected(done.error());
  if (!tail_.empty() && (stored_ == 0 || holds(tail_.front())))
    return stored_ + (std::ranges::partition_point(tail_, holds) - tail_.begin());
  std::int64_t low = 0, high = stored_;
  std::array<std::uint8_t, kBlockEntries * Entry::kBytes> block;
  while (high - low > kBlockEntries) {
    const std::int64_t middle = low + (high - low) / 2;
    const auto entry = last_of(middle + 1);
    if (!entry) return std::unexpected(entry.error());
    if (holds(**entry))
      low = middle + 1;
    else
      high = middle;
  }
  if (low == high) return low;
  const std::int64_t first = low;
  const auto held = std::span(block).first(static_cast<std::size_t>(high - low) * Entry::kBytes);
  if (auto done = read(first, held); !done) return std::unexpected(done.error());
  while (low < high) {
    const std::int64_t middle = low + (high - low) / 2;
    if (holds(Entry::decode(held.data() + static_cast<std::size_t>(middle - first) * Entry::kBytes)))
      low = middle + 1;
    else
      high = middle;
  }
  return low;
}

template <class Entry>
IoResult<void> IndexFile<Entry>::store() {
  auto file = files_.open(Entry::kFile, OpenMode::kCreate);
  if (!file) return std::unexpected(file.error());
  if (stale_) {
    if (auto done = (*file)->truncate(0); !done) return done;
    stale_ = false;
  }
  if (tail_.empty()) return {};
  Buffer bytes(tail_.size() * Entry::kBytes);
  for (std::size_t i = 0; i < tail_.size(); ++i) tail_[i].encode(bytes.data() + i * Entry::kBytes);
  if (auto done = (*file)->write_at(stored_ * static_cast<std::int64_t>(Entry::kBytes), ByteView(bytes));
      !done)
    return done;
  stored_ += static_cast<std::int64_t>(tail_.size());
  tail_.clear();
  return {};
}

template <class Entry>
IoResult<void> IndexFile<Entry>::truncate(std::int32_t relative_offset) {
  const auto count = count_while([&](const Entry& entry) { return entry.relative_offset < relative_offset; });
  if (!count) return std::unexpected(count.error());
  if (*count >= stored_) {
    tail_.resize(static_cast<std::size_t>(*count - stored_));
    return {};
  }
  tail_.clear();
  auto file = files_.open(Entry::kFile);
  if (!file) return std::unexpected(file.error());
  stored_ = *count;
  return (*file)->truncate(stored_ * static_cast<std::int64_t>(Entry::kBytes));
}

}  // namespace barnabas::storage
