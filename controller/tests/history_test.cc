#include "controller/tests/history.h"

#include <gtest/gtest.h>

namespace barnabas::controller::testing {
namespace {

constexpr Uuid kFirstTopic = Uuid::reserved(11);
constexpr Uuid kSecondTopic = Uuid::reserved(12);

Call creates(std::int64_t began, std::int64_t ended, const Uuid& id) {
  return {began, ended, Uuid(), id};
}
Call deletes(std::int64_t began, std::int64_t ended, const Uuid& id) {
  return {began, ended, id, Uuid()};
}
Call finds_one(std::int64_t began, std::int64_t ended) {
  return {began, ended, std::nullopt, std::nullopt};
}
Call finds_none(std::int64_t began, std::int64_t ended) {
  return {began, ended, Uuid(), std::nullopt};
}
bool is_linearizable(std::vector<Call> calls) {
  return History(std::move(calls)).is_linearizable();
}

TEST(HistoryTest, AReadSeesChangesThatEndedBeforeIt) {
  EXPECT_TRUE(is_linearizable({creates(1, 2, kFirstTopic), finds_one(3, 4)}));
  EXPECT_FALSE(is_linearizable({creates(1, 2, kFirstTopic), finds_none(3, 4)}));
}

TEST(HistoryTest, AChangeUnderWayAppearsOnce) {
  EXPECT_TRUE(is_linearizable({creates(1, 9, kFirstTopic), finds_none(2, 3), finds_one(4, 5)}));
  EXPECT_FALSE(is_linearizable({creates(1, 9, kFirstTopic), finds_one(2, 3), finds_none(4, 5)}));
}

TEST(HistoryTest, OnlyOneOfTwoCreationsSucceeds) {
  EXPECT_FALSE(is_linearizable({creates(1, 4, kFirstTopic), creates(2, 3, kSecondTopic)}));
  EXPECT_TRUE(is_linearizable(
      {creates(1, 6, kFirstTopic), creates(2, 5, kSecondTopic), deletes(3, 4, kSecondTopic)}));
}

TEST(HistoryTest, ACallWithoutAReplyTakesEffectLaterOrNever) {
  EXPECT_TRUE(is_linearizable({creates(1, Call::kOpen, kFirstTopic), finds_none(2, 3), finds_one(4, 5)}));
  EXPECT_TRUE(is_linearizable({creates(1, Call::kOpen, kFirstTopic), creates(2, 3, kSecondTopic)}));
  EXPECT_FALSE(is_linearizable({finds_one(1, 2), creates(3, Call::kOpen, kFirstTopic)}));
}

}  // namespace
}  // namespace barnabas::controller::testing
