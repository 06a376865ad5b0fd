#include <gtest/gtest.h>
#include <cstdlib>

#include "tools/framework/moment.h"
#include "tools/rpk/call.h"
#include "tools/rpk/dead_letters.h"

namespace barnabas::tools::rpk {
namespace {

TEST(OwnCall, TakesTheOptionThenItsVariableAndNeverThatOfRpk) {
  const auto brokers = [](const std::vector<std::string>& words) -> std::string {
    return *find_property(Call(words, "brokers,b=", Dialect::kOwn).connection(), "bootstrap.servers");
  };
  ::setenv("RPK_BROKERS", "other", 1);
  ::setenv("BARNABAS_BROKERS", "a,[::1],b:1", 1);
  EXPECT_EQ(brokers({"-bc"}), "c:9092");
  EXPECT_THROW(brokers({"--brokers="}), Exit);
  EXPECT_EQ(brokers({}), "a:9092,[::1]:9092,b:1");
  ::unsetenv("BARNABAS_BROKERS");
  EXPECT_EQ(brokers({}), "localhost:9092");
  ::unsetenv("RPK_BROKERS");
}

TEST(Moment, IsADateAnAgeOrAUnixTime) {
  EXPECT_EQ(parse_moment("1970-01-02", 0), 86'400'000);
  EXPECT_EQ(parse_moment("1970-01-01T02:00+01:00", 0), 3'600'000);
  EXPECT_EQ(parse_moment("2m", 200'000), 80'000);
  EXPECT_EQ(parse_moment("-2ms", 200'000), 199'998);
  EXPECT_EQ(parse_moment("4294967295d", 200'000), 0);
  for (const char* text : {"1767268800", "1767268800000", "1767268800000000000"})
    EXPECT_EQ(parse_moment(text, 0), 1'767'268'800'000);
  for (const char* text : {"", "5", "12:00", "h", "1.5h", "--1h", "2026-02-30"})
    EXPECT_EQ(parse_moment(text, 0), std::nullopt) << text;
}

TEST(DeadLetter, ComesFromItsLastOrigin) {
  const auto origin = origin_of_letter({{"__connect.errors.topic", Buffer{'a'}},
                                        {"__connect.errors.partition", Buffer{'1'}},
                                        {"kafka_dlt-original-topic", Buffer{'b'}},
                                        {"kafka_dlt-original-partition", Buffer{0, 0, 0, 2}},
                                        {"kafka_dlt-original-topic", Buffer{'c'}},
                                        {"kafka_dlt-original-partition", Buffer{0, 0, 1, 0}}});
  ASSERT_TRUE(origin);
  EXPECT_EQ(origin->topic, "c");
  EXPECT_EQ(origin->partition, 256);
}

TEST(ForTerminal, EscapesControlsAndStrayBytes) {
  EXPECT_EQ(for_terminal("\xc3\xa9\t\x1b[0m\xff\xc2\x9bz"), "\xc3\xa9\t\\x1b[0m\\xff\\xc2\\x9bz");
}

}  // namespace
}  // namespace barnabas::tools::rpk
