// When /readyz/in-sync begins to pass.
#include "node/catch_up.h"

#include <gtest/gtest.h>

namespace barnabas::node {
namespace {

bool has_caught_up_at(CatchUp& catch_up, std::int64_t seconds, Backlog backlog) {
  return catch_up.obstacle(seconds * 1000, [&] { return backlog; }).empty();
}

TEST(CatchUpTest, WaitsOnceForReplicasAndVote) {
  CatchUp catch_up;
  EXPECT_FALSE(has_caught_up_at(catch_up, 1000, {.replicas = 1}));
  EXPECT_FALSE(has_caught_up_at(catch_up, 1001, {.lacks_vote = true}));
  EXPECT_TRUE(has_caught_up_at(catch_up, 1002, {}));
  EXPECT_TRUE(has_caught_up_at(catch_up, 1003, {.replicas = 1}));
}

TEST(CatchUpTest, GivesUpOnlyWithoutProgress) {
  CatchUp catch_up;
  EXPECT_FALSE(has_caught_up_at(catch_up, 0, {.replicas = 1, .progress = 5}));
  EXPECT_FALSE(has_caught_up_at(catch_up, 1000, {.replicas = 1, .progress = 6}));
  EXPECT_FALSE(has_caught_up_at(catch_up, 1299, {.replicas = 1, .progress = 6}));
  EXPECT_TRUE(has_caught_up_at(catch_up, 1300, {.replicas = 1, .progress = 6}));
}

}  // namespace
}  // namespace barnabas::node
