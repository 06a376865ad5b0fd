#include "serde/protobuf_options.h"

#include "common/encoding/base64.h"
#include "serde/tests/support.h"

namespace barnabas::serde {
namespace {

class ProtobufOptions : public FormatTest<Format::kProtobuf> {
 protected:
  static std::string after_serializing(std::string_view text,
                                       const std::vector<Referenced>& references = {}) {
    return parsed(parsed(text, references)->text(Style::kSerialized), references)->text();
  }
  // Defines the option (row), whose type has so many further fields.
  static std::string with_row_option(int fields, std::string_view value) {
    std::string text = R"(import "google/protobuf/descriptor.proto"; message Row { repeated Row r = 1;)";
    for (int number = 2; number < fields + 2; ++number)
      text += concat("repeated int32 a", number, "=", number, ";");
    return concat(text, "} extend google.protobuf.FileOptions { optional Row row = 5000; } option (row) = {",
                  value, "};");
  }
};

TEST_F(ProtobufOptions, SerializedFormKeepsAllDefinedOptions) {
  const std::string text = after_serializing(
      R"(package io.confluent.x; import "o";
         message M { optional int32 a = 1 [(o.rule).least = -2, (o.kinds) = 1,
           (o.kinds) = 2, (confluent.field_meta).tags = "PII", retention = RETENTION_SOURCE]; })",
      {{"o",
        R"(package o; import "google/protobuf/descriptor.proto"; message Rule { optional double least = 1; }
          extend google.protobuf.FieldOptions { optional Rule rule = 5000;
                                                repeated int32 kinds = 5001; })"}});
  for (const char* option : {"(o.rule) = {\n      least: -2\n", "(o.kinds) = 1,\n    (o.kinds) = 2",
                             R"(tags: "PII")", "retention = RETENTION_SOURCE"})
    EXPECT_THAT(text, HasSubstr(option));
}

TEST_F(ProtobufOptions, AValueWithoutATextDropsOnlyCustomOptions) {
  // A file with java_package "j" and the float option 5000, which is -inf.
  const std::string file = concat("\x1a\x01o\x42\x0a\x0a\x01j\xc5\xb8\x02", std::string(2, '\0'), "\x80\xff");
  const std::vector<Referenced> references = {{"o", R"(import "google/protobuf/descriptor.proto";
      extend google.protobuf.FileOptions { optional float f = 5000; })"}};
  EXPECT_EQ(parsed(base64_encode(as_bytes(file), Base64::kStandard), references)->text(),
            "\nimport \"o\";\n\noption java_package = \"j\";\n");
}

TEST_F(ProtobufOptions, NormalizedNumbersHaveOneSpelling) {
  EXPECT_EQ(parsed("option (a) = 1e3; option (b) = {c: 456.0, d: 0x1f, e: -2.50};")->text(Style::kNormalized),
            parsed("option (a) = 1000; option (b) = {c: 456, d: 31, e: -2.5};")->text(Style::kNormalized));
}

TEST_F(ProtobufOptions, AModelDecidesWhichOptionsStay) {
  const auto field = [](std::string_view options) {
    return parsed(concat("message M { optional M m = 1 [", options, "]; }"))->text();
  };
  const std::string all = field("deprecated = true, lazy = true, (x) = 1");
  EXPECT_EQ(with_options_of(all, ""), field("deprecated = true"));
  EXPECT_EQ(with_options_of(all, field("lazy = false")), field("deprecated = true, lazy = true"));
  EXPECT_EQ(with_options_of(all, field("(y) = 2")), field("deprecated = true, (x) = 1"));
}

TEST_F(ProtobufOptions, ValuesOfWideTypesCannotTakeMuchMemory) {
  EXPECT_EQ(refusal(with_row_option(4000, repeated("r {}", 10))), "accepted");
  EXPECT_THAT(refusal(with_row_option(4000, repeated("r {}", 16'000))), HasSubstr("MiB of memory"));
  // The same as bytes: the option 5000 with 16,000 empty rows.
  const std::string file =
      concat("\x1a\x01o\x42\x86\xfa\x01\xc2\xb8\x02\x80\xfa\x01", repeated({"\x0a\0", 2}, 16'000));
  EXPECT_THAT(refusal(base64_encode(as_bytes(file), Base64::kStandard), {{"o", with_row_option(4000, "")}}),
              HasSubstr("MiB of memory"));
}

}  // namespace
}  // namespace barnabas::serde
