#include "security/aws/xml.h"

#include <gmock/gmock.h>

namespace barnabas::security::aws {
namespace {

using ::testing::ElementsAre;

TEST(Xml, ReadsAttributesEscapesAndCdata) {
  const Xml xml(
      R"(<?xml version="1.0"?><List xmlns="s3"><!-- <Key>no</Key> --><In><Key a="1">a&amp;&#xE9;</Key></In>)"
      "<Key>b<![CDATA[<c>]]></Key><Key> </Key><Key/><Token>\n t </Token></List>\n");
  EXPECT_TRUE(xml.is_whole("List"));
  EXPECT_FALSE(xml.is_whole("Error"));
  EXPECT_THAT(xml.texts("Key"), ElementsAre("a&é", "b<c>", " ", ""));
  EXPECT_EQ(xml.text("Token"), "t");
  EXPECT_EQ(xml.text("Code"), "");
}

TEST(Xml, ACutDocumentIsNotWhole) {
  const Xml xml("<Error><Code>SlowDown</Code><Mess");
  EXPECT_FALSE(xml.is_whole("Error"));
  EXPECT_EQ(xml.text("Code"), "SlowDown");
  EXPECT_FALSE(Xml("").is_whole(""));
}

TEST(Xml, DeepNestingNeedsNoStack) {
  std::string text;
  for (int level = 0; level < 300'000; ++level) text += "<a>";
  EXPECT_EQ(Xml(text + "<Code>x</Code>").text("Code"), "x");
}

}  // namespace
}  // namespace barnabas::security::aws
