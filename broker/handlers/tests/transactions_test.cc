// Tests transactions in partitions with encoded requests: Produce, Fetch and ListOffsets with isolation
// levels, and DescribeProducers. WriteTxnMarkers has its own file.
#include <ctime>

#include "broker/handlers/tests/partition_transactions.h"

namespace barnabas::broker::testing {
namespace {

// --- Produce ---

TEST_F(Transactions, VerifiesOnlyTheFirstWrite) {
  EXPECT_EQ(write({}, 0, "a"), ErrorCode::kNone);
  ASSERT_EQ(gate.asked, 1);
  EXPECT_EQ(gate.last.transactional_id, "tx");
  EXPECT_EQ(gate.last.producer_id, 40);
  EXPECT_EQ(gate.last.mode, TransactionGate::Mode::kAdd);
  EXPECT_EQ(gate.last.partitions, (std::vector<TopicPartition>{{"orders", 0}}));
  EXPECT_EQ(write({}, 1, "b"), ErrorCode::kNone);
  EXPECT_EQ(gate.asked, 1);
  commit({});
  EXPECT_EQ(write({}, 2, "c"), ErrorCode::kNone);
  EXPECT_EQ(gate.asked, 2);
}

TEST_F(Transactions, OldClientsAddPartitionsThemselves) {
  EXPECT_EQ(produce(batch({}, 0, "a"), kAbortable), ErrorCode::kNone);
  EXPECT_EQ(gate.last.mode, TransactionGate::Mode::kVerify);
}

TEST_F(Transactions, WriteWaitsForVerification) {
  gate.hold = true;
  const auto parked = caller.send(request_of({batch({}, 0, "a"), batch({}, 0, "b")}), 12);
  EXPECT_FALSE(parked->answered());
  EXPECT_EQ(log().log_end_offset(), 0);
  gate.answer(ErrorCode::kNone);
  const auto response = dispatch::testing::Caller::decode<ProduceResponse>(*parked, 12);
  EXPECT_EQ(response.responses.at(0).partition_responses.at(0).error_code, 0);
  EXPECT_EQ(response.responses.at(0).partition_responses.at(1).error_code, 0);
  EXPECT_EQ(log().log_end_offset(), 1);
}

TEST_F(Transactions, MarkerBeforeVerificationRejectsTheWrite) {
  gate.hold = true;
  const auto parked = caller.send(request_of({batch({}, 0, "late")}), 12);
  ASSERT_EQ(abort({}), ErrorCode::kNone);
  gate.answer(ErrorCode::kNone);
  const auto response = dispatch::testing::Caller::decode<ProduceResponse>(*parked, 12);
  EXPECT_EQ(error_of(response.responses.at(0).partition_responses.at(0).error_code),
            ErrorCode::kInvalidTxnState);
  EXPECT_EQ(log().log_end_offset(), 1);  // the marker
}

TEST_F(Transactions, TimePerRepeatedPartitionIsConstant) {
  constexpr std::size_t kTimes = 40'000;
  const std::clock_t begin = std::clock();
  const auto response =
      caller.call<ProduceResponse>(request_of(std::vector(kTimes, batch({}, 0, "a")), -1, 0), 12);
  EXPECT_EQ(response.responses.at(0).partition_responses.size(), kTimes);
  EXPECT_LT((std::clock() - begin) / CLOCKS_PER_SEC, 10) << "seconds of this process";
}

TEST_F(Transactions, UnverifiedPartitionIsNotWritten) {
  gate.hold = true;
  auto request = request_of({batch({}, 0, "a"), batch({}, 0, "b")});
  auto& late = request.topic_data.emplace_back(request.topic_data.front());
  late.name = "late";
  const auto parked = caller.send(request, 12);
  world.create_topic("late", 1);
  gate.answer(ErrorCode::kNone);
  const auto response = dispatch::testing::Caller::decode<ProduceResponse>(*parked, 12);
  EXPECT_EQ(response.responses.at(0).partition_responses.at(1).error_code, 0);
  EXPECT_EQ(error_of(response.responses.at(1).partition_responses.at(0).error_code),
            ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ((*world.partitions->find("late", 0))->log().log_end_offset(), 0);
}

TEST_F(Transactions, AcksZeroWaitsForVerification) {
  gate.hold = true;
  const auto parked = caller.send(request_of({batch({}, 0, "a")}, 0), 12);
  EXPECT_FALSE(parked->answered());
  gate.answer(ErrorCode::kNone);
  EXPECT_TRUE(parked->nothing);
  const auto refused = caller.send(request_of({batch({41}, 0, "a")}, 0), 12);
  gate.answer(ErrorCode::kInvalidTxnState);
  ASSERT_TRUE(refused->closed);
  EXPECT_THAT(*refused->closed, ::testing::HasSubstr("INVALID_TXN_STATE"));
}

TEST_F(Transactions, CoordinatorErrorsDependOnTheVersion) {
  const auto refused = [&](ErrorCode error, std::int16_t version) {
    gate.next = error;
    return produce(batch({}, 0, "a"), version);
  };
  EXPECT_EQ(refused(ErrorCode::kTransactionAbortable, kOldErrors), ErrorCode::kInvalidTxnState);
  EXPECT_EQ(refused(ErrorCode::kTransactionAbortable, kAbortable), ErrorCode::kTransactionAbortable);
  EXPECT_EQ(refused(ErrorCode::kTransactionAbortable, kAdding), ErrorCode::kTransactionAbortable);
  EXPECT_EQ(refused(ErrorCode::kProducerFenced, kAdding), ErrorCode::kInvalidProducerEpoch);
  EXPECT_EQ(refused(ErrorCode::kCoordinatorLoadInProgress, kAdding), ErrorCode::kNotEnoughReplicas);
  EXPECT_EQ(refused(ErrorCode::kNotCoordinator, kAbortable), ErrorCode::kNotEnoughReplicas);
  EXPECT_EQ(refused(ErrorCode::kConcurrentTransactions, kAbortable), ErrorCode::kNotEnoughReplicas);
  EXPECT_EQ(refused(ErrorCode::kInvalidProducerIdMapping, kAdding), ErrorCode::kInvalidProducerIdMapping);
  EXPECT_EQ(log().log_end_offset(), 0);
}

TEST_F(Transactions, RetriesWhileATransactionCompletes) {
  gate.next = ErrorCode::kConcurrentTransactions;
  const auto parked = caller.send(request_of({batch({}, 0, "a")}), 12);
  EXPECT_FALSE(parked->answered());
  world.scheduler.advance_ms(19);
  EXPECT_EQ(gate.asked, 1);
  gate.next = ErrorCode::kNone;
  world.scheduler.advance_ms(1);
  EXPECT_EQ(gate.asked, 2);
  EXPECT_EQ(dispatch::testing::Caller::decode<ProduceResponse>(*parked, 12)
                .responses.at(0)
                .partition_responses.at(0)
                .error_code,
            0);
  gate.next = ErrorCode::kConcurrentTransactions;
  const auto given_up = caller.send(request_of({batch({41}, 0, "a")}), 12);
  world.scheduler.advance_ms(100);
  EXPECT_EQ(error_of(dispatch::testing::Caller::decode<ProduceResponse>(*given_up, 12)
                         .responses.at(0)
                         .partition_responses.at(0)
                         .error_code),
            ErrorCode::kConcurrentTransactions);
}

TEST_F(Transactions, TransactionalBatchesNeedATransactionalId) {
  auto request = request_of({batch({}, 0, "a"), testing::batch_of({"plain"})});
  request.transactional_id.reset();
  const auto response = caller.call<ProduceResponse>(request, 12);
  for (const auto& partition : response.responses.at(0).partition_responses)
    EXPECT_EQ(error_of(partition.error_code), ErrorCode::kTransactionalIdAuthorizationFailed);
  EXPECT_EQ(log().log_end_offset(), 0);
  request.acks = 0;
  EXPECT_TRUE(caller.send(request, 12)->closed);
}

TEST_F(Transactions, TransactionalIdAloneNeedsNoVerification) {
  EXPECT_EQ(plain("a"), ErrorCode::kNone);
  EXPECT_EQ(produce(batch({}, 0, "idempotent", false)), ErrorCode::kNone);
  EXPECT_EQ(gate.asked, 0);
}

TEST_F(Transactions, TruncatedBatchIsNotVerified) {
  const Buffer whole = batch({}, 0, "a");
  for (const std::size_t size : {std::size_t{0}, std::size_t{10}, std::size_t{61}, whole.size() - 1}) {
    EXPECT_EQ(produce(Buffer(whole.begin(), whole.begin() + static_cast<std::ptrdiff_t>(size))),
              ErrorCode::kInvalidRecord)
        << size;
  }
  EXPECT_EQ(gate.asked, 0);
}

TEST_F(Transactions, RejectsBatchesOfTwoProducers) {
  const auto response =
      caller.call<ProduceResponse>(request_of({batch({40}, 0, "a"), batch({41}, 0, "b")}), 12);
  for (const auto& partition : response.responses.at(0).partition_responses)
    EXPECT_EQ(error_of(partition.error_code), ErrorCode::kInvalidProducerIdMapping);
}

TEST_F(Transactions, DisabledVerificationTrustsOldClients) {
  verification = false;
  EXPECT_EQ(produce(batch({}, 0, "a"), kAbortable), ErrorCode::kNone);
  EXPECT_EQ(gate.asked, 0);
  EXPECT_EQ(produce(batch({41}, 0, "a"), kAdding), ErrorCode::kNone);
  EXPECT_EQ(gate.asked, 1);  // the partition must still be added
}

TEST_F(Transactions, PlainWritesOfAProducerInATransactionAreRefused) {
  write({}, 0, "a");
  EXPECT_EQ(produce(batch({}, 1, "b", false)), ErrorCode::kInvalidTxnState);
}

TEST_F(Transactions, ChecksEpochsAndSequences) {
  write({40, 3}, 0, "a");
  EXPECT_EQ(write({40, 2}, 0, "old"), ErrorCode::kInvalidProducerEpoch);
  EXPECT_EQ(write({40, 3}, 5, "gap"), ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_EQ(write({41, 0}, 5, "does not begin"), ErrorCode::kOutOfOrderSequenceNumber);
}

// --- Isolation ---

TEST_F(Transactions, OpenTransactionsHideLaterRecords) {
  plain("before");
  write({}, 0, "open");
  plain("after");
  EXPECT_EQ(fetch(0).last_stable_offset, 1);
  EXPECT_EQ(fetch(0).high_watermark, 3);
  EXPECT_EQ(committed_from(0), std::vector<std::string>{"before"});
  EXPECT_EQ(list_latest(1), 1);
  EXPECT_EQ(list_latest(0), 3);
  commit({});
  EXPECT_EQ(committed_from(0), (std::vector<std::string>{"before", "open", "after"}));
  EXPECT_EQ(list_latest(1), 4);
}

TEST_F(Transactions, FindsTimestampsBelowTheLastStableOffset) {
  constexpr std::int64_t kMaxTimestamp = -3, kEarliest = -2, kBatchTime = 1'700'000'000'000;
  write({}, 0, "open");
  produce(testing::batch_of({"later"}, kBatchTime + 10));
  EXPECT_EQ(list(0, kBatchTime), 0);
  EXPECT_EQ(list(1, kBatchTime), -1);
  EXPECT_EQ(list(0, kBatchTime + 1), 1);
  EXPECT_EQ(list(0, kMaxTimestamp), 1);
  EXPECT_EQ(list(1, kMaxTimestamp), -1);
  EXPECT_EQ(list(1, kEarliest), 0);
  commit({});
  EXPECT_EQ(list(1, kBatchTime), 0);
  EXPECT_EQ(list(1, kBatchTime + 1), 1);
}

// Three producers across many small segments, one aborting, one committing, one in turns.
TEST_F(Transactions, InterleavedTransactionsAcrossSegments) {
  std::vector<std::string> expected;
  Producer aborting{40}, committing{41}, turns{42};
  std::int32_t sequence = 0;
  for (int round = 0; round < 12; ++round) {
    const std::string name = std::to_string(round);
    write(aborting, sequence, "lost" + name);
    write(committing, sequence, "kept" + name);
    write(turns, sequence, "turn" + name);
    plain("plain" + name);
    ++sequence;
    abort(aborting);
    const bool keeps = round % 2 == 0;
    end(marker_of(turns, keeps));
    commit(committing);
    expected.push_back("kept" + name);
    if (keeps) expected.push_back("turn" + name);
    expected.push_back("plain" + name);
  }
  ASSERT_GT(log().segments().size(), 3u);
  EXPECT_EQ(committed_from(0), expected);

  restart(true);
  EXPECT_EQ(committed_from(0), expected);
  restart(false);
  EXPECT_EQ(committed_from(0), expected);

  // Reads from the middle, then after the deletion of the first records.
  const std::int64_t middle = 7 * 3;  // the first record of the fourth round
  EXPECT_EQ(committed_from(middle).front(), "kept3");
  ASSERT_TRUE(log().delete_records_before(middle));
  EXPECT_EQ(committed_from(middle).front(), "kept3");
  EXPECT_EQ(committed_from(middle).size(), committed_from(middle + 1).size());
}

TEST_F(Transactions, OpenTransactionsSurviveARestart) {
  write({40}, 0, "lost");
  write({41}, 0, "kept");
  for (const bool clean : {true, false}) {
    restart(clean);
    EXPECT_EQ(fetch(0).last_stable_offset, 0);
    EXPECT_EQ(fetch(0).high_watermark, 2);
  }
  gate.asked = 0;
  EXPECT_EQ(write({41}, 1, "more"), ErrorCode::kNone);
  EXPECT_EQ(gate.asked, 0);  // the transaction is known to be open
  abort({40});
  EXPECT_EQ(fetch(0).last_stable_offset, 1);
  commit({41});
  EXPECT_EQ(committed_from(0), (std::vector<std::string>{"kept", "more"}));
}

TEST_F(Transactions, LastStableOffsetIsNotBelowTheLogStart) {
  write({}, 0, "open");
  plain("a");
  ASSERT_TRUE(log().delete_records_before(1));
  EXPECT_EQ(fetch(1).last_stable_offset, 1);
  EXPECT_EQ(fetch(1).log_start_offset, 1);
  commit({});
  EXPECT_EQ(committed_from(1), std::vector<std::string>{"a"});
}

TEST_F(Transactions, ReadUncommittedHasNoAbortedList) {
  write({}, 0, "open");
  auto request = fetch_request(0);
  request.isolation_level = 0;
  const auto data = caller.call<FetchResponse>(request, 12).responses.at(0).partitions.at(0);
  EXPECT_EQ(testing::values_in(data.records->contiguous()), std::vector<std::string>{"open"});
  EXPECT_FALSE(data.aborted_transactions.has_value());
}

// --- DescribeProducers ---

TEST_F(Transactions, ProducersAreDescribed) {
  write({40, 2}, 0, "a");
  write({40, 2}, 1, "b");
  write({41}, 0, "c");
  end(marker_of({41, 1}, true, 9, 2));
  DescribeProducersRequest request;
  auto& topic = request.topics.emplace_back();
  topic.name = "orders";
  topic.partition_indexes = {0, 7};
  request.topics.emplace_back().name = "not a name";
  request.topics.back().partition_indexes = {0};
  const auto response = caller.call<DescribeProducersResponse>(request, 0);
  const auto& partition = response.topics.at(0).partitions.at(0);
  ASSERT_EQ(partition.error_code, 0);
  auto producers = partition.active_producers;
  std::sort(producers.begin(), producers.end(),
            [](const auto& left, const auto& right) { return left.producer_id < right.producer_id; });
  ASSERT_EQ(producers.size(), 2u);
  EXPECT_EQ(producers[0].producer_epoch, 2);
  EXPECT_EQ(producers[0].last_sequence, 1);
  EXPECT_EQ(producers[0].last_timestamp, 1'700'000'000'000);
  EXPECT_EQ(producers[0].coordinator_epoch, -1);
  EXPECT_EQ(producers[0].current_txn_start_offset, 0);
  EXPECT_EQ(producers[1].producer_epoch, 1);
  EXPECT_EQ(producers[1].last_sequence, -1);
  EXPECT_EQ(producers[1].coordinator_epoch, 9);
  EXPECT_EQ(producers[1].current_txn_start_offset, -1);
  EXPECT_EQ(error_of(response.topics.at(0).partitions.at(1).error_code), ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(error_of(response.topics.at(1).partitions.at(0).error_code), ErrorCode::kInvalidTopicException);
}

}  // namespace
}  // namespace barnabas::broker::testing
