#include <gtest/gtest.h>

#include "common/strings/text.h"
#include "services/admin/json.h"

namespace barnabas::services {
namespace {

std::string fault_of(std::string_view text) {
  const auto parsed = parse_json(text);
  EXPECT_FALSE(parsed.has_value()) << text;
  return parsed ? "" : parsed.error().substr(std::string_view("The body is not valid JSON at ").size());
}

TEST(JsonFaults, NameLineColumnAndExpectedToken) {
  const auto expect = [](std::string_view text, std::string_view place, std::string_view context,
                         std::string_view why) {
    EXPECT_EQ(fault_of(text), concat(place, ": syntax error while parsing ", context, " - ", why, "."))
        << text;
  };
  expect("", "line 1, column 1", "value", "unexpected end of input; expected '[', '{', or a literal");
  expect("{", "line 1, column 2", "object key", "unexpected end of input; expected string literal");
  expect(R"({"a": 1)", "line 1, column 8", "object", "unexpected end of input; expected '}'");
  expect("{\n  \"a\": \"ä\" \"b\"}", "line 2, column 12", "object",
         "unexpected string literal; expected '}'");
  expect(R"({"a": 1,})", "line 1, column 9", "object key", "unexpected '}'; expected string literal");
  expect(R"({'a': 1})", "line 1, column 2", "object key", "invalid literal; expected string literal");
  expect(R"({"a" 1})", "line 1, column 6", "object separator", "unexpected number literal; expected ':'");
  expect("[1 2]", "line 1, column 4", "array", "unexpected number literal; expected ']'");
  expect(R"({"a": True})", "line 1, column 7", "value", "invalid literal");
  expect(R"({"a": nulls})", "line 1, column 11", "object", "invalid literal; expected '}'");
  expect(R"(["abc)", "line 1, column 6", "value", "invalid string: missing closing quote");
  expect("[\"a\nb\"]", "line 1, column 4", "value",
         "invalid string: control character U+000A (LF) must be escaped to \\u000A or \\n");
  expect(R"(["\x"])", "line 1, column 4", "value", "invalid string: forbidden character after backslash");
  expect(R"(["\ud800"])", "line 1, column 9", "value",
         "invalid string: surrogate U+D800..U+DBFF must be followed by U+DC00..U+DFFF");
  expect("[01]", "line 1, column 3", "array", "unexpected number literal; expected ']'");
  expect("[1.]", "line 1, column 4", "value", "invalid number; expected digit after '.'");
  expect("[\"caf\xe9\"]", "line 1, column 6", "value", "invalid string: ill-formed UTF-8 byte");
  EXPECT_EQ(fault_of("[1e999]"), "line 1, column 2: number too large.");
  EXPECT_EQ(parse_json(R"({"a": 1, "b": {"a": 2, "a": 3}})").error(),
            "Duplicate field 'a' at line 1, column 24.");
  EXPECT_EQ(parse_json(R"({"\"": 1, "\"": 2})").error(), "Duplicate field '\"' at line 1, column 11.");
  EXPECT_EQ(fault_of(std::string(100'000, '[')), "line 1, column 65: nested deeper than 64 levels.");
}

TEST(JsonFaults, DoNotRepeatTheText) {
  for (const char* text : {"[\"secret", "[\"; last read: 'secret'; expected secret",
                           "{\"a\": 1 secret'; expected x", "\x01\x02 secret"}) {
    EXPECT_EQ(fault_of(text).find("secret"), std::string::npos) << fault_of(text);
  }
}

TEST(JsonStreams, AcceptValuesWithOrWithoutSpaceBetween) {
  EXPECT_EQ(*parse_json_stream(" 1[2]-3.5\"a\"{}\n{\"b\":4}null 5 "),
            (std::vector<Json>{1, Json::array({2}), -3.5, "a", Json::object(), {{"b", 4}}, nullptr, 5}));
  EXPECT_TRUE(parse_json_stream("{}\n {} \n1 }")
                  .error()
                  .starts_with("The body is not valid JSON at line 3, column 3"));
  EXPECT_TRUE(parse_json_stream("{} {\"a\": 1, \"a\": 1}")
                  .error()
                  .starts_with("Duplicate field 'a' at line 1, column 13"));
  for (const char* text : {"{}\n{}", "1\n{}"}) {
    EXPECT_EQ(parse_json(text).error(),
              "The body must be one JSON value, but another begins at line 2, column 1.");
  }
  EXPECT_FALSE(parse_json("1]").has_value());
}

TEST(JsonValues, NumbersKeepTheirText) {
  for (const char* text : {"18446744073709551616", "1.5e-3", "1E2", "1e-999", R"({"a\"":[1.50,{},"b"]})"})
    EXPECT_EQ(to_text(parse_json(text).value()), text);
  EXPECT_EQ(parse_json_stream("1.50[2]").value().size(), 2u);
}

TEST(JsonValues, MatchThoseOfNlohmann) {
  for (const char* text : {"0", "-0", "-17", "18446744073709551615", "-9223372036854775808", "0.0015", "true",
                           "false", "null", R"("")", R"("\"\\\/\b\f\n\r\t\u00e4\ud83d\uDE00 ä")", "[]", "{}",
                           R"( [ 1 , [ ] , { "b" : { } , "a" : [ null ] } ] )"}) {
    const auto parsed = parse_json(text);
    ASSERT_TRUE(parsed.has_value()) << text << ": " << parsed.error();
    const Json wanted = Json::parse(text);
    EXPECT_EQ(*parsed, wanted) << text;
    EXPECT_EQ(parsed->type(), wanted.type()) << text;
    EXPECT_EQ(to_text(*parsed), to_text(wanted)) << text;
  }
}

TEST(JsonValues, DuplicateIsFoundAmongManyFields) {
  std::string text = "{";
  for (int number = 0; number < 50'000; ++number) text += concat("\"f", number, "\": 0,");
  EXPECT_TRUE(parse_json(text + "\"f40000\": 1}").error().starts_with("Duplicate field 'f40000' at line 1"));
  const auto parsed = parse_json(text + "\"f40000\": 1}", DuplicateFields::kLastCounts);
  ASSERT_TRUE(parsed.has_value());
  EXPECT_EQ(parsed->size(), 50'000u);
  EXPECT_EQ((*parsed)["f40000"], 1);
}

}  // namespace
}  // namespace barnabas::services
