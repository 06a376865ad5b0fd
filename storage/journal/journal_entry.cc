#include "storage/journal/journal_entry.h"

#include <algorithm>
#include <span>

#include "common/hashing/crc32c.h"

namespace barnabas::storage {
namespace {

// Positions in an entry.
constexpr std::size_t kEntryCrc = 4, kEntryTopicId = 8, kEntryPartition = 24, kEntryFrom = 28,
                      kEntryTopicLength = 36, kEntryTopic = 37;
constexpr std::size_t kMaxEntryBytes = 1 << 20;  // far more than a log adds

}  // namespace

void append_entry(Buffer& out, const JournalEntry& entry, FunctionRef<void(Buffer&)> append_batches) {
  const std::size_t start = out.size();
  out.resize(start + kEntryTopic);
  std::uint8_t* const head = out.data() + start;
  std::ranges::copy(entry.topic_id.bytes, head + kEntryTopicId);
  store_be(head + kEntryPartition, entry.partition);
  store_be(head + kEntryFrom, entry.from);
  head[kEntryTopicLength] = static_cast<std::uint8_t>(entry.topic.size());
  out.insert(out.end(), entry.topic.begin(), entry.topic.end());
  append_batches(out);
  store_be(out.data() + start, static_cast<std::uint32_t>(out.size() - start));
}

void seal_entries(Buffer& entries) {
  for (std::span<std::uint8_t> rest(entries); !rest.empty();) {
    const std::size_t size = load_be<std::uint32_t>(rest.data());
    store_be(rest.data() + kEntryCrc, crc32c(ByteView(rest.first(size).subspan(kEntryTopicId))));
    rest = rest.subspan(size);
  }
}

IoResult<std::optional<JournalEntry>> read_entry(File& file, std::int64_t position, Buffer& bytes) {
  bytes.resize(kEntryCrc);
  auto got = file.read_at(position, bytes);
  if (!got) return std::unexpected(got.error());
  const std::size_t size = *got == bytes.size() ? load_be<std::uint32_t>(bytes.data()) : 0;
  bytes.resize(size < kEntryTopic || size > kMaxEntryBytes ? 0 : size);
  if (bytes.empty()) return std::nullopt;
  got = file.read_at(position, bytes);
  if (!got) return std::unexpected(got.error());
  const ByteView all(bytes);
  const std::size_t length = all[kEntryTopicLength];
  if (*got < size || kEntryTopic + length > size ||
      load_be<std::uint32_t>(all.data() + kEntryCrc) != crc32c(all.subspan(kEntryTopicId)))
    return std::nullopt;
  JournalEntry entry{.topic = as_text(all.subspan(kEntryTopic, length)),
                     .partition = load_be<std::int32_t>(all.data() + kEntryPartition),
                     .from = load_be<std::int64_t>(all.data() + kEntryFrom),
                     .batches = all.subspan(kEntryTopic + length)};
  std::ranges::copy(all.subspan(kEntryTopicId, entry.topic_id.bytes.size()), entry.topic_id.bytes.begin());
  return entry;
}

}  // namespace barnabas::storage
