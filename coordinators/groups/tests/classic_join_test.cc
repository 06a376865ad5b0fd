#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinators/groups/tests/shard_harness.h"

namespace barnabas::groups {
namespace {

using testing::EndsWith;
using testing::StartsWith;

TEST(ClassicJoinTest, FirstJoinOfVersionFourMustRejoinWithItsId) {
  ShardHarness harness;
  const auto first = harness.join({.needs_known_member_id = true, .client_id = "app"});
  ASSERT_TRUE(first.done());
  EXPECT_EQ(first->error, ErrorCode::kMemberIdRequired);
  EXPECT_THAT(first->member_id, StartsWith("app-"));
  EXPECT_EQ(first->member_id.size(), 4u + 36u);
  EXPECT_EQ(harness.state(), "Empty");

  const auto second = harness.join({.member_id = first->member_id, .needs_known_member_id = true});
  EXPECT_FALSE(second.done());
  harness.advance(3'000);
  ASSERT_TRUE(second.done());
  EXPECT_EQ(second->error, ErrorCode::kNone);
  EXPECT_EQ(second->member_id, first->member_id);
  EXPECT_EQ(second->leader, first->member_id);
  EXPECT_EQ(second->generation_id, 1);
  EXPECT_EQ(second->protocol_type, "consumer");
  EXPECT_EQ(second->protocol_name, "range");
  EXPECT_EQ(second->members.size(), 1u);
}

TEST(ClassicJoinTest, NewGroupIsStoredEmptyAtOnce) {
  ShardHarness harness;
  harness.join({.needs_known_member_id = true});
  ASSERT_EQ(harness.records().size(), 1u);
  const auto record = std::get<GroupMetadataRecord>(harness.records()[0]);
  EXPECT_EQ(record.key.group, "g");
  EXPECT_EQ(record.value->protocol_type, "");
  EXPECT_EQ(record.value->protocol, std::nullopt);
  EXPECT_EQ(record.value->leader, std::nullopt);
  EXPECT_EQ(record.value->generation, 0);
  EXPECT_EQ(record.value->current_state_timestamp, harness.now().wall_ms);
  EXPECT_TRUE(record.value->members.empty());
}

TEST(ClassicJoinTest, NewGroupIsRemovedIfItCannotBeStored) {
  ShardHarness harness;
  harness.append_error = ErrorCode::kNotEnoughReplicas;
  const auto joined = harness.join({});
  ASSERT_TRUE(joined.done());
  EXPECT_EQ(joined->error, ErrorCode::kCoordinatorNotAvailable);
  EXPECT_EQ(harness.state(), "Dead");
  EXPECT_EQ(harness.shard().queries().counts().groups, 0u);
  harness.advance(600'000 - 1);
}

TEST(ClassicJoinTest, StaticMemberOfVersionFourNeedsNoMemberId) {
  ShardHarness harness;
  const auto joined = harness.join({.instance_id = "one", .needs_known_member_id = true});
  EXPECT_FALSE(joined.done());
  harness.advance(3'000);
  EXPECT_EQ(joined->error, ErrorCode::kNone);
  EXPECT_THAT(joined->member_id, StartsWith("one-"));
  EXPECT_EQ(joined->members.at(0).instance_id, "one");
}

struct RefusedJoin {
  const char* name;
  Joiner joiner;
  ErrorCode error;
  const char* member_id;
};

class RefusedJoinTest : public testing::TestWithParam<RefusedJoin> {};

TEST_P(RefusedJoinTest, StableGroupAnswersAtOnce) {
  ShardHarness harness;
  harness.stable_group(1);
  ASSERT_EQ(harness.state(), "Stable");
  const auto refused = harness.join(GetParam().joiner);
  ASSERT_TRUE(refused.done());
  EXPECT_EQ(refused->error, GetParam().error);
  EXPECT_EQ(refused->member_id, GetParam().member_id);
  EXPECT_EQ(harness.state(), "Stable");
}

INSTANTIATE_TEST_SUITE_P(
    Table, RefusedJoinTest,
    testing::Values(
        RefusedJoin{"UnknownMember", {.member_id = "ghost"}, ErrorCode::kUnknownMemberId, "ghost"},
        RefusedJoin{"UnknownGroup",
                    {.group_id = "other", .member_id = "ghost"},
                    ErrorCode::kUnknownMemberId,
                    "ghost"},
        RefusedJoin{"UnknownInstance",
                    {.member_id = "ghost", .instance_id = "i"},
                    ErrorCode::kUnknownMemberId,
                    "ghost"},
        RefusedJoin{"OtherProtocols", {.protocols = {"sticky"}}, ErrorCode::kInconsistentGroupProtocol, ""},
        RefusedJoin{"OtherType", {.protocol_type = "connect"}, ErrorCode::kInconsistentGroupProtocol, ""},
        RefusedJoin{"NoProtocols", {.protocols = {}}, ErrorCode::kInconsistentGroupProtocol, ""},
        RefusedJoin{"KnownIdOtherType",
                    {.member_id = "ghost", .protocol_type = "connect"},
                    ErrorCode::kInconsistentGroupProtocol,
                    "ghost"}),
    [](const auto& row) { return row.param.name; });

TEST(ClassicJoinTest, EmptyGroupRefusesMembersWithoutProtocols) {
  ShardHarness harness;
  EXPECT_EQ(harness.join({.protocols = {}})->error, ErrorCode::kInconsistentGroupProtocol);
  EXPECT_EQ(harness.join({.protocol_type = ""})->error, ErrorCode::kInconsistentGroupProtocol);
}

TEST(ClassicJoinTest, JoinOfAShareGroupIsRefused) {
  ShardHarness harness;
  harness.replay_foreign(11, "g", true);
  const auto refused = harness.join({});
  EXPECT_EQ(refused->error, ErrorCode::kInconsistentGroupProtocol);
  EXPECT_EQ(harness.shard().queries().list({}).at(0).type, "share");
}

TEST(ClassicJoinTest, InitialDelayIsExtendedWhileMembersCome) {
  ShardHarness harness;
  const auto first = harness.join({});
  harness.advance(2'000);
  const auto second = harness.join({});
  harness.advance(2'000);  // the first delay has ended and a member was added
  EXPECT_FALSE(first.done());
  const auto third = harness.join({});
  harness.advance(3'000);
  EXPECT_FALSE(third.done());
  harness.advance(2'000);  // nobody came in the third
  ASSERT_TRUE(first.done() && second.done() && third.done());
  EXPECT_EQ(first->generation_id, 1);
  EXPECT_EQ(third->generation_id, 1);
  EXPECT_EQ(harness.shard().queries().describe("g").members.size(), 3u);
}

TEST(ClassicJoinTest, InitialDelayEndsWithTheRebalanceTimeOut) {
  ShardHarness harness;
  const auto first = harness.join({.rebalance_timeout_ms = 7'000});
  std::int64_t waited_ms = 0;
  while (!first.done() && waited_ms < 60'000) {
    harness.join({.rebalance_timeout_ms = 7'000});
    harness.advance(500);
    waited_ms += 500;
  }
  EXPECT_EQ(waited_ms, 3'000 + 3'000 + 1'000);
}

TEST(ClassicJoinTest, MembersOfLaterGenerationsDoNotWait) {
  ShardHarness harness;
  const auto members = harness.stable_group(2);
  const auto third = harness.join({});
  EXPECT_FALSE(third.done());
  EXPECT_EQ(harness.state(), "PreparingRebalance");
  EXPECT_EQ(harness.heartbeat(members[0].member_id, 1), ErrorCode::kRebalanceInProgress);
  const auto first = harness.join({.member_id = members[0].member_id});
  EXPECT_FALSE(first.done());
  const auto second = harness.join({.member_id = members[1].member_id});
  ASSERT_TRUE(first.done() && second.done() && third.done());
  EXPECT_EQ(first->generation_id, 2);
  EXPECT_EQ(first->members.size(), 3u);
  EXPECT_TRUE(second->members.empty());
}

TEST(ClassicJoinTest, UnchangedFollowerGetsTheCurrentGeneration) {
  ShardHarness harness;
  const auto members = harness.stable_group(2);
  const auto again = harness.join({.member_id = members[1].member_id});
  ASSERT_TRUE(again.done());
  EXPECT_EQ(again->generation_id, 1);
  EXPECT_TRUE(again->members.empty());
  EXPECT_EQ(harness.state(), "Stable");
}

TEST(ClassicJoinTest, LeaderThatJoinsAgainStartsARebalance) {
  ShardHarness harness;
  const auto members = harness.stable_group(2);
  const auto again = harness.join({.member_id = members[0].member_id});
  EXPECT_FALSE(again.done());
  EXPECT_EQ(harness.state(), "PreparingRebalance");
}

TEST(ClassicJoinTest, ChangedSubscriptionStartsARebalance) {
  ShardHarness harness;
  const auto members = harness.stable_group(2);
  harness.join({.member_id = members[1].member_id, .topics = {"t", "u"}});
  EXPECT_EQ(harness.state(), "PreparingRebalance");
}

TEST(ClassicJoinTest, RepeatedJoinInCompletingRebalanceGetsTheSameAnswer) {
  ShardHarness harness;
  const auto joined = harness.join({});
  harness.advance(3'000);
  const auto again = harness.join({.member_id = joined->member_id});
  ASSERT_TRUE(again.done());
  EXPECT_EQ(again->generation_id, 1);
  EXPECT_EQ(again->members.size(), 1u);
  EXPECT_EQ(harness.state(), "CompletingRebalance");
}

TEST(ClassicJoinTest, SecondJoinOfAMemberAnswersTheFirst) {
  ShardHarness harness;
  const auto members = harness.stable_group(2);
  const auto first = harness.join({.member_id = members[0].member_id});
  const auto second = harness.join({.member_id = members[0].member_id});
  ASSERT_TRUE(first.done());
  EXPECT_EQ(first->error, ErrorCode::kRebalanceInProgress);
  EXPECT_FALSE(second.done());
  harness.join({.member_id = members[1].member_id});
  EXPECT_EQ(second->generation_id, 2);
  EXPECT_EQ(first.times(), 1);
}

TEST(ClassicJoinTest, GroupSizeIsLimited) {
  ShardHarness harness({.max_group_size = 2});
  const auto one = harness.join({});
  const auto two = harness.join({});
  const auto three = harness.join({});
  ASSERT_TRUE(three.done());
  EXPECT_EQ(three->error, ErrorCode::kGroupMaxSizeReached);
  EXPECT_EQ(three->member_id, "");
  harness.advance(6'000);
  EXPECT_EQ(one->generation_id, 1);
  EXPECT_EQ(harness.join({})->error, ErrorCode::kGroupMaxSizeReached);
  EXPECT_FALSE(harness.join({.member_id = one->leader, .topics = {"u"}}).done());
}

TEST(ClassicJoinTest, GroupAboveALoweredLimitRefusesTheLastMembers) {
  GroupSettings settings;
  ShardHarness big(settings);
  const auto members = big.stable_group(3);
  settings.max_group_size = 2;
  ShardHarness small(settings);
  small.log() = big.log();
  small.restart();
  EXPECT_EQ(small.state(), "PreparingRebalance");
  const auto one = small.join({.member_id = members[0].member_id});
  const auto two = small.join({.member_id = members[1].member_id});
  const auto three = small.join({.member_id = members[2].member_id});
  EXPECT_EQ(three->error, ErrorCode::kGroupMaxSizeReached);
  small.advance(60'000);
  EXPECT_EQ(one->generation_id, 2);
  EXPECT_EQ(two->generation_id, 2);
  EXPECT_EQ(small.shard().queries().describe("g").members.size(), 2u);
}

TEST(ClassicJoinTest, ProtocolWithTheMostFirstChoicesWins) {
  ShardHarness harness;
  harness.join({.protocols = {"a", "b", "c"}});
  harness.join({.protocols = {"b", "a"}});
  const auto last = harness.join({.protocols = {"c", "b", "a"}});
  harness.advance(6'000);
  // c is not spoken by all, so the third votes for b.
  EXPECT_EQ(last->protocol_name, "b");
}

TEST(ClassicJoinTest, VoteTiesFollowTheOrderOfJavasHashMap) {
  for (const bool range_first : {true, false}) {
    ShardHarness harness;
    harness.join({.protocols = {"range", "roundrobin"}});
    const auto second = harness.join({.protocols = {"roundrobin", "range"}});
    harness.join({.protocols = range_first ? std::vector<std::string>{"range", "roundrobin"}
                                           : std::vector<std::string>{"roundrobin", "range"}});
    harness.join({.protocols = range_first ? std::vector<std::string>{"roundrobin", "range"}
                                           : std::vector<std::string>{"range", "roundrobin"}});
    harness.advance(6'000);
    EXPECT_EQ(second->protocol_name, "range");
  }
}

TEST(ClassicJoinTest, PendingMemberExpires) {
  ShardHarness harness;
  const auto members = harness.stable_group(1);
  const auto pending = harness.join({.session_timeout_ms = 8'000, .needs_known_member_id = true});
  harness.join({.member_id = members[0].member_id});
  EXPECT_EQ(harness.state(), "PreparingRebalance");  // waits for the pending one
  harness.advance(8'000);
  EXPECT_EQ(harness.state(), "CompletingRebalance");
  EXPECT_EQ(harness.join({.member_id = pending->member_id})->error, ErrorCode::kUnknownMemberId);
}

TEST(ClassicJoinTest, PendingMemberCannotTurnStatic) {
  ShardHarness harness;
  const auto pending = harness.join({.needs_known_member_id = true});
  const auto refused = harness.join({.member_id = pending->member_id, .instance_id = "i"});
  EXPECT_EQ(refused->error, ErrorCode::kUnknownServerError);
}

TEST(ClassicJoinTest, NewMemberWhoseClientIsGoneIsRemovedAfterFiveMinutes) {
  ShardHarness harness;
  const auto members =
      harness.stable_group(1, {.session_timeout_ms = 1'800'000, .rebalance_timeout_ms = 1'000'000});
  const auto lost = harness.join({.rebalance_timeout_ms = 1'000'000});
  harness.advance(299'999);
  EXPECT_FALSE(lost.done());
  harness.advance(1);
  ASSERT_TRUE(lost.done());
  EXPECT_EQ(lost->error, ErrorCode::kUnknownMemberId);
}

}  // namespace
}  // namespace barnabas::groups
