#include <gtest/gtest.h>

#include "coordinators/groups/tests/shard_harness.h"

namespace barnabas::groups {
namespace {

const Uuid kTopicId = Uuid::reserved(150);
const Uuid kOtherId = Uuid::reserved(151);

CommitCommand commit_of(std::int64_t offset, std::optional<std::string> metadata = std::nullopt) {
  CommitCommand command;
  command.group_id = "g";
  command.topics.push_back({"t", Uuid::zero(), {{0, offset, 5, std::move(metadata)}}});
  return command;
}

TEST(OffsetCommitTest, CommitWithoutMembershipMakesASimpleGroup) {
  ShardHarness harness;
  EXPECT_EQ(harness.commit("t", 0, 42), ErrorCode::kNone);
  EXPECT_EQ(harness.fetch("t", 0), 42);
  EXPECT_EQ(harness.state(), "Empty");
  const auto listed = harness.shard().queries().list({});
  ASSERT_EQ(listed.size(), 1u);
  EXPECT_EQ(listed[0].protocol_type, "");
  EXPECT_EQ(listed[0].type, "classic");
  EXPECT_EQ(harness.records().size(), 1u);  // only the offset, no record of the group
}

TEST(OffsetCommitTest, AcceptsEmptyGroupId) {
  ShardHarness harness;
  EXPECT_EQ(harness.commit("t", 0, 42, -1, "", ""), ErrorCode::kNone);
  EXPECT_EQ(harness.fetch("t", 0, ""), 42);
}

TEST(OffsetCommitTest, UnknownGroupWithAGenerationIsRefused) {
  ShardHarness harness;
  CommitCommand command = commit_of(1);
  command.generation_id = 3;
  command.member_id = "m";
  EXPECT_EQ(harness.commit(command)->error, ErrorCode::kIllegalGeneration);
  command.expects_group_not_found = true;
  EXPECT_EQ(harness.commit(command)->error, ErrorCode::kGroupIdNotFound);
  EXPECT_TRUE(harness.shard().queries().list({}).empty());
}

TEST(OffsetCommitTest, MembersCommitInTheirGeneration) {
  ShardHarness harness;
  const auto members = harness.stable_group(1);
  const std::string& id = members[0].member_id;
  EXPECT_EQ(harness.commit("t", 0, 1, 1, id), ErrorCode::kNone);
  EXPECT_EQ(harness.commit("t", 0, 2, 0, id), ErrorCode::kIllegalGeneration);
  EXPECT_EQ(harness.commit("t", 0, 2, -1, id), ErrorCode::kIllegalGeneration);
  EXPECT_EQ(harness.commit("t", 0, 2, 1, "ghost"), ErrorCode::kUnknownMemberId);
  EXPECT_EQ(harness.commit("t", 0, 2), ErrorCode::kUnknownMemberId);
  EXPECT_EQ(harness.fetch("t", 0), 1);
  harness.join({});
  ASSERT_EQ(harness.state(), "PreparingRebalance");
  EXPECT_EQ(harness.commit("t", 0, 3, 1, id), ErrorCode::kNone);
  harness.join({.member_id = id});
  ASSERT_EQ(harness.state(), "CompletingRebalance");
  EXPECT_EQ(harness.commit("t", 0, 4, 2, id), ErrorCode::kRebalanceInProgress);
  EXPECT_EQ(harness.fetch("t", 0), 3);
}

TEST(OffsetCommitTest, CommitsKeepTheSessionAlive) {
  ShardHarness harness;
  const auto members = harness.stable_group(1, {.session_timeout_ms = 6'000});
  for (int i = 0; i < 5; ++i) {
    harness.advance(5'000);
    EXPECT_EQ(harness.commit("t", 0, i, 1, members[0].member_id), ErrorCode::kNone);
  }
  EXPECT_EQ(harness.state(), "Stable");
}

TEST(OffsetCommitTest, MetadataIsLimitedInUtf16Units) {
  ShardHarness harness({.offset_metadata_max_units = 4});
  EXPECT_EQ(harness.commit(commit_of(1, "abcd"))->topics[0].partitions[0].error, ErrorCode::kNone);
  EXPECT_EQ(harness.commit(commit_of(2, "\xC3\xA9\xC3\xA9\xC3\xA9\xC3\xA9"))->topics[0].partitions[0].error,
            ErrorCode::kNone);
  EXPECT_EQ(harness.commit(commit_of(3, "abcde"))->topics[0].partitions[0].error,
            ErrorCode::kOffsetMetadataTooLarge);
  EXPECT_EQ(harness.fetch("t", 0), 2);
}

TEST(OffsetCommitTest, AnswerWaitsForTheLog) {
  ShardHarness harness;
  harness.hold_commits = true;
  const auto answered = harness.commit(commit_of(1));
  EXPECT_FALSE(answered.done());
  harness.release_commits(ErrorCode::kRequestTimedOut);
  EXPECT_EQ(answered->error, ErrorCode::kCoordinatorNotAvailable);
}

TEST(OffsetCommitTest, RefusedAppendChangesNothing) {
  ShardHarness harness;
  harness.append_error = ErrorCode::kNotLeaderOrFollower;
  EXPECT_EQ(harness.commit(commit_of(1))->error, ErrorCode::kNotCoordinator);
  EXPECT_EQ(harness.fetch("t", 0), -1);
  EXPECT_TRUE(harness.shard().queries().list({}).empty());
}

TEST(OffsetFetchTest, ReturnsMinusOneWithoutACommit) {
  ShardHarness harness;
  harness.commit(commit_of(9, "note"));
  FetchOffsetsCommand command;
  command.group_id = "g";
  command.topics = std::vector<OffsetsTopic>{{"t", Uuid::zero(), {0, 1}}, {"u", Uuid::zero(), {0}}};
  const auto reply = harness.shard().offsets().fetch(command);
  ASSERT_EQ(reply.topics.size(), 2u);
  EXPECT_EQ(reply.topics[0].partitions[0].offset, 9);
  EXPECT_EQ(reply.topics[0].partitions[0].leader_epoch, 5);
  EXPECT_EQ(reply.topics[0].partitions[0].metadata, "note");
  EXPECT_EQ(reply.topics[0].partitions[1].offset, -1);
  EXPECT_EQ(reply.topics[0].partitions[1].leader_epoch, -1);
  EXPECT_EQ(reply.topics[1].partitions[0].offset, -1);
  command.group_id = "unknown";
  EXPECT_EQ(harness.shard().offsets().fetch(command).topics[0].partitions[0].offset, -1);
}

TEST(OffsetFetchTest, ReturnsAllTopicsOfAGroup) {
  ShardHarness harness;
  harness.commit("t", 0, 1);
  harness.commit("t", 3, 2);
  harness.commit("u", 1, 3);
  const auto reply = harness.shard().offsets().fetch({.group_id = "g", .topics = std::nullopt});
  ASSERT_EQ(reply.topics.size(), 2u);
  EXPECT_EQ(reply.topics[0].partitions.size(), 2u);
  EXPECT_EQ(reply.topics[1].partitions[0].offset, 3);
  EXPECT_TRUE(harness.shard().offsets().fetch({.group_id = "x", .topics = std::nullopt}).topics.empty());
}

TEST(OffsetFetchTest, OmitsOffsetsOfADeletedTopic) {
  ShardHarness harness;
  CommitCommand command = commit_of(7);
  command.topics[0].topic_id = kTopicId;
  harness.commit(command);
  const auto fetch = [&](const Uuid& id) {
    FetchOffsetsCommand fetch_command;
    fetch_command.group_id = "g";
    fetch_command.topics = std::vector<OffsetsTopic>{{"t", id, {0}}};
    return harness.shard().offsets().fetch(fetch_command).topics[0].partitions[0].offset;
  };
  EXPECT_EQ(fetch(kTopicId), 7);
  EXPECT_EQ(fetch(kOtherId), -1);
  EXPECT_EQ(fetch(Uuid::zero()), 7);
  harness.commit("t", 0, 8);  // without a topic id: matches every id
  EXPECT_EQ(fetch(kOtherId), 8);
}

TEST(OffsetDeleteTest, OffsetsOfAGroupAreDeleted) {
  ShardHarness harness;
  harness.commit("t", 0, 1);
  const auto reply = harness.delete_offsets("t", {0, 1});
  EXPECT_EQ(reply.error, ErrorCode::kNone);
  EXPECT_EQ(reply.topics[0].partitions.size(), 2u);
  EXPECT_EQ(harness.fetch("t", 0), -1);
  EXPECT_EQ(harness.records().size(), 2u);  // the commit and one tombstone, none for missing offsets
  EXPECT_EQ(harness.delete_offsets("t", {0}, "unknown").error, ErrorCode::kGroupIdNotFound);
}

TEST(OffsetDeleteTest, SubscribedTopicsAreKept) {
  ShardHarness harness;
  const auto members = harness.stable_group(1);
  harness.commit("t", 0, 1, 1, members[0].member_id);
  harness.commit("u", 0, 2, 1, members[0].member_id);
  EXPECT_EQ(harness.delete_offsets("t", {0}).topics[0].partitions[0].error,
            ErrorCode::kGroupSubscribedToTopic);
  EXPECT_EQ(harness.delete_offsets("u", {0}).topics[0].partitions[0].error, ErrorCode::kNone);
  EXPECT_EQ(harness.fetch("t", 0), 1);
  EXPECT_EQ(harness.fetch("u", 0), -1);
}

TEST(OffsetDeleteTest, OtherProtocolTypesMustBeEmpty) {
  ShardHarness harness;
  harness.stable_group(1, {.protocol_type = "connect"});
  EXPECT_EQ(harness.delete_offsets("t", {0}).error, ErrorCode::kNonEmptyGroup);
}

TEST(TopicDeletionTest, OffsetsOfTheTopicAreRemoved) {
  ShardHarness harness;
  harness.commit("t", 0, 1);
  harness.commit("u", 0, 2);
  CommitCommand of_former = commit_of(3);
  of_former.group_id = "h";
  of_former.topics[0].topic_id = kOtherId;
  harness.commit(of_former);
  Effects effects;
  harness.shard().topics_deleted({{"t", kTopicId}}, effects);
  harness.carry_out(std::move(effects));
  EXPECT_EQ(harness.fetch("t", 0), -1);
  EXPECT_EQ(harness.fetch("u", 0), 2);
  EXPECT_EQ(harness.fetch("t", 0, "h"), 3);
}

TEST(GroupDeletionTest, OnlyEmptyGroupsAreDeleted) {
  ShardHarness harness;
  const auto members = harness.stable_group(1);
  harness.commit("t", 0, 1, 1, members[0].member_id);
  EXPECT_EQ(harness.delete_group(), ErrorCode::kNonEmptyGroup);
  harness.leave({{members[0].member_id, std::nullopt, ""}});
  EXPECT_EQ(harness.delete_group(), ErrorCode::kNone);
  EXPECT_EQ(harness.delete_group(), ErrorCode::kGroupIdNotFound);
  EXPECT_EQ(harness.fetch("t", 0), -1);
  EXPECT_EQ(harness.reloaded()->queries().counts().groups, 0u);
  EXPECT_EQ(harness.reloaded()->queries().counts().offsets, 0u);
}

TEST(GroupDeletionTest, PendingMembersOfADeletedGroupAreUnknown) {
  ShardHarness harness;
  const auto pending = harness.join({.needs_known_member_id = true});
  EXPECT_EQ(harness.delete_group(), ErrorCode::kNone);
  EXPECT_EQ(harness.join({.member_id = pending->member_id})->error, ErrorCode::kUnknownMemberId);
  harness.advance(20'000);
}

class OffsetExpiryTest : public testing::Test {
 protected:
  ShardHarness harness_{{.offsets_retention_ms = kDayMs, .offsets_retention_check_interval_ms = 60'000}};
};

TEST_F(OffsetExpiryTest, SimpleGroupIsRemovedWithItsLastOffset) {
  harness_.commit("t", 0, 1);
  harness_.advance(kDayMs / 2);
  harness_.commit("t", 1, 2);
  harness_.advance(kDayMs / 2);
  EXPECT_EQ(harness_.fetch("t", 0), -1);
  EXPECT_EQ(harness_.fetch("t", 1), 2);
  EXPECT_EQ(harness_.state(), "Empty");
  harness_.advance(kDayMs / 2);
  EXPECT_EQ(harness_.state(), "Dead");
}

TEST_F(OffsetExpiryTest, RetentionStartsWhenTheGroupBecomesEmpty) {
  const auto members = harness_.stable_group(1, {.session_timeout_ms = 1'800'000});
  harness_.commit("t", 0, 1, 1, members[0].member_id);
  for (int half_hour = 0; half_hour < 30; ++half_hour) {
    harness_.advance(1'799'000);
    harness_.heartbeat(members[0].member_id, 1);
    harness_.advance(1'799'000);
    harness_.heartbeat(members[0].member_id, 1);
  }
  EXPECT_EQ(harness_.fetch("t", 0), 1);  // offsets of subscribed topics do not expire
  harness_.leave({{members[0].member_id, std::nullopt, ""}});
  harness_.advance(kDayMs - 60'000);
  EXPECT_EQ(harness_.fetch("t", 0), 1);
  harness_.advance(120'000);
  EXPECT_EQ(harness_.fetch("t", 0), -1);
  EXPECT_EQ(harness_.state(), "Dead");
}

TEST_F(OffsetExpiryTest, OffsetsOfUnsubscribedTopicsExpire) {
  const auto members = harness_.stable_group(1, {.session_timeout_ms = 1'800'000});
  harness_.commit("t", 0, 1, 1, members[0].member_id);
  harness_.commit("old", 0, 1, 1, members[0].member_id);
  for (int half_hour = 0; half_hour < 49; ++half_hour) {
    harness_.advance(1'799'000);
    harness_.heartbeat(members[0].member_id, 1);
  }
  EXPECT_EQ(harness_.fetch("t", 0), 1);
  EXPECT_EQ(harness_.fetch("old", 0), -1);
  EXPECT_EQ(harness_.state(), "Stable");
}

TEST_F(OffsetExpiryTest, RetentionTimeOfTheCommitApplies) {
  CommitCommand command = commit_of(1);
  command.retention_ms = 5 * 60'000;
  harness_.commit(command);
  harness_.advance(4 * 60'000);
  EXPECT_EQ(harness_.fetch("t", 0), 1);
  harness_.restart();
  harness_.advance(2 * 60'000);
  EXPECT_EQ(harness_.fetch("t", 0), -1);
}

TEST_F(OffsetExpiryTest, FailedExpiryIsRetried) {
  harness_.commit("t", 0, 1);
  harness_.append_error = ErrorCode::kKafkaStorageError;
  harness_.advance(kDayMs + 60'000);
  EXPECT_EQ(harness_.fetch("t", 0), 1);
  harness_.append_error = ErrorCode::kNone;
  harness_.advance(60'000);
  EXPECT_EQ(harness_.fetch("t", 0), -1);
}

TEST_F(OffsetExpiryTest, OffsetsOfGroupsOfOtherProtocolsNeverExpire) {
  harness_.commit("t", 0, 1);
  harness_.replay_foreign(11, "g", true);
  harness_.advance(10 * kDayMs);
  EXPECT_EQ(harness_.fetch("t", 0), 1);
  EXPECT_EQ(harness_.shard().queries().describe("g").error_message, "Group g is not a classic group.");
  EXPECT_EQ(harness_.delete_group(), ErrorCode::kNone);
  EXPECT_EQ(harness_.fetch("t", 0), -1);
  EXPECT_TRUE(harness_.shard().queries().list({}).empty());
}

class TransactionalOffsetsTest : public testing::Test {
 protected:
  void replay(std::int64_t offset, std::int64_t record_offset, std::int64_t producer_id) {
    OffsetRecord record = offset_tombstone("g", "t", 0);
    record.value.emplace().offset = offset;
    record.value->metadata = "";
    Effects effects;
    harness_.shard().replay(record, record_offset, producer_id, harness_.now(), effects);
  }
  FetchedOffset fetch(bool require_stable) {
    FetchOffsetsCommand command;
    command.group_id = "g";
    command.topics = std::vector<OffsetsTopic>{{"t", Uuid::zero(), {0}}};
    command.require_stable = require_stable;
    return harness_.shard().offsets().fetch(command).topics[0].partitions[0];
  }

  ShardHarness harness_;
};

TEST_F(TransactionalOffsetsTest, TakeEffectAtCommit) {
  replay(10, 0, -1);
  replay(20, 1, 77);
  EXPECT_EQ(fetch(false).offset, 10);
  EXPECT_EQ(fetch(true).error, ErrorCode::kUnstableOffsetCommit);
  harness_.shard().replay_end_transaction(77, true);
  EXPECT_EQ(fetch(true).offset, 20);
}

TEST_F(TransactionalOffsetsTest, AreDroppedAtAbort) {
  replay(20, 1, 77);
  harness_.shard().replay_end_transaction(77, false);
  EXPECT_EQ(fetch(true).offset, -1);
  harness_.shard().replay_end_transaction(99, true);
}

TEST_F(TransactionalOffsetsTest, LaterOffsetInTheLogWins) {
  replay(20, 1, 77);
  replay(30, 2, -1);
  harness_.shard().replay_end_transaction(77, true);
  EXPECT_EQ(fetch(true).offset, 30);
}

TEST_F(TransactionalOffsetsTest, GroupWithAnOpenTransactionDoesNotExpire) {
  replay(10, 0, -1);
  replay(20, 1, 77);
  harness_.advance(30 * kDayMs);
  EXPECT_EQ(fetch(false).offset, 10);
  EXPECT_EQ(harness_.delete_group(), ErrorCode::kNone);
  EXPECT_EQ(fetch(true).offset, -1);
}

}  // namespace
}  // namespace barnabas::groups
