#include "storage/remote/restoration.h"

#include <algorithm>
#include <atomic>
#include <thread>
#include <tuple>

#include "records/batch_builder.h"

namespace barnabas::storage {
namespace {

// A key begins with "TOPIC-ID/".
std::string topic_of_key(const std::string& key) {
  constexpr std::size_t kDashAndId = 23;
  const std::size_t slash = key.find('/');
  return slash == std::string::npos || slash < kDashAndId ? "" : key.substr(0, slash - kDashAndId);
}

// Stops early if the store is unavailable.
std::vector<StoreResult<Manifest>> read_manifests(ObjectStore& store, const std::vector<std::string>& keys) {
  std::vector<StoreResult<Manifest>> manifests(keys.size());
  std::atomic<std::size_t> next = 0;
  std::array<std::thread, 16> threads;
  for (std::thread& thread : threads)
    thread = std::thread([&] {
      for (std::size_t i = next++; i < keys.size(); i = next++) {
        manifests[i] = read_manifest(store, keys[i]);
        if (!manifests[i] && manifests[i].error().kind == StoreError::Kind::kUnavailable) next = keys.size();
      }
    });
  for (std::thread& thread : threads) thread.join();
  return manifests;
}

}  // namespace

StoreResult<std::optional<LogPast>> newest_past(ObjectStore& store, RemoteLog& remote) {
  const auto newest = remote.newest();
  if (!newest) return std::nullopt;
  const PartitionObjects objects(store, remote.partition());
  const auto state = objects.state();
  if (!state && state.error().kind != StoreError::Kind::kCorrupt) return std::unexpected(state.error());
  auto past = objects.past(*newest, state && *state ? (*state)->start : 0);
  if (!past) return std::unexpected(past.error());
  const auto epochs = past->epochs.entries();
  remote.align(past->start, past->end, {epochs.begin(), epochs.end()});
  if (const auto first = remote.at_or_after(past->start)) past->start = std::max(past->start, first->start);
  return std::move(*past);
}

StorageResult<void> lead_after(Log& log, const LogPast& past, std::int32_t leader_epoch) {
  if (auto done = log.continue_after(past); !done) return done;
  for (const ActiveProducer& producer : log.active_producers()) {
    if (producer.transaction_start_offset < 0) continue;
    records::BatchOptions options;
    options.producer_id = producer.producer_id;
    options.producer_epoch = static_cast<std::int16_t>(producer.producer_epoch);
    // With the timestamp 0, all replicas forget the producer at their next check.
    const Buffer marker =
        records::end_transaction_batch(options, 0, {false, std::max(producer.coordinator_epoch, 0)});
    const records::BatchView batch(marker);
    if (auto done = log.append_as_leader({&batch, 1}, leader_epoch, {.origin = AppendOrigin::kCoordinator});
        !done)
      return std::unexpected(done.error());
  }
  log.expire_producers();
  return log.flush();
}

StoreResult<StoreContents> scan_store(ObjectStore& store, const std::set<std::string>& names) {
  std::vector<std::string> keys;
  const auto listed = store.list("", [&](const std::string& key) {
    // Deeper keys have a longer prefix, and so belong to another cluster.
    if (key.ends_with(kManifestSuffix) && std::ranges::count(key, '/') == 2 &&
        (names.empty() || names.contains(topic_of_key(key))))
      keys.push_back(key);
  });
  if (!listed) return std::unexpected(listed.error());
  std::ranges::sort(keys);
  StoreContents contents;
  const auto is_fatal = [&contents](const StoreError& error) {
    contents.problems.push_back(error.message);
    return error.kind == StoreError::Kind::kUnavailable;
  };
  for (auto& manifest : read_manifests(store, keys)) {
    if (!manifest && is_fatal(manifest.error())) return std::unexpected(manifest.error());
    if (!manifest) continue;
    const RemotePartition& owner = manifest->partition;
    if (contents.topics.empty() || contents.topics.back().id != owner.topic_id)
      contents.topics.push_back({owner.name.topic, owner.topic_id});
    StoredTopic& topic = contents.topics.back();
    topic.written_ms = std::max(topic.written_ms, manifest->written_ms);
    StoredPartition& partition = topic.partitions[owner.name.partition];
    if (partition.segments.empty()) {
      const auto state = PartitionObjects(store, owner).state();
      if (!state && is_fatal(state.error())) return std::unexpected(state.error());
      if (state) partition.state = *state;
    }
    partition.segments.emplace_back(std::move(manifest->segment)).broker = kOfLostCluster;
  }
  std::ranges::sort(contents.topics, [](const StoredTopic& left, const StoredTopic& right) {
    return std::tie(left.name, right.written_ms) < std::tie(right.name, left.written_ms);
  });
  return contents;
}

}  // namespace barnabas::storage
