#include "broker/metrics/topic_metrics.h"

#include <gtest/gtest.h>

#include "common/clock.h"

namespace barnabas::broker {
namespace {

class TopicCounters : public ::testing::Test {
 protected:
  bool shows(const std::string& line) { return registry.text().find(line + "\n") != std::string::npos; }

  ManualClock clock;
  MetricsRegistry registry{clock};
  TopicMetrics metrics{registry};
};

TEST_F(TopicCounters, CountTheTopicAndAllTopics) {
  metrics.fetched("orders", {.bytes = 100});
  metrics.fetch_converted("orders");
  metrics.fetched("events", {.bytes = 20});
  EXPECT_TRUE(shows("kafka_server_brokertopicmetrics_bytesout_total{topic=\"orders\"} 100"));
  EXPECT_TRUE(shows("kafka_server_brokertopicmetrics_bytesout_total 120"));
  EXPECT_TRUE(shows("kafka_server_brokertopicmetrics_fetchmessageconversions_total{topic=\"orders\"} 1"));
  EXPECT_TRUE(shows("kafka_server_brokertopicmetrics_fetchmessageconversions_total 1"));
}

TEST_F(TopicCounters, BytesForFollowersAreNoBytesOut) {
  metrics.replicated("orders", {.bytes = 100});
  EXPECT_TRUE(shows("kafka_server_brokertopicmetrics_bytesout_total 0"));
  EXPECT_TRUE(shows("kafka_server_brokertopicmetrics_replicationbytesout_total 100"));
}

TEST_F(TopicCounters, StartAgainWithATopicOfTheSameName) {
  metrics.fetched("orders", {.bytes = 100});
  metrics.forget("orders");
  EXPECT_EQ(registry.text().find("orders"), std::string::npos);
  metrics.fetched("orders", {.bytes = 7});
  EXPECT_TRUE(shows("kafka_server_brokertopicmetrics_bytesout_total{topic=\"orders\"} 7"));
  EXPECT_TRUE(shows("kafka_server_brokertopicmetrics_bytesout_total 107"));
}

}  // namespace
}  // namespace barnabas::broker
