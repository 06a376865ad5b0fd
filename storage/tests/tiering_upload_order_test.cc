#include <gtest/gtest.h>

#include <latch>
#include <thread>
#include <vector>

#include "storage/remote/ordered_uploads.h"
#include "storage/tests/tiering_support.h"

namespace barnabas::storage {
namespace {

TEST(OrderedUploadsTest, RunTogetherAndFinishInOrderUpToAFailure) {
  std::latch together(4);
  std::vector<std::size_t> finished;
  std::vector<std::jthread> threads;
  const auto upload = [&](std::size_t number, UploadTurn turn) {
    together.arrive_and_wait();
    if (number == 2 || !turn()) return false;
    finished.push_back(number);
    return true;
  };
  const OfferTask offer = [&](Task task) { threads.emplace_back(std::move(task)); };
  EXPECT_EQ(upload_in_order(4, offer, upload), 2U);
  EXPECT_EQ(finished, (std::vector<std::size_t>{0, 1}));
}

TEST(OrderedUploadsTest, DoNotWaitForBusyThreads) {
  std::vector<Task> late;
  int calls = 0;
  const auto upload = [&](std::size_t, UploadTurn) { return ++calls > 0; };
  const OfferTask offer = [&](Task task) { late.push_back(std::move(task)); };
  EXPECT_EQ(upload_in_order(4, offer, upload), 1U);
  for (Task& task : late) task();
  EXPECT_EQ(calls, 1);
}

TEST(OrderedUploadsTest, AreNotPublishedAfterTheLeaderHasChanged) {
  TieredWorld world;
  TieredReplica replica(world, 9'500'000);
  for (int i = 0; i < 21; ++i) ASSERT_TRUE(append(*replica.log, make_batch({.value_bytes = 900'000}), {}, 0));
  int looks = 0, offers = 0;
  const auto leads_for_one_upload = [&looks] { return ++looks == 1; };
  Uploader uploader({world.store, *world.random, 1, world.publish, leads_for_one_upload}, world.remote);
  EXPECT_FALSE(uploader.copy_next(*replica.log, [&offers](const Task&) { ++offers; }));
  EXPECT_EQ(offers, 1);
  EXPECT_FALSE(world.remote->newest());
}

}  // namespace
}  // namespace barnabas::storage
