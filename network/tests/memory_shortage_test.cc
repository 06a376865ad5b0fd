#include <gtest/gtest.h>

#include "network/memory_budget.h"

namespace barnabas::network {
namespace {

TEST(MemoryShortage, HoldsBackNewFramesButNotBegunOnes) {
  static bool is_short;
  is_short = false;
  MemoryBudget budget(
      {.bytes = 100, .bytes_if_short = 25, .is_short = [](std::int64_t) { return is_short; }});
  int resumed = 0;
  const auto resume = [&resumed] { ++resumed; };
  budget.charge(50);
  EXPECT_FALSE(budget.wait(resume));

  is_short = true;
  EXPECT_FALSE(budget.wait(resume, /*is_begun=*/true));
  EXPECT_FALSE(budget.is_contended());
  budget.charge(150);
  EXPECT_TRUE(budget.wait(resume, /*is_begun=*/true));
  budget.release(150);
  EXPECT_EQ(resumed, 1);

  EXPECT_TRUE(budget.wait(resume));
  EXPECT_TRUE(budget.is_contended());
  budget.release(0);
  EXPECT_EQ(resumed, 1);
  is_short = false;
  budget.release(0);
  EXPECT_EQ(resumed, 2);
}

}  // namespace
}  // namespace barnabas::network
