// compat-tests/registry compares the usual values with Avro's Java library.
#include "common/strings/text.h"
#include "serde/tests/support.h"

namespace barnabas::serde {
namespace {

class AvroPlain : public FormatTest<Format::kAvro> {
 protected:
  static std::string logical(std::string_view type, std::string_view name, std::string_view more = "") {
    return concat(R"({"type":")", type, R"(","logicalType":")", name, '"', more, "}");
  }
  static std::string of_connect(std::string_view type, std::string_view name, std::string_view more = "") {
    return concat(R"({"type":")", type, R"(","connect.name":")", name, '"', more, "}");
  }
  // The plain text as it is read in `form`, or why it cannot be written.
  static std::string stored(std::string_view schema, std::string_view text, Form form = Form::kPlain) {
    const auto payload = parsed(schema)->encode(text, Form::kPlain);
    if (!payload) return payload.error();
    const auto read = parsed(schema)->decode(*payload, form);
    return read ? *read : read.error();
  }

  const std::string money = logical("bytes", "decimal", R"(,"precision":6,"scale":2)");
};

TEST_F(AvroPlain, ADecimalIsANumberOrItsText) {
  for (const char* text : {"12.5", "12.50", "12.500", R"("12.50")", "1.25e1", "1250E-2", R"("+12.5")"})
    EXPECT_EQ(stored(money, text), "12.50") << text;
  EXPECT_EQ(stored(money, "-0.01"), "-0.01");
  EXPECT_EQ(stored(money, "-0.0"), "0.00");
  EXPECT_EQ(stored(money, "18.24", Form::kStandard), R"("\u0007 ")");
}

TEST_F(AvroPlain, ADecimalIsNeverRounded) {
  EXPECT_THAT(stored(money, "12.501"), HasSubstr("more digits than the scale 2"));
  EXPECT_THAT(stored(money, "0.001"), HasSubstr("more digits than the scale 2"));
  EXPECT_THAT(stored(money, "10000"), HasSubstr("more than 6 digits"));
  EXPECT_THAT(stored(money, R"("1e2000000000")"), HasSubstr("more than 6 digits"));
  for (const char* text : {R"("")", R"("1,5")", R"("1.2.3")", R"("\u0007 ")", R"("1e")", "true"})
    EXPECT_THAT(stored(money, text), HasSubstr("is not a decimal number")) << text;
  EXPECT_THAT(stored(logical("fixed", "decimal", R"(,"name":"F","size":1)"), "128"), HasSubstr("1 bytes"));
  EXPECT_THAT(error_of(parsed(money)->decode(Buffer(100'000, 1), Form::kPlain)), HasSubstr("1000 digits"));
}

TEST_F(AvroPlain, ATimeKeepsItsZoneAndItsDigits) {
  const std::string instant = logical("long", "timestamp-millis");
  EXPECT_EQ(stored(instant, R"("1970-01-01 00:59+01:00")"), R"("1969-12-31T23:59:00.000Z")");
  EXPECT_EQ(stored(instant, "-1"), R"("1969-12-31T23:59:59.999Z")");
  EXPECT_THAT(stored(instant, R"("2024-01-31T12:30:00")"), HasSubstr("a time with a zone"));
  EXPECT_THAT(stored(instant, R"("2024-01-31T12:30:00.0001Z")"), HasSubstr("more than 3 digits"));
  EXPECT_THAT(stored(logical("long", "local-timestamp-millis"), R"("2024-01-31T12:30:00Z")"),
              HasSubstr("without a zone"));
  EXPECT_THAT(stored(logical("int", "date"), R"("2023-02-29")"), HasSubstr("not a date"));
}

TEST_F(AvroPlain, ATimeWithoutATextStaysANumber) {
  EXPECT_EQ(stored(logical("long", "timestamp-millis"), "9223372036854775807"), "9223372036854775807");
  EXPECT_EQ(stored(logical("int", "time-millis"), "-1"), "-1");
  const std::string nanos = logical("long", "timestamp-nanos");
  const std::string lowest = stored(nanos, "-9223372036854775808");
  EXPECT_EQ(lowest, R"("1677-09-21T00:12:43.145224192Z")");
  EXPECT_EQ(stored(nanos, lowest, Form::kStandard), "-9223372036854775808");
  EXPECT_THAT(stored(nanos, R"("2263-01-01T00:00:00Z")"), HasSubstr("64 bits"));
}

TEST_F(AvroPlain, KnowsTheTypesOfConnectAndDebezium) {
  EXPECT_EQ(stored(of_connect("int", "io.debezium.time.Date"), "1"), R"("1970-01-02")");
  EXPECT_EQ(stored(of_connect("long", "io.debezium.time.MicroTimestamp"), "1"),
            R"("1970-01-01T00:00:00.000001")");
  EXPECT_EQ(stored(of_connect("bytes", "org.apache.kafka.connect.data.Decimal",
                              R"(,"connect.parameters":{"scale":"-2"})"),
                   "1200"),
            "12E+2");
  const std::string_view scaled =
      R"({"type":"record","name":"io.debezium.data.VariableScaleDecimal","fields":[
      {"name":"scale","type":"int"},{"name":"value","type":"bytes"}]})";
  EXPECT_EQ(stored(scaled, "0.650"), "0.650");
  EXPECT_EQ(stored(scaled, "0.65", Form::kStandard), R"({"scale":2,"value":"A"})");
}

TEST_F(AvroPlain, ALogicalTypeOnAnotherTypeMeansNothing) {
  EXPECT_EQ(stored(logical("string", "date"), R"("soon")"), R"("soon")");
  EXPECT_EQ(stored(logical("int", "timestamp-millis"), "1"), "1");
  EXPECT_EQ(stored(R"({"type":"fixed","name":"decimal","size":1})", R"("1")"), R"("1")");
}

TEST_F(AvroPlain, UuidsAndDurationsAreChecked) {
  EXPECT_THAT(stored(logical("string", "uuid"), R"("0-0-0-0-0")"), HasSubstr("no UUID"));
  const std::string duration = logical("fixed", "duration", R"(,"name":"D","size":12)");
  EXPECT_EQ(stored(duration, R"("P1Y1W1DT1H1M1.5S")"), R"("P12M8DT3661.500S")");
  for (const char* text : {R"("P")", R"("PT")", R"("P1S")", R"("P1.5D")", R"("P4294967296D")", "1"})
    EXPECT_THAT(stored(duration, text), HasSubstr("no duration")) << text;
}

TEST_F(AvroPlain, OnlyAnOptionalValueLosesItsWrapper) {
  for (const char* text : {R"("a")", R"({"string":"a"})"})
    EXPECT_EQ(stored(R"(["string","null"])", text), R"("a")");
  EXPECT_EQ(stored(R"(["null",{"type":"map","values":"int"}])", R"({"map":1})"), R"({"map":1})");
  EXPECT_EQ(stored(concat(R"(["null","int",)", money, "]"), R"({"bytes":1})"), R"({"bytes":1.00})");
  EXPECT_EQ(stored(R"({"type":"record","name":"R","fields":[{"name":"R","type":["null","R"]}]})",
                   R"({"R":{"R":{}}})"),
            R"({"R":{"R":{"R":null}}})");
}

TEST_F(AvroPlain, ADefaultKeepsAvrosEncoding) {
  const std::string field = concat(R"({"name":"a","default":"1","type":)", money, "}");
  EXPECT_EQ(stored(concat(R"({"type":"record","name":"R","fields":[)", field, "]}"), "{}"), R"({"a":0.49})");
}

}  // namespace
}  // namespace barnabas::serde
