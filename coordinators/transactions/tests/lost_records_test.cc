// A shard with a damaged log: no epoch is assigned twice, and no transaction stays open.
#include <gtest/gtest.h>

#include <map>

#include "coordinators/transactions/tests/transaction_harness.h"

namespace barnabas::transactions {
namespace {

// Damages the latest record and loads the log again.
void lose_last_record(TransactionHarness& harness) {
  harness.log().back() = {};
  harness.restart();
}

TEST(LostRecords, PossiblyAssignedEpochsAreNotAssignedAgain) {
  TransactionHarness harness;
  const ProducerReply known = harness.init(), lost = harness.init();
  lose_last_record(harness);
  EXPECT_EQ(harness.add(known, {kA0}), ErrorCode::kProducerFenced);
  EXPECT_EQ(harness.add(lost, {kA0}), ErrorCode::kProducerFenced);
  const ProducerReply next = harness.init();
  EXPECT_EQ(next.error, ErrorCode::kNone);
  EXPECT_NE(next.producer_id, known.producer_id);
  EXPECT_EQ(next.producer_epoch, 0);
}

TEST(LostRecords, IdsWithALaterRecordAreNotAffected) {
  TransactionHarness harness;
  harness.init("a");
  harness.init("b");
  const ProducerReply producer = harness.init("a");
  harness.log()[1] = {};
  harness.restart();
  EXPECT_EQ(harness.add(producer, {kA0}, 2, "a"), ErrorCode::kNone);
  EXPECT_EQ(harness.commit(producer).error, ErrorCode::kInvalidProducerIdMapping) << "of another id";
  EXPECT_EQ(harness.end(producer, true, 2, "a").error, ErrorCode::kNone);
}

TEST(LostRecords, AnOpenTransactionIsAbortedAndItsProducerReplaced) {
  for (const std::int16_t version : {0, 2}) {
    TransactionHarness harness({}, version);
    const ProducerReply producer = harness.init();
    harness.add(producer, {kA0}, version);
    harness.add(producer, {kA1}, version);
    lose_last_record(harness);
    harness.advance(71'000);
    EXPECT_EQ(harness.state().state, TransactionState::kCompleteAbort);
    ASSERT_EQ(harness.written.size(), 1u);
    EXPECT_FALSE(harness.written[0].marker.commit);
    EXPECT_GT(harness.written[0].marker.producer_epoch, producer.producer_epoch);
    const ProducerReply next = harness.init();
    EXPECT_EQ(next.error, ErrorCode::kNone);
    EXPECT_NE(next.producer_id, producer.producer_id);
  }
}

TEST(LostRecords, PreparedTransactionCompletesWithItsOwnEpoch) {
  TransactionHarness harness;
  const ProducerReply producer = harness.init();
  harness.add(producer, {kA0});
  harness.commit(producer);
  lose_last_record(harness);  // the Complete record
  harness.advance(0);
  ASSERT_EQ(harness.written.size(), 2u);
  EXPECT_EQ(harness.written[1].marker.producer_epoch, harness.written[0].marker.producer_epoch);
  EXPECT_EQ(harness.state().state, TransactionState::kCompleteCommit);
  EXPECT_NE(harness.init().producer_id, producer.producer_id);
}

TEST(LostRecords, LooksForUnknownTransactionsUntilThereAreNone) {
  TransactionHarness harness;
  harness.init();
  harness.restart();
  harness.advance(60'000);
  EXPECT_EQ(harness.looks_for_forgotten, 0) << "nothing is lost";
  lose_last_record(harness);
  harness.advance(25'000);
  EXPECT_EQ(harness.looks_for_forgotten, 2);
  harness.shard().none_forgotten();
  harness.advance(60'000);
  EXPECT_EQ(harness.looks_for_forgotten, 2);
}

TEST(LostRecords, FirstShardLooksForUnknownTransactionsAfterEveryStart) {
  TransactionHarness harness;
  harness.shard_number = 0;
  harness.restart();
  harness.advance(10'000);
  EXPECT_EQ(harness.looks_for_forgotten, 1);
  harness.shard().none_forgotten();
  harness.advance(60'000);
  EXPECT_EQ(harness.looks_for_forgotten, 1);
}

using Standing = TransactionShard::Standing;
using Known = std::map<std::size_t, Standing>;

TEST(LostRecords, MatchesTransactionsByProducerAndPartition) {
  TransactionHarness harness;
  const ProducerReply open = harness.init("open"), idle = harness.init("idle");
  harness.add(open, {kA0}, 2, "open");
  const std::vector<OpenTransaction> asked = {{kA0, open.producer_id, 0, -1, 5},
                                              {kB0, open.producer_id, 0, -1, 5},
                                              {kA0, idle.producer_id, 0, -1, 6},
                                              {kA0, 77'000, 0, -1, 7}};
  EXPECT_EQ(harness.shard().known_among(asked), (Known{{0, Standing::kRunning}}));
}

TEST(LostRecords, OnlyAnEpochOfItsOwnShowsThatATransactionIsCommitted) {
  for (const std::int16_t version : {0, 2}) {
    for (const bool commits : {true, false}) {
      SCOPED_TRACE(testing::Message() << "version " << version << ", commits " << commits);
      TransactionHarness harness;
      harness.init();
      const ProducerReply producer = harness.init();
      harness.add(producer, {kA0}, version);
      harness.end(producer, commits, version);
      harness.restart();
      std::vector<OpenTransaction> asked;
      for (const std::int16_t epoch : {0, 1, 2}) asked.push_back({kA0, producer.producer_id, epoch, -1, 5});
      asked.push_back({kB0, producer.producer_id, 1, -1, 5});
      const Known expected = commits && version == 2 ? Known{{1, Standing::kCommitted}} : Known{};
      EXPECT_EQ(harness.shard().known_among(asked), expected);
      harness.init();
      EXPECT_EQ(harness.shard().known_among(asked), expected) << "after the application's restart";
    }
  }
}

TEST(LostRecords, ARepeatedInitProducerIdBeginsNoEpoch) {
  TransactionHarness harness;
  const ProducerReply first = harness.init();
  const TransactionHarness::Init again{.expected = ProducerIdentity{first.producer_id, first.producer_epoch}};
  for (const std::int16_t version : {0, 2}) {
    const ProducerReply producer = harness.init(again);
    ASSERT_EQ(producer.producer_epoch, 1);
    ASSERT_EQ(harness.add(producer, {kA0}, version), ErrorCode::kNone);
    ASSERT_EQ(harness.end(producer, version == 2, version).error, ErrorCode::kNone);
  }
  harness.restart();
  EXPECT_EQ(harness.shard().known_among({{kA0, first.producer_id, 1, -1, 5}}), Known{});
}

TEST(LostRecords, ACommitAfterAnAbortInTheSameEpochShowsNothing) {
  TransactionHarness harness;
  const ProducerReply producer = harness.init();
  for (const std::int16_t version : {0, 2}) {
    ASSERT_EQ(harness.add(producer, {kA0}, version), ErrorCode::kNone);
    ASSERT_EQ(harness.end(producer, version == 2, version).error, ErrorCode::kNone);
  }
  const std::vector<OpenTransaction> asked = {{kA0, producer.producer_id, 0, -1, 5}};
  harness.restart();
  EXPECT_EQ(harness.shard().known_among(asked), Known{});
  // The log has the producer, and then three records for each transaction.
  harness.log()[2] = harness.log()[3] = {};
  harness.restart();
  EXPECT_EQ(harness.shard().known_among(asked), Known{}) << "the abort is damaged";
  harness.log().erase(harness.log().begin(), harness.log().begin() + 4);
  harness.restart();
  EXPECT_EQ(harness.shard().known_among(asked), Known{}) << "the abort is compacted";
}

}  // namespace
}  // namespace barnabas::transactions
