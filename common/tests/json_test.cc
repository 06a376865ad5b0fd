#include "common/encoding/json.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "common/encoding/json/grammar.h"

namespace barnabas {
namespace {

TEST(JsonOfOtherPrograms, NumbersAreNumbersHoweverTheyAreWritten) {
  const json::Value value = json::parse_or_null(R"({"version": 1.00, "time": 1.7E9})");
  EXPECT_EQ(value.at("version"), 1);
  EXPECT_EQ(value.at("time").get<std::int64_t>(), 1'700'000'000);
}

TEST(JsonOfOtherPrograms, AByteOrderMarkAndZerosAtTheEndAreIgnored) {
  EXPECT_EQ(json::print(json::parse_or_null("\xEF\xBB\xBF{\"a\":1}\r\n" + std::string(3, '\0'))),
            R"({"a":1})");
}

TEST(JsonOfOtherPrograms, TheLastMemberOfANameCounts) {
  EXPECT_EQ(json::parse_or_null(R"({"a":1,"a":2})").at("a"), 2);
}

TEST(JsonOfOtherPrograms, InvalidAndTooDeepTextIsNull) {
  const auto nested = [](std::size_t depth) { return std::string(depth, '[') + std::string(depth, ']'); };
  EXPECT_TRUE(json::parse_or_null(nested(500)).is_array());
  for (const std::string& text : {nested(501), std::string(), std::string("{} x"), std::string("[1,]")})
    EXPECT_TRUE(json::parse_or_null(text).is_null()) << text;
  EXPECT_TRUE(json::is_valid(nested(501)));
  EXPECT_FALSE(json::is_valid("01"));
}

TEST(JsonRules, DuplicatesCanBeRefusedInTheOutermostObjectAlone) {
  EXPECT_FALSE(json::parse(R"({"x":{"a":1,"a":2}})"));
  EXPECT_TRUE(json::parse(R"({"x":{"a":1,"a":2}})", {.allows_nested_duplicates = true}));
  EXPECT_FALSE(json::parse(R"({"x":{},"x":{}})", {.allows_nested_duplicates = true}));
}

TEST(JsonGrammar, HugeNumbersKeepTheirText) {
  for (const std::string& text : std::vector<std::string>{
           "1e999", std::string(400, '9'), R"([0.5,-1.5E+999,0.000,1e-999,{"\"1e999":2e999},1.5])"})
    EXPECT_EQ(json::print(json::parse_well_formed(text).value()), text);
}

TEST(JsonGrammar, OnlyHalfPairsAreReplaced) {
  EXPECT_EQ(json::parse_well_formed(R"("\ud83d\ud83d\uDE00\uDE00\\ud83d\ud83d")").value(),
            "\uFFFD\U0001F600\uFFFD\\ud83d\uFFFD");
}

TEST(JsonGrammar, MalformedTextIsRefusedAtItsPlace) {
  for (const char* text : {"01e999", "1.e999", "--1e999", "+1e999", ".1e999", "1e999e", "1e999 1",
                           R"("\ud83")", R"("\ud83d)", R"("\ud83d\)", R"(\ud83d)"})
    EXPECT_FALSE(json::parse_well_formed(text)) << text;
  EXPECT_EQ(json::parse_well_formed("[1e999,]").error(), json::parse("[1e100,]").error());
}

}  // namespace
}  // namespace barnabas
