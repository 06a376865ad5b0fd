#include "common/resources/large_work.h"

#include <gtest/gtest.h>

#include <future>
#include <latch>

namespace barnabas {
namespace {

using namespace std::chrono_literals;

constexpr LargeWork::Limits kOneTurn = {.small_bytes = 160'000, .all_small = {100'000, 1}, .large_turns = 1};

// The result of a note by a task on another thread.
std::future<bool> note_elsewhere(LargeWork::Turns& turns, std::size_t bytes) {
  return std::async(std::launch::async, [&turns, bytes] {
    const LargeWork work(turns);
    return LargeWork::note(bytes);
  });
}

bool waits(const std::future<bool>& note) {
  return note.wait_for(30ms) == std::future_status::timeout;
}

TEST(LargeWork, OnlyALargeTaskWaitsForAnother) {
  LargeWork::Turns turns(kOneTurn);
  std::future<bool> second;
  {
    const LargeWork first(turns);
    LargeWork::note(200'000);
    second = note_elsewhere(turns, 200'000);
    EXPECT_TRUE(note_elsewhere(turns, 150'000).get());
    EXPECT_TRUE(waits(second));
  }
  EXPECT_TRUE(second.get());
}

TEST(LargeWork, SmallTasksHaveACommonLimit) {
  LargeWork::Turns turns(kOneTurn);
  std::latch has_turn(1), released(1);
  const auto large = std::async(std::launch::async, [&] {
    const LargeWork work(turns);
    LargeWork::note(200'000);
    has_turn.count_down();
    released.wait();
  });
  has_turn.wait();
  std::future<bool> second;
  {
    const LargeWork first(turns);
    LargeWork::note(150'000);
    second = note_elsewhere(turns, 150'000);
    EXPECT_TRUE(note_elsewhere(turns, 10'000).get());
    EXPECT_TRUE(waits(second));
    released.count_down();
  }
  EXPECT_TRUE(second.get());
}

TEST(LargeWork, ASlowTaskAsksForATurnOnce) {
  LargeWork::Turns turns({.small_bytes = 1000, .all_small = {1000, 1}, .large_turns = 1, .quick_time = 1ms});
  static int turns_asked = 0;
  turns_asked = 0;
  const LargeWork work(turns, [] { ++turns_asked; });
  for (const auto end = thread_cpu_time() + 30ms; thread_cpu_time() < end;) LargeWork::note(0);
  EXPECT_EQ(turns_asked, 1);
}

TEST(LargeWork, AStopEndsTheWaitAndTheWork) {
  LargeWork::Turns turns(kOneTurn);
  const LargeWork first(turns);
  EXPECT_TRUE(LargeWork::note(200'000));
  auto second = note_elsewhere(turns, 200'000);
  turns.stop();
  EXPECT_FALSE(second.get());
  EXPECT_FALSE(LargeWork::note(0));
  EXPECT_TRUE(note_elsewhere(turns, 1).get());
}

TEST(LargeWork, WhileMemoryIsShortAClaimWaitsForThatOfAnotherService) {
  LargeWork::Limits limits = kOneTurn;
  limits.is_short = [](std::int64_t) { return true; };
  LargeWork::Turns routes(limits), registry(limits);
  const auto claim = [&registry](std::chrono::seconds waited) {
    return std::async(std::launch::async, [&registry, waited] {
      const LargeWork::Claim own(registry, std::chrono::steady_clock::now() - waited);
      return true;
    });
  };
  const auto ends = [](const auto& other) { return other.wait_for(10s) == std::future_status::ready; };
  const LargeWork route(routes, [] {});
  LargeWork::note(200'000);
  EXPECT_TRUE(ends(claim(20s)));
  auto second = claim(0s);
  EXPECT_TRUE(waits(second));
  {
    const LargeWork::Pause pause;
    EXPECT_TRUE(ends(second));
  }
  second = claim(0s);
  EXPECT_TRUE(waits(second));
  registry.stop();
  EXPECT_TRUE(ends(second));
}

}  // namespace
}  // namespace barnabas
