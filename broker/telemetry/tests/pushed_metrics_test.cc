#include "broker/telemetry/pushed_metrics.h"

#include "common/strings/text.h"
#include "common/testing/fuzz_corpus.h"

// clang-format off
#define LLVMFuzzerTestOneInput fuzz_pushed_metrics
#include "broker/fuzz/pushed_metrics.cc"
#undef LLVMFuzzerTestOneInput
// clang-format on

namespace barnabas::broker {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class PushedMetricsTest : public ::testing::Test {
 protected:
  static std::string field(int number, const std::string& bytes) {
    std::string out(1, static_cast<char>(number << 3 | 2));
    std::size_t size = bytes.size();
    for (; size > 127; size >>= 7) out += static_cast<char>(size | 128);
    return concat(out, static_cast<char>(size), bytes);
  }
  static std::string label(const std::string& key, const std::string& value) {
    return field(7, field(1, key) + field(2, field(1, value)));
  }
  // With the field as_int.
  static std::string point(char value, const std::string& labels = "") {
    return field(1, concat('\x31', value, std::string(7, '\0'), labels));
  }
  static std::string gauge(const std::string& name, const std::string& points) {
    return field(2, field(1, name) + field(5, points));
  }
  static std::string delta(const std::string& name, const std::string& points) {
    return field(2, field(7, points + "\x10\x01\x18\x01") + field(1, name));
  }
  bool push(const std::string& instance, const std::string& metrics) {
    return pushed.take({instance, "app", prefixes, 5000}, as_bytes(field(1, field(2, metrics))));
  }
  std::string text() {
    MetricsWriter writer;
    pushed.write(writer);
    return writer.text();
  }

  ManualClock clock;
  PushedMetrics pushed{3, clock};
  std::vector<std::string> prefixes{"org.apache.kafka.producer.", "x"};
};

TEST_F(PushedMetricsTest, AddsUpDeltasAndReplacesGauges) {
  for (const char value : {'\2', '\3'})
    ASSERT_TRUE(push(
        "i", delta("org.apache.kafka.producer.sent.total", point(value)) + gauge("x.size", point(value))));
  EXPECT_THAT(
      text(),
      HasSubstr("counter\nkafka_client_producer_sent_total{client_id=\"app\",client_instance_id=\"i\"} 5\n"));
  EXPECT_THAT(text(),
              HasSubstr("gauge\nkafka_client_x_size{client_id=\"app\",client_instance_id=\"i\"} 3\n"));
}

TEST_F(PushedMetricsTest, ALabelMayBeAnInteger) {
  ASSERT_TRUE(push("i", gauge("x", point(1, field(7, field(1, "node.id") + field(2, "\x18\x02"))))));
  EXPECT_THAT(text(), HasSubstr("node_id=\"2\"} 1\n"));
}

TEST_F(PushedMetricsTest, IgnoresMetricsThatWereNotRequested) {
  ASSERT_TRUE(push("i", gauge("other", point(1))));
  EXPECT_THAT(text(), Not(HasSubstr("other")));
}

TEST_F(PushedMetricsTest, NamesAndLabelsStayText) {
  const std::string labels =
      label("a\"}", "\"} 1\nup 0\\\xFF!") + label("client_id", "b") + label("__name__", "up");
  ASSERT_TRUE(push("i", gauge("x 1\nup", point(1, labels))));
  EXPECT_THAT(
      text(),
      HasSubstr(R"(kafka_client_x_1_up{a__="\"} 1 up 0\\",client_id="app",client_instance_id="i"} 1)"));
}

TEST_F(PushedMetricsTest, DropsSeriesBeyondTheLimitsUntilOthersExpire) {
  const std::string two = gauge("x1", point(1)) + gauge("x2", point(2));
  ASSERT_TRUE(push("i", two + gauge("x3", point(3, label("long", std::string(1024, 'a'))))));
  ASSERT_TRUE(push("j", two));
  const std::string second = "kafka_client_x2{client_id=\"app\",client_instance_id=\"j\"}";
  EXPECT_THAT(text(), Not(HasSubstr(second)));
  EXPECT_THAT(text(), HasSubstr("dropped_series_total 2\n"));
  clock.advance_ms(5000);
  ASSERT_TRUE(push("j", two));
  EXPECT_THAT(text(), HasSubstr(second));
  EXPECT_THAT(text(), Not(HasSubstr("\"i\"")));
}

TEST_F(PushedMetricsTest, AMalformedPushChangesNothing) {
  ASSERT_TRUE(push("i", gauge("x", point(1))));
  EXPECT_FALSE(push("i", gauge("x", point(2)) + "\x12\x7F"));
  EXPECT_THAT(text(), HasSubstr("\"i\"} 1\n"));
}

TEST(FuzzCorpus, PushedMetricsAcceptsInputsAndTheirPrefixes) {
  EXPECT_GT(replay_corpus("broker/fuzz/corpus/pushed_metrics", fuzz_pushed_metrics), 5u);
}

}  // namespace
}  // namespace barnabas::broker
