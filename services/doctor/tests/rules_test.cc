#include "services/doctor/rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/strings/text.h"
#include "services/report.h"

namespace barnabas::services::doctor {
namespace {

using cluster::History;
using cluster::Sample;
using testing::HasSubstr;

constexpr std::int64_t kNow = 1'700'000'000'000, kStep = 10'000, kGiB = 1 << 30;

Sample with_ends(std::int64_t step, std::vector<std::int64_t> ends, std::string id = "id") {
  Sample sample{kNow + step * kStep};
  sample.topics.emplace()["t"] = {std::move(id), std::move(ends)};
  return sample;
}

TEST(Histories, ASkewLastsOnlyWhileTheSamePartitionIsHot) {
  History history;
  for (std::int64_t step = 0; step < 4; ++step)
    history.add(with_ends(step, {step * 900, step * 50, step * 50}));
  EXPECT_EQ(history.trends().skews.at("t").samples, 3);
  history.add(with_ends(4, {2700, 1150, 150}));
  EXPECT_EQ(history.trends().skews.at("t").samples, 1);
  history.add(with_ends(5, {3100, 1450, 450}));
  EXPECT_TRUE(history.trends().skews.empty());
}

TEST(Histories, RatesSpanFailedSamplesAndRecreatedTopics) {
  History history;
  for (Sample sample :
       {with_ends(0, {100}), Sample{kNow + kStep}, with_ends(2, {300}), with_ends(3, {50}, "new")})
    history.add(std::move(sample));
  std::vector<std::optional<double>> rates;
  for (const auto& point : history.points("t", {})) rates.push_back(point.written_per_second);
  EXPECT_THAT(rates, testing::ElementsAre(std::nullopt, std::nullopt, 10, 5));
  EXPECT_EQ(history.points("idle", {}).back().written_per_second, 0);
}

TEST(Histories, WhatIsNotKeptIsUnknownAndNotZero) {
  History history;
  cluster::SampledLags lags;
  for (std::int64_t lag = 1; lag <= 150; ++lag) lags.of_groups[concat(1000 + lag)] = lag;
  for (std::int64_t step = 0; step < 400; ++step) history.add({.time_ms = kNow + step, .lags = lags});
  EXPECT_EQ(history.points({}, {}).size(), History::kMaxPoints);
  EXPECT_EQ(history.points({}, {}).back().lag, 150 * 151 / 2);
  EXPECT_EQ(history.points({}, "1150").back().lag, 150);
  EXPECT_EQ(history.points({}, "1001").back().lag, std::nullopt);
}

// In each step, the free space and the logs change by so many MiB.
bool fills(const std::vector<std::pair<std::int64_t, std::int64_t>>& steps) {
  std::deque<std::pair<std::int64_t, cluster::DiskUse>> uses{{kNow, {10 * kGiB, 100 * kGiB, kGiB}}};
  for (const auto& [free, logs] : steps) {
    const auto [time_ms, last] = uses.back();
    uses.push_back(
        {time_ms + kStep,
         {last.usable_bytes + free * (1 << 20), last.total_bytes, last.log_bytes + logs * (1 << 20)}});
  }
  return filling_disk({1, "/data"}, uses.back().second, uses).has_value();
}

TEST(Disks, FillOnlyIfTheLogsKeepGrowingFast) {
  using Steps = std::vector<std::pair<std::int64_t, std::int64_t>>;
  EXPECT_TRUE(fills(Steps(6, {-100, 100})));
  EXPECT_FALSE(fills(Steps(6, {-10, 10})));
  EXPECT_FALSE(fills(Steps(6, {-100, 0})));
  EXPECT_FALSE(fills({{0, 0}, {0, 0}, {0, 0}, {0, 0}, {-3000, 3000}, {0, 0}}));
}

TEST(Disks, AreAlmostFullBelowFivePercentAndOneGiB) {
  EXPECT_TRUE(filling_disk({1, "/data"}, {kGiB / 2, 100 * kGiB, 0}, {}).value().is_error);
  EXPECT_FALSE(filling_disk({1, "/data"}, {2 * kGiB, 100 * kGiB, 0}, {}));
  EXPECT_FALSE(filling_disk({1, "/data"}, {kGiB / 2, kGiB, 0}, {}));
}

TEST(Replicas, TheWorstProblemOfATopicIsReported) {
  const auto summary = [](Partition partition, std::int32_t least, bool internal = false) {
    const auto finding = missing_replicas({"t", {}, internal, {std::move(partition)}}, least, {1, 2});
    return finding ? finding->summary : "";
  };
  EXPECT_THAT(summary({0, -1, {1, 2}, {1}}, 2), HasSubstr("without a leader"));
  EXPECT_THAT(summary({0, 1, {1, 2}, {1}}, 2), HasSubstr("refuses"));
  EXPECT_THAT(summary({0, 1, {1}, {1}}, 2), HasSubstr("fewer replicas"));
  EXPECT_THAT(summary({0, 1, {1, 2}, {1}}, 1), HasSubstr("not in sync"));
  EXPECT_EQ(summary({.leader = 1, .replicas = {1, 2}, .isr = {1}, .adding_replicas = {2}}, 1), "")
      << "it is being moved";
  EXPECT_EQ(summary({0, 1, {1}, {1}}, 2, true), "");
}

TEST(Replicas, ADifferenceNamesBothBrokers) {
  const Finding finding = differing_replica({2, 1, {"t", 3}, "they have different records"});
  EXPECT_EQ(finding.summary, "The replicas of t-3 on the brokers 2 and 1 have different records.");
  EXPECT_EQ(finding.topic, "t") << "only users who may describe it see the finding";
}

TEST(Replicas, DamageIsAFindingUntilItIsRepaired) {
  using enum cluster::DamagedReplica::State;
  const auto finding = [](auto state) {
    return damaged_replica({{"t", 3}, state, 5, 9, "0.log is missing"}, 2);
  };
  EXPECT_FALSE(finding(kRepaired));
  EXPECT_FALSE(finding(kCopying).value().is_error);
  EXPECT_TRUE(finding(kWaiting).value().is_error);
  EXPECT_THAT(finding(kWaiting).value().cure, HasSubstr("Start the brokers"));
  const Finding lost = finding(kLost).value();
  EXPECT_TRUE(lost.is_error);
  EXPECT_EQ(lost.summary, "The replica of t-3 on broker 2 has lost records.");
  EXPECT_THAT(lost.evidence, HasSubstr("0.log is missing. This affects the offsets from 5 to 9."));
  EXPECT_EQ(lost.topic, "t") << "only users who may describe it see the finding";
}

TEST(Replicas, OfflineOnARunningBrokerMeansDamageOrAFailedDirectory) {
  const Finding finding = offline_replicas("t", std::vector{4, 7}, 2);
  EXPECT_THAT(finding.evidence, HasSubstr("partition 4 as offline. So its files are damaged, or"));
  EXPECT_THAT(finding.evidence, HasSubstr("2 partitions"));
  EXPECT_EQ(finding.topic, "t");
  EXPECT_EQ(finding.broker_id, 2);
}

// Broker 3 is missing from three topics, of which the last has no other replica.
Findings without_broker_3(const std::set<std::int32_t>& running) {
  Findings findings;
  for (const Topic& topic :
       {Topic{"a", {}, false, {{0, 1, {1, 3}, {1}}}}, Topic{"b", {}, false, {{0, 1, {1, 3}, {1}}}},
        Topic{"c", {}, false, {{0, -1, {3}, {3}}}}})
    add(findings, missing_replicas(topic, 1, running));
  add(findings, ailing_brokers(findings));
  return findings;
}

TEST(Brokers, ADeadOneIsOneFindingWithItsTopicsBelowIt) {
  Findings findings = without_broker_3({1, 2});
  add(findings, missing_replicas({"thin", {}, false, {{0, 1, {1}, {1}}}}, 2, {1, 2}));
  findings.push_back(dead_broker(3, std::nullopt, {}));
  const auto found = diagnose(findings);
  ASSERT_EQ(found.size(), 2u);
  EXPECT_EQ(found[0].finding.summary, "Broker 3 is down.");
  EXPECT_TRUE(found[0].finding.is_error);
  ASSERT_EQ(found[0].consequences.size(), 3u);
  EXPECT_EQ(found[0].consequences[0].topic, "c") << "errors come first";
  EXPECT_EQ(found[1].finding.topic, "thin");
}

TEST(Brokers, OneThatRunsAndLagsIsOneFinding) {
  const auto found = diagnose(without_broker_3({1, 2, 3}));
  ASSERT_EQ(found.size(), 1u);
  EXPECT_EQ(found[0].finding.check, "lagging-broker");
  EXPECT_EQ(found[0].consequences.size(), 3u);
}

TEST(Brokers, AFailedDirectoryExplainsOfflineAndMissingReplicas) {
  Findings offline{offline_replicas("a", std::vector{0}, 3), offline_replicas("c", std::vector{0}, 3)};
  add(offline, ailing_brokers(offline));
  add(offline, without_broker_3({1, 2, 3}));
  const auto found = diagnose(offline);
  ASSERT_EQ(found.size(), 1u);
  EXPECT_EQ(found[0].finding.check, "offline-directory");
}

TEST(Controllers, AreDownAfterTenSecondsWithoutAFetch) {
  protocol::DescribeQuorumResponse::PartitionData quorum;
  quorum.leader_id = 101;
  for (const auto& [id, fetched_ms] :
       {std::pair(101, kNow), {102, kNow - 2000}, {103, kNow - 11'000}, {3, -1}}) {
    quorum.current_voters.emplace_back().replica_id = id;
    quorum.current_voters.back().last_fetch_timestamp = fetched_ms;
  }
  const Findings findings = dead_controllers(quorum, {3});
  ASSERT_EQ(findings.size(), 1u);
  EXPECT_EQ(findings[0].summary, "Controller 103 is down.");
}

TEST(Transactions, BlockAfterThePatienceOrMuchLaterIfTheProducerStillWrites) {
  const auto blocks = [](std::int64_t age_s, std::int64_t silence_s, std::optional<std::string> id = "id") {
    const OpenTransaction open{
        .id = id, .since_ms = kNow - age_s * 1000, .written_ms = kNow - silence_s * 1000};
    return blocking_transaction(open, kNow, 120'000).has_value();
  };
  EXPECT_FALSE(blocks(50, 50));
  EXPECT_TRUE(blocks(120, 120));
  EXPECT_FALSE(blocks(300, 1));
  EXPECT_TRUE(blocks(600, 1));
  EXPECT_TRUE(blocks(30, 30, std::nullopt)) << "it hangs";
}

TEST(Diagnoses, FindingsThatExplainEachOtherGoBelowTheFirst) {
  const auto finding = [](std::string summary, std::string_view cause, bool needs_cause = false) {
    return Finding{.check = "x",
                   .summary = summary,
                   .evidence = "",
                   .cure = "",
                   .causes = {{cause}},
                   .needs_cause = needs_cause};
  };
  const auto found = diagnose({finding("1", "x"), finding("2", "x"), finding("3", "x")});
  ASSERT_EQ(found.size(), 1u);
  EXPECT_EQ(found[0].finding.summary, "1");
  EXPECT_EQ(found[0].consequences.size(), 2u);
  EXPECT_TRUE(diagnose({finding("harmless", "absent", true)}).empty());
}

TEST(Reports, HaveNoControlCharacters) {
  const std::string id = R"(a\u001b\u007f\u009b\u061c\u200f\u2028\u202e\u2066\ufeff)";
  const report::Get get = [&id](const std::string& target) {
    if (target == "/v3/clusters") return report::Reply{200, R"({"data":[{"metadata":{"self":"/c"}}]})"};
    return report::Reply{200,
                         concat(R"({"cluster_id":")", id,
                                R"(ü€😀","data":[],"unchecked":[],"omitted_count":0,"observed_seconds":1})")};
  };
  const auto report = report::make_report(get, "/findings", report::add_findings).value();
  EXPECT_THAT(report.text, HasSubstr("Cluster a?????????ü€😀: no findings"));
  EXPECT_THAT(report.json, HasSubstr(id + "ü€😀"));
}

TEST(Reports, AnotherServerGivesAnError) {
  for (const char* body : {"<html>", "[]", R"({"data":[7]})"}) {
    const report::Get get = [body](const std::string&) { return report::Reply{200, body}; };
    EXPECT_FALSE(report::make_report(get, "/findings", report::add_findings)) << body;
  }
}

TEST(FailingStore, IsOneFindingForEachBrokerAndKindOfWork) {
  using enum cluster::StoreProblem::Work;
  const std::vector<cluster::StoreProblem> problems{{1, {"t", 0}, kCopy, 300, "status 403"},
                                                    {1, {"t", 1}, kCopy, 400, "status 403"},
                                                    {2, {"t", 2}, kDelete, 0, "status 503"}};
  const auto findings = failing_store(problems);
  ASSERT_EQ(findings.size(), 2u);
  EXPECT_THAT(findings[0].summary, HasSubstr("its disk grows"));
  EXPECT_EQ(findings[0].evidence,
            "This affects 2 partitions, with 700 bytes waiting. The last failure for t-0 was: status 403");
  EXPECT_TRUE(findings[0].is_error);
  EXPECT_FALSE(findings[1].is_error);
}

}  // namespace
}  // namespace barnabas::services::doctor
