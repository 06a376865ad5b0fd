#include "storage/remote/partition_objects.h"

#include <algorithm>
#include <memory>

#include "common/hashing/crc32c.h"
#include "common/strings/text.h"
#include "storage/log/segment.h"
#include "storage/remote/whole_objects.h"

namespace barnabas::storage {
namespace {

// The segment's id is a part of the sum, so that the index of another segment does not pass.
std::uint32_t crc_of_part(const RemoteSegment& segment, ByteView part) {
  return crc32c(part, crc32c(segment.id.bytes));
}

}  // namespace

StoreResult<Manifest> read_manifest(ObjectStore& store, const std::string& key) {
  auto manifest = get_document<Manifest>(store, key);
  if (manifest && PartitionObjects(store, manifest->partition).key(manifest->segment, kManifestSuffix) != key)
    return corrupt(concat(key, " describes another segment"));
  return manifest;
}

std::string PartitionObjects::in_folder(std::string_view name) const {
  return concat(partition_.name.topic, '-', partition_.topic_id, '/', partition_.name.partition, '/', name);
}

std::string PartitionObjects::key(const RemoteSegment& segment, std::string_view suffix) const {
  return in_folder(concat(offset_name(segment.start), '-', segment.id, suffix));
}

StoreResult<void> PartitionObjects::upload(const RemoteSegment& segment, const ExportedSegment& files,
                                           std::int64_t now_ms,
                                           const std::function<bool()>& may_finish) const {
  const auto from_file = [&files](std::int64_t position, std::span<std::uint8_t> into) -> StoreResult<void> {
    const auto got = files.records->read_at(position, into);
    if (got && *got == into.size()) return {};
    return unavailable(got ? "The local segment has become shorter" : got.error().to_string());
  };
  if (auto done = put_verified(store_, key(segment), segment.bytes, from_file); !done) return done;

  Manifest described{partition_, segment, now_ms};
  const std::string epochs = files.prefix.epochs.to_text();
  const std::array<ByteView, 5> parts{files.offset_index, files.time_index, files.prefix.producers,
                                      as_bytes(epochs), files.transaction_index};
  Buffer indexes;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    if (std::ssize(parts[i]) > Manifest::kMaxPartBytes)
      return unavailable(concat("An index of ", key(segment), " exceeds 256 MiB"));
    described.parts[i] = {std::ssize(indexes), std::ssize(parts[i])};
    indexes.insert(indexes.end(), parts[i].begin(), parts[i].end());
    indexes.resize(indexes.size() + Manifest::kCrcBytes);
    store_be(&indexes[indexes.size() - Manifest::kCrcBytes], crc_of_part(segment, parts[i]));
  }
  if (auto done = put_verified(store_, key(segment, kIndexesSuffix), indexes); !done) return done;
  if (may_finish && !may_finish()) return unavailable("The copy of an earlier segment has failed");
  return put_verified(store_, key(segment, kManifestSuffix), as_bytes(described.to_text()));
}

StoreResult<void> PartitionObjects::remove(const RemoteSegment& segment) const {
  for (const std::string& object :
       {key(segment, kManifestSuffix), key(segment, kIndexesSuffix), key(segment)})
    if (auto done = store_.remove(object); !done) return done;
  return {};
}

StoreResult<void> PartitionObjects::check(const RemoteSegment& segment) const {
  const auto described = manifest(segment);
  if (!described) return std::unexpected(described.error());
  std::int64_t index_bytes = 0;
  for (const Manifest::Part& part : described->parts)
    index_bytes = std::max(index_bytes, part.position + part.bytes);
  if (described->has_crcs()) index_bytes += Manifest::kCrcBytes;
  const auto reaches = [this](const std::string& object, std::int64_t bytes) {
    std::array<std::uint8_t, 1> last{};
    return bytes == 0 ? StoreResult<void>() : get_exactly(store_, object, bytes - 1, last);
  };
  if (auto done = reaches(key(segment), segment.bytes); !done) return done;
  return reaches(key(segment, kIndexesSuffix), index_bytes);
}

