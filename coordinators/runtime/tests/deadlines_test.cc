#include "coordinators/runtime/deadlines.h"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <vector>

namespace barnabas::coordinators {
namespace {

TEST(Deadlines, AreTakenInOrderOfTime) {
  Deadlines<int> deadlines;
  Deadline one, two, three;
  deadlines.set(one, 300, 1);
  deadlines.set(two, 100, 2);
  deadlines.set(three, 200, 3);
  EXPECT_EQ(deadlines.next_ms(), 100);
  EXPECT_EQ(deadlines.take_due(99), std::nullopt);
  EXPECT_EQ(deadlines.take_due(250), 2);
  EXPECT_EQ(deadlines.take_due(250), 3);
  EXPECT_EQ(deadlines.take_due(250), std::nullopt);
  EXPECT_EQ(deadlines.take_due(300), 1);
  EXPECT_EQ(deadlines.next_ms(), std::nullopt);
  EXPECT_EQ(deadlines.size(), 0u);
}

TEST(Deadlines, AtTheSameTimeAreTakenInOrderOfSetting) {
  Deadlines<int> deadlines;
  Deadline one, two, three;
  deadlines.set(one, 100, 1);
  deadlines.set(two, 100, 2);
  deadlines.set(three, 50, 3);
  EXPECT_TRUE(deadlines.move(one, 100));
  EXPECT_TRUE(deadlines.move(three, 100));
  EXPECT_EQ(deadlines.take_due(100), 2);
  EXPECT_EQ(deadlines.take_due(100), 1);
  EXPECT_EQ(deadlines.take_due(100), 3);
}

TEST(Deadlines, MoveEarlierAndLater) {
  Deadlines<int> deadlines;
  Deadline one, two;
  deadlines.set(one, 100, 1);
  deadlines.set(two, 200, 2);
  EXPECT_TRUE(deadlines.move(one, 300));
  EXPECT_EQ(deadlines.at_ms(one), 300);
  EXPECT_EQ(deadlines.take_due(150), std::nullopt);
  EXPECT_EQ(deadlines.next_ms(), 200);  // a moved deadline does not cause a second wake-up
  EXPECT_TRUE(deadlines.move(one, 120));
  EXPECT_EQ(deadlines.next_ms(), 120);
  EXPECT_EQ(deadlines.take_due(150), 1);
  EXPECT_EQ(deadlines.take_due(300), 2);
}

TEST(Deadlines, AcceptStaleHandles) {
  Deadlines<int> deadlines;
  Deadline taken, other;
  deadlines.set(taken, 100, 1);
  EXPECT_EQ(deadlines.take_due(100), 1);
  EXPECT_TRUE(taken.armed());
  deadlines.set(other, 200, 2);  // reuses the entry of the taken deadline
  EXPECT_EQ(deadlines.at_ms(taken), std::nullopt);
  EXPECT_FALSE(deadlines.move(taken, 500));
  EXPECT_FALSE(taken.armed());
  deadlines.cancel(taken);
  EXPECT_EQ(deadlines.take_due(200), 2);
}

TEST(Deadlines, StayWithMovedHandles) {
  Deadlines<int> deadlines;
  std::map<int, Deadline> held;
  deadlines.set(held[1], 100, 1);
  Deadline moved = std::move(held[1]);
  EXPECT_FALSE(held[1].armed());
  EXPECT_TRUE(moved.armed());
  deadlines.cancel(moved);
  EXPECT_EQ(deadlines.next_ms(), std::nullopt);
}

// Compares with a simple implementation: a sorted map that every change updates.
TEST(Deadlines, BehaveLikeASortedMap) {
  const unsigned seed = std::random_device()();
  SCOPED_TRACE(seed);
  std::mt19937 random(seed);
  const auto below = [&](int limit) { return static_cast<int>(random() % static_cast<unsigned>(limit)); };
  Deadlines<int> deadlines;
  std::vector<Deadline> handles(50);
  std::map<std::pair<std::int64_t, int>, int> expected;  // by time and order
  std::vector<std::pair<std::int64_t, int>> keys(handles.size(), {-1, -1});
  std::int64_t now_ms = 0;
  for (int step = 0; step < 20'000; ++step) {
    const int which = below(static_cast<int>(handles.size()));
    auto& key = keys[static_cast<std::size_t>(which)];
    Deadline& handle = handles[static_cast<std::size_t>(which)];
    const std::pair<std::int64_t, int> next{now_ms + below(100), step};
    switch (below(4)) {
      case 0:
        expected.erase(key);
        key = next;
        expected[key] = step;
        deadlines.set(handle, key.first, step);
        break;
      case 1:
        if (const auto found = expected.find(key); found != expected.end()) {
          expected[next] = found->second;
          expected.erase(found);
          key = next;
          ASSERT_TRUE(deadlines.move(handle, next.first));
        } else {
          ASSERT_FALSE(deadlines.move(handle, next.first));
        }
        break;
      case 2:
        expected.erase(key);
        deadlines.cancel(handle);
        break;
      default:
        now_ms += below(20);
        while (!expected.empty() && expected.begin()->first.first <= now_ms) {
          ASSERT_LE(deadlines.next_ms(), expected.begin()->first.first);
          ASSERT_EQ(deadlines.take_due(now_ms), expected.begin()->second);
          expected.erase(expected.begin());
        }
        ASSERT_EQ(deadlines.take_due(now_ms), std::nullopt);
    }
    ASSERT_EQ(deadlines.size(), expected.size());
  }
}

}  // namespace
}  // namespace barnabas::coordinators
