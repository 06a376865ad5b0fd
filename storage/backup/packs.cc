#include "storage/backup/packs.h"

#include <algorithm>

#include "common/hashing/crc32c.h"
#include "records/batch_builder.h"
#include "storage/backup/committed_batches.h"
#include "storage/damage/salvage.h"

namespace barnabas::storage {
namespace {

using PackIndex = std::vector<ChunkEntry>;
constexpr std::size_t kIndexSizeBytes = 4, kFirstPackReadBytes = 256 << 10;

// The same step undoes it.
void toggle_head_crc(std::span<std::uint8_t> batch) {
  std::uint8_t* field = &batch[records::position::kCrc];
  store_be(field, load_be<std::uint32_t>(field) ^ crc32c(batch.first(records::position::kMagic)));
}

// Returns the size of the batch at the start of `rest`, or 0 if that is damaged or begins elsewhere.
std::size_t open_batch(std::span<std::uint8_t> rest, std::int64_t from, std::int64_t end) {
  const records::BatchPeek peek = records::peek_batch(rest);
  if (peek.outcome != records::SplitOutcome::kBatch || peek.size > rest.size()) return 0;
  const records::BatchView batch(rest);
  if (batch.next_offset() <= from || batch.next_offset() > end) return 0;
  toggle_head_crc(rest);
  if (batch.crc_is_valid()) return peek.size;
  toggle_head_crc(rest);
  return 0;
}

void bridge_damage(UnpackedChunk& chunk, LostOffsets range, std::int32_t epoch) {
  const auto lose_until = [&](std::int64_t offset) {
    if (range.first >= offset) return;
    chunk.lost.emplace_back(range.first, offset);
    add_fillers(chunk.batches, chunk.lost.back(), epoch);
  };
  for (const ChunkEntry::Marker& marker : chunk.entry.markers) {
    if (marker.offset < range.first || marker.offset >= range.second) continue;
    lose_until(marker.offset);
    add_marker(chunk.batches, marker, epoch);
    range.first = marker.offset + 1;
  }
  lose_until(range.second);
}

// `bytes` may be fewer than the entry says.
UnpackedChunk unpack_chunk(ChunkEntry entry, std::span<std::uint8_t> bytes) {
  UnpackedChunk chunk{std::move(entry), {}};
  chunk.batches.reserve(bytes.size());
  std::int64_t next = chunk.entry.start;
  std::int32_t epoch = chunk.entry.first_epoch;
  for (bool has_skipped = false; !bytes.empty();) {
    const std::size_t size = open_batch(bytes, next, chunk.entry.end);
    if (size > 0) {
      const records::BatchView batch(bytes);
      if (has_skipped) bridge_damage(chunk, {next, batch.base_offset()}, epoch);
      chunk.batches.insert(chunk.batches.end(), batch.bytes().begin(), batch.bytes().end());
      next = batch.next_offset();
      epoch = batch.leader_epoch();
    }
    has_skipped = size == 0;
    bytes = bytes.subspan(std::max<std::size_t>(size, 1));
  }
  bridge_damage(chunk, {next, chunk.entry.end}, epoch);
  return chunk;
}

StoreResult<PackIndex> parse_pack_index(ByteView document, const std::string& key) {
  const std::string name = "The index of " + key;
  auto index = backup_codec::from_fields<PackIndex>(backup_codec::unseal(document, name), name);
  if (!index) return index;
  std::size_t bytes = 0;
  for (const ChunkEntry& entry : *index) {
    bytes += entry.bytes;
    if (entry.start < 0 || entry.end <= entry.start || bytes > backup_codec::kMaxDocumentBytes)
      return corrupt(name + " is invalid");
  }
  return index;
}

std::size_t index_size_at(ByteView pack, std::size_t position) {
  return pack.size() < kIndexSizeBytes ? SIZE_MAX / 2 : load_be<std::uint32_t>(&pack[position]);
}

}  // namespace

void add_fillers(Buffer& batches, LostOffsets range, std::int32_t epoch) {
  constexpr int kMostFillers = 1024;  // A gap needs no filler, so these only report the loss.
  for (int count = 0; range.first < range.second && count < kMostFillers; ++count) {
    const std::int64_t from = count + 1 < kMostFillers ? range.first : range.second - 1;
    range.first = from + std::min<std::int64_t>(range.second - from, INT32_MAX);
    const Buffer filler = filler_batch(from, range.first, epoch);
    batches.insert(batches.end(), filler.begin(), filler.end());
  }
}

void add_marker(Buffer& batches, const ChunkEntry::Marker& marker, std::int32_t epoch) {
  records::BatchOptions options;
  options.base_offset = marker.offset;
  options.leader_epoch = epoch;
  options.producer_id = marker.producer;
  options.producer_epoch = marker.producer_epoch;
  const Buffer batch = records::end_transaction_batch(options, 0, {marker.is_commit, 0});
  batches.insert(batches.end(), batch.begin(), batch.end());
}

Buffer build_pack(std::span<const Chunk> chunks) {
  PackIndex index;
  std::size_t bytes = 0;
  for (const Chunk& chunk : chunks) {
    const auto batches = leading_batches(chunk.batches);
    index.push_back({chunk.log, chunk.start, batches.back().next_offset(), batches.front().leader_epoch(),
                     static_cast<std::uint32_t>(chunk.batches.size())});
    bytes += chunk.batches.size();
    for (const records::BatchView& batch : batches)
      if (batch.is_control() && batch.count() > 0)
        index.back().markers.push_back(
            {batch.base_offset(), batch.producer_id(), batch.producer_epoch(), is_commit_marker(batch)});
  }
  const Buffer document = backup_codec::seal(backup_codec::fields_of(index));
  Buffer pack;
  pack.reserve(bytes + 2 * (document.size() + kIndexSizeBytes));
  backup_codec::put(pack, document);
  for (const Chunk& chunk : chunks)
    for (const records::BatchView& batch : leading_batches(chunk.batches)) {
      pack.insert(pack.end(), batch.bytes().begin(), batch.bytes().end());
      toggle_head_crc(std::span(pack).last(batch.size_in_bytes()));
    }
  pack.insert(pack.end(), document.begin(), document.end());
  backup_codec::put(pack, static_cast<std::uint32_t>(document.size()));
  return pack;
}

StoreResult<std::vector<UnpackedChunk>> read_pack(ObjectStore& store, const std::string& key,
                                                  FunctionRef<bool(const ChunkEntry&)> is_wanted) {
  Buffer held(kFirstPackReadBytes);
  std::size_t held_from = 0;
  const auto got = store.get(key, 0, held);
  if (!got) return std::unexpected(got.error());
  held.resize(*got);
  StoreResult<PackIndex> index = corrupt(key + " has no sound index");
  std::size_t size = 0;
  const auto try_index = [&](bool is_second) {
    size = index_size_at(held, is_second ? held.size() - kIndexSizeBytes : 0);
    if (size + kIndexSizeBytes > held.size()) return;
    index = parse_pack_index(
        ByteView(held).subspan(is_second ? held.size() - kIndexSizeBytes - size : kIndexSizeBytes, size),
        key);
  };
  try_index(false);
  if (!index) {  // It is large, or damaged.
    auto whole = backup_codec::get_whole(store, key);
    if (!whole) return std::unexpected(whole.error());
    held = std::move(*whole);
    try_index(false);
    if (!index) try_index(true);
    if (!index) return std::unexpected(index.error());
  }
  std::vector<std::pair<ChunkEntry, std::size_t>> wanted;  // with their positions
  for (std::size_t position = kIndexSizeBytes + size; const ChunkEntry& entry : *index) {
    if (is_wanted(entry)) wanted.emplace_back(entry, position);
    position += entry.bytes;
  }
  std::vector<UnpackedChunk> chunks;
  if (wanted.empty()) return chunks;
  if (const std::size_t end = wanted.back().second + wanted.back().first.bytes; end > held.size()) {
    held_from = wanted.front().second;
    held.resize(end - held_from);
    const auto more = store.get(key, static_cast<std::int64_t>(held_from), held);
    if (!more) return std::unexpected(more.error());
    held.resize(*more);
  }
  for (auto& [entry, position] : wanted) {
    const auto rest = std::span(held).subspan(std::min(position - held_from, held.size()));
    const auto bytes = rest.first(std::min<std::size_t>(entry.bytes, rest.size()));
    chunks.push_back(unpack_chunk(std::move(entry), bytes));
  }
  return chunks;
}

}  // namespace barnabas::storage
