#include "services/doctor/upkeep_rules.h"

#include <gtest/gtest.h>

#include "client/admin/health.h"

namespace barnabas::services::doctor {
namespace {

constexpr std::int64_t kUpkeepMs = 1'700'000'000'000, kUpkeepHourMs = 3'600'000;

TEST(Upkeep, ACertificateIsJudgedByItsRoleAndItsLife) {
  using Role = security::CertificateTerm::Role;
  const auto severity = [](Role role, std::int64_t age_hours, std::int64_t left_hours) -> std::string {
    const security::CertificateTerms terms(1,
                                           {"listener A", role, "CN=a", kUpkeepMs - age_hours * kUpkeepHourMs,
                                            kUpkeepMs + left_hours * kUpkeepHourMs});
    const auto all = diagnose(expiring_certificates({{"node 1", terms}, {"node 2", terms}}, kUpkeepMs));
    if (all.empty()) return "none";
    EXPECT_EQ(all[0].finding.evidence, "It is used by node 1 (listener A), node 2 (listener A).");
    return all[0].finding.is_error ? "error" : all[0].finding.is_note ? "note" : "warning";
  };
  EXPECT_EQ(severity(Role::kOwn, 8000, 721), "none");
  EXPECT_EQ(severity(Role::kOwn, 8000, 719), "note");
  EXPECT_EQ(severity(Role::kOwn, 8000, 167), "warning");
  EXPECT_EQ(severity(Role::kOwn, 8000, -1), "error");
  EXPECT_EQ(severity(Role::kOwn, 16, 8), "none");
  EXPECT_EQ(severity(Role::kIssuer, 8000, -1), "warning");
  EXPECT_EQ(severity(Role::kTrusted, 8000, -1), "note");
}

TEST(Upkeep, AVoterThatHasYetToStartLeavesTheClusterHealthy) {
  protocol::DescribeClusterResponse described;
  described.brokers.emplace_back().broker_id = 1;
  const client::ClusterHealth starting = client::health_of(described, {}, {{1, 11'000}, {3, -1}});
  EXPECT_TRUE(starting.reasons.empty());
  EXPECT_EQ(starting.nodes_down, std::set{3});
  EXPECT_EQ(client::health_of(described, {}, {{3, 11'000}}).reasons.at(0), "nodes_down");
}

TEST(Upkeep, MixedVersionsAreANote) {
  cluster::Observations observed;
  EXPECT_FALSE(mixed_versions(observed, {1, 2, 3}));
  observed.nodes[1].version = observed.nodes[2].version = "1.0.0";
  observed.failures.emplace(3, client::Error{client::Error::Kind::kTimedOut, ""});
  EXPECT_FALSE(mixed_versions(observed, {1, 2, 3}));
  observed.nodes[2].version.clear();
  const Finding finding = mixed_versions(observed, {1, 2, 3}).value();
  EXPECT_TRUE(finding.is_note);
  EXPECT_EQ(finding.evidence, "An older Barnabas runs on node 2. Barnabas 1.0.0 runs on node 1.");
}

TEST(Upkeep, MovesOfHiddenTopicsAreNotCounted) {
  cluster::Observations observed;
  observed.moves[{"hidden", 0}] = observed.moves[{"seen", 1}] = {2};
  EXPECT_TRUE(moves_and_throttles(observed, {}).empty());
  EXPECT_EQ(moves_and_throttles(observed, std::vector{Topic{"seen"}}).at(0).evidence,
            "This affects 1 partition, such as seen-1.");
}

TEST(Upkeep, InternalTopicsShouldHaveUpToThreeReplicas) {
  std::vector topics{Topic{.name = "__consumer_offsets", .internal = true}};
  topics[0].partitions.push_back({.replicas = {1}});
  EXPECT_TRUE(thin_internal_topics(topics, 1).empty());
  EXPECT_TRUE(thin_internal_topics(topics, 2).at(0).is_note);
  topics[0].partitions[0].replicas = {1, 2, 3};
  EXPECT_TRUE(thin_internal_topics(topics, 9).empty());
}

TEST(Upkeep, ADiskThatRefusesRecordsIsFull) {
  EXPECT_EQ(filling_disk({1, "/d"}, {10, 1000}, {}).value().summary, "A disk of broker 1 is almost full.");
  EXPECT_EQ(filling_disk({1, "/d"}, {100, 1000}, {}, true).value().summary, "A disk of broker 1 is full.");
}

TEST(Upkeep, FencingIsAnErrorOnlyIfItGoesOn) {
  std::vector events{ClientEvent{.kind = ClientEvent::Kind::kFencedProducer,
                                 .time_ms = kUpkeepMs,
                                 .subject = "sink-0-7",
                                 .count = 9,
                                 .first_ms = kUpkeepMs - 1000}};
  const Finding recovery = diagnose(refused_clients(events, {}, kUpkeepMs)).at(0).finding;
  EXPECT_TRUE(recovery.is_note && !recovery.is_error);
  events[0].first_ms -= 60'000;
  EXPECT_TRUE(refused_clients(events, {}, kUpkeepMs).at(0).is_error);
}

}  // namespace
}  // namespace barnabas::services::doctor
