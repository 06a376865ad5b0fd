#include "dispatch/introduction.h"

#include <gtest/gtest.h>

namespace barnabas::dispatch {
namespace {

TEST(Introduction, NumberedClientsAreOfOneFamily) {
  EXPECT_EQ(introduction_of("producer-7").family, introduction_of("producer-812").family);
  EXPECT_EQ(introduction_of("shop-3f2a-9c1b").family, introduction_of("shop-77e0-a4d2").family);
  EXPECT_NE(introduction_of("consumer-shop-1").family, introduction_of("consumer-mail-1").family);
  EXPECT_NE(introduction_of("broker-1-votes").family, introduction_of("broker-2-votes").family);
}

TEST(Introduction, NodesAndToolsAreEssential) {
  for (const char* id : {"broker-2-votes", "broker-1-fetcher-0", "barnabas-doctor", "adminclient-1"})
    EXPECT_TRUE(introduction_of(id).is_essential) << id;
  for (const char* id : {"", "rdkafka", "broker-service"})
    EXPECT_FALSE(introduction_of(id).is_essential) << id;
}

}  // namespace
}  // namespace barnabas::dispatch
