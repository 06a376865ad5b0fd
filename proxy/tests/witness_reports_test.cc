#include "proxy/switch/witness_reports.h"

#include <gtest/gtest.h>

#include <thread>

namespace barnabas::proxy {
namespace {

TEST(WitnessReportsTest, ABrokerTakesBackOnlyItsOwnReport) {
  WitnessReports reports;
  reports.note(2, 5, 4);
  reports.note(3, 5, 4);
  reports.note(3, 4, 4);
  EXPECT_EQ(reports.owed_end(), 5);
  EXPECT_EQ(reports.take_news(4), 2);
  EXPECT_EQ(reports.take_news(4), std::nullopt);
  reports.note(2, -1, 4);
  EXPECT_EQ(reports.owed_end(), -1);
}

TEST(WitnessReportsTest, TheLatestOfEqualReportsWins) {
  WitnessReports reports;
  reports.note(2, 5, 4);
  std::this_thread::sleep_for(std::chrono::milliseconds(1));
  reports.note(3, 5, 4);
  EXPECT_EQ(reports.take_news(4), 3);
}

TEST(WitnessReportsTest, ATopicThatExistsShortensNoLog) {
  WitnessReports reports;
  reports.note(2, 1, 0);
  reports.note(2, 0, -1);
  EXPECT_EQ(reports.owed_end(), 1);
  EXPECT_EQ(reports.take_news(1), std::nullopt);
  EXPECT_EQ(reports.owed_end(), -1);
}

}  // namespace
}  // namespace barnabas::proxy
