// The coordinator with several threads: hosts, asynchronous marker results, loss of leadership.
#include "coordinators/transactions/transaction_coordinator.h"

#include <gtest/gtest.h>

#include <deque>
#include <future>
#include <map>
#include <thread>

#include "coordinators/runtime/tests/memory_log.h"
#include "coordinators/tests/support/virtual_scheduler.h"

namespace barnabas::transactions {
namespace {

// Returns the result of each marker on a new thread.
class DistantPartitions final : public MarkerSink {
 public:
  ~DistantPartitions() override { stop(); }

  void write(const Marker& marker, std::vector<TopicPartition> partitions, Done done) override {
    const std::lock_guard lock(mutex_);
    if (marker.commit) ++commits;
    waiting_.emplace_back(std::move(partitions), std::move(done));
    arrived_.notify_one();
  }
  std::vector<OpenTransaction> open_transactions() const override { return {}; }
  void stop() {
    {
      const std::lock_guard lock(mutex_);
      stopped_ = true;
      arrived_.notify_one();
    }
    if (thread_.joinable()) thread_.join();
  }

  std::atomic<int> commits = 0;

 private:
  void work() {
    std::unique_lock lock(mutex_);
    while (true) {
      arrived_.wait(lock, [this] { return stopped_ || !waiting_.empty(); });
      if (waiting_.empty()) return;
      auto [partitions, done] = std::move(waiting_.front());
      waiting_.pop_front();
      lock.unlock();
      std::vector<Result> results;
      for (TopicPartition& partition : partitions)
        results.emplace_back(std::move(partition), ErrorCode::kNone);
      done(std::move(results));
      lock.lock();
    }
  }

  std::mutex mutex_;
  std::condition_variable arrived_;
  std::deque<std::pair<std::vector<TopicPartition>, Done>> waiting_;
  bool stopped_ = false;
  std::thread thread_{[this] { work(); }};
};

class TransactionCoordinatorTest : public ::testing::Test {
 protected:
  static constexpr std::int32_t kPartitions = 3;

  TransactionCoordinatorTest() {
    coordinator.set_transaction_version(2);
    for (std::int32_t i = 0; i < kPartitions; ++i) coordinator.on_leader(i, 4);
    scheduler.run_pending();
  }
  ~TransactionCoordinatorTest() override {
    coordinator.shut_down();
    partitions.stop();
  }

