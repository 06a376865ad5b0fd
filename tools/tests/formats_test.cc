// The formats in which the tools read and print values.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/strings/java_number.h"
#include "tools/framework/csv.h"
#include "tools/framework/failure.h"
#include "tools/framework/java_time.h"
#include "tools/framework/print.h"
#include "tools/framework/topic_filter.h"

namespace barnabas::tools {
namespace {

using std::chrono::milliseconds;
using ::testing::ElementsAre;

TEST(Failure, NamesKafkasExceptions) {
  EXPECT_EQ(Failure(protocol::ErrorCode::kTopicAlreadyExists, "Topic 'a' already exists.").to_string(),
            "org.apache.kafka.common.errors.TopicExistsException: Topic 'a' already exists.");
  EXPECT_EQ(Failure(protocol::ErrorCode::kUnknownTopicOrPartition).to_string(),
            "org.apache.kafka.common.errors.UnknownTopicOrPartitionException: This server does not host this "
            "topic-partition.");
  EXPECT_EQ(Failure(protocol::ErrorCode::kInvalidTopicException, "no").to_string(),
            "org.apache.kafka.common.errors.InvalidTopicException: no");
}

TEST(Print, PadsByCharacters) {
  EXPECT_EQ(padded("ab", 4), "ab  ");
  EXPECT_EQ(padded("\xc3\xa4", 2), "\xc3\xa4 ");
  EXPECT_EQ(padded("abc", 2), "abc");
  EXPECT_EQ(aligned({"a", "b", "c"}, {2, 3, 0}), "a  b   c");
  EXPECT_THAT(column_widths({{"abc", "d"}}, {1, 2}), ElementsAre(3, 2));
}

TEST(JavaDouble, HasAFractionOrAnExponent) {
  EXPECT_EQ(java_double(0), "0.0");
  EXPECT_EQ(java_double(1024), "1024.0");
  EXPECT_EQ(java_double(12.5), "12.5");
  EXPECT_EQ(java_double(9999999), "9999999.0");
  EXPECT_EQ(java_double(10000000), "1.0E7");
  EXPECT_EQ(java_double(12345678), "1.2345678E7");
  EXPECT_EQ(java_double(0.0001), "1.0E-4");
}

TEST(ParseTime, AcceptsZones) {
  EXPECT_EQ(parse_time("1970-01-01T00:00:01.500"), 1500);
  EXPECT_EQ(parse_time("1970-01-02T00:00:00.000Z"), 86'400'000);
  EXPECT_EQ(parse_time("1970-01-01T01:30:00.000+01:30"), 0);
  EXPECT_EQ(parse_time("1970-01-01T00:00:00.000-01"), 3'600'000);
  for (const char* wrong : {"", "soon", "1970-01-01", "1970-02-30T00:00:00.000", "1970-01-01T24:00:00.000"})
    EXPECT_THROW(parse_time(wrong), Failure) << wrong;
}

TEST(ParseDuration, AcceptsJavasForm) {
  EXPECT_EQ(parse_duration("P1DT2H3M4.5S"), milliseconds(93'784'500));
  EXPECT_EQ(parse_duration("PT0S"), milliseconds(0));
  EXPECT_EQ(parse_duration("pt-1m"), milliseconds(-60'000));
  EXPECT_EQ(parse_duration("-P1D"), milliseconds(-86'400'000));
  for (const char* wrong : {"", "P", "PT", "P1DT", "1H", "PT1X"})
    EXPECT_THROW(parse_duration(wrong), Failure) << wrong;
}

TEST(Csv, QuotesLongTextsAndSeparators) {
  EXPECT_EQ(csv_line({"topic", "0", "12"}), "topic,0,12");
  EXPECT_EQ(csv_line({std::string(25, 'a')}), "\"" + std::string(25, 'a') + "\"");
  EXPECT_EQ(csv_line({"a,\"b\""}), "\"a,\"\"b\"\"\"");
  EXPECT_THAT(parse_csv_line("\"a,\"\"b\"\"\",0,12\r"), ElementsAre("a,\"b\"", "0", "12"));
}

TEST(TopicFilter, MatchesWholeNames) {
  const TopicFilter filter(" \"orders, test-.*\" ");
  EXPECT_TRUE(filter.allows("orders"));
  EXPECT_TRUE(filter.allows("test-1"));
  EXPECT_FALSE(filter.allows("orders-2"));
  EXPECT_FALSE(filter.allows("a-test-1"));
  EXPECT_TRUE(TopicFilter("^(?!__).*$").allows("orders"));
  EXPECT_FALSE(TopicFilter("^(?!__).*$").allows("__consumer_offsets"));
  EXPECT_THROW(TopicFilter("*"), Failure);
}

}  // namespace
}  // namespace barnabas::tools
