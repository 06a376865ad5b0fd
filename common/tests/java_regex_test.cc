// compat-tests/access/tests/principals_test.py compares generated patterns with Java.
#include "common/strings/java_regex.h"

#include <gtest/gtest.h>

namespace barnabas {
namespace {

std::string matched_by(std::string_view pattern, std::string_view text) {
  const auto regex = JavaRegex::compile(pattern);
  if (!regex) return "invalid: " + regex.error();
  return regex->replace(text, "<$0>", JavaRegex::Replace::kAll).value_or("failed");
}

TEST(JavaRegex, KnowsJavasClasses) {
  EXPECT_EQ(matched_by(R"(\p{Alnum}+)", "a1-é"), "<a1>-é");
  EXPECT_EQ(matched_by(R"([\p{IsAlphabetic}_]+)", "a_é1"), "<a_é>1");
  EXPECT_EQ(matched_by("[a-z&&[^bc]]+", "abde"), "<a>b<de>");
  EXPECT_EQ(matched_by("[^a[x-z]]+", "abcy"), "a<bc>y");
  EXPECT_EQ(matched_by("[[:alpha:]]+", "x:pa"), "x<:pa>");
  EXPECT_EQ(matched_by(R"(\u00e9|\0101|\Q[\E)", "éA[b"), "<é><A><[>b");
}

TEST(JavaRegex, KnowsFlagsAndLookAround) {
  EXPECT_EQ(matched_by("(?iu)(?<!x)a(?=b)", "Ab xab"), "<A>b xab");
  EXPECT_EQ(matched_by(R"((?U)\w+)", "éa "), "<éa> ");
  EXPECT_EQ(matched_by(R"((?i:(\p{Lu}))\p{Lu})", "aa aA"), "aa <aA>");
}

TEST(JavaRegex, ReplacesAsJavaDoes) {
  EXPECT_EQ(matched_by(".*", "aé"), "<aé><>");
  EXPECT_EQ(matched_by("", "aé"), "<>a<>é<>");
  const auto regex = *JavaRegex::compile("(?<first>a)(x)?");
  EXPECT_EQ(regex.replace("aa", R"(${first}$2$11\$)", JavaRegex::Replace::kFirst), "aa1$a");
  for (const char* wrong : {"$3", "$", "${second}", "\\"})
    EXPECT_FALSE(regex.replace("a", wrong, JavaRegex::Replace::kAll)) << wrong;
}

TEST(JavaRegex, RefusesInvalidPatterns) {
  for (const char* pattern : {"[", "[a", "(", "*", "a\\", R"(\u12)", R"(\p{Nothing})", "(*UTF)a", R"(\C)"})
    EXPECT_FALSE(JavaRegex::compile(pattern)) << pattern;
  EXPECT_FALSE(JavaRegex::compile(std::string(100'000, '[')));
}

TEST(JavaRegex, EndsASearchAtItsLimit) {
  EXPECT_EQ(JavaRegex::compile("(a+)+[bc]")->matches(std::string(60, 'a')).error(), "match limit exceeded");
}

TEST(JavaRegex, EndsASlowSearchInALongText) {
  const std::string text = std::string(2'000'000, 'a') + "-b";
  EXPECT_EQ(JavaRegex::compile("[a-z]*[0-9]")->occurs_in(text).error(), "time limit exceeded");
  EXPECT_EQ(JavaRegex::compile("-(b|c)")->occurs_in(text), true);
  EXPECT_EQ(JavaRegex::compile("^[a-z]+-b$")->occurs_in(text), true);
}

TEST(JavaRegex, SearchesWithAVeryLongPattern) {
  std::string words = "first";
  for (int number = 10'000; number < 11'500; ++number) words += "|w" + std::to_string(number) + "x";
  EXPECT_EQ(JavaRegex::compile(words)->occurs_in(std::string(3000, 'w') + "11499x"), true);
  EXPECT_FALSE(JavaRegex::compile("[a-z]*[0-9]|" + words)->occurs_in(std::string(2'000'000, 'w')));
}

TEST(JavaRegex, ChangesTheCaseOfAllLetters) {
  EXPECT_EQ(unicode_lower_case("JÜRGEN ΟΔΟΣ"), "jürgen οδος");
  EXPECT_EQ(unicode_upper_case("straße é"), "STRASSE É");
}

}  // namespace
}  // namespace barnabas
