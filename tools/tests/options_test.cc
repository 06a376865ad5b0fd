#include "tools/framework/options.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace barnabas::tools {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using Words = std::vector<std::string>;

Syntax syntax() {
  return {"Does something.",
          {{"topic", "name", "The topic."},
           {"partitions", "number", "How many."},
           {"state", "state,...", "The states.", true},
           {"list", {}, "Lists."},
           {"create", {}, "Creates."}}};
}

std::string message_of(const Words& words) {
  try {
    const Options options(syntax(), words);
    return "no error";
  } catch (const Failure& failure) {
    return failure.message();
  }
}

TEST(Options, AcceptValuesAfterSpaceAndEqualsSign) {
  const Words words{"--topic", "a=b", "--partitions=3", "-list"};
  const Options options(syntax(), words);
  EXPECT_EQ(options.value("topic"), "a=b");
  EXPECT_EQ(options.number<int>("partitions"), 3);
  EXPECT_TRUE(options.has("list"));
  EXPECT_FALSE(options.has("create"));
  EXPECT_THAT(options.order(), ElementsAre("topic", "partitions", "list"));
}

TEST(Options, TakeNextWordAsValueEvenIfItLooksLikeAnOption) {
  const Words words{"--topic", "--create"};
  const Options options(syntax(), words);
  EXPECT_EQ(options.value("topic"), "--create");
  EXPECT_FALSE(options.has("create"));
}

TEST(Options, OptionalValueIsNotAnOption) {
  const Words without{"--state", "--list"};
  EXPECT_TRUE(Options(syntax(), without).values("state").empty());
  const Words with{"--state", "stable,empty", "--list"};
  EXPECT_EQ(Options(syntax(), with).value("state"), "stable,empty");
}

TEST(Options, OptionalNumberMayBeNegative) {
  const Syntax with_time{"Waits.", {{"time", "ms", "How long.", true, true}, {"list", {}, "Lists."}}};
  const Words negative{"--time", "-1", "--list"};
  EXPECT_EQ(Options(with_time, negative).number<int>("time"), -1);
  const Words without{"--time", "--list"};
  const Options options(with_time, without);
  EXPECT_TRUE(options.values("time").empty());
  EXPECT_TRUE(options.has("list"));
}

TEST(Options, SomeNeedCompanions) {
  const std::vector<Companion> companions{{"topic", {"create"}}, {"state", {"create", "list"}}};
  const Words complete{"--topic", "a", "--create", "--state"};
  EXPECT_NO_THROW(check_available(Options(syntax(), complete), companions));
  const Words lacking{"--topic", "a", "--state"};
  try {
    check_available(Options(syntax(), lacking), companions);
    FAIL();
  } catch (const Failure& failure) {
    EXPECT_EQ(failure.message(),
              "Option(s) [topic, state] are unavailable given other options on the command line");
  }
}

TEST(Options, ErrorsHaveKafkasTexts) {
  EXPECT_EQ(message_of({"--foo"}), "foo is not a recognized option");
  EXPECT_EQ(message_of({"--top", "a"}), "top is not a recognized option");
  EXPECT_EQ(message_of({"--list", "--topic"}), "Option topic requires an argument");
  const Words words{"--topic", "a", "--topic", "b", "--partitions", "x"};
  const Options options(syntax(), words);
  EXPECT_THAT(options.values("topic"), ElementsAre("a", "b"));
  EXPECT_THROW(options.value("topic"), Failure);
  EXPECT_THROW(options.number<int>("partitions"), Failure);
}

TEST(Options, RefusalPrintsMessageAndHelpAndEndsWithOne) {
  const Words words{"--list", "--create"};
  const Options options(syntax(), words);
  ::testing::internal::CaptureStderr();
  int code = 0;
  try {
    options.forbid("list", {"topic", "create"});
  } catch (const Exit& exit) {
    code = exit.code;
  }
  const std::string text = ::testing::internal::GetCapturedStderr();
  EXPECT_EQ(code, 1);
  EXPECT_THAT(text, HasSubstr("Option \"[list]\" can't be used with option \"[create]\"\n"));
  EXPECT_THAT(text, HasSubstr("--topic <name>"));
}

TEST(Options, VersionIsThatOfKafka) {
  const Words words{"--version"};
  ::testing::internal::CaptureStdout();
  EXPECT_THROW(Options(syntax(), words), Exit);
  std::fflush(stdout);
  EXPECT_EQ(::testing::internal::GetCapturedStdout(), "4.4.0\n");
}

}  // namespace
}  // namespace barnabas::tools
