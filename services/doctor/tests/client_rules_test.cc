#include "services/doctor/rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/error_code.h"

namespace barnabas::services::doctor {
namespace {

constexpr std::int64_t kRefusedMs = 1'700'000'000'000;

ClientEvent refusal(ClientEvent::Kind kind, std::string subject, std::string client = "app",
                    std::int64_t number = 0) {
  return {.kind = kind,
          .time_ms = kRefusedMs,
          .subject = std::move(subject),
          .client_id = std::move(client),
          .host = "host",
          .number = number,
          .first_ms = kRefusedMs,
          .broker_id = 1};
}

TEST(RefusedClients, OneMistakeOnSeveralBrokersIsOneFinding) {
  std::vector events{refusal(ClientEvent::Kind::kUnexpectedTls, "PLAIN"),
                     refusal(ClientEvent::Kind::kUnexpectedTls, "PLAIN", "other")};
  events[1].broker_id = 2;
  events[1].count = 4;
  const Findings findings = refused_clients(events, {}, kRefusedMs);
  ASSERT_EQ(findings.size(), 1u);
  EXPECT_EQ(findings[0].summary, "A client uses TLS on listener PLAIN, which has none.");
  EXPECT_THAT(findings[0].evidence, testing::HasSubstr("5 times to 2 clients"));
  EXPECT_EQ(findings[0].broker_id, std::nullopt);
}

TEST(RefusedClients, AreAnErrorForAMinuteAndAWarningForFifteen) {
  const std::vector events{refusal(ClientEvent::Kind::kFailedLogin, "SASL")};
  EXPECT_TRUE(refused_clients(events, {}, kRefusedMs + 59'000).at(0).is_error);
  EXPECT_FALSE(refused_clients(events, {}, kRefusedMs + 900'000).at(0).is_error);
  EXPECT_TRUE(refused_clients(events, {}, kRefusedMs + 900'001).empty());
}

TEST(RefusedClients, LoginsOfOtherNodesCountOnlyIfTheyKeepFailing) {
  std::vector events{refusal(ClientEvent::Kind::kFailedLogin, "SASL", "broker-2-admin")};
  EXPECT_TRUE(refused_clients(events, {}, kRefusedMs).empty());
  for (const char* application : {"broker-gateway", "broker-", "broker-2", "broker--admin", "b"})
    EXPECT_EQ(
        refused_clients(std::vector{refusal(events[0].kind, "SASL", application)}, {}, kRefusedMs).size(),
        1u);
  events[0].first_ms -= 60'000;
  EXPECT_EQ(refused_clients(events, {}, kRefusedMs).size(), 1u);
}

TEST(RefusedClients, LargeRecordsAreCuredByAHigherLimit) {
  std::vector events{refusal(ClientEvent::Kind::kRefusedRecords, "t", "app", 1000)};
  events[0].code = protocol::wire(protocol::ErrorCode::kMessageTooLarge);
  EXPECT_EQ(refused_clients(events, {{"t", 1000}}, kRefusedMs).at(0).check, "large-records");
  EXPECT_TRUE(refused_clients(events, {{"t", 5000}}, kRefusedMs).empty());
  EXPECT_TRUE(refused_clients(events, {}, kRefusedMs).empty()) << "the topic was deleted";
}

TEST(RefusedClients, AProducerThatTimedOutIsNotBlamedOnASecondOne) {
  const ClientEvent expiry = refusal(ClientEvent::Kind::kExpiredTransaction, "id", "", 4);
  const auto check_for = [&](std::int64_t epoch) {
    const std::vector events{expiry, refusal(ClientEvent::Kind::kFencedProducer, "id", "app", epoch)};
    return refused_clients(events, {}, kRefusedMs).at(0).check;
  };
  EXPECT_EQ(check_for(4), "expired-transaction");
  EXPECT_EQ(check_for(6), "fenced-producer");
  EXPECT_TRUE(refused_clients(std::vector{expiry}, {}, kRefusedMs).empty()) << "its producer has ended";
}

TEST(RefusedClients, ADenialNamesItsResourceSoThatRightsApply) {
  std::vector events{refusal(ClientEvent::Kind::kDeniedGroup, "g")};
  events[0].detail = "User:bob";
  events[0].code = 3;
  const Finding finding = refused_clients(events, {}, kRefusedMs).at(0);
  EXPECT_EQ(finding.summary, "User:bob may not read group g.");
  EXPECT_EQ(finding.group, "g");
}

TEST(MissedAddresses, OnlyAClientThatStillWaitsIsAWarning) {
  std::vector events{refusal(ClientEvent::Kind::kMissedAddress, "PLAIN", "tool")};
  events[0].code = 1;
  EXPECT_TRUE(diagnose(missed_addresses(events, kRefusedMs)).at(0).finding.is_note);
  events.push_back(refusal(ClientEvent::Kind::kMissedAddress, "PLAIN"));
  const auto all = diagnose(missed_addresses(events, kRefusedMs));
  ASSERT_EQ(all.size(), 1U);
  EXPECT_FALSE(all[0].finding.is_note);
}

TEST(ThrottledClients, DelaysOfAllBrokersAddUpToASecond) {
  std::vector steps{refusal(ClientEvent::Kind::kThrottled, "", "app", 600),
                    refusal(ClientEvent::Kind::kThrottled, "", "other", 600)};
  EXPECT_TRUE(throttled_clients(steps, kRefusedMs).empty());
  steps.push_back(steps.front());
  const Findings findings = throttled_clients(steps, kRefusedMs);
  ASSERT_EQ(findings.size(), 1u);
  EXPECT_EQ(findings[0].client, "app at host");
  EXPECT_TRUE(findings[0].is_note);
}

}  // namespace
}  // namespace barnabas::services::doctor
