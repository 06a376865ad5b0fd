// Offsets that take effect when their transaction commits (KIP-98, KIP-447).
#include <gtest/gtest.h>

#include "coordinators/groups/tests/shard_harness.h"

namespace barnabas::groups {
namespace {

TEST(CommitInTransactionTest, OffsetsCountFromTheCommitOn) {
  ShardHarness harness;
  ASSERT_EQ(harness.commit("t", 0, 5), ErrorCode::kNone);
  EXPECT_EQ(harness.commit_in_transaction(40, "t", 0, 9), ErrorCode::kNone);
  EXPECT_EQ(harness.fetch("t", 0), 5);
  EXPECT_EQ(harness.fetch_stable("t", 0), ErrorCode::kUnstableOffsetCommit);
  EXPECT_EQ(harness.fetch_stable("t", 1), ErrorCode::kNone);
  EXPECT_EQ(harness.end_transaction(40, true), ErrorCode::kNone);
  EXPECT_EQ(harness.fetch("t", 0), 9);
  EXPECT_EQ(harness.fetch_stable("t", 0), ErrorCode::kNone);
}

TEST(CommitInTransactionTest, AnAbortDropsThem) {
  ShardHarness harness;
  ASSERT_EQ(harness.commit("t", 0, 5), ErrorCode::kNone);
  ASSERT_EQ(harness.commit_in_transaction(40, "t", 0, 9), ErrorCode::kNone);
  ASSERT_EQ(harness.commit_in_transaction(40, "t", 1, 9), ErrorCode::kNone);
  EXPECT_EQ(harness.end_transaction(40, false), ErrorCode::kNone);
  EXPECT_EQ(harness.fetch("t", 0), 5);
  EXPECT_EQ(harness.fetch("t", 1), -1);
  EXPECT_EQ(harness.fetch_stable("t", 1), ErrorCode::kNone);
}

TEST(CommitInTransactionTest, TheEndOfOneTransactionLeavesTheOthersPending) {
  ShardHarness harness;
  ASSERT_EQ(harness.commit_in_transaction(40, "t", 0, 9), ErrorCode::kNone);
  ASSERT_EQ(harness.commit_in_transaction(41, "t", 0, 11), ErrorCode::kNone);
  ASSERT_EQ(harness.commit_in_transaction(41, "t", 0, 12, -1, "", "other"), ErrorCode::kNone);
  harness.end_transaction(40, true);
  EXPECT_EQ(harness.fetch("t", 0), 9);
  EXPECT_EQ(harness.fetch_stable("t", 0), ErrorCode::kUnstableOffsetCommit);
  harness.end_transaction(41, true);
  EXPECT_EQ(harness.fetch("t", 0), 11);
  EXPECT_EQ(harness.fetch("t", 0, "other"), 12);
  EXPECT_EQ(harness.shard().committed().open_transactions(), 0u);
  EXPECT_EQ(harness.end_transaction(77, true), ErrorCode::kNone);  // with nothing pending
}

TEST(CommitInTransactionTest, ALaterPlainCommitOutlivesTheTransaction) {
  ShardHarness harness;
  ASSERT_EQ(harness.commit_in_transaction(40, "t", 0, 9), ErrorCode::kNone);
  ASSERT_EQ(harness.commit("t", 0, 20), ErrorCode::kNone);
  harness.end_transaction(40, true);
  EXPECT_EQ(harness.fetch("t", 0), 20);
}

TEST(CommitInTransactionTest, PendingOffsetsSurviveARestart) {
  ShardHarness harness;
  harness.commit("t", 0, 5);
  harness.commit_in_transaction(40, "t", 0, 9);
  harness.commit_in_transaction(41, "t", 1, 3);
  harness.end_transaction(41, true);
  harness.commit_in_transaction(42, "t", 2, 3);
  harness.end_transaction(42, false);
  harness.restart();
  EXPECT_EQ(harness.fetch("t", 0), 5);
  EXPECT_EQ(harness.fetch_stable("t", 0), ErrorCode::kUnstableOffsetCommit);
  EXPECT_EQ(harness.fetch("t", 1), 3);
  EXPECT_EQ(harness.fetch("t", 2), -1);
  harness.end_transaction(40, true);
  EXPECT_EQ(harness.fetch("t", 0), 9);
}

TEST(CommitInTransactionTest, MembersAreFencedByIdAndGeneration) {
  ShardHarness harness;
  const auto members = harness.stable_group(1);
  const std::string& id = members[0].member_id;
  EXPECT_EQ(harness.commit_in_transaction(40, "t", 0, 1, 1, id), ErrorCode::kNone);
  EXPECT_EQ(harness.commit_in_transaction(40, "t", 0, 1, 0, id), ErrorCode::kIllegalGeneration);
  EXPECT_EQ(harness.commit_in_transaction(40, "t", 0, 1, -1, id), ErrorCode::kIllegalGeneration);
  EXPECT_EQ(harness.commit_in_transaction(40, "t", 0, 1, 1, "ghost"), ErrorCode::kUnknownMemberId);
  // Old clients send neither.
  EXPECT_EQ(harness.commit_in_transaction(40, "t", 0, 1), ErrorCode::kNone);
}

TEST(CommitInTransactionTest, ARebalanceDoesNotRefuseThem) {
  ShardHarness harness;
  const auto members = harness.stable_group(1);
  const std::string& id = members[0].member_id;
  harness.join({});
  harness.join({.member_id = id});
  ASSERT_EQ(harness.state(), "CompletingRebalance");
  EXPECT_EQ(harness.commit_in_transaction(40, "t", 0, 1, 2, id), ErrorCode::kNone);
}

TEST(CommitInTransactionTest, UnknownGroupWithAGenerationIsRefused) {
  ShardHarness harness;
  EXPECT_EQ(harness.commit_in_transaction(40, "t", 0, 1, 3, "m"), ErrorCode::kIllegalGeneration);
  EXPECT_TRUE(harness.log().empty());
}

TEST(CommitInTransactionTest, RefusedAppendsLeaveNothingPending) {
  ShardHarness harness;
  harness.append_error = ErrorCode::kInvalidProducerEpoch;
  EXPECT_EQ(harness.commit_in_transaction(40, "t", 0, 1), ErrorCode::kInvalidProducerEpoch);
  harness.append_error = ErrorCode::kNetworkException;
  EXPECT_EQ(harness.commit_in_transaction(40, "t", 0, 1), ErrorCode::kCoordinatorLoadInProgress);
  EXPECT_EQ(harness.fetch_stable("t", 0), ErrorCode::kNone);
  harness.append_error = ErrorCode::kNone;
  harness.commit_in_transaction(40, "t", 0, 1);
  harness.append_error = ErrorCode::kTransactionCoordinatorFenced;
  EXPECT_EQ(harness.end_transaction(40, true), ErrorCode::kTransactionCoordinatorFenced);
  EXPECT_EQ(harness.fetch_stable("t", 0), ErrorCode::kUnstableOffsetCommit);
}

TEST(CommitInTransactionTest, DeletingAGroupDropsWhatIsPending) {
  ShardHarness harness;
  harness.commit_in_transaction(40, "t", 0, 9);
  EXPECT_EQ(harness.delete_group(), ErrorCode::kNone);
  EXPECT_EQ(harness.shard().committed().open_transactions(), 0u);
  harness.end_transaction(40, true);
  EXPECT_EQ(harness.fetch("t", 0), -1);
  EXPECT_EQ(harness.state(), "Dead");
  harness.restart();
  EXPECT_EQ(harness.fetch("t", 0), -1);
}

TEST(CommitInTransactionTest, DeletingAnOffsetDropsThePendingOneToo) {
  ShardHarness harness;
  harness.commit_in_transaction(40, "t", 0, 9);
  harness.commit_in_transaction(40, "t", 1, 9);
  EXPECT_EQ(harness.delete_offsets("t", {0}).topics.at(0).partitions.at(0).error, ErrorCode::kNone);
  EXPECT_EQ(harness.fetch_stable("t", 0), ErrorCode::kNone);
  EXPECT_EQ(harness.fetch_stable("t", 1), ErrorCode::kUnstableOffsetCommit);
  harness.end_transaction(40, true);
  EXPECT_EQ(harness.fetch("t", 0), -1);
  EXPECT_EQ(harness.fetch("t", 1), 9);
}

TEST(CommitInTransactionTest, AGroupWithAnOpenTransactionDoesNotExpire) {
  ShardHarness harness;
  harness.commit_in_transaction(40, "t", 0, 9);
  harness.advance(8 * kDayMs);
  EXPECT_EQ(harness.state(), "Empty");
  EXPECT_EQ(harness.fetch_stable("t", 0), ErrorCode::kUnstableOffsetCommit);
  harness.end_transaction(40, false);
  harness.advance(kDayMs);
  EXPECT_EQ(harness.state(), "Dead");
}

TEST(CommitInTransactionTest, RecordsAreWrittenAsKafkaWritesThem) {
  ShardHarness harness;
  TransactionalCommitCommand command;
  command.producer_id = 40;
  command.commit.group_id = "txgroup";
  command.commit.topics.push_back({"tx", Uuid::zero(), {{1, 1, -1, "meta"}}});
  Answered<CommitReply> answered;
  Effects effects;
  harness.shard().offsets().commit_in_transaction(std::move(command), answered.answerer(), harness.now(),
                                                  effects);
  harness.carry_out(std::move(effects));
  ASSERT_EQ(harness.log().size(), 1u);
  const auto& written = harness.log()[0];
  EXPECT_EQ(written.producer_id, 40);
  EXPECT_EQ(written.bytes.key,
            (Buffer{0, 1, 0, 7, 't', 'x', 'g', 'r', 'o', 'u', 'p', 0, 2, 't', 'x', 0, 0, 0, 1}));
  const Buffer expected{0, 4,   0,   0,   0,   0, 0, 0, 0,    1,    0xff, 0xff, 0xff, 0xff,
                        5, 'm', 'e', 't', 'a', 0, 0, 1, 0x8b, 0xcf, 0xe5, 0x68, 0,    0};
  EXPECT_EQ(written.bytes.value, expected);
}

}  // namespace
}  // namespace barnabas::groups
