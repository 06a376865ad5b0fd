#include "client/admin/spelling.h"

#include <gtest/gtest.h>

namespace barnabas::client {
namespace {

std::string fault_of(std::string principal, std::string host = "*", std::string topic = "orders",
                     std::int8_t pattern = protocol::acl_code::kLiteral) {
  constexpr std::int8_t kTopic = 2;
  return misspelling_in_acl({kTopic, std::move(topic), pattern, std::move(principal), std::move(host)});
}

TEST(Spelling, AcceptsUsualAcls) {
  for (const char* principal : {"User:alice", "User:*", "User:CN=a b,O=c", "Group:admins", "User:a:b"})
    EXPECT_EQ(fault_of(principal), "") << principal;
  for (const char* host : {"10.0.0.1", "10.0.0.0/8", "::1", "fe80::1%eth0"})
    EXPECT_EQ(fault_of("User:a", host), "") << host;
  EXPECT_EQ(fault_of("User:a", "*", "*"), "");
  EXPECT_EQ(fault_of("User:a", "*", "Ord.1_-", protocol::acl_code::kPrefixed), "");
}

TEST(Spelling, SuggestsTheRightOneForAnAcl) {
  for (const char* wrong : {"User:dave ", "user:dave", "User: dave", "User:User:dave", "User:dave\xc2\xa0"})
    EXPECT_TRUE(fault_of(wrong).ends_with("Write 'User:dave'.")) << wrong;
  EXPECT_TRUE(fault_of("User:da*").contains("is no pattern"));
  EXPECT_TRUE(fault_of("User:a", "localhost").ends_with("Write '127.0.0.1'."));
  EXPECT_TRUE(fault_of("User:a", "*", "orders ").ends_with("Write 'orders'."));
  EXPECT_TRUE(fault_of("User:a", "*", "ord*").contains("Write 'ord', with the pattern Prefixed"));
  EXPECT_TRUE(fault_of("User:a", "*", "a,b").contains("fits no topic"));
  EXPECT_TRUE(fault_of("User:a", "*", "*", protocol::acl_code::kPrefixed).contains("Literal"));
}

TEST(Spelling, KnowsWhatADenyCannotDeny) {
  constexpr std::int8_t kGroup = 3, kRead = 3, kWrite = 4;
  protocol::AclEntry acl{kGroup, "g",   protocol::acl_code::kLiteral, "User:a",
                         "*",    kRead, protocol::acl_code::kDeny};
  EXPECT_EQ(misspelling_in_acl(acl), "");
  acl.operation = kWrite;
  EXPECT_TRUE(misspelling_in_acl(acl).contains("WRITE on a resource of the type GROUP"));
  EXPECT_TRUE(fault_of("User:a", "0.0.0.0").contains("does not stand for all"));
}

TEST(Spelling, JudgesQuotasAndUsers) {
  EXPECT_EQ(misspelling_in_quota("ip", "10.0.0.1") + misspelling_in_quota("client-id", "") +
                misspelling_in_quota("user", "CN=a b") + misspelling_in_user("bob"),
            "");
  EXPECT_TRUE(misspelling_in_quota("user", "User:dave").ends_with("Write 'dave'."));
  EXPECT_TRUE(misspelling_in_quota("ip", "not an ip").contains("is not an IP address"));
  EXPECT_TRUE(misspelling_in_quota("ip", "10.0.0.0/8").contains("is a range"));
  EXPECT_TRUE(misspelling_in_quota("client-id", "app*").contains("The default for all has no name"));
  EXPECT_TRUE(misspelling_in_user("bob ").ends_with("Write 'bob'."));
  EXPECT_TRUE(misspelling_in_user(" ").contains("is blank"));
}

}  // namespace
}  // namespace barnabas::client
