#include <gtest/gtest.h>

#include "common/strings/text.h"
#include "security/kerberos/name_rules.h"

namespace barnabas::security {
namespace {

std::string named(std::string_view rules, std::string_view principal) {
  const auto parsed = NameRules::parse(rules, "EXAMPLE.COM");
  if (!parsed) return parsed.error();
  const auto name = parsed->name_of(principal);
  return name ? *name : concat("none: ", name.error());
}

// Each name is what Apache Kafka 4.3 answers.
TEST(KerberosNamesTest, MapsPrincipalsAsKafkaDoes) {
  EXPECT_EQ(named("DEFAULT", "alice@EXAMPLE.COM"), "alice");
  EXPECT_EQ(named("DEFAULT", "kafka/host.example.com@EXAMPLE.COM"), "kafka");
  const std::string_view other_realm = "RULE:[1:$1@$0](.*@OTHER.COM)s/@.*//,DEFAULT";
  EXPECT_EQ(named(other_realm, "bob@OTHER.COM"), "bob");
  EXPECT_EQ(named(other_realm, "alice@EXAMPLE.COM"), "alice");
  const std::string_view applications =
      "RULE:[1:$1](App\\..*)s/App\\.(.*)/$1/g,RULE:[2:$1](App\\..*)s/App\\.(.*)/$1/";
  EXPECT_EQ(named(applications, "App.service-name@REALM"), "service-name");
  EXPECT_EQ(named(applications, "App.service-name/host@REALM"), "service-name");
  EXPECT_EQ(named("RULE:[1:$1]/L", "USER@R"), "user");
  EXPECT_EQ(named("RULE:[1:$1]U", "user@R"), "USER");
  EXPECT_EQ(named("RULE:[2:$1](.*)s/A/b/g/L", "AAC/h@R"), "bbc");
  EXPECT_EQ(named("RULE:[2:$1](.*)s/A/b/", "AAC/h@R"), "bAC");
  EXPECT_EQ(named("RULE:[2:$1-$2]", "kafka/h1@R"), "kafka-h1");
  EXPECT_EQ(named("RULE:[1:x$1y$0z]", "user@R"), "xuseryRz");
  EXPECT_EQ(named("RULE:[1:$1]s/(u)(s)/$2\\$$1/", "user@R"), "s$uer");
}

TEST(KerberosNamesTest, RefusesPrincipalsWithoutARule) {
  for (const auto& [rules, principal] : {std::pair{"DEFAULT", "alice@OTHER.COM"},
                                         {"RULE:[1:$1]", "x/y@EXAMPLE.COM"},
                                         {"RULE:[1:$1]()", "user@R"},
                                         {"RULE:[1:$1](use)", "user@R"}})
    EXPECT_TRUE(named(rules, principal).starts_with("none: No rules apply to ")) << rules;
  for (const char* principal : {"a/b/c@EXAMPLE.COM", "a@b@C", "a@b/c", "alice", ""})
    EXPECT_TRUE(named("DEFAULT", principal).starts_with("none: Malformed Kerberos name: ")) << principal;
  EXPECT_TRUE(named("RULE:[1:$1@$0]", "user@R").starts_with("none: Non-simple name 'user@R'"));
  EXPECT_TRUE(named("DEFAULT", "@EXAMPLE.COM").starts_with("none: Non-simple name ''"));
  EXPECT_TRUE(named("RULE:[1:$1]s/u/$3/", "user@R").starts_with("none: the rule for user@R fails"));
  for (const char* rules : {"RULE:[1:$5]", "RULE:[1:$]", "RULE:[1:$99999999999999999999]"})
    EXPECT_TRUE(named(rules, "user@R").starts_with("none: the rule for user@R has a wrong format")) << rules;
}

TEST(KerberosNamesTest, RefusesOtherRules) {
  for (const char* rules : {"default", "RULE:[:$1]", "RULE:[1:$1]x", "RULE:[1:$1](()", "RULE:1:$1",
                            "DEFAULT/L", "RULE:[0:$1]", "DEFAULT,,DEFAULT"})
    EXPECT_TRUE(named(rules, "user@EXAMPLE.COM").starts_with("Invalid rule: `")) << rules;
}

}  // namespace
}  // namespace barnabas::security
