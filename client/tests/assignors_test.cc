#include "client/consumer/assignors.h"

#include <gtest/gtest.h>

#include <random>

namespace barnabas::client {
namespace {

TEST(Assignors, RangeGivesFirstMembersThePartitionsThatAreLeft) {
  EXPECT_EQ(assign_by_range({{"a", {{"t", "u"}}}, {"b", {{"t"}}}, {"c", {}}}, {{"t", 3}, {"u", 1}}),
            (Assignments{{"a", {{"t", 0}, {"t", 1}, {"u", 0}}}, {"b", {{"t", 2}}}, {"c", {}}}));
}

TEST(Assignors, RoundRobinContinuesAcrossTopics) {
  EXPECT_EQ(assign_round_robin({{"a", {{"t", "u"}}}, {"b", {{"t", "u"}}}, {"c", {}}}, {{"t", 3}, {"u", 1}}),
            (Assignments{{"a", {{"t", 0}, {"t", 2}}}, {"b", {{"t", 1}, {"u", 0}}}, {"c", {}}}));
}

TEST(Assignors, TheNewestClaimOnAPartitionWins) {
  const std::set<TopicPartition> first{TopicPartition{"t", 0}};
  Subscriptions members{{"a", {{"t"}, first, 3}}, {"b", {{"t"}, first, 4}}};
  EXPECT_EQ(assign_cooperatively(members, {{"t", 2}}), (Assignments{{"a", {{"t", 1}}}, {"b", {{"t", 0}}}}));
  members["a"].generation = 4;
  EXPECT_EQ(assign_cooperatively(members, {{"t", 1}}), (Assignments{{"a", {}}, {"b", {}}}));
}

// Rebalances until no cooperative member has lost a partition. Member "0" gives up all in each rebalance.
Assignments settle_group(Subscriptions& members, const PartitionCounts& topics) {
  for (int round = 0; round < 6; ++round) {
    const Assignments assigned = assign_cooperatively(members, topics);
    for (const auto& [member, partitions] : assigned)
      for (const TopicPartition& partition : partitions)
        for (const auto& [other, subscription] : members)
          EXPECT_TRUE(other == member ? subscription.topics.contains(partition.topic)
                                      : !subscription.owned.contains(partition));
    bool has_revoked = false;
    for (auto& [member, subscription] : members) {
      has_revoked |= !std::ranges::includes(assigned.at(member), subscription.owned);
      if (member != "0") subscription.owned = {assigned.at(member).begin(), assigned.at(member).end()};
    }
    if (!has_revoked) return assigned;
  }
  ADD_FAILURE() << "the group does not settle";
  return {};
}

TEST(Assignors, ACooperativeGroupSettlesWithoutTwoOwnersOfAPartition) {
  for (unsigned seed = 0; seed < 1000; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 dice(seed);
    const bool is_uniform = seed % 2 == 0;
    const PartitionCounts topics{{"t", 1 + dice() % 12}, {"u", 1 + dice() % 12}, {"v", 1 + dice() % 3}};
    Subscriptions members{{"all", {{"t", "u", "v"}}}};
    for (int change = 0; change < 8; ++change) {
      const std::string name = std::to_string(dice() % 5);
      if (members.erase(name) == 0)
        for (const auto& [topic, count] : topics)
          if (is_uniform || dice() % 2 == 0) members[name].topics.insert(topic);
      std::multiset<std::size_t> sizes;
      std::set<TopicPartition> all;
      for (const auto& [member, partitions] : settle_group(members, topics)) {
        sizes.insert(partitions.size());
        for (const TopicPartition& partition : partitions) ASSERT_TRUE(all.insert(partition).second);
      }
      ASSERT_EQ(std::ssize(all), topics.at("t") + topics.at("u") + topics.at("v"));
      ASSERT_TRUE(!is_uniform || *sizes.rbegin() - *sizes.begin() <= 1);
    }
  }
}

}  // namespace
}  // namespace barnabas::client
