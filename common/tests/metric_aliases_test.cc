#include "common/monitoring/metric_aliases.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>

namespace barnabas {
namespace {

using testing::HasSubstr;
using testing::Not;

struct Aliases : testing::Test {
  // The value of the one sample that begins with `series`.
  double value(const std::string& series) {
    const std::string text = registry.text();
    const auto at = text.find("\n" + series + " ");
    EXPECT_NE(at, std::string::npos) << series << " in " << text;
    return at == std::string::npos ? -1 : std::stod(text.substr(at + series.size() + 2));
  }

  ManualClock clock;
  MetricsRegistry registry{clock};
};

TEST_F(Aliases, ShowTheSameSamplesOnceMore) {
  static constexpr MetricAlias kAliases[] = {
      {"in_total", "inpersec"}, {"inpersec", "inpersec_count"}, {"time", "duration"}, {"none", "nothing"}};
  registry.set_aliases(kAliases);
  registry.counter("in_total", "Bytes.", {{"topic", "a b"}})->add(3);
  registry.counter("in_total", "Bytes.")->add(4);
  registry.summary("time", "Time.")->record(5);
  const std::string text = registry.text();
  EXPECT_THAT(text, HasSubstr("# HELP inpersec Bytes.\n# TYPE inpersec counter\n"
                              "inpersec 4\ninpersec{topic=\"a b\"} 3\n"));
  EXPECT_THAT(text, HasSubstr("\ninpersec_count 4\n"));
  EXPECT_THAT(text, HasSubstr("\nduration{quantile=\"0.99\"} 5\n"));
  EXPECT_THAT(text, HasSubstr("\nduration_count 1\n"));
  EXPECT_THAT(text, HasSubstr("\nin_total 4\n"));
  EXPECT_THAT(text, Not(HasSubstr("nothing")));
}

TEST_F(Aliases, ReplaceTextInLabelsWhereItIs) {
  static constexpr MetricAlias kAliases[] = {
      {"requests", "requests", "request=\"Fetch\"", "request=\"FetchConsumer\""},
      {"connections", "open", "networkProcessor=", "network_processor="}};
  registry.set_aliases(kAliases);
  registry.counter("requests", "", {{"request", "Fetch"}, {"version", "12"}})->add(7);
  registry.counter("requests", "", {{"request", "Produce"}, {"version", "12"}})->add(8);
  registry.gauge("connections", "", {{"listener", "l"}, {"networkProcessor", "0"}})->set(2);
  const std::string text = registry.text();
  EXPECT_THAT(text, HasSubstr("# TYPE requests counter\n"
                              "requests{request=\"Fetch\",version=\"12\"} 7\n"
                              "requests{request=\"Produce\",version=\"12\"} 8\n"
                              "requests{request=\"FetchConsumer\",version=\"12\"} 7\n"));
  EXPECT_THAT(text, HasSubstr("\nopen{listener=\"l\",network_processor=\"0\"} 2\n"));
}

TEST_F(Aliases, ShowRatesAsMovingAveragesOfAMinute) {
  static constexpr MetricAlias kAliases[] = {{.source = "in_total", .name = "in_rate", .rate = 1},
                                             {.source = "in_total", .name = "in_thousands", .rate = 0.001}};
  registry.set_aliases(kAliases);
  const auto counter = registry.counter("in_total", "", {{"topic", "a"}});
  counter->add(1000);
  clock.advance_ms(10'000);
  const std::string series = "in_rate{topic=\"a\"}";
  EXPECT_DOUBLE_EQ(value(series), 100) << "since the start of the registry";
  EXPECT_DOUBLE_EQ(value("in_thousands{topic=\"a\"}"), 0.1);
  EXPECT_THAT(registry.text(), HasSubstr("# TYPE in_rate gauge\n"));
  clock.advance_ms(500);
  counter->add(1000);
  EXPECT_DOUBLE_EQ(value(series), 100) << "too soon after the last look";
  clock.advance_ms(59'500);
  EXPECT_NEAR(value(series), 100 + (1000 / 60.0 - 100) * (1 - std::exp(-1)), 1e-6);
  clock.advance_ms(600'000);
  EXPECT_LT(value(series), 0.01);
}

TEST_F(Aliases, RatesBeginWhereTheSeriesWasFirstSeen) {
  static constexpr MetricAlias kAliases[] = {{.source = "end_offset", .name = "append_rate", .rate = 1},
                                             {.source = "in_total", .name = "in_rate", .rate = 1}};
  registry.set_aliases(kAliases);
  const auto offset = registry.gauge("end_offset", "");
  offset->set(5000);
  clock.advance_ms(10'000);
  EXPECT_EQ(value("append_rate"), 0) << "a first sample has no rate";
  registry.counter("in_total", "", {{"topic", "new"}})->add(50);
  offset->set(5010);
  clock.advance_ms(10'000);
  EXPECT_DOUBLE_EQ(value("append_rate"), 1);
  EXPECT_DOUBLE_EQ(value("in_rate{topic=\"new\"}"), 5) << "it was not there at the last look";
  registry.remove("in_total", {{"topic", "new"}});
  EXPECT_THAT(registry.text(), Not(HasSubstr("in_rate")));
  registry.counter("in_total", "", {{"topic", "new"}})->add(20);
  clock.advance_ms(10'000);
  EXPECT_DOUBLE_EQ(value("in_rate{topic=\"new\"}"), 2) << "another one of that name";
}

}  // namespace
}  // namespace barnabas
