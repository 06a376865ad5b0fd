#include "controller/managers/broker_sessions.h"

#include <gtest/gtest.h>

namespace barnabas::controller {
namespace {

using Ids = std::vector<std::int32_t>;

TEST(BrokerSessionsTest, EndWithoutHeartbeats) {
  BrokerSessions sessions(9'000);
  EXPECT_EQ(sessions.next_expiry_ms(), std::nullopt);
  sessions.touch(1, 10, 1'000);
  sessions.touch(2, 10, 3'000);
  EXPECT_EQ(sessions.next_expiry_ms(), 10'000);
  EXPECT_EQ(sessions.expired(9'999), Ids());
  EXPECT_EQ(sessions.expired(10'000), Ids{1});
  sessions.touch(1, 10, 9'000);
  EXPECT_EQ(sessions.expired(12'000), Ids{2});
  EXPECT_FALSE(sessions.is_alive(2, 12'000));
  sessions.forget(2);
  EXPECT_EQ(sessions.expired(12'000), Ids());
}

TEST(BrokerSessionsTest, AStopWaitsForTheOthers) {
  BrokerSessions sessions(9'000);
  sessions.touch(1, 10, 0);
  sessions.touch(2, 30, 0);
  sessions.touch(2, 20, 1);  // an older heartbeat that was late
  sessions.begin_stop(1, 25);
  EXPECT_EQ(sessions.stop_offset(1), 25);
  EXPECT_EQ(sessions.stop_offset(2), std::nullopt);
  EXPECT_EQ(sessions.lowest_offset([](std::int32_t broker) { return broker != 1; }), 30);
  EXPECT_EQ(sessions.lowest_offset([](std::int32_t) { return false; }), INT64_MAX);
}

TEST(BrokerSessionsTest, APauseOfTheControllerDoesNotCount) {
  BrokerSessions sessions(9'000);
  sessions.touch(1, 10, 0);
  sessions.watch(250);
  sessions.touch(2, 10, 12'250);
  sessions.watch(12'250);
  EXPECT_EQ(sessions.expired(20'999), Ids());
  EXPECT_EQ(sessions.expired(21'250), (Ids{1, 2}));
}

}  // namespace
}  // namespace barnabas::controller
