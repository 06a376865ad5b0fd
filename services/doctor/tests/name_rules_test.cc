#include "services/doctor/name_rules.h"

#include <gtest/gtest.h>

namespace barnabas::services::doctor {
namespace {

constexpr std::int64_t kAskedMs = 1'700'000'000'000;

ClientEvent created(std::string topic) {
  return {ClientEvent::Kind::kCreatedTopic, kAskedMs, std::move(topic)};
}

TEST(Typos, AreSlipsInOneWord) {
  for (const char* typo : {"shop.ordres", "shop.order", "shop.orderss", "shop.orfers", "shop_orders",
                           "Shop.Orders", "shoporders", "shp.orders"})
    EXPECT_TRUE(looks_like_typo(typo, "shop.orders")) << typo;
}

TEST(Typos, AreNoNumbersTagsOrIds) {
  for (const auto& [name, other] : {std::pair("orders", "orders"),
                                    {"orders-1", "orders-2"},
                                    {"orders", "orders2"},
                                    {"events-eu", "events-us"},
                                    {"topicA", "topicB"},
                                    {"v1-2", "v12"},
                                    {"run-3fa71c", "run-3fb71c"},
                                    {"orders", "orders-dlq"},
                                    {"orders.in", "order.out"},
                                    {"a", "b"}})
    EXPECT_FALSE(looks_like_typo(name, other) || looks_like_typo(other, name)) << name << " " << other;
}

TEST(Typos, OnlyTheLaterOfTwoCreatedTopicsIsReported) {
  const std::vector events{created("orders"), created("ordres"), created("orders"), created("oders")};
  const Findings findings = misspelled_topics(events, std::vector<Topic>{{"orders"}, {"ordres"}}, {});
  ASSERT_EQ(findings.size(), 1u);
  EXPECT_EQ(findings.front().topic, "ordres");
}

TEST(Typos, SingularAndPluralCountOnlyIfAMemberWaitsInVain) {
  for (const auto& [name, other] : {std::pair("order", "orders"), {"shop.order.v1", "shop.orders.v1"}}) {
    const std::vector<Topic> topics{{name}, {other}};
    EXPECT_TRUE(misspelled_topics(std::vector{created(name)}, topics, {}).empty()) << name;
    EXPECT_TRUE(misspelled_topics(std::vector{created(other)}, topics, {}).empty()) << other;
    EXPECT_EQ(misspelled_topics(std::vector{created(name)}, topics, {name}).size(), 1u) << name;
  }
}

// The client has asked once a second for so long, and stopped so long ago.
std::string verdict(std::string topic, std::int64_t span_s, std::int64_t age_s = 0,
                    std::string client = "app") {
  const ClientEvent event{.kind = ClientEvent::Kind::kUnknownTopic,
                          .time_ms = kAskedMs,
                          .subject = std::move(topic),
                          .client_id = std::move(client),
                          .count = span_s + 1,
                          .first_ms = kAskedMs - span_s * 1000};
  const Findings findings = unknown_topics(std::vector{event}, {}, std::vector<Topic>{{"orders"}},
                                           kAskedMs + age_s * 1000, 120'000);
  return findings.empty() ? "" : findings.front().summary;
}

TEST(UnknownTopics, ATypoIsFoundAtOnceAndAnotherNameAfterThePatience) {
  EXPECT_EQ(verdict("ordres", 0), "Topic ordres does not exist, and looks like a typo of orders.");
  EXPECT_EQ(verdict("invoices", 60), "") << "the application may have started before its topic";
  EXPECT_EQ(verdict("invoices", 120), "Topic invoices does not exist.");
  EXPECT_EQ(verdict("invoices", 120, 200), "") << "the client has stopped";
  EXPECT_EQ(verdict("orders", 600), "") << "it was created meanwhile";
  EXPECT_EQ(verdict("ordres", 0, 0, "adminclient-1"), "");
}

TEST(UnknownTopics, ASubscriptionAndItsRequestsAreOneFindingThatNamesTheGroup) {
  const std::vector<ClientEvent> events{
      {ClientEvent::Kind::kUnknownTopic, kAskedMs, "ordres", "app", "host"}};
  const std::vector<Subscription> subscriptions{{"ordres", "billing", "app", "/host", kAskedMs}};
  const Findings findings =
      unknown_topics(events, subscriptions, std::vector<Topic>{{"orders"}}, kAskedMs, 120'000);
  ASSERT_EQ(findings.size(), 1u);
  EXPECT_EQ(findings.front().group, "billing");
}

}  // namespace
}  // namespace barnabas::services::doctor
