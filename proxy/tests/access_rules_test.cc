#include "proxy/filters/access_rules.h"

#include <gtest/gtest.h>

namespace barnabas::proxy {
namespace {

using dispatch::Operation;
using dispatch::Resource;
using protocol::ApiKey;

std::vector<AccessRule> rules(std::initializer_list<std::string_view> texts) {
  std::vector<AccessRule> rules;
  for (const std::string_view text : texts) {
    auto rule = parse_access_rule(text);
    EXPECT_TRUE(rule) << rule.error();
    if (rule) rules.push_back(*rule);
  }
  return rules;
}

constexpr Access kReadOrders{ApiKey::kFetch, Operation::kRead, Resource::kTopic, "orders"};
constexpr Access kWriteOrders{ApiKey::kProduce, Operation::kWrite, Resource::kTopic, "orders"};
constexpr Access kSeeOrders{ApiKey::kMetadata, Operation::kDescribe, Resource::kTopic, "orders"};
constexpr Access kSeeLogDirs{ApiKey::kDescribeLogDirs, Operation::kDescribe, Resource::kCluster, ""};

TEST(AccessRules, TheFirstRuleThatAppliesDecides) {
  const auto all = rules({"allow Read topic=orders client=billing*", "deny topic=orders", "allow"});
  EXPECT_TRUE(is_allowed(all, {"billing-7", "10.0.0.7"}, kReadOrders));
  EXPECT_FALSE(is_allowed(all, {"billing-7", "10.0.0.7"}, kWriteOrders));
  EXPECT_FALSE(is_allowed(all, {"guest", "10.0.0.7"}, kReadOrders));
  EXPECT_TRUE(is_allowed(all, {"guest", "10.0.0.7"}, kSeeLogDirs));
  EXPECT_TRUE(is_allowed({}, {"guest", "10.0.0.7"}, kWriteOrders)) << "without rules";
}

TEST(AccessRules, WhoMayReadMayAlsoDescribe) {
  const auto all = rules({"allow Read topic=orders", "deny"});
  EXPECT_TRUE(is_allowed(all, {"a", "::1"}, kSeeOrders));
  EXPECT_FALSE(is_allowed(rules({"deny Describe"}), {"a", "::1"}, kSeeOrders));
  EXPECT_TRUE(is_allowed(rules({"deny Read"}), {"a", "::1"}, kSeeOrders));
}

TEST(AccessRules, SelectClientsByTheirAddress) {
  const auto all = rules({"deny address=10.1.0.0/12", "deny address=fd00::/8", "deny address=192.168.0.9"});
  for (const auto& [address, allowed] :
       std::initializer_list<std::pair<std::string, bool>>{{"10.0.255.255", false},
                                                           {"10.15.1.1", false},
                                                           {"10.16.0.0", true},
                                                           {"fdff::1", false},
                                                           {"fe80::1", true},
                                                           {"192.168.0.9", false},
                                                           {"192.168.0.8", true}})
    EXPECT_EQ(is_allowed(all, {"a", address}, kReadOrders), allowed) << address;
}

TEST(AccessRules, SelectClientsByTheirPrincipal) {
  const auto all = rules({"deny principal=User:alice topic=orders", "allow principal=User:a*",
                          "allow Describe principal=User:ANONYMOUS", "deny"});
  EXPECT_FALSE(is_allowed(all, {"a", "::1", "User:alice"}, kReadOrders));
  EXPECT_TRUE(is_allowed(all, {"a", "::1", "User:alice"}, kSeeLogDirs));
  EXPECT_TRUE(is_allowed(all, {"a", "::1", "User:anna"}, kReadOrders));
  EXPECT_FALSE(is_allowed(all, {"User:anna", "::1"}, kReadOrders)) << "a client id is no principal";
  EXPECT_TRUE(is_allowed(all, {"a", "::1"}, kSeeOrders)) << "without a login";
  EXPECT_FALSE(is_allowed(all, {"a", "::1", "User:Alice"}, kSeeOrders));
}

TEST(AccessRules, KnowTheTermsOfKafkasTool) {
  const auto all = rules({"allow READ principal=User:* host=10.0.0.7 topic=orders", "deny All topic=*",
                          "deny transactional-id=*"});
  EXPECT_TRUE(is_allowed(all, {"a", "10.0.0.7"}, kReadOrders));
  EXPECT_FALSE(is_allowed(all, {"a", "10.0.0.8"}, kReadOrders));
  EXPECT_FALSE(is_allowed(all, {"a", "10.0.0.7"}, kWriteOrders));
  EXPECT_FALSE(is_allowed(all, {"a", "::1"},
                          {ApiKey::kInitProducerId, Operation::kWrite, Resource::kTransactionalId, "t"}));
}

TEST(AccessRules, ApplyToOneApi) {
  const auto all = rules({"deny api=Fetch"});
  EXPECT_FALSE(is_allowed(all, {"a", "::1"}, kReadOrders));
  EXPECT_TRUE(is_allowed(all, {"a", "::1"}, kWriteOrders));
}

TEST(AccessRules, ErrorsNameTheWordAndTheNextBestOne) {
  const auto error = [](std::string_view text) { return parse_access_rule(text).error(); };
  EXPECT_EQ(error("topic=a"), "'topic=a': a rule begins with allow or deny");
  EXPECT_THAT(error("deny topics=a"), ::testing::HasSubstr("unknown word 'topics=a'. Did you mean 'topic'?"));
  EXPECT_THAT(error("deny Reed"), ::testing::HasSubstr("Did you mean 'Read'?"));
  EXPECT_THAT(error("deny api=Fetsch"), ::testing::HasSubstr("'Fetsch' is not an API"));
  EXPECT_THAT(error("deny address=10.0.0.0/33"), ::testing::HasSubstr("is not an address"));
  EXPECT_THAT(error("deny principal=alice"), ::testing::HasSubstr("not a principal such as User:alice"));
  EXPECT_THAT(error("deny topic=a group=b"), ::testing::HasSubstr("one resource"));
  EXPECT_EQ(error("  "), "an empty rule");
}

}  // namespace
}  // namespace barnabas::proxy
