#include "storage/remote/store_scan.h"

#include <algorithm>
#include <atomic>
#include <tuple>

#include "common/resources/side_by_side.h"
#include "common/strings/text.h"

namespace barnabas::storage {
namespace {

constexpr std::size_t kIdLetters = 22;

std::optional<Uuid> id_at_end(std::string_view text) {
  return text.size() > kIdLetters ? Uuid::parse(text.substr(text.size() - kIdLetters)) : std::nullopt;
}

StoreResult<Manifest> manifest_of_whole_segment(ObjectStore& store, const std::string& key) {
  auto manifest = read_manifest(store, key);
  if (!manifest || manifest->segment.bytes == 0) return manifest;
  const auto last =
      PartitionObjects(store, manifest->partition).records(manifest->segment, manifest->segment.bytes - 1, 1);
  return last ? manifest : std::unexpected(last.error());
}

// Stops early if the store is unavailable.
std::vector<StoreResult<Manifest>> read_manifests(ObjectStore& store, const std::vector<std::string>& keys) {
  std::vector<StoreResult<Manifest>> manifests(keys.size());
  std::atomic<std::size_t> next = 0;
  run_side_by_side(std::min<std::size_t>(keys.size(), 16), [&] {
    for (std::size_t i = next++; i < keys.size(); i = next++) {
      manifests[i] = manifest_of_whole_segment(store, keys[i]);
      if (!manifests[i] && manifests[i].error().kind == StoreError::Kind::kUnavailable) next = keys.size();
    }
  });
  return manifests;
}

}  // namespace

std::optional<RemotePartition> partition_of_object(const std::string& key) {
  const std::vector<std::string> parts = split(key, '/');
  const auto id = parts.size() == 3 ? id_at_end(parts[0]) : std::nullopt;
  const std::int32_t number = id ? parse_number<std::int32_t>(parts[1]).value_or(-1) : -1;
  if (number < 0 || number >= kMaxStoredPartitions) return std::nullopt;
  return RemotePartition{*id, {parts[0].substr(0, parts[0].size() - kIdLetters - 1), number}};
}

StoreResult<StoredPartition> scan_partition(ObjectStore& store, const RemoteLog& known,
                                            std::optional<std::int64_t> start) {
  const PartitionObjects objects(store, known.partition());
  std::set<std::string> keys;
  const auto listed = store.list(objects.in_folder(""), [&](const std::string& key) {
    const auto id = id_at_end(std::string_view(key).substr(0, key.rfind('.')));
    if (id && known.state_of(*id) == SegmentState::kDeleted) keys.insert(key);
  });
  if (!listed) return std::unexpected(listed.error());
  StoredPartition stored;
  const auto is_fatal = [&stored](const StoreError& error) {
    stored.problems.push_back(error.message);
    return error.kind == StoreError::Kind::kUnavailable;
  };
  const auto state = objects.state();
  if (!state && is_fatal(state.error())) return std::unexpected(state.error());
  if (state) stored.state = *state;
  std::vector<std::string> manifests;
  for (const std::string& key : keys)
    if (key.ends_with(kManifestSuffix)) manifests.push_back(key);
  const auto is_there = [&](const std::string& key) {
    if (!keys.contains(key)) stored.problems.push_back(concat("The store lacks ", key));
    return keys.contains(key);
  };
  std::size_t usable = 0;  // a log can continue only after a segment with its indexes
  for (auto& manifest : read_manifests(store, manifests)) {
    if (!manifest && is_fatal(manifest.error())) return std::unexpected(manifest.error());
    if (!manifest) continue;
    if (manifest->segment.end <= start.value_or(stored.state ? stored.state->start : 0)) {
      ++stored.before_start;
      continue;
    }
    if (manifest->written_ms >= stored.written_ms) stored.is_from_kafka = !manifest->has_crcs();
    stored.written_ms = std::max(stored.written_ms, manifest->written_ms);
    stored.times_ms[manifest->segment.id] = manifest->written_ms;
    stored.segments.emplace_back(manifest->segment).broker = kOfLostCluster;
    if (is_there(objects.key(manifest->segment, kIndexesSuffix))) usable = stored.segments.size();
  }
  stored.segments.resize(usable);
  return stored;
}

StoreResult<std::vector<StoredTopic>> scan_store(ObjectStore& store, const std::set<std::string>& names) {
  std::set<RemotePartition> partitions;
  const auto listed = store.list("", [&](const std::string& key) {
    if (!key.ends_with(kManifestSuffix) && !key.ends_with(kStateName)) return;
    const auto partition = partition_of_object(key);
    if (partition && (names.empty() || names.contains(partition->name.topic))) partitions.insert(*partition);
  });
  if (!listed) return std::unexpected(listed.error());
  const std::vector<RemotePartition> ordered(partitions.begin(), partitions.end());
  std::vector<StoreResult<StoredPartition>> scans(ordered.size());
  std::atomic<bool> has_failed = false;
  for_each_side_by_side(ordered.size(), 16, [&](std::size_t i) {
    if (!has_failed) scans[i] = scan_partition(store, RemoteLog(ordered[i]));
    if (!scans[i]) has_failed = true;
  });
  std::vector<StoredTopic> topics;
  for (std::size_t i = 0; const RemotePartition& partition : ordered) {
    auto& stored = scans[i++];
    if (!stored) return std::unexpected(stored.error());
    if (topics.empty() || topics.back().id != partition.topic_id)
      topics.push_back({partition.name.topic, partition.topic_id});
    topics.back().written_ms = std::max(topics.back().written_ms, stored->written_ms);
    topics.back().partitions[partition.name.partition] = std::move(*stored);
  }
  std::ranges::sort(topics, [](const StoredTopic& left, const StoredTopic& right) {
    return std::tie(left.name, right.written_ms) < std::tie(right.name, left.written_ms);
  });
  return topics;
}

std::vector<RemoteSegment> missing_events(const StoredPartition& stored, const RemoteLog& known) {
  std::vector<RemoteSegment> events;
  for (const RemoteSegment& segment : stored.segments) {
    if (known.state_of(segment.id) != SegmentState::kDeleted) continue;
    events.push_back(segment);
    events.emplace_back(segment).state = SegmentState::kCopied;
  }
  return events;
}

}  // namespace barnabas::storage
