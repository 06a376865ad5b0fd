#include "controller/managers/sick_brokers.h"

#include <gtest/gtest.h>

namespace barnabas::controller {
namespace {

class SickBrokersTest : public ::testing::Test {
 protected:
  // Each broker in `vitals` reports once a second. Returns the one that is aside at the end.
  std::int32_t pass(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      now_ms += 1000;
      for (const auto& [id, own] : vitals) sick.report(id, own, active, now_ms);
    }
    return sick.aside();
  }

  const Vitals well{1}, slow{1000, "its disk is slow"};
  std::map<std::int32_t, Vitals> vitals{{1, well}, {2, well}, {3, well}};
  std::vector<std::int32_t> active{1, 2, 3};
  std::int64_t now_ms = 0;
  SickBrokers sick{30'000};
};

TEST_F(SickBrokersTest, ASuspectKeepsItsFollowersForALimitedTime) {
  vitals[1].delay_ms = 1000;
  pass(2);
  EXPECT_FALSE(sick.delays_shrink(2, 1));
  EXPECT_TRUE(sick.delays_shrink(2, 2));
  for (int second = 0; second < 25; ++second) {
    EXPECT_EQ(sick.delays_shrink(1, 1), second < 20);
    pass(1);
  }
}

TEST_F(SickBrokersTest, AControllerIsComparedWithTheBrokers) {
  pass(1);
  EXPECT_TRUE(sick.judge_controller(slow, active, now_ms));
  EXPECT_TRUE(sick.report(1, slow, {1}, now_ms).should_probe);
  sick.report(2, slow, {2}, now_ms);
  EXPECT_FALSE(sick.judge_controller(slow, active, now_ms));
}

TEST_F(SickBrokersTest, AsksThePeersToProbeBeforeItJudges) {
  EXPECT_FALSE(sick.report(2, {}, active, now_ms).should_probe);
  vitals = {{1, slow}, {2, Vitals()}, {3, Vitals()}};
  EXPECT_EQ(pass(5), -1);
  EXPECT_TRUE(sick.report(2, {}, active, now_ms).should_probe);
  vitals[2] = vitals[3] = well;
  EXPECT_EQ(pass(2), 1);
  EXPECT_EQ(sick.set_aside_for(1), "its disk is slow");
  EXPECT_EQ(sick.set_aside_for(2), "");
}

TEST_F(SickBrokersTest, NeedsAMajorityThatIsMuchFaster) {
  vitals[1] = slow;
  vitals[2].delay_ms = 150;
  EXPECT_EQ(pass(60), -1);
  active = {1};
  EXPECT_EQ(pass(60), -1);
}

TEST_F(SickBrokersTest, SetsASecondAsideOnlyIfTheFirstIsFenced) {
  active = {1, 2, 3, 4, 5};
  vitals[4] = vitals[5] = slow;
  EXPECT_EQ(pass(60), 4);
  std::erase(active, 4);
  EXPECT_EQ(pass(2), 5);
}

TEST_F(SickBrokersTest, TheBackoffDoublesUpToItsLimit) {
  for (const int seconds : {10, 20, 30, 30}) {
    vitals[3] = slow;
    EXPECT_EQ(pass(100), 3);
    vitals[3] = well;
    EXPECT_EQ(pass(seconds - 1), 3);
    EXPECT_EQ(pass(1), -1);
  }
}

TEST_F(SickBrokersTest, TakesOverTheVerdictOfAnEarlierControllerOnce) {
  vitals[2].set_aside_for = "its disk hangs";
  EXPECT_EQ(pass(1), 2);
  EXPECT_EQ(pass(12), -1);
}

TEST_F(SickBrokersTest, TwoFollowersMustMissOnlyThisLeader) {
  vitals[2].silent_leaders = {1};
  vitals[3].silent_leaders = {1, 2};
  EXPECT_EQ(pass(60), -1);
  vitals[3].silent_leaders = {1};
  EXPECT_EQ(pass(3), -1);
  EXPECT_EQ(pass(2), 1);
  EXPECT_EQ(pass(60), 1);
}

TEST_F(SickBrokersTest, ALeaderThatWasPausedStays) {
  vitals[2].silent_leaders = vitals[3].silent_leaders = {1};
  pass(2);
  vitals.erase(1);
  pass(6);
  vitals[1] = well;
  EXPECT_EQ(pass(2), -1);
}

}  // namespace
}  // namespace barnabas::controller
