#include "storage/tests/tiering_support.h"

namespace barnabas::storage {
namespace {

// Each stretch has one record.
class RemoteReadCache : public testing::Test {
 protected:
  explicit RemoteReadCache(std::int64_t grown_bytes = 3200)
      : cache(clock, {[this] { return has_quota; }, [this](ReadCache::Load load) { loads.push_back(load); }},
              {3200, 100, 400, {6400, 1}, grown_bytes}) {}

  StoreResult<ReadResult> read(std::int32_t partition, std::int64_t offset) {
    ReadResult result;
    if (auto done = cache.read({{}, {"t", partition}}, {.offset = offset, .max_bytes = 400}, 100, result);
        !done)
      return unexpected(done.error());
    return result;
  }
  void finish_loads() {
    for (; !loads.empty(); loads.pop_front(), ++finished) {
      BatchSpec spec;
      spec.options.base_offset = loads.front().key.offset;
      cache.loaded(loads.front().key, Stretch{.batches = SharedBytes::own(make_batch(spec)),
                                              .end = {.offset = spec.options.base_offset + 1},
                                              .memory_bytes = loads.front().bytes});
    }
  }

  ManualClock clock;
  std::deque<ReadCache::Load> loads;
  int finished = 0;
  bool has_quota = true;
  ReadCache cache;
};

TEST_F(RemoteReadCache, SlowLoadOutlivesItsFetchesAndIsNotRepeated) {
  for (int fetch = 0; fetch < 5; ++fetch) {
    EXPECT_TRUE(read(0, 0)->is_pending);
    clock.advance_ms(70'000);
    cache.tidy();
  }
  finish_loads();
  EXPECT_EQ(read(0, 0)->next_offset, 1);
  EXPECT_EQ(finished, 1);
  EXPECT_TRUE(loads.empty());
  clock.advance_ms(90'000);
  cache.tidy();
  EXPECT_TRUE(cache.is_empty());
}

TEST_F(RemoteReadCache, ReadsAheadOfAConsumerUpToTheLocalRecords) {
  for (std::int64_t offset = 0; offset < 100; ++offset) {
    EXPECT_EQ(read(0, offset)->is_pending, offset < 2);
    finish_loads();
  }
  EXPECT_EQ(finished, 100);
}

TEST_F(RemoteReadCache, LoadsGrowForAReaderThatLosesItsStretchHalfway) {
  std::vector<std::int64_t> sizes;
  for (std::int64_t offset = 0; offset < 3; ++offset) {
    ReadResult result;
    ASSERT_TRUE(cache.read({{}, {"t", 0}}, {.offset = offset, .max_bytes = 1}, 100, result));
    const ReadCache::Load load = std::exchange(loads, {}).at(0);
    sizes.push_back(load.bytes);
    cache.loaded(load.key, Stretch{.end = {.offset = offset + 10}, .memory_bytes = load.bytes});
    clock.advance_ms(61'000);
    cache.tidy();
  }
  EXPECT_EQ(sizes, (std::vector<std::int64_t>{25, 100, 100}));
}

TEST_F(RemoteReadCache, ManyPartitionsTakeTurnsWithinTheBudget) {
  std::vector<std::int64_t> offsets(200);
  int served = 0;
  for (int fetch = 0; fetch < 60; ++fetch) {
    for (std::int32_t partition = 0; std::int64_t& offset : offsets)
      if (!read(partition++, offset)->is_pending) ++offset, ++served;
    finish_loads();
    ASSERT_LE(finished - served, 32);
  }
  EXPECT_GE(std::ranges::min(offsets), 3);
}

TEST_F(RemoteReadCache, LooksAtManyPartitionsDoNotWaitForEachOther) {
  for (std::int32_t partition = 0; partition < 100; ++partition) {
    ASSERT_TRUE(read(partition, 0)->is_pending);
    finish_loads();
    ASSERT_FALSE(read(partition, 0)->is_pending) << partition;
    clock.advance_ms(10);
  }
}

TEST_F(RemoteReadCache, LoadsForReadersThatHaveLeftDoNotHoldUpOthersForLong) {
  for (std::int32_t partition = 1; partition <= 200; ++partition) ASSERT_TRUE(read(partition, 0)->is_pending);
  for (int waited_ms = 0; read(0, 0)->is_pending; waited_ms += 60) {
    ASSERT_LT(waited_ms, 5'000);
    finish_loads();
    clock.advance_ms(60);
    cache.tidy();
  }
}

TEST_F(RemoteReadCache, SlowConsumerOfManyPartitionsLosesNoUnreadStretch) {
  std::vector<std::int64_t> offsets(100);
  int served = 0;
  for (int fetch = 0; fetch < 20; ++fetch) {
    for (std::int32_t partition = 0; std::int64_t& offset : offsets)
      if (!read(partition++, offset)->is_pending) ++offset, ++served;
    ASSERT_EQ(served, finished);
    for (int paused_ms = 0; paused_ms < 15'000; paused_ms += 100) {
      finish_loads();
      clock.advance_ms(100);
      cache.tidy();
    }
  }
  EXPECT_GE(served, 19 * 8);
}

class GrowingReadCache : public RemoteReadCache {
 protected:
  GrowingReadCache() : RemoteReadCache(6400) {}
};

TEST_F(GrowingReadCache, FastReaderPassesASlowOneAndEvictsNothingOfIt) {
  for (std::int32_t partition = 1; partition <= 100; ++partition) ASSERT_TRUE(read(partition, 0)->is_pending);
  ASSERT_TRUE(read(0, 0)->is_pending);
  finish_loads();
  ASSERT_EQ(finished, 8);
  clock.advance_ms(200);
  EXPECT_EQ(cache.tidy().size(), 93u);  // Only the fast reader responds.
  for (std::int64_t offset = 0; offset < 100; ++offset) {
    EXPECT_EQ(read(0, offset)->is_pending, offset < 3) << offset;
    for (const ReadCache::Load& load : loads) EXPECT_EQ(load.ahead_bytes > 0, offset > 1);
    finish_loads();
  }
  EXPECT_EQ(finished, 108);
  for (std::int32_t partition = 1; partition <= 8; ++partition) EXPECT_FALSE(read(partition, 0)->is_pending);
}

TEST_F(RemoteReadCache, TheLastStretchOfAPartitionMakesRoomWhenItIsRead) {
  for (std::int32_t partition = 0; partition < 20; ++partition)
    for (const std::int64_t offset : {98, 99}) {
      ASSERT_TRUE(read(partition, offset)->is_pending);
      finish_loads();
      ASSERT_FALSE(read(partition, offset)->is_pending) << partition;
      clock.advance_ms(60);
    }
}

TEST_F(RemoteReadCache, UnsentResponsesAndTheQuotaHoldLoadsBack) {
  std::vector<ReadResult> unsent;
  for (std::int64_t offset = 0; offset < 50; finish_loads())
    if (!unsent.emplace_back(*read(0, offset)).is_pending)
      ++offset;
    else if (loads.empty())
      break;
  EXPECT_EQ(finished, 17);
  unsent.clear();
  has_quota = false;
  cache.tidy();
  EXPECT_TRUE(loads.empty());
  has_quota = true;
  cache.tidy();
  EXPECT_EQ(loads.size(), 1u);
}

TEST_F(RemoteReadCache, ReportsDamageOnceAndRetriesAfterAPause) {
  for (const bool is_damage : {false, true}) {
    ASSERT_TRUE(read(0, 0));
    cache.loaded(std::exchange(loads, {}).at(0).key, is_damage ? corrupt("bad") : unavailable("down"));
    EXPECT_EQ(read(0, 0).has_value(), !is_damage);
    EXPECT_TRUE(read(0, 0)->is_pending);
    EXPECT_TRUE(loads.empty());
    clock.advance_ms(500);
    EXPECT_EQ(cache.tidy().size(), 1u);
  }
}

}  // namespace
}  // namespace barnabas::storage
