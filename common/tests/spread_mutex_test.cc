#include "common/spread_mutex.h"

#include <gtest/gtest.h>

#include <thread>
#include <vector>

namespace barnabas {
namespace {

TEST(SpreadPointer, NoThreadSeesAnOlderValueThanAnotherHasSeen) {
  constexpr int kLast = 300;
  SpreadPointer<int> pointer(std::make_shared<const int>(0));
  std::atomic<int> seen{0}, older{0};
  std::vector<std::jthread> readers;
  for (int reader = 0; reader < 3; ++reader) {
    readers.emplace_back([&] {
      for (int value = 0; value < kLast; std::this_thread::yield()) {
        const int before = seen;
        value = *pointer.load();
        older += value < before ? 1 : 0;
        seen = value;
      }
    });
  }
  for (int value = 1; value <= kLast; ++value) pointer.store(std::make_shared<const int>(value));
  readers.clear();
  EXPECT_EQ(older, 0);
}

TEST(SpreadPointer, AValueLivesAsLongAsItsLastReader) {
  auto value = std::make_shared<const int>(7);
  const std::weak_ptr<const int> weak = value;
  SpreadPointer<int> pointer(std::exchange(value, nullptr));
  auto held = pointer.load();
  pointer.store(nullptr);
  EXPECT_EQ(pointer.load(), nullptr);
  EXPECT_EQ(*held, 7);
  held.reset();
  EXPECT_TRUE(weak.expired());
}

}  // namespace
}  // namespace barnabas
