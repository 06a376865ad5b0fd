// Static members (KIP-345) keep their place in the group when their process restarts.
#include <gtest/gtest.h>

#include "coordinators/groups/tests/shard_harness.h"

namespace barnabas::groups {
namespace {

// A stable group of one static member, the leader, and one dynamic member.
class StaticMemberTest : public testing::Test {
 protected:
  void SetUp() override {
    const auto static_join = harness_.join({.instance_id = "i"});
    const auto dynamic_join = harness_.join({});
    harness_.advance(6'000);
    static_ = *static_join;
    dynamic_ = *dynamic_join;
    ASSERT_EQ(static_.leader, static_.member_id);
    const auto dynamic_sync = harness_.sync(dynamic_);
    harness_.sync(static_, {static_.member_id, dynamic_.member_id});
    ASSERT_TRUE(dynamic_sync.done());
    ASSERT_EQ(harness_.state(), "Stable");
  }

  ShardHarness harness_;
  JoinReply static_;
  JoinReply dynamic_;
};

TEST_F(StaticMemberTest, RestartedProcessKeepsItsAssignmentWithoutARebalance) {
  const auto again = harness_.join({.instance_id = "i", .can_skip_assignment = true});
  ASSERT_TRUE(again.done());
  EXPECT_EQ(again->error, ErrorCode::kNone);
  EXPECT_NE(again->member_id, static_.member_id);
  EXPECT_EQ(again->generation_id, 1);
  EXPECT_EQ(again->leader, again->member_id);
  EXPECT_TRUE(again->skip_assignment);
  EXPECT_EQ(again->members.size(), 2u);
  EXPECT_EQ(harness_.state(), "Stable");
  const auto synced = harness_.sync(*again);
  EXPECT_EQ(synced->assignment, bytes_of("for " + static_.member_id));
}

TEST_F(StaticMemberTest, LeaderOfAnOldVersionDoesNotAssignAgain) {
  const auto again = harness_.join({.instance_id = "i"});
  EXPECT_EQ(again->leader, static_.member_id);
  EXPECT_FALSE(again->skip_assignment);
  EXPECT_TRUE(again->members.empty());
}

TEST_F(StaticMemberTest, FormerProcessIsFenced) {
  const auto again = harness_.join({.instance_id = "i"});
  ASSERT_TRUE(again.done());
  EXPECT_EQ(harness_.heartbeat(static_.member_id, 1, "g", "i"), ErrorCode::kFencedInstanceId);
  EXPECT_EQ(harness_.heartbeat(static_.member_id, 1), ErrorCode::kUnknownMemberId);
  EXPECT_EQ(harness_.heartbeat(again->member_id, 1, "g", "i"), ErrorCode::kNone);
  EXPECT_EQ(harness_.join({.member_id = static_.member_id, .instance_id = "i"})->error,
            ErrorCode::kFencedInstanceId);
  CommitCommand commit;
  commit.group_id = "g";
  commit.generation_id = 1;
  commit.member_id = static_.member_id;
  commit.instance_id = "i";
  EXPECT_EQ(harness_.commit(commit)->error, ErrorCode::kFencedInstanceId);
  SyncCommand sync{.group_id = "g",
                   .generation_id = 1,
                   .member_id = static_.member_id,
                   .instance_id = "i",
                   .protocol_type = {},
                   .protocol_name = {},
                   .assignments = {}};
  EXPECT_EQ(harness_.sync(std::move(sync))->error, ErrorCode::kFencedInstanceId);
  EXPECT_EQ(harness_.leave({{static_.member_id, "i", ""}})->members.at(0).error,
            ErrorCode::kFencedInstanceId);
}

TEST_F(StaticMemberTest, NewIdIsInTheLog) {
  const auto again = harness_.join({.instance_id = "i"});
  const auto reloaded = harness_.reloaded();
  const auto description = reloaded->queries().describe("g");
  EXPECT_EQ(description.state, "Stable");
  ASSERT_EQ(description.members.size(), 2u);
  for (const auto& member : description.members) {
    if (member.instance_id) {
      EXPECT_EQ(member.member_id, again->member_id);
    }
  }
}

TEST_F(StaticMemberTest, ReplacementIsRevertedIfItCannotBeStored) {
  harness_.append_error = ErrorCode::kMessageTooLarge;
  const auto again = harness_.join({.instance_id = "i"});
  ASSERT_TRUE(again.done());
  EXPECT_EQ(again->error, ErrorCode::kUnknownServerError);
  EXPECT_EQ(again->member_id, "");
  EXPECT_EQ(again->leader, static_.member_id);
  EXPECT_EQ(harness_.heartbeat(static_.member_id, 1, "g", "i"), ErrorCode::kNone);
}

TEST_F(StaticMemberTest, ChangedProtocolMakesTheGroupRebalance) {
  const auto again = harness_.join({.instance_id = "i", .protocols = {"sticky", "range"}});
  EXPECT_TRUE(again.done());  // the group still uses "range"
  harness_.leave({{dynamic_.member_id, std::nullopt, ""}});
  EXPECT_EQ(harness_.state(), "PreparingRebalance");
}

TEST_F(StaticMemberTest, JoinDuringCompletingRebalanceRebalancesAnew) {
  harness_.join({.member_id = dynamic_.member_id, .topics = {"u"}});
  const auto leader = harness_.join({.member_id = static_.member_id, .instance_id = "i"});
  ASSERT_EQ(harness_.state(), "CompletingRebalance");
  const auto waiting = harness_.sync({.group_id = "g",
                                      .generation_id = 2,
                                      .member_id = dynamic_.member_id,
                                      .instance_id = {},
                                      .protocol_type = {},
                                      .protocol_name = {},
                                      .assignments = {}});
  harness_.join({.instance_id = "i"});
  EXPECT_EQ(harness_.state(), "PreparingRebalance");
  EXPECT_EQ(waiting->error, ErrorCode::kRebalanceInProgress);
}

TEST_F(StaticMemberTest, ParkedJoinOfTheFormerProcessIsFenced) {
  harness_.join({});
  const auto former = harness_.join({.member_id = static_.member_id, .instance_id = "i"});
  EXPECT_FALSE(former.done());
  const auto again = harness_.join({.instance_id = "i"});
  ASSERT_TRUE(former.done());
  EXPECT_EQ(former->error, ErrorCode::kFencedInstanceId);
  EXPECT_EQ(former->member_id, static_.member_id);
  EXPECT_FALSE(again.done());
}

TEST_F(StaticMemberTest, StaticMembersOutliveARebalanceTheyMiss) {
  harness_.join({.member_id = dynamic_.member_id, .topics = {"u"}});
  for (int i = 0; i < 12; ++i) {
    harness_.advance(5'000);
    harness_.heartbeat(static_.member_id, 1, "g", "i");
  }
  // After the rebalance timeout, the dynamic member leads a generation that still contains the static one.
  EXPECT_EQ(harness_.state(), "CompletingRebalance");
  EXPECT_EQ(harness_.shard().queries().describe("g").members.size(), 2u);
}

TEST_F(StaticMemberTest, GroupOfMissingStaticMembersWaitsForTheirSessions) {
  harness_.leave({{dynamic_.member_id, std::nullopt, ""}});
  ASSERT_EQ(harness_.state(), "PreparingRebalance");
  harness_.advance(10'000);
  EXPECT_EQ(harness_.state(), "Empty");
}

TEST_F(StaticMemberTest, AdministratorRemovesAnInstanceByName) {
  const auto left = harness_.leave({{"", "i", "by hand"}, {"", "other", ""}, {"", std::nullopt, ""}});
  ASSERT_EQ(left->members.size(), 3u);
  EXPECT_EQ(left->members[0].error, ErrorCode::kNone);
  EXPECT_EQ(left->members[0].member_id, "");
  EXPECT_EQ(left->members[0].instance_id, "i");
  EXPECT_EQ(left->members[1].error, ErrorCode::kUnknownMemberId);
  EXPECT_EQ(left->members[2].error, ErrorCode::kUnknownMemberId);
  EXPECT_EQ(harness_.state(), "PreparingRebalance");
}

TEST_F(StaticMemberTest, RestartBringsStaticMembersBack) {
  harness_.restart();
  EXPECT_EQ(harness_.state(), "Stable");
  EXPECT_EQ(harness_.heartbeat(static_.member_id, 1, "g", "i"), ErrorCode::kNone);
  const auto again = harness_.join({.instance_id = "i", .can_skip_assignment = true});
  EXPECT_TRUE(again->skip_assignment);
}

}  // namespace
}  // namespace barnabas::groups
