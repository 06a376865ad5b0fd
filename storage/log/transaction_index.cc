#include "storage/log/transaction_index.h"

#include <cerrno>

namespace barnabas::storage {

void AbortedEntry::encode(std::uint8_t* to) const {
  store_be<std::int16_t>(to, 0);
  store_be(to + 2, producer_id);
  store_be(to + 10, first_offset);
  store_be(to + 18, last_offset);
  store_be(to + 26, last_stable_offset);
}

bool AbortedEntry::decode(const std::uint8_t* from, AbortedEntry& entry) {
  entry = {load_be<std::int64_t>(from + 2), load_be<std::int64_t>(from + 10),
           load_be<std::int64_t>(from + 18), load_be<std::int64_t>(from + 26)};
  return load_be<std::int16_t>(from) == 0;
}

std::optional<std::vector<AbortedEntry>> parse_aborted(ByteView content) {
  std::vector<AbortedEntry> entries(content.size() / AbortedEntry::kBytes);
  for (std::size_t i = 0; i < entries.size(); ++i)
    if (!AbortedEntry::decode(content.data() + i * AbortedEntry::kBytes, entries[i]) ||
        (i > 0 && entries[i].last_offset <= entries[i - 1].last_offset))
      return std::nullopt;
  return entries;
}

void TransactionIndex::start_empty() {
  entries_.clear();
  stored_ = 0;
  loaded_ = true;
  stale_ = true;
}

IoResult<void> TransactionIndex::load() {
  if (loaded_) return {};
  auto file = files_.open(SegmentFiles::kTransactions);
  if (!file && file.error().is_not_found()) {
    loaded_ = true;
    return {};
  }
  if (!file) return std::unexpected(file.error());
  const auto content = read_whole(**file);
  if (!content) return std::unexpected(content.error());
  auto entries = parse_aborted(*content);
  if (!entries)
    return std::unexpected(
        IoError{EINVAL, "corrupt transaction index " + files_.path_locked(SegmentFiles::kTransactions)});
  entries_ = std::move(*entries);
  stored_ = entries_.size();
  loaded_ = true;
  return {};
}

IoResult<void> TransactionIndex::store() {
  if (!stale_ && stored_ == entries_.size()) return {};
  auto file =
      files_.open(SegmentFiles::kTransactions, entries_.empty() ? OpenMode::kReadWrite : OpenMode::kCreate);
  if (!file && file.error().is_not_found()) {
    stale_ = false;
    return {};
  }
  if (!file) return std::unexpected(file.error());
  if (stale_) {
    if (auto done = (*file)->truncate(0); !done) return done;
    stale_ = false;
  }
  Buffer bytes((entries_.size() - stored_) * AbortedEntry::kBytes);
  for (std::size_t i = stored_; i < entries_.size(); ++i)
    entries_[i].encode(bytes.data() + (i - stored_) * AbortedEntry::kBytes);
  const auto position = static_cast<std::int64_t>(stored_ * AbortedEntry::kBytes);
  if (auto done = (*file)->write_at(position, ByteView(bytes)); !done) return done;
  stored_ = entries_.size();
  return {};
}

IoResult<void> TransactionIndex::truncate(std::int64_t offset) {
  if (auto done = load(); !done) return done;
  while (!entries_.empty() && entries_.back().last_offset >= offset) entries_.pop_back();
  if (entries_.size() >= stored_) return {};
  auto file = files_.open(SegmentFiles::kTransactions);
  if (!file) return std::unexpected(file.error());
  stored_ = entries_.size();
  return (*file)->truncate(static_cast<std::int64_t>(stored_ * AbortedEntry::kBytes));
}

}  // namespace barnabas::storage