  template <class Answer, class Ask>
  static Answer wait_for(Ask ask) {
    std::promise<Answer> promise;
    auto future = promise.get_future();
    ask([&promise](Answer&& answer) { promise.set_value(std::move(answer)); });
    return future.get();
  }
  ProducerReply init(const std::string& id) {
    return wait_for<ProducerReply>([&](auto answer) {
      coordinator.init_producer({.transactional_id = id, .timeout_ms = 1'000}, std::move(answer));
    });
  }
  ErrorCode add(const std::string& id, const ProducerReply& producer) {
    return wait_for<PartitionResults>([&](auto answer) {
             coordinator.add_partitions({id, {producer.producer_id, producer.producer_epoch}, {{"t", 0}}, 2},
                                        std::move(answer));
           })
        .at(0)
        .second;
  }
  ProducerReply commit(const std::string& id, const ProducerReply& producer) {
    return wait_for<ProducerReply>([&](auto answer) {
      coordinator.end({id, {producer.producer_id, producer.producer_epoch}, true, 2}, std::move(answer));
    });
  }

  ManualClock clock;
  VirtualScheduler scheduler{clock};
  coordinators::MemoryLog log;
  std::atomic<std::int64_t> next_id = 0;
  ProducerIds ids{[this](auto done) { done(ProducerIds::Block{next_id.fetch_add(1'000), 1'000}); }};
  DistantPartitions partitions;
  TransactionCoordinator coordinator{{.topic_partitions = kPartitions},
                                     {clock, scheduler, log, ids, partitions}};
};

// Its successor may have given the producer another epoch, or begun its next transaction.
TEST_F(TransactionCoordinatorTest, ACoordinatorThatCannotCommitGivesNoFinalAnswer) {
  const ProducerReply given = init("a");
  const ProducerIdentity known{given.producer_id, given.producer_epoch}, newer{given.producer_id, 7};
  std::vector<ErrorCode> errors;
  const auto note = [&errors](ProducerReply&& reply) { errors.push_back(reply.error); };
  const auto note_first = [&errors](PartitionResults&& results) { errors.push_back(results.at(0).second); };
  coordinator.add_partitions({"a", known, {{"t", 0}}, 0}, note_first);
  coordinator.end({"a", known, true, 0}, note);
  partitions.stop();
  const auto ask_all = [&] {
    errors.clear();
    coordinator.end({"a", known, true, 0}, note);
    coordinator.end({"a", known, false, 0}, note);
    coordinator.verify({"a", known, {{"t", 0}}, 0}, note_first);
    coordinator.add_partitions({"a", newer, {{"t", 0}}, 2}, note_first);
    coordinator.add_partitions({"unknown", known, {{"t", 0}}, 2}, note_first);
  };
  ask_all();
  EXPECT_EQ(errors,
            (std::vector{ErrorCode::kNone, ErrorCode::kInvalidTxnState, ErrorCode::kTransactionAbortable,
                         ErrorCode::kProducerFenced, ErrorCode::kInvalidProducerIdMapping}));
  log.hold = true;
  ask_all();
  for (auto& committed : std::exchange(log.held, {})) committed(ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(errors, std::vector(5, ErrorCode::kNotCoordinator));
}

TEST_F(TransactionCoordinatorTest, ServesProducersOfManyThreads) {
  constexpr int kThreads = 4, kRounds = 100;
  std::vector<std::thread> threads;
  for (int i = 0; i < kThreads; ++i) {
    threads.emplace_back([this, id = "producer-" + std::to_string(i)] {
      ProducerReply producer = init(id);
      for (int round = 0; round < kRounds; ++round) {
        ErrorCode added = add(id, producer);
        while (added == ErrorCode::kConcurrentTransactions) {  // the previous marker is being written
          std::this_thread::yield();
          added = add(id, producer);
        }
        EXPECT_EQ(added, ErrorCode::kNone);
        producer = commit(id, producer);
        EXPECT_EQ(producer.producer_epoch, round + 1);
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(partitions.commits, kThreads * kRounds);
}

TEST_F(TransactionCoordinatorTest, WritesToThePartitionOfTheIdWithTheLeaderEpoch) {
  for (int i = 0; i < 20; ++i) {
    const std::string id = "id-" + std::to_string(i);
    init(id);
    EXPECT_EQ(log.partitions[coordinator.partition_for(id)].back().key.size(), 4 + id.size());
  }
  EXPECT_EQ(log.last_epoch, 4);
}

TEST_F(TransactionCoordinatorTest, ResignationCompletesPendingRequests) {
  log.hold = true;
  std::optional<ErrorCode> error;
  coordinator.init_producer({.transactional_id = "t", .timeout_ms = 1'000},
                            [&](ProducerReply&& reply) { error = reply.error; });
  EXPECT_FALSE(error);
  coordinator.on_resign(coordinator.partition_for("t"));
  EXPECT_EQ(error, ErrorCode::kNotCoordinator);
}

TEST_F(TransactionCoordinatorTest, DeletingTheTopicRemovesItsTransactions) {
  init("t");
  EXPECT_EQ(init("t").producer_epoch, 1);
  coordinator.on_topic_deleted();
  EXPECT_EQ(init("t").error, ErrorCode::kNotCoordinator);
  log.partitions.clear();
  for (std::int32_t i = 0; i < kPartitions; ++i) coordinator.on_leader(i, 0);
  scheduler.run_pending();
  EXPECT_EQ(init("t").producer_epoch, 0);
}

// The damaged record may have had a later epoch of the same producer, which must not be assigned again.
TEST_F(TransactionCoordinatorTest, SkipsDamagedRecordsAndReplacesEarlierProducers) {
  const ProducerReply before = init("t");
  auto& records = log.partitions[coordinator.partition_for("t")];
  records.push_back({Buffer{0, 0, 0, 9}, Buffer{1}});
  records.push_back({records.front().key, Buffer{0, 7}});
  records.push_back({Buffer{0, 5}, std::nullopt});
  coordinator.on_resign(coordinator.partition_for("t"));
  coordinator.on_leader(coordinator.partition_for("t"), 5);
  scheduler.run_pending();
  const ProducerReply after = init("t");
  EXPECT_EQ(after.error, ErrorCode::kNone);
  EXPECT_NE(after.producer_id, before.producer_id);
  EXPECT_EQ(after.producer_epoch, 0);
}

TEST_F(TransactionCoordinatorTest, ReadsWaitForUncommittedWrites) {
  const ProducerReply producer = init("t");
  log.hold = true;
  std::optional<ErrorCode> added, verified;
  const AddPartitionsCommand command{"t", {producer.producer_id, producer.producer_epoch}, {{"t", 0}}, 2};
  coordinator.add_partitions(command, [&](PartitionResults&& results) { added = results.at(0).second; });
  coordinator.verify(command, [&](PartitionResults&& results) { verified = results.at(0).second; });
  EXPECT_FALSE(added || verified);
  log.hold = false;
  log.release();
  EXPECT_EQ(added, ErrorCode::kNone);
  EXPECT_EQ(verified, ErrorCode::kNone);
}

// The log then calls back within the append, while the coordinator holds the lock of the partition.
TEST_F(TransactionCoordinatorTest, AnAppendMayCommitEarlierWrites) {
  std::vector<std::string> ids;  // two with the same partition
  for (int i = 0; ids.size() < 2; ++i) {
    std::string id = "id-" + std::to_string(i);
    if (coordinator.partition_for(id) == 0) ids.push_back(std::move(id));
  }
  std::map<std::string, ErrorCode> answers;
  const auto ask = [&](const std::string& id) {
    coordinator.init_producer({.transactional_id = id, .timeout_ms = 1'000},
                              [&answers, id](ProducerReply&& reply) { answers[id] = reply.error; });
  };
  log.hold = true;
  ask(ids[0]);
  EXPECT_TRUE(answers.empty());
  log.append_commits_held = true;
  ask(ids[1]);
  EXPECT_EQ(answers,
            (std::map<std::string, ErrorCode>{{ids[0], ErrorCode::kNone}, {ids[1], ErrorCode::kNone}}));
}

TEST_F(TransactionCoordinatorTest, ShutDownRejectsLaterRequests) {
  coordinator.shut_down();
  EXPECT_EQ(init("t").error, ErrorCode::kNotCoordinator);
  coordinator.on_leader(0, 5);
  EXPECT_EQ(init("t").error, ErrorCode::kNotCoordinator);
}

}  // namespace
}  // namespace barnabas::transactions
