#include "security/tls/subject.h"

#include <gtest/gtest.h>

namespace barnabas::security {
namespace {

std::string mapped(std::string_view rules, const std::string& subject) {
  const auto parsed = SubjectRules::parse(rules);
  if (!parsed) return parsed.error();
  return parsed->name_of(subject).value_or("no rule");
}

// The examples of Kafka's documentation, and what follows from them.
TEST(SubjectRulesTest, MapsSubjectsAsKafkaDoes) {
  const std::string rules =
      "RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/,RULE:^CN=(.*?),OU=(.*?),O=(.*?),L=(.*?),ST=(.*?),C=(.*?)$/$1@$2/"
      "L,"
      "RULE:^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$/$1/L,DEFAULT";
  EXPECT_EQ(mapped(rules, "CN=serviceuser,OU=ServiceUsers,O=Unknown,L=Unknown,ST=Unknown,C=Unknown"),
            "serviceuser");
  EXPECT_EQ(mapped(rules, "CN=adminUser,OU=Admin,O=Unknown,L=Unknown,ST=Unknown,C=Unknown"),
            "adminuser@admin");
  EXPECT_EQ(mapped(rules, "O=x,cn=Some.Name"), "some.name");
  EXPECT_EQ(mapped(rules, "O=x"), "O=x");
  EXPECT_EQ(mapped("RULE:^CN=(.*)$/$1/U", "CN=alice"), "ALICE");
  EXPECT_EQ(mapped("RULE:^CN=(.*)$/$1/", "O=x"), "no rule");
  EXPECT_EQ(mapped("DEFAULT", "CN=a"), "CN=a");
}

TEST(SubjectRulesTest, ARuleThatTakesTooLongRefusesTheClient) {
  EXPECT_EQ(mapped("RULE:CN=(a+)+[bc]/x/,DEFAULT", "CN=" + std::string(60, 'a')), "no rule");
}

TEST(SubjectRulesTest, RefusesOtherText) {
  for (const char* rules : {"RULE:x", "RULE:x/y", "RULE:(/x/", "default", "DEFAULT DEFAULT", "RULE:x/y/Q"})
    EXPECT_TRUE(mapped(rules, "CN=a").starts_with("Invalid rule")) << rules;
}

}  // namespace
}  // namespace barnabas::security
