#include "storage/remote/index_cache.h"
#include "storage/remote/read_ahead.h"
#include "storage/tests/tiering_support.h"

namespace barnabas::storage {
namespace {

// Each read takes 50 ms.
class DistantMemoryStore final : public ObjectStore {
 public:
  DistantMemoryStore(MemoryStore& store, ManualClock& clock) : store_(store), clock_(clock) {}
  StoreResult<std::size_t> get(const std::string& key, std::int64_t position,
                               std::span<std::uint8_t> into) override {
    clock_.advance_ms(50);
    return store_.get(key, position, into);
  }
  StoreResult<void> put(const std::string&, std::int64_t, ObjectSource) override {
    return unavailable("read-only");
  }
  StoreResult<void> remove(const std::string&) override { return unavailable("read-only"); }
  StoreResult<void> list(const std::string& folder, FunctionRef<void(const std::string&)> visit) override {
    return store_.list(folder, visit);
  }
  void cancel() override { store_.cancel(); }

 private:
  MemoryStore& store_;
  ManualClock& clock_;
};

// The log begins with an aborted transaction, whose marker is in a later remote segment.
class RemoteRequests : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(append(*leader.log, data_batch(7, 0, 0, 2, true)));
    leader.write(30);
    ASSERT_TRUE(append(*leader.log, marker_batch(7, 0, false), {.origin = AppendOrigin::kCoordinator}));
    leader.write(30);
    leader.tier();
    for (const auto& [key, object] : world.store.objects)
      if (key.ends_with(".log")) std::ranges::copy(object, std::back_inserter(stored));
  }
  RemoteReader reader() { return {store, *world.remote, *leader.log, {&indexes, &ahead}}; }
  // Appends to `consumed`, and goes on from there. False after an error.
  bool consume(std::int64_t bytes, std::int64_t until = INT64_MAX) {
    while (place.offset < std::min(until, leader.log->local_start_offset())) {
      const auto stretch = reader().read(place.offset, bytes, place);
      if (!stretch) return false;
      std::ranges::copy(stretch->batches.view, std::back_inserter(consumed));
      place = stretch->end;
    }
    return true;
  }
  void request_the_rest() {
    ASSERT_TRUE(consume(300, 1));
    reader().read_ahead(place, 1 << 20);
    ASSERT_GT(tasks.size(), 3u);
  }
  void run_tasks() {
    for (; !tasks.empty(); tasks.pop_back()) tasks.back()();
  }
  void flip_objects(std::string_view suffix) {
    for (auto& [key, object] : world.store.objects)
      if (key.ends_with(suffix)) object.back() ^= 1;
  }

  TieredWorld world;
  TieredReplica leader{world};
  ManualClock clock;
  DistantMemoryStore store{world.store, clock};
  std::vector<Task> tasks;
  std::int64_t downloaded = 0;
  IndexCache indexes{clock};
  ReadAhead ahead{store,
                  clock,
                  {[this](Task task) { tasks.push_back(std::move(task)); },
                   [this](std::int64_t bytes) { downloaded += bytes; }},
                  3 << 20};
  Buffer stored, consumed;
  RemotePlace place;
};

TEST_F(RemoteRequests, CutBatchesAreDownloadedOnce) {
  for (const std::int64_t bytes : {70, 200, 333}) {
    place = {};
    ASSERT_TRUE(consume(bytes));
    EXPECT_EQ(std::exchange(consumed, {}), stored);
    EXPECT_EQ(std::exchange(downloaded, 0), std::ssize(stored));
    EXPECT_FALSE(ahead.tidy());
  }
}

TEST_F(RemoteRequests, ReadAheadCrossesSegmentsAndLeavesNoRequestToTheReader) {
  request_the_rest();
  reader().read_ahead(place, 1 << 20);
  run_tasks();
  world.store.cancel();
  ASSERT_TRUE(consume(300));
  EXPECT_EQ(consumed, stored);
  EXPECT_EQ(downloaded, std::ssize(stored));
}

TEST_F(RemoteRequests, ReaderDoesNotWaitForADownloadThatHasNoThread) {
  request_the_rest();
  ASSERT_TRUE(consume(300));
  run_tasks();
  EXPECT_EQ(consumed, stored);
  EXPECT_EQ(downloaded, std::ssize(stored));
}

TEST_F(RemoteRequests, FailedReadAheadIsRepeated) {
  request_the_rest();
  world.store.cancel();
  run_tasks();
  world.store.fails_from = INT32_MAX;
  ASSERT_TRUE(consume(300));
  EXPECT_EQ(consumed, stored);
}

TEST_F(RemoteRequests, DamagedReadAheadIsNeitherServedNorKept) {
  request_the_rest();
  flip_objects(".log");
  run_tasks();
  ASSERT_FALSE(consume(300));
  flip_objects(".log");
  for (std::size_t failures = 0; !consume(300); ++failures) ASSERT_LT(failures, world.remote->size());
  EXPECT_EQ(consumed, stored);
}

TEST_F(RemoteRequests, RepairedObjectIsReadWithoutAnotherError) {
  request_the_rest();
  Buffer& object = world.store.objects.at(world.objects.key(*world.remote->at_or_after(0)));
  const Buffer intact = object;
  std::ranges::fill(object, std::uint8_t{0xff});
  run_tasks();
  ASSERT_FALSE(consume(300));
  object = intact;
  ASSERT_TRUE(consume(300));
  EXPECT_EQ(consumed, stored);
}

TEST_F(RemoteRequests, ReadAheadHasALimitAndFreesUnusedRanges) {
  EXPECT_FALSE(ahead.request("a", 0, 9 << 20, 9 << 20));
  EXPECT_FALSE(ahead.request("b", 0, 1, 9 << 20));
  EXPECT_EQ(tasks.size(), 3u);
  clock.advance_ms(5'000);
  EXPECT_TRUE(ahead.request("b", 0, 1, 9 << 20));
  clock.advance_ms(60'000);
  EXPECT_FALSE(ahead.tidy());
}

TEST_F(RemoteRequests, TransactionIndexIsKeptUnlessItIsDamaged) {
  flip_objects(".indexes");
  ASSERT_FALSE(reader().read(0, 1000));
  flip_objects(".indexes");
  ASSERT_TRUE(reader().read(0, 1000));
  world.store.steps = 0;
  EXPECT_EQ(reader().read(0, 1000).value().aborted.size(), 1u);
  EXPECT_EQ(world.store.steps.load(), 1);
  clock.advance_ms(120'000);
  EXPECT_FALSE(indexes.tidy());
}

TEST_F(RemoteRequests, RepeatedSearchNeedsNoStoreAndFollowsTheLogStart) {
  ASSERT_TRUE(leader.log->delete_records_before(5));
  EXPECT_EQ(reader().search(1006).value().value().offset, 6);
  world.store.steps = 0;
  EXPECT_EQ(reader().search(1006).value().value().offset, 6);
  EXPECT_EQ(world.store.steps.load(), 0);
  ASSERT_TRUE(leader.log->delete_records_before(7));
  EXPECT_EQ(reader().search(1006).value().value().offset, 7);
}

}  // namespace
}  // namespace barnabas::storage
