#include "node/idle_share.h"

namespace barnabas::node {
namespace {

TEST(IdleShare, IsTheUnusedShareOfAllThreads) {
  ManualClock clock;
  double used = 5;
  IdleShare idle(clock, [&] { return used; });
  clock.advance_ms(10'000);
  used += 5;
  EXPECT_DOUBLE_EQ(idle.measure(2), 0.75);
  clock.advance_ms(10'000);
  used += 20;
  EXPECT_DOUBLE_EQ(idle.measure(2), 0);
  EXPECT_DOUBLE_EQ(idle.idle_ns(), 7.5e9);
}

TEST(IdleShare, RepeatsTheValueWithinASecond) {
  ManualClock clock;
  double used = 0;
  IdleShare idle(clock, [&] { return used; });
  clock.advance_ms(2000);
  used = 1;
  EXPECT_DOUBLE_EQ(idle.measure(1), 0.5);
  clock.advance_ms(1);
  used = 1.001;
  EXPECT_DOUBLE_EQ(idle.measure(1), 0.5);
}

}  // namespace
}  // namespace barnabas::node
