#include "services/doctor/rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/text.h"
#include "services/doctor/report.h"

namespace barnabas::admin::doctor {
namespace {

using cluster::History;
using cluster::Sample;
using testing::HasSubstr;
using Kind = ClientEvent::Kind;

constexpr std::int64_t kNow = 1'700'000'000'000, kStep = 10'000, kGiB = 1 << 30;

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
  const std::vector<ClientEvent> events{{Kind::kCreatedTopic, kNow, "orders"},
                                        {Kind::kCreatedTopic, kNow, "ordres"},
                                        {Kind::kCreatedTopic, kNow, "ordres"},
                                        {Kind::kCreatedTopic, kNow, "oders"}};
  const Findings findings = misspelled_topics(events, std::vector<Topic>{{"orders"}, {"ordres"}});
  ASSERT_EQ(findings.size(), 1u);
  EXPECT_EQ(findings.front().topic, "ordres");
}

// `causes` has j for a join, l for a departure and c for a change.
bool keeps_rebalancing(std::string_view causes, std::size_t members, std::int64_t time_ms = kNow) {
  Group group{.group_id = "g", .state = "Stable"};
  group.members.assign(members, {.member_id = "m", .client_host = "/host"});
  std::vector<ClientEvent> events;
  for (const char cause : causes)
    events.push_back({cause == 'j'   ? Kind::kJoined
                      : cause == 'l' ? Kind::kLeft
                                     : Kind::kChanged,
                      time_ms, "g", "c", "host"});
  return rebalancing(group, events, kNow).has_value();
}

TEST(Rebalancing, StartsStopsAndRollingRestartsAreNoFindings) {
  EXPECT_FALSE(keeps_rebalancing("jjcjccjccc", 4));
  EXPECT_FALSE(keeps_rebalancing("jjjjjjllllll", 0));
  EXPECT_FALSE(keeps_rebalancing("ljljljljljlj", 6));
  EXPECT_FALSE(keeps_rebalancing("ljljljljljljllllll", 0));
}

TEST(Rebalancing, AMemberThatKeepsReturningOrAskingIsAFindingFor15Minutes) {
  EXPECT_TRUE(keeps_rebalancing("ljljljlj", 1));
  EXPECT_TRUE(keeps_rebalancing("cccccccccc", 1));
  EXPECT_FALSE(keeps_rebalancing("ljljljlj", 1, kNow - 900'001));
}

cluster::GroupState reader(std::int64_t offset, std::int64_t end, bool has_member = true) {
  cluster::GroupState group{{"g", "Stable"}, {{{"t", 0}, offset, end, end - offset}}};
  if (has_member) group.info.members.push_back({"m", {}, "c", "/host", {{"t", 0}}});
  return group;
}

std::size_t stuck_after(const std::vector<cluster::GroupState>& states) {
  History history;
  std::int64_t time_ms = kNow;
  for (const auto& state : states)
    history.add({.time_ms = time_ms += kStep, .groups = cluster::GroupStates{state}});
  return stuck_members(states.back(), history.trends(), 2 * kStep).size();
}

TEST(StuckConsumers, AreBehindWithoutACommitForTheWholePatience) {
  EXPECT_EQ(stuck_after({reader(3, 9), reader(3, 9), reader(3, 20)}), 1u);
  EXPECT_EQ(stuck_after({reader(3, 9), reader(4, 9), reader(4, 9)}), 0u);
  EXPECT_EQ(stuck_after({reader(3, 3), reader(3, 3), reader(3, 9)}), 0u) << "the records have just come";
  EXPECT_EQ(stuck_after({reader(3, 9, false), reader(3, 9, false), reader(3, 9)}), 0u) << "so has the member";
}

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
  cluster::GroupStates groups;
  for (std::int64_t lag = 1; lag <= 150; ++lag)
    groups.emplace_back(reader(0, lag)).info.group_id = concat(1000 + lag);
  for (std::int64_t step = 0; step < 400; ++step) history.add({.time_ms = kNow + step, .groups = groups});
  EXPECT_EQ(history.points({}, {}).size(), History::kPointsMax);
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
    const auto finding = missing_replicas({"t", {}, internal, {std::move(partition)}}, least);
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

TEST(Reports, AnotherServerGivesAnError) {
  for (const char* body : {"<html>", "[]", R"({"data":[7]})"}) {
    const Get get = [body](const std::string&) { return Reply{200, body}; };
    EXPECT_FALSE(make_report(get, "")) << body;
  }
}

}  // namespace
}  // namespace barnabas::admin::doctor
