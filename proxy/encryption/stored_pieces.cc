#include "proxy/encryption/stored_pieces.h"

#include <algorithm>

#include "records/record.h"

namespace barnabas::proxy {
namespace {

std::size_t hash_after(std::size_t hash, const records::RecordView& record) {
  for (const auto& part : {record.key, record.value, std::optional(record.headers.bytes())})
    hash = hash * 1'000'003 + (part ? std::hash<std::string_view>()(as_text(*part)) : 1);
  return hash;
}

std::vector<std::size_t> hashes_of_records(const records::BatchView& batch, std::int32_t count) {
  std::vector<std::size_t> hashes;
  records::BatchRecords walk(batch);
  for (const records::RecordView* record = nullptr; count-- > 0 && (record = walk.next()) != nullptr;)
    hashes.push_back(hash_after(static_cast<std::size_t>(walk.timestamp()), *record));
  return hashes;
}

}  // namespace

std::size_t hash_of_content(const records::BatchView& batch) {
  auto hash = static_cast<std::size_t>(batch.base_sequence());
  records::BatchRecords walk(batch);
  while (const records::RecordView* record = walk.next()) hash = hash_after(hash, *record);
  return hash;
}

void StoredPieces::add(const std::string& topic, std::int64_t partition, const records::BatchView& batch,
                       const StoredRecords& stored) {
  constexpr std::size_t kMaxEntries = 10'000, kMaxHashes = 4'000'000;
  const Stream stream(topic, partition);
  Entry entry{clock_.monotonic_ms(), stored, hashes_of_records(batch, stored.count)};
  const MutexLock lock(mutex_);
  std::size_t hashes = 0;
  for (const auto& one : entries_) hashes += one.second.hashes.size();
  while (entries_.size() >= kMaxEntries || hashes > kMaxHashes) {
    const auto oldest =
        std::ranges::min_element(entries_, {}, [](const auto& one) { return one.second.added_ms; });
    hashes -= oldest->second.hashes.size();
    entries_.erase(oldest);
  }
  entries_.emplace(stream, std::move(entry));
}

StoredRecords StoredPieces::take(const std::string& topic, std::int64_t partition,
                                 const records::BatchView& batch) {
  constexpr std::int64_t kRetryMs = 30'000;
  if (batch.has_producer_id()) return {};
  const Stream stream(topic, partition);
  {
    const MutexLock lock(mutex_);
    for (auto [one, end] = entries_.equal_range(stream); one != end;)
      one = clock_.monotonic_ms() - one->second.added_ms > kRetryMs ? entries_.erase(one) : std::next(one);
    if (!entries_.contains(stream)) return {};
  }
  const auto sent = hashes_of_records(batch, batch.count() - 1);
  const MutexLock lock(mutex_);
  for (auto [one, end] = entries_.equal_range(stream); one != end; ++one)
    if (std::ranges::mismatch(one->second.hashes, sent).in1 == one->second.hashes.end())
      return entries_.extract(one).mapped().stored;
  return {};
}

}  // namespace barnabas::proxy
