// A tiered log with an object store in memory.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <map>

#include "storage/log/log_retention.h"
#include "storage/log/log_tiering.h"
#include "storage/remote/read_cache.h"
#include "storage/remote/tiering_rules.h"
#include "storage/remote/uploader.h"
#include "storage/simulation/simulated_file_system.h"
#include "storage/tests/support.h"

namespace barnabas::storage {

class MemoryStore final : public ObjectStore {
 public:
  StoreResult<void> put(const std::string& key, std::int64_t size, ObjectSource source) override {
    if (!step()) return unavailable("down");
    Buffer& object = objects[key] = Buffer(static_cast<std::size_t>(size));
    auto done = source(0, object);
    if (!spoils.empty() && key.ends_with(spoils)) object.back() ^= 1;
    return done;
  }
  StoreResult<std::size_t> get(const std::string& key, std::int64_t position,
                               std::span<std::uint8_t> into) override {
    if (!step()) return unavailable("down");
    if (!objects.contains(key)) return unexpected(StoreError{StoreError::Kind::kMissing, key});
    const ByteView all(objects.at(key)), rest = all.subspan(std::min<std::size_t>(position, all.size()));
    const std::size_t count = std::min(rest.size(), into.size());
    std::copy_n(rest.begin(), count, into.begin());
    return count;
  }
  StoreResult<void> remove(const std::string& key) override {
    if (!step()) return unavailable("down");
    objects.erase(key);
    return {};
  }
  StoreResult<void> list(const std::string& folder, FunctionRef<void(const std::string&)> visit) override {
    for (const auto& entry : objects)
      if (entry.first.starts_with(folder)) visit(entry.first);
    return {};
  }
  void cancel() override { fails_from = 0; }
  bool step() { return steps++ < fails_from; }

  std::map<std::string, Buffer> objects;
  std::atomic<int> steps = 0;
  int fails_from = INT32_MAX;
  std::string spoils;  // the ending of keys whose objects get other bytes
};

// What the replicas of a partition share.
struct TieredWorld {
  MemoryStore store;
  std::shared_ptr<RemoteLog> remote =
      std::make_shared<RemoteLog>(RemotePartition{Uuid::reserved(200), {"topic", 0}});
  std::unique_ptr<Random> random = seeded_random(1);
  PartitionObjects objects{store, remote->partition()};
  // A failed publication may have arrived.
  PublishSegments publish = [this](std::span<const RemoteSegment> events) -> StoreResult<void> {
    if (!store.step()) return unavailable("not sent");
    for (const RemoteSegment& event : events) remote->apply(event);
    return store.step() ? StoreResult<void>() : unavailable("no answer");
  };

  Uploader uploader() {
    return {{store, *random, 1, publish, [] { return true; }}, remote};
  }
};

// Its reads wait for the store.
class TieredReplica final : public RemoteTier {
 public:
  explicit TieredReplica(TieredWorld& shared, std::int64_t segment_bytes = 1000, std::uint64_t seed = 1)
      : world(shared), files(seed) {
    config = {.segment_bytes = segment_bytes,
              .index_interval_bytes = 150,
              .retention_ms = -1,
              .is_tiered = true,
              .local_retention_bytes = 1};
    open();
  }

  void open(const LogOpenOptions& options = {}) {
    log.reset();
    harness.emplace(files);
    *harness->config = config;
    harness->environment.remote = this;
    log = harness->open(options).value();
    log->set_high_watermark(log->log_end_offset());
  }
  std::int64_t remote_bytes(const Log& of) override {
    return world.remote->bytes_below(of.local_start_offset());
  }
  void reconfigure() { log->set_config(std::make_shared<LogConfig>(config)); }
  // Batches of three records, each with the timestamp 1000 + its offset.
  void write(int batches, std::int32_t epoch = 0) {
    for (int i = 0; i < batches; ++i)
      ASSERT_TRUE(append(
          *log, make_batch({.count = 3, .timestamp = 1000 + log->log_end_offset(), .timestamp_step = 1}), {},
          epoch));
  }
  // Copies and deletes what is due. False after a failure.
  bool lead(Uploader& uploader) {
    for (auto copied = uploader.copy_next(*log); !copied || *copied; copied = uploader.copy_next(*log))
      if (!copied) return false;
    EXPECT_TRUE(log->delete_records_before(retained_start(*log, *world.remote)));
    return delete_segments(world.objects, uploader.garbage(*log), world.publish).has_value();
  }
  bool free_disk() {
    align(*world.remote, *log);
    log->tiering().set_copied_end(log->cleaning_view(),
                                  world.remote->covered_until(log->local_start_offset()));
    return enforce_retention(*log).has_value();
  }
  void tier() {
    Uploader uploader = world.uploader();
    ASSERT_TRUE(lead(uploader));
    ASSERT_TRUE(free_disk());
  }
  // All that a consumer gets before the end or an error.
  Buffer consumed() const {
    Buffer all;
    for (auto part = log->read(log->log_start_offset(), 500, true, ReadBound::kHighWatermark);
         part && !part->records.empty();
         part = log->read(part->next_offset, 500, true, ReadBound::kHighWatermark))
      std::ranges::copy(part->records.to_buffer(), std::back_inserter(all));
    return all;
  }

  StorageResult<void> read(const Log& of, const RemoteRead& wanted, ReadResult& result) override {
    std::deque<ReadCache::Load> loads;
    ReadCache cache(harness->clock,
                    {[] { return true; }, [&](ReadCache::Load load) { loads.push_back(load); }},
                    {.min_load_bytes = 400, .load_bytes = 1600});
    EXPECT_TRUE(cache.read(world.remote->partition(), wanted, 0, result));
    const auto stretch =
        RemoteReader(world.store, *world.remote, of).read(wanted.offset, loads.front().bytes);
    if (!stretch) return fail(StorageErrorCode::kDamaged, stretch.error().message);
    cache.loaded(loads.front().key, stretch);
    EXPECT_TRUE(cache.read(world.remote->partition(), wanted, 0, result));
    return {};
  }
  StorageResult<std::optional<TimestampOffset>> search(const Log& of, std::int64_t timestamp) override {
    const auto found = RemoteReader(world.store, *world.remote, of).search(timestamp);
    if (!found) return fail(StorageErrorCode::kDamaged, found.error().message);
    return *found;
  }
  void run_search(Task task) override { task(); }
  std::chrono::milliseconds fetch_wait() const override { return {}; }
  std::chrono::milliseconds search_timeout() const override { return {}; }

  TieredWorld& world;
  SimulatedFileSystem files;
  LogConfig config;
  std::optional<LogHarness> harness;
  std::shared_ptr<Log> log;
};

}  // namespace barnabas::storage
