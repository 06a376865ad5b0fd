// SyncGroup, Heartbeat, LeaveGroup and the deadlines of a rebalance.
#include <gtest/gtest.h>

#include "coordinators/groups/tests/shard_harness.h"

namespace barnabas::groups {
namespace {

SyncCommand sync_of(const JoinReply& joined) {
  SyncCommand command;
  command.group_id = "g";
  command.generation_id = joined.generation_id;
  command.member_id = joined.member_id;
  return command;
}

// All members rejoin. Only the leader, which is the first, sends SyncGroup for the new generation.
Answered<SyncReply> sync_as_leader_alone(ShardHarness& harness, const std::vector<JoinReply>& members) {
  for (const JoinReply& member : members) harness.join({.member_id = member.member_id});
  const std::string& leader = members[0].member_id;
  return harness.sync(JoinReply{.generation_id = 2, .member_id = leader}, {leader});
}

TEST(ClassicSyncTest, FollowersWaitForTheLeadersAssignment) {
  ShardHarness harness;
  const auto a = harness.join({});
  const auto b = harness.join({});
  harness.advance(6'000);
  const JoinReply leader = a->leader == a->member_id ? *a : *b;
  const JoinReply follower = a->leader == a->member_id ? *b : *a;
  const auto waiting = harness.sync(follower);
  EXPECT_FALSE(waiting.done());
  const auto led = harness.sync(leader, {leader.member_id, follower.member_id, "ghost"});
  ASSERT_TRUE(waiting.done() && led.done());
  EXPECT_EQ(waiting->assignment, bytes_of("for " + follower.member_id));
  EXPECT_EQ(waiting->protocol_type, "consumer");
  EXPECT_EQ(waiting->protocol_name, "range");
  EXPECT_EQ(harness.state(), "Stable");
  EXPECT_EQ(harness.sync(follower)->assignment, bytes_of("for " + follower.member_id));
  const auto record = std::get<GroupMetadataRecord>(harness.records().back());
  EXPECT_EQ(record.value->members.size(), 2u);
  EXPECT_EQ(record.value->generation, 1);
  EXPECT_EQ(record.value->protocol, "range");
  EXPECT_EQ(record.value->leader, leader.member_id);
}

TEST(ClassicSyncTest, MemberWithoutAssignmentGetsAnEmptyOne) {
  ShardHarness harness;
  const auto members = harness.stable_group(2);
  const auto again = harness.join({.member_id = members[0].member_id});
  harness.join({.member_id = members[1].member_id});
  const auto follower = harness.sync({.group_id = "g",
                                      .generation_id = 2,
                                      .member_id = members[1].member_id,
                                      .instance_id = {},
                                      .protocol_type = {},
                                      .protocol_name = {},
                                      .assignments = {}});
  harness.sync(*again, {members[0].member_id});
  EXPECT_EQ(follower->error, ErrorCode::kNone);
  EXPECT_TRUE(follower->assignment.empty());
}

TEST(ClassicSyncTest, AssignmentIsHandedOutOnlyWhenItIsCommitted) {
  ShardHarness harness;
  const auto joined = harness.join({});
  harness.advance(3'000);
  harness.hold_commits = true;
  const auto synced = harness.sync(*joined, {joined->member_id});
  EXPECT_FALSE(synced.done());
  EXPECT_EQ(harness.state(), "CompletingRebalance");
  harness.release_commits();
  EXPECT_TRUE(synced.done());
  EXPECT_EQ(harness.state(), "Stable");
}

TEST(ClassicSyncTest, JoinBeforeTheCommitStartsAnotherRebalance) {
  ShardHarness harness;
  const auto joined = harness.join({});
  harness.advance(3'000);
  harness.hold_commits = true;
  const auto synced = harness.sync(*joined, {joined->member_id});
  harness.join({});
  EXPECT_EQ(synced->error, ErrorCode::kRebalanceInProgress);
  harness.release_commits();
  EXPECT_EQ(harness.state(), "PreparingRebalance");
  EXPECT_EQ(synced.times(), 1);
}

TEST(ClassicSyncTest, LeaderIsAnsweredWhenAllOthersAre) {
  ShardHarness harness;
  const auto members = harness.stable_group(3);
  for (const JoinReply& member : members) harness.join({.member_id = member.member_id});
  const auto sync = [&](std::size_t index, const std::vector<std::string>& assigned = {}) {
    return harness.sync(JoinReply{.generation_id = 2, .member_id = members[index].member_id}, assigned);
  };
  const auto second = sync(1);
  const auto leader = sync(0, {members[0].member_id, members[2].member_id});
  EXPECT_TRUE(second.done());
  EXPECT_FALSE(leader.done());
  EXPECT_EQ(harness.state(), "Stable");
  const auto third = sync(2);
  EXPECT_EQ(third->assignment, bytes_of("for " + members[2].member_id));
  ASSERT_TRUE(leader.done());
  EXPECT_EQ(leader->assignment, bytes_of("for " + members[0].member_id));
  EXPECT_EQ(leader.times(), 1);
}

TEST(ClassicSyncTest, MissingSyncDelaysTheLeaderByATenthOfASecond) {
  ShardHarness harness;
  const auto members = harness.stable_group(2);
  const auto leader = sync_as_leader_alone(harness, members);
  harness.advance(99);
  EXPECT_FALSE(leader.done());
  harness.advance(1);
  ASSERT_TRUE(leader.done());
  EXPECT_EQ(leader->error, ErrorCode::kNone);
}

TEST(ClassicSyncTest, LeaderHasItsAssignmentWhenTheNextRebalanceStarts) {
  ShardHarness harness;
  const auto members = harness.stable_group(2);
  const auto leader = sync_as_leader_alone(harness, members);
  harness.join({});
  EXPECT_EQ(harness.state(), "PreparingRebalance");
  ASSERT_TRUE(leader.done());
  EXPECT_EQ(leader->assignment, bytes_of("for " + members[0].member_id));
}

TEST(ClassicSyncTest, AssignmentThatCannotBeStoredMakesTheGroupRebalance) {
  ShardHarness harness;
  const auto joined = harness.join({});
  harness.advance(3'000);
  harness.append_error = ErrorCode::kNotLeaderOrFollower;
  const auto synced = harness.sync(*joined, {joined->member_id});
  EXPECT_EQ(synced->error, ErrorCode::kNotCoordinator);
  EXPECT_EQ(harness.state(), "PreparingRebalance");
}

TEST(ClassicSyncTest, InvalidRequestsAreRefused) {
  ShardHarness harness;
  const auto members = harness.stable_group(1);
  const auto error_with = [&](auto change) {
    SyncCommand command = sync_of(members[0]);
    change(command);
    return harness.sync(std::move(command))->error;
  };
  EXPECT_EQ(error_with([](auto& c) { c.generation_id = 7; }), ErrorCode::kIllegalGeneration);
  EXPECT_EQ(error_with([](auto& c) { c.member_id = "ghost"; }), ErrorCode::kUnknownMemberId);
  EXPECT_EQ(error_with([](auto& c) { c.protocol_name = "sticky"; }), ErrorCode::kInconsistentGroupProtocol);
  EXPECT_EQ(error_with([](auto& c) { c.protocol_type = "connect"; }), ErrorCode::kInconsistentGroupProtocol);
  EXPECT_EQ(error_with([](auto& c) { c.group_id = "other"; }), ErrorCode::kUnknownMemberId);
  harness.join({});
  EXPECT_EQ(harness.sync(sync_of(members[0]))->error, ErrorCode::kRebalanceInProgress);
}

TEST(ClassicSyncTest, MembersThatDoNotSyncAreRemovedAfterTheRebalanceTimeOut) {
  ShardHarness harness;
  const auto a = harness.join({.session_timeout_ms = 30'000, .rebalance_timeout_ms = 20'000});
  const auto b = harness.join({.session_timeout_ms = 30'000, .rebalance_timeout_ms = 20'000});
  harness.advance(6'000);
  const JoinReply leader = a->leader == a->member_id ? *a : *b;
  harness.sync(leader, {leader.member_id});
  EXPECT_EQ(harness.state(), "Stable");
  harness.advance(20'000);
  EXPECT_EQ(harness.state(), "PreparingRebalance");
  EXPECT_EQ(harness.shard().queries().describe("g").members.size(), 1u);
}

TEST(ClassicRebalanceTest, GroupWaitsForStaticMembersWithoutRebalanceTimeout) {
  ShardHarness harness;
  const auto stays = harness.join({.instance_id = "i", .rebalance_timeout_ms = 0});
  const auto leaves = harness.join({});
  harness.advance(6'000);
  const std::vector<std::string> both = {stays->member_id, leaves->member_id};
  harness.sync(*stays, stays->leader == stays->member_id ? both : std::vector<std::string>{});
  harness.sync(*leaves, leaves->leader == leaves->member_id ? both : std::vector<std::string>{});
  ASSERT_EQ(harness.state(), "Stable");
  harness.leave({{.member_id = leaves->member_id, .instance_id = std::nullopt, .reason = ""}});
  for (int i = 0; i < 3; ++i) {
    Effects effects;
    harness.shard().run_due(harness.now(), effects);
    harness.carry_out(std::move(effects));
  }
  ASSERT_GT(*harness.shard().next_deadline_ms(), harness.now().mono_ms) << "falls due for ever";
  EXPECT_EQ(harness.state(), "PreparingRebalance");
  const auto again = harness.join({.member_id = stays->member_id, .instance_id = "i"});
  EXPECT_TRUE(again.done());
}

TEST(ClassicHeartbeatTest, InvalidRequestsAreRefused) {
  ShardHarness harness;
  const auto members = harness.stable_group(1);
  const std::string& id = members[0].member_id;
  EXPECT_EQ(harness.heartbeat(id, 1), ErrorCode::kNone);
  EXPECT_EQ(harness.heartbeat(id, 0), ErrorCode::kIllegalGeneration);
  EXPECT_EQ(harness.heartbeat("ghost", 1), ErrorCode::kUnknownMemberId);
  EXPECT_EQ(harness.heartbeat(id, 1, "other"), ErrorCode::kUnknownMemberId);
  EXPECT_EQ(harness.heartbeat(id, 1, "g", "instance"), ErrorCode::kUnknownMemberId);
}

TEST(ClassicHeartbeatTest, HeartbeatsKeepTheSessionAlive) {
  ShardHarness harness;
  const auto members = harness.stable_group(2, {.session_timeout_ms = 6'000});
  for (int i = 0; i < 3; ++i) {
    harness.advance(5'000);
    const ErrorCode heard = harness.heartbeat(members[0].member_id, 1);
    EXPECT_EQ(heard, i == 0 ? ErrorCode::kNone : ErrorCode::kRebalanceInProgress);
  }
  EXPECT_EQ(harness.state(), "PreparingRebalance");
  EXPECT_EQ(harness.heartbeat(members[1].member_id, 1), ErrorCode::kUnknownMemberId);
}

TEST(ClassicHeartbeatTest, GroupIsEmptyWhenItsLastSessionEnds) {
  ShardHarness harness;
  harness.stable_group(1);
  harness.advance(10'000);
  EXPECT_EQ(harness.state(), "Empty");
  const auto record = std::get<GroupMetadataRecord>(harness.records().back());
  EXPECT_EQ(record.value->generation, 2);
  EXPECT_EQ(record.value->protocol, std::nullopt);
  EXPECT_EQ(record.value->leader, std::nullopt);
  EXPECT_EQ(record.value->protocol_type, "consumer");
  EXPECT_EQ(record.value->current_state_timestamp, harness.now().wall_ms);
}

TEST(ClassicHeartbeatTest, ParkedJoinProvesLife) {
  ShardHarness harness;
  const auto members = harness.stable_group(2, {.session_timeout_ms = 6'000, .rebalance_timeout_ms = 60'000});
  const auto again = harness.join(
      {.member_id = members[0].member_id, .session_timeout_ms = 6'000, .rebalance_timeout_ms = 60'000});
  for (int i = 0; i < 5; ++i) {
    harness.advance(5'000);
    EXPECT_EQ(harness.heartbeat(members[1].member_id, 1), ErrorCode::kRebalanceInProgress);
  }
  EXPECT_FALSE(again.done());
  harness.join({.member_id = members[1].member_id, .session_timeout_ms = 6'000});
  EXPECT_EQ(again->error, ErrorCode::kNone);
}

TEST(ClassicRebalanceTest, DynamicMembersThatDoNotRejoinInTimeAreRemoved) {
  ShardHarness harness;
  const auto members =
      harness.stable_group(2, {.session_timeout_ms = 30'000, .rebalance_timeout_ms = 20'000});
  const auto again = harness.join({.member_id = members[1].member_id,
                                   .session_timeout_ms = 30'000,
                                   .rebalance_timeout_ms = 20'000,
                                   .topics = {"u"}});
  harness.advance(19'999);
  EXPECT_FALSE(again.done());
  harness.advance(1);
  ASSERT_TRUE(again.done());
  EXPECT_EQ(again->leader, members[1].member_id);
  EXPECT_EQ(again->generation_id, 2);
  EXPECT_EQ(harness.heartbeat(members[0].member_id, 1), ErrorCode::kUnknownMemberId);
}

TEST(ClassicLeaveTest, LeavingMakesTheOthersRebalance) {
  ShardHarness harness;
  const auto members = harness.stable_group(2);
  const auto left = harness.leave({{members[0].member_id, std::nullopt, "done"}});
  EXPECT_EQ(left->members.at(0).error, ErrorCode::kNone);
  EXPECT_EQ(harness.heartbeat(members[1].member_id, 1), ErrorCode::kRebalanceInProgress);
  const auto again = harness.join({.member_id = members[1].member_id});
  EXPECT_EQ(again->leader, members[1].member_id);
}

TEST(ClassicLeaveTest, LastMemberLeavesAnEmptyGroupInTheLog) {
  ShardHarness harness;
  const auto members = harness.stable_group(2);
  harness.hold_commits = true;
  const auto left =
      harness.leave({{members[0].member_id, std::nullopt, ""}, {members[1].member_id, std::nullopt, ""}});
  EXPECT_FALSE(left.done());
  EXPECT_EQ(harness.state(), "Empty");
  harness.release_commits();
  EXPECT_EQ(left->error, ErrorCode::kNone);
  EXPECT_EQ(left->members.size(), 2u);
  EXPECT_EQ(harness.reloaded()->queries().describe("g").state, "Empty");
}

TEST(ClassicLeaveTest, LeaveFailsIfTheEmptyGroupCannotBeStored) {
  ShardHarness harness;
  const auto members = harness.stable_group(1);
  harness.append_error = ErrorCode::kNotEnoughReplicas;
  const auto left = harness.leave({{members[0].member_id, std::nullopt, ""}});
  EXPECT_EQ(left->error, ErrorCode::kCoordinatorNotAvailable);
}

TEST(ClassicLeaveTest, UnknownMembersGetTheirOwnErrors) {
  ShardHarness harness;
  harness.stable_group(1);
  const auto left = harness.leave({{"ghost", std::nullopt, ""}});
  EXPECT_EQ(left->error, ErrorCode::kNone);
  EXPECT_EQ(left->members.at(0).error, ErrorCode::kUnknownMemberId);
  EXPECT_EQ(harness.state(), "Stable");
  const auto elsewhere = harness.leave({{"ghost", std::nullopt, ""}}, "other");
  EXPECT_EQ(elsewhere->members.at(0).error, ErrorCode::kUnknownMemberId);
}

TEST(ClassicLeaveTest, PendingMemberMayLeave) {
  ShardHarness harness;
  const auto members = harness.stable_group(1);
  const auto pending = harness.join({.needs_known_member_id = true});
  const auto again = harness.join({.member_id = members[0].member_id});
  EXPECT_FALSE(again.done());
  EXPECT_EQ(harness.leave({{pending->member_id, std::nullopt, ""}})->members.at(0).error, ErrorCode::kNone);
  EXPECT_TRUE(again.done());
}

TEST(ClassicLeaveTest, ParkedRequestsOfALeavingMemberAreAnswered) {
  ShardHarness harness;
  const auto a = harness.join({});
  const auto b = harness.join({});
  harness.advance(6'000);
  const JoinReply follower = a->leader == a->member_id ? *b : *a;
  const auto synced = harness.sync(follower);
  harness.leave({{follower.member_id, std::nullopt, ""}});
  EXPECT_EQ(synced->error, ErrorCode::kUnknownMemberId);
  const auto joined = harness.join({});
  EXPECT_FALSE(joined.done());
  const auto everyone = harness.shard().queries().describe("g").members;
  for (const auto& member : everyone) harness.leave({{member.member_id, std::nullopt, ""}});
  EXPECT_EQ(joined->error, ErrorCode::kUnknownMemberId);
  EXPECT_EQ(harness.state(), "Empty");
}

TEST(ClassicLeaveTest, InitialDelayEndsEmptyWhenAllHaveLeft) {
  ShardHarness harness;
  const auto joined = harness.join({});
  const std::string id = harness.shard().queries().describe("g").members.at(0).member_id;
  harness.leave({{id, std::nullopt, ""}});
  EXPECT_EQ(joined->error, ErrorCode::kUnknownMemberId);
  EXPECT_EQ(harness.state(), "PreparingRebalance");
  harness.advance(3'000);
  EXPECT_EQ(harness.state(), "Empty");
}

TEST(ClassicRestartTest, StableGroupComesBackWithItsSessions) {
  ShardHarness harness;
  const auto members = harness.stable_group(2);
  harness.restart();
  EXPECT_EQ(harness.state(), "Stable");
  EXPECT_EQ(harness.heartbeat(members[0].member_id, 1), ErrorCode::kNone);
  EXPECT_EQ(harness.sync(members[1])->assignment, bytes_of("for " + members[1].member_id));
  harness.advance(9'999);
  EXPECT_EQ(harness.state(), "Stable");
  harness.advance(1);
  EXPECT_EQ(harness.state(), "Empty");
}

TEST(ClassicRestartTest, RebalanceThatWasUnderWayStartsFromTheLastGeneration) {
  ShardHarness harness;
  const auto members = harness.stable_group(2);
  const auto parked = harness.join({});
  harness.restart();
  EXPECT_EQ(parked->error, ErrorCode::kNotCoordinator);
  EXPECT_EQ(harness.state(), "Stable");
  EXPECT_EQ(harness.shard().queries().describe("g").members.size(), 2u);
}

TEST(ClassicUnloadTest, ParkedRequestsFailWithNotCoordinator) {
  ShardHarness harness;
  const auto a = harness.join({});
  harness.join({});
  harness.advance(6'000);
  const JoinReply follower = *a;
  const auto synced = harness.sync(follower);
  const auto parked = harness.join({.group_id = "h"});
  Effects effects;
  harness.shard().unload(effects);
  harness.carry_out(std::move(effects));
  EXPECT_EQ(parked->error, ErrorCode::kNotCoordinator);
  if (follower.leader != follower.member_id) {
    EXPECT_EQ(synced->error, ErrorCode::kNotCoordinator);
  }
}

}  // namespace
}  // namespace barnabas::groups
