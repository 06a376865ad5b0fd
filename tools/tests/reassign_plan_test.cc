#include "tools/commands/reassign_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace barnabas::tools {
namespace {

using ::testing::HasSubstr;

std::string file_error(const std::string& text) {
  try {
    parse_reassignment(text).check();
    return "";
  } catch (const Failure& failure) {
    return failure.message();
  }
}

std::string partition_entry(const std::string& replicas, const std::string& more = "") {
  return R"({"topic":"a","partition":0,"replicas":)" + replicas + more + "}";
}

std::string file_with(const std::string& partitions) {
  return R"({"version":1,"partitions":[)" + partitions + "]}";
}

TEST(ReassignmentFile, KeepsChosenLogDirectories) {
  const ReassignmentFile file =
      parse_reassignment(file_with(partition_entry("[1,2]", R"(,"log_dirs":["any","/b"])")));
  EXPECT_EQ(file.assignment(), (Assignment{{{"a", 0}, {1, 2}}}));
  EXPECT_EQ(file.log_dirs, (std::map<Replica, std::string>{{{2, {"a", 0}}, "/b"}}));
  file.check();
}

TEST(ReassignmentFile, RefusesMistakes) {
  EXPECT_EQ(file_error("{"), "The input string is not a valid JSON");
  EXPECT_EQ(file_error(R"({"version":2})"), "Not supported version field value 2");
  EXPECT_EQ(file_error("{}"), "Partition reassignment list cannot be empty");
  EXPECT_EQ(file_error(file_with(partition_entry("[]"))), "Partition replica list cannot be empty");
  EXPECT_EQ(file_error(file_with(partition_entry("[1]") + "," + partition_entry("[2]"))),
            "The plan repeats these partitions: a-0");
  EXPECT_EQ(file_error(file_with(partition_entry("[1,1]"))),
            "Partition replica lists may not contain duplicate entries: a-0 contains multiple entries for 1");
  EXPECT_EQ(file_error(file_with(partition_entry("[1]", R"(,"log_dirs":[])"))),
            "Size of replicas list [1] is different from size of log dirs list [] for partition a-0");
  EXPECT_THAT(file_error(file_with(R"({"topic":"a"})")), HasSubstr("Expected the field 'partition'"));
}

TEST(ReassignmentFile, IsWrittenAsItIsRead) {
  const Assignment assignment{{{"a", 0}, {1, 2}}, {{"a", 1}, {2}}};
  EXPECT_EQ(reassignment_json({{{"a", 0}, {1}}}),
            R"({"version":1,"partitions":[{"topic":"a","partition":0,"replicas":[1],"log_dirs":["any"]}]})");
  EXPECT_EQ(parse_reassignment(reassignment_json(assignment)).assignment(), assignment);
}

class ProposedAssignment : public ::testing::Test {
 protected:
  static std::vector<client::Node> brokers(std::int32_t count, std::int32_t racks) {
    std::vector<client::Node> nodes;
    for (std::int32_t id = 1; id <= count; ++id) {
      nodes.push_back({id, {}, {}});
      if (racks > 0) nodes.back().rack = "rack" + std::to_string(id % racks);
    }
    return nodes;
  }
  static Assignment topic(std::int32_t partitions, const Brokers& replicas) {
    Assignment assignment;
    for (std::int32_t i = 0; i < partitions; ++i) assignment[{"a", i}] = replicas;
    return assignment;
  }

  std::unique_ptr<Random> random_ = seeded_random(7);
};

TEST_F(ProposedAssignment, GivesAllBrokersAsManyLeadersAndReplicas) {
  std::map<std::int32_t, int> leaders, replicas;
  for (const auto& [partition, chosen] : propose_assignment(topic(12, {1, 2, 3}), brokers(4, 0), *random_)) {
    ++leaders[chosen.front()];
    EXPECT_EQ(std::set(chosen.begin(), chosen.end()).size(), 3u);
    for (const std::int32_t broker : chosen) ++replicas[broker];
  }
  EXPECT_EQ(leaders, (std::map<std::int32_t, int>{{1, 3}, {2, 3}, {3, 3}, {4, 3}}));
  EXPECT_EQ(replicas, (std::map<std::int32_t, int>{{1, 9}, {2, 9}, {3, 9}, {4, 9}}));
}

TEST_F(ProposedAssignment, UsesAllRacks) {
  for (const auto& [partition, chosen] : propose_assignment(topic(20, {1, 2, 3}), brokers(7, 3), *random_)) {
    std::set<std::int32_t> racks;
    for (const std::int32_t broker : chosen) racks.insert(broker % 3);
    EXPECT_EQ(racks.size(), 3u) << partition.to_string();
  }
}

TEST_F(ProposedAssignment, KeepsABalancedAssignment) {
  const Assignment balanced = propose_assignment(topic(86, {1, 2, 3}), brokers(4, 0), *random_);
  EXPECT_EQ(propose_assignment(balanced, brokers(4, 0), *random_), balanced);
}

TEST_F(ProposedAssignment, SeparatesLargePartitions) {
  const Assignment current{{{"a", 0}, {1}}, {{"a", 1}, {1}}, {{"a", 2}, {2}}, {{"a", 3}, {2}}};
  std::map<Replica, ReplicaLogDirs> stored;
  for (const std::int32_t index : {0, 1}) stored[{1, {"a", index}}].bytes = 1 << 30;
  const Assignment proposed = propose_assignment(current, brokers(2, 0), *random_, stored);
  EXPECT_NE(proposed.at({"a", 0}), proposed.at({"a", 1}));
}

TEST_F(ProposedAssignment, NeedsABrokerForEachReplica) {
  EXPECT_EQ(propose_assignment(topic(1, {1}), brokers(1, 0), *random_), topic(1, {1}));
  EXPECT_THROW(propose_assignment(topic(1, {1, 2}), brokers(1, 0), *random_), Failure);
}

TEST(ThrottledReplicas, AreThoseThatAreCopiedFromAndTo) {
  const std::map<TopicPartition, client::Reassignment> ongoing{{{"a", 1}, {{1, 2, 3}, {3}, {1}}}};
  const Assignment proposed{{{"a", 0}, {2, 3}}, {{"a", 1}, {2, 4}}};
  const Assignment current{{{"a", 0}, {1, 2}}, {{"a", 1}, {1, 2, 3}}};
  const auto replicas = throttled_replicas(moves_of(ongoing, proposed, current));
  EXPECT_EQ(replicas.at("a").leaders, "0:1,0:2,1:1,1:2");
  EXPECT_EQ(replicas.at("a").followers, "0:3,1:4");
}

}  // namespace
}  // namespace barnabas::tools
