#include "serde/tests/support.h"

namespace barnabas::serde {
namespace {

using Avro = FormatTest<Format::kAvro>;

std::string record_with(std::string_view fields) {
  return concat(R"({"type":"record","name":"R","fields":[)", fields, "]}");
}

TEST_F(Avro, PrintsAsJavaDoes) {
  EXPECT_EQ(parsed(R"({"type": "string"})")->text(), R"("string")");
  EXPECT_EQ(
      parsed(R"({"z":1.50, "aliases":["n.Q"], "name":"n.R", "type":"record", "fields":[
      {"type":{"type":"fixed","name":"F","namespace":"n","size":2},"order":"ascending","name":"a"},
      {"default":null,"name":"b","type":["null","n.F"]}]})")
          ->text(),
      R"({"type":"record","name":"R","namespace":"n","fields":[{"name":"a","type":{"type":"fixed",)"
      R"("name":"F","size":2}},{"name":"b","type":["null","F"],"default":null}],"z":1.5,"aliases":["Q"]})");
  EXPECT_EQ(parsed(R"({"type":"int","b":1,"a":2})")->text(Style::kNormalized),
            R"({"type":"int","a":2,"b":1})");
}

TEST_F(Avro, ReferencedTypeIsANameUnlessResolved) {
  const std::string other = R"({"type":"enum","name":"E","symbols":["A"]})";
  const SchemaPtr schema = parsed(R"(["null","E"])", {{"E", other}});
  EXPECT_EQ(schema->text(), R"(["null","E"])");
  EXPECT_EQ(schema->text(Style::kResolved), concat(R"(["null",)", other, "]"));
}

TEST_F(Avro, RefusalsNameTheFault) {
  EXPECT_THAT(refusal(record_with(R"({"name":"a","type":"Nope"})")),
              HasSubstr("'Nope' is not defined in the field 'a'"));
  EXPECT_THAT(refusal(record_with(R"({"name":"a-b","type":"int"})")), HasSubstr("'a-b'"));
  EXPECT_THAT(refusal(R"(["int","int"])"), HasSubstr("twice"));
  EXPECT_THAT(refusal("{"), HasSubstr("line 1, column 2"));
  EXPECT_THAT(refusal(repeated(R"({"type":"array","items":)", 10'000)), HasSubstr("deeper than 200"));
  EXPECT_THAT(refusal(record_with(R"({"name":"a","type":"R","default":{}})")), HasSubstr("too deep"));
}

TEST_F(Avro, OnlyNewSchemasNeedFittingDefaults) {
  const std::string text = record_with(R"({"name":"a","type":"int","default":"x"})");
  EXPECT_THAT(refusal(text), HasSubstr("default of the field 'a'"));
  EXPECT_TRUE(parse_schema(Format::kAvro, text, {}, Origin::kStored));
}

TEST_F(Avro, NewFieldNeedsADefault) {
  EXPECT_EQ(change(record_with(""), record_with(R"({"name":"a","type":["null","int"],"default":null})")), "");
  EXPECT_THAT(change(record_with(""), record_with(R"({"name":"a","type":["null","int"]})")),
              HasSubstr("Field 'a' of 'R': the writer lacks"));
}

TEST_F(Avro, ResolvesPromotionsAliasesAndRecursion) {
  const std::string before = record_with(R"({"name":"a","type":"int"},{"name":"r","type":["null","R"]})");
  EXPECT_EQ(change(before, record_with(R"({"name":"b","aliases":["a"],"type":["null","double"]},
                                          {"name":"r","type":["R","null"]})")),
            "");
  EXPECT_THAT(change(R"("long")", R"("int")"), HasSubstr("long cannot be read as int"));
}

TEST_F(Avro, EncodesAndDecodes) {
  const SchemaPtr schema =
      parsed(record_with(R"({"name":"n","type":"long"},{"name":"u","type":["null","bytes"]},
      {"name":"m","type":{"type":"map","values":"float"},"default":{"k":1}})"));
  const Buffer payload = {3, 2, 2, 0xff, 2, 2, 'k', 0, 0, 0x80, 0x3f, 0};
  EXPECT_EQ(schema->encode(R"({"u":{"bytes":"\u00ff"},"n":-2})"), payload);
  EXPECT_EQ(schema->decode(payload), R"({"n":-2,"u":{"bytes":"ÿ"},"m":{"k":1.0}})");
  EXPECT_THAT(error_of(schema->encode(R"({"n":1,"u":"x"})")),
              HasSubstr("at 'u': the value of a union must name"));
  EXPECT_THAT(error_of(schema->encode(R"({"u":null})")), HasSubstr("'n' is missing"));
}

TEST_F(Avro, DataThatLiesAboutItsLengthsIsRefused) {
  const Buffer huge = {0xfe, 0xff, 0xff, 0xff, 0x0f};
  EXPECT_THAT(error_of(parsed(R"("string")")->decode(huge)), HasSubstr("but 0 are left"));
  EXPECT_THAT(error_of(parsed(R"({"type":"array","items":"null"})")->decode(huge)), HasSubstr("more than"));
  EXPECT_THAT(error_of(parsed(record_with(R"({"name":"r","type":"R"})"))->decode({})), HasSubstr("deeper"));
  EXPECT_THAT(error_of(parsed(R"("int")")->validate(Buffer{0, 0})), HasSubstr("1 bytes follow"));
}

TEST_F(Avro, BytesAloneHaveNoLength) {
  const SchemaPtr schema = parsed(R"("bytes")");
  EXPECT_EQ(schema->encode(R"("aÿ")"), (Buffer{'a', 0xff}));
  EXPECT_EQ(schema->decode(Buffer{'a', 0xff}), R"("aÿ")");
}

TEST_F(Avro, WholeNumberMayHaveAFraction) {
  EXPECT_EQ(parsed(R"("long")")->encode("1e1"), Buffer{20});
  EXPECT_THAT(error_of(parsed(R"("long")")->encode("1.5")), HasSubstr("no long"));
}

TEST_F(Avro, NormalizedDefaultOfADoubleHasAFraction) {
  const SchemaPtr schema = parsed(R"({"type":"record","name":"R","doc":"","fields":[
      {"name":"a","type":{"type":"array","items":"double"},"default":[0]}]})");
  EXPECT_THAT(schema->text(Style::kNormalized), AllOf(HasSubstr("[0.0]"), Not(HasSubstr("doc"))));
}

}  // namespace
}  // namespace barnabas::serde
