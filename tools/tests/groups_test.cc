// What the tools for groups do without a broker.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tools/admin/streams_groups.h"

namespace barnabas::tools {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(StreamsGroups, RecognizeTopicsThatKafkaStreamsHasCreated) {
  EXPECT_TRUE(is_internal_topic("app-words-repartition", "app"));
  EXPECT_TRUE(is_internal_topic("app-KSTREAM-AGGREGATE-STATE-STORE-0000000003-changelog", "app"));
  EXPECT_TRUE(is_internal_topic("app-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000012-topic", "app"));
  EXPECT_TRUE(is_internal_topic("app-x-KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-7-topic", "app"));
  EXPECT_FALSE(is_internal_topic("app-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE--topic", "app"));
  EXPECT_FALSE(is_internal_topic("app-orders", "app"));
  EXPECT_FALSE(is_internal_topic("application-x-changelog", "app"));
}

TEST(GroupFilters, TakeNamesInAnyCase) {
  constexpr std::string_view kKnown[] = {"Stable", "NotReady"};
  EXPECT_THAT(parse_filter("stable, NOTREADY", kKnown, "state"), ElementsAre("Stable", "NotReady"));
  EXPECT_THAT(parse_filter("", kKnown, "state"), IsEmpty());
  try {
    parse_filter("happy", kKnown, "state");
    FAIL();
  } catch (const Failure& failure) {
    EXPECT_EQ(failure.message(), "Invalid state list 'happy'. Valid states are: Stable, NotReady");
  }
}

}  // namespace
}  // namespace barnabas::tools
