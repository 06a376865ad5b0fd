// What the console tools do with lines and records.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include "records/batch_builder.h"
#include "tools/console/line_reader.h"
#include "tools/console/record_printer.h"

namespace barnabas::tools {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Pair;

std::string failure_of(const std::function<void()>& action) {
  try {
    action();
  } catch (const Failure& failure) {
    return failure.message();
  }
  return "";
}

std::vector<std::string> lines_of(std::string_view text) {
  int ends[2];
  EXPECT_EQ(::pipe(ends), 0);
  EXPECT_EQ(::write(ends[1], text.data(), text.size()), static_cast<ssize_t>(text.size()));
  ::close(ends[1]);
  LineSource source(ends[0]);
  std::vector<std::string> lines;
  while (auto line = source.next()) lines.push_back(std::move(*line));
  ::close(ends[0]);
  return lines;
}

TEST(LineSource, EndsLinesAsJavaDoes) {
  EXPECT_THAT(lines_of("a\nb\r\nc\rd\n\ne"), ElementsAre("a", "b", "c", "d", "", "e"));
  EXPECT_THAT(lines_of(""), IsEmpty());
  EXPECT_THAT(lines_of("\n"), ElementsAre(""));
  EXPECT_THAT(lines_of("a\r"), ElementsAre("a"));
}

TEST(LineParser, TakesWholeLineAsValueByDefault) {
  const OutgoingRecord record = LineParser(Properties()).parse("a\tb:c");
  EXPECT_EQ(record.key, std::nullopt);
  EXPECT_EQ(record.value, "a\tb:c");
}

TEST(LineParser, SplitsHeadersKeyAndValue) {
  LineParser parser(
      {{"parse.headers", "true"}, {"parse.key", "TRUE"}, {"key.separator", "::"}, {"null.marker", "NULL"}});
  const OutgoingRecord record = parser.parse("h1:v1,h2:NULL\tk::v\tw");
  EXPECT_THAT(record.headers, ElementsAre(Pair("h1", "v1"), Pair("h2", std::nullopt)));
  EXPECT_EQ(record.key, "k");
  EXPECT_EQ(record.value, "v\tw");
  const OutgoingRecord empty = parser.parse("NULL\tNULL::NULL");
  EXPECT_THAT(empty.headers, IsEmpty());
  EXPECT_EQ(empty.key, std::nullopt);
  EXPECT_EQ(empty.value, std::nullopt);
}

TEST(LineParser, NamesTheLineWithoutSeparator) {
  LineParser parser(Properties{{"parse.key", "true"}});
  parser.parse("k\tv");
  EXPECT_EQ(failure_of([&] { parser.parse("kv"); }), "No key separator found on line number 2: 'kv'");
  EXPECT_EQ(LineParser(Properties{{"parse.key", "true"}, {"ignore.error", "true"}}).parse("kv").value, "kv");
}

TEST(LineParser, RefusesEqualSeparators) {
  EXPECT_EQ(failure_of([] { LineParser(Properties{{"headers.separator", ":"}}); }),
            "headers.separator and headers.key.separator may not be equal");
}

// A record with a key, a header and the value "v".
std::string printed(const Properties& properties, std::string_view value = "v") {
  records::BatchBuilder builder;
  const records::HeaderView headers[] = {{"h", as_bytes("1")}, {"i", std::nullopt}};
  builder.add(1234, as_bytes("k"), as_bytes(value), headers);
  const Buffer bytes = builder.build();
  records::BatchRecords records{records::BatchView(bytes)};
  const records::RecordView* record = records.next();
  std::string out;
  RecordPrinter("org.apache.kafka.tools.consumer.DefaultMessageFormatter", properties)
      .print({.topic = "t", .partition = 3, .offset = 7, .timestamp = 1234, .record = record}, out);
  return out;
}

TEST(RecordPrinter, PrintsValuesByDefault) {
  EXPECT_EQ(printed({}), "v\n");
}

TEST(RecordPrinter, PrintsColumnsInKafkasOrder) {
  Properties all;
  for (const char* column : {"timestamp", "partition", "offset", "headers", "key"})
    all.emplace_back(std::string("print.") + column, "true");
  EXPECT_EQ(printed(all), "CreateTime:1234\tPartition:3\tOffset:7\th:1,i:null\tk\tv\n");
  all.emplace_back("print.value", "false");
  all.emplace_back("key.separator", "|");
  all.emplace_back("line.separator", ";");
  EXPECT_EQ(printed(all), "CreateTime:1234|Partition:3|Offset:7|h:1,i:null|k;");
}

TEST(RecordPrinter, PrintsDeliveryCountOfShareGroups) {
  const RecordPrinter printer("DefaultMessageFormatter",
                              {{"print.delivery", "true"}, {"print.value", "false"}});
  std::string out;
  printer.print({.topic = "t"}, out);
  printer.print({.topic = "t", .delivery_count = 3}, out);
  EXPECT_EQ(out, "Delivery:NOT_PRESENT\nDelivery:3\n");
}

TEST(RecordPrinter, ReadsNumbersWithKafkasDeserializers) {
  const Properties longs{{"value.deserializer", "org.apache.kafka.common.serialization.LongDeserializer"}};
  EXPECT_EQ(printed(longs, std::string_view("\0\0\0\0\0\0\1\0", 8)), "256\n");
  EXPECT_THAT(failure_of([&] { printed(longs, "short"); }), HasSubstr("LongDeserializer is not 8"));
}

}  // namespace
}  // namespace barnabas::tools
