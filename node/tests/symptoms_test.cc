#include "node/health/symptoms.h"

#include <gtest/gtest.h>

namespace barnabas::node {
namespace {

TEST(Symptoms, APauseOfTheProcessIsNoAilment) {
  Symptoms symptoms;
  symptoms.add({.probe_ms = 3'600'000, .probe_waits = 1, .call_waits = 1, .thread_waits = 1});
  EXPECT_EQ(symptoms.ailment(), "");
  EXPECT_FALSE(symptoms.is_grave());
}

TEST(Symptoms, ADiskIsSlowAfterTwelveSlowProbes) {
  Symptoms symptoms;
  for (int i = 0; i < 12; ++i) {
    EXPECT_EQ(symptoms.ailment(), "");
    symptoms.add({.probe_ms = 300});
  }
  EXPECT_EQ(symptoms.ailment(), "its disk is slow");
  EXPECT_FALSE(symptoms.strands_clients(true));
  symptoms.add({.probe_ms = 1});
  EXPECT_EQ(symptoms.ailment(), "");
  EXPECT_EQ(symptoms.delay_ms(), 300);
  symptoms.add({});
  EXPECT_EQ(symptoms.delay_ms(), -1);
}

TEST(Symptoms, ALongSyncInTheBackgroundGetsMoreTimeThanAProbe) {
  Symptoms symptoms;
  symptoms.add({.probe_ms = 1, .call_waits = 29});
  EXPECT_EQ(symptoms.ailment(), "");
  symptoms.add({.probe_ms = 1, .call_waits = 30});
  EXPECT_EQ(symptoms.ailment(), "its disk hangs");
  symptoms.add({.probe_waits = 5});
  EXPECT_EQ(symptoms.ailment(), "its disk hangs");
}

TEST(Symptoms, AnOldVerdictEndsOnlyForAHealthyNode) {
  Symptoms symptoms;
  symptoms.add({.probe_ms = 1, .verdict_waits = 9});
  EXPECT_FALSE(symptoms.outlives_verdict());
  symptoms.add({.probe_ms = 1, .verdict_waits = 10});
  EXPECT_TRUE(symptoms.outlives_verdict());
  symptoms.add({.probe_ms = 300, .verdict_waits = 11});
  EXPECT_FALSE(symptoms.outlives_verdict());
}

TEST(Symptoms, AStuckThreadStrandsClientsEvenWithoutAVerdict) {
  Symptoms symptoms;
  symptoms.add({.thread_waits = 5});
  EXPECT_EQ(symptoms.ailment(), "one of its I/O threads is stuck");
  EXPECT_TRUE(symptoms.strands_clients(true));
  EXPECT_FALSE(symptoms.strands_clients(false));
  symptoms.add({.thread_waits = 59, .verdict_waits = 59});
  EXPECT_FALSE(symptoms.strands_clients(false));
  symptoms.add({.call_waits = 60, .thread_waits = 60, .verdict_waits = 1});
  EXPECT_FALSE(symptoms.strands_clients(false));
  symptoms.add({.thread_waits = 60, .verdict_waits = 60});
  EXPECT_TRUE(symptoms.strands_clients(false));
  symptoms.add({.call_waits = 10, .thread_waits = 10, .verdict_waits = 10});
  EXPECT_TRUE(symptoms.strands_clients(false));
  EXPECT_TRUE(symptoms.is_grave());
}

}  // namespace
}  // namespace barnabas::node