StoreResult<SharedBytes> PartitionObjects::records(const RemoteSegment& segment, std::int64_t position,
                                                   std::int64_t bytes) const {
  const auto size = static_cast<std::size_t>(bytes);
  std::shared_ptr<std::uint8_t[]> memory = std::make_unique_for_overwrite<std::uint8_t[]>(size);
  const std::span into(memory.get(), size);
  if (auto done = get_exactly(store_, key(segment), position, into); !done)
    return std::unexpected(done.error());
  return SharedBytes{std::move(memory), into};
}

StoreResult<Manifest> PartitionObjects::manifest(const RemoteSegment& segment) const {
  return read_manifest(store_, key(segment, kManifestSuffix));
}

StoreResult<Buffer> PartitionObjects::index(const RemoteSegment& segment, IndexKind kind) const {
  const auto described = manifest(segment);
  if (!described) return std::unexpected(described.error());
  return index(*described, kind);
}

StoreResult<Buffer> PartitionObjects::index(const Manifest& described, IndexKind kind) const {
  const RemoteSegment& segment = described.segment;
  if (kind == IndexKind::kTransactions && !segment.may_have_aborts) return Buffer();
  const Manifest::Part part = described.parts[static_cast<std::size_t>(kind)];
  const auto size = static_cast<std::size_t>(part.bytes);
  const std::string object = key(segment, kIndexesSuffix);
  Buffer content(size + (described.has_crcs() ? Manifest::kCrcBytes : 0));
  if (auto done = get_exactly(store_, object, part.position, content); !done)
    return std::unexpected(done.error());
  if (described.has_crcs() &&
      load_be<std::uint32_t>(&content[size]) != crc_of_part(segment, ByteView(content).first(size)))
    return corrupt(concat(object, " has a wrong checksum"));
  content.resize(size);
  return content;
}

StoreResult<RemotePrefix> PartitionObjects::prefix(const RemoteSegment& segment, std::int64_t start) const {
  const auto text = index(segment, IndexKind::kEpochs);
  auto snapshot = text ? index(segment, IndexKind::kProducers) : text;
  if (!snapshot) return std::unexpected(snapshot.error());
  auto epochs = LeaderEpochCache::parse(as_text(*text));
  ProducerState producers;
  if (!epochs || !producers.load_snapshot(*snapshot, 0, INT64_MAX))
    return corrupt(concat(key(segment, kIndexesSuffix), " has invalid epochs or producers"));
  if (segment.broker == kOfLostCluster) {
    // This cluster gives the same ids to other producers, whose batches would look like duplicates.
    ProducerState open;
    for (const ProducerEntry& entry : producers.entries())
      if (entry.transaction_first_offset >= 0)
        open.add_open_transaction(entry.producer_id, entry.transaction_first_offset);
    *snapshot = open.to_snapshot();
  }
  return RemotePrefix{start, segment.end, std::move(*epochs), std::move(*snapshot)};
}

StoreResult<void> PartitionObjects::write_state(const LogState& state) const {
  return put_verified(store_, in_folder(kStateName), as_bytes(state.to_text()));
}

StoreResult<std::optional<LogState>> PartitionObjects::state() const {
  auto found = get_document<LogState>(store_, in_folder(kStateName));
  if (found) return std::move(*found);
  if (found.error().kind == StoreError::Kind::kMissing) return std::nullopt;
  return std::unexpected(found.error());
}

StoreResult<void> PartitionObjects::remove_state() const {
  return store_.remove(in_folder(kStateName));
}

StoreResult<void> PartitionObjects::remove_all() const {
  std::vector<std::string> keys;
  auto done = remove_state();
  if (done) done = store_.list(in_folder(""), [&keys](const std::string& found) { keys.push_back(found); });
  for (const std::string& found : keys)
    if (done) done = store_.remove(found);
  return done;
}

}  // namespace barnabas::storage
