#include "broker/share/hosted_partition.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <set>
#include <thread>

#include "broker/tests/support/partition_world.h"
#include "coordinators/delivery/tests/fake_persister.h"
#include "network/send_queue.h"
#include "records/batch_builder.h"

namespace barnabas::share {
namespace {

using broker::testing::batch_of;
using broker::testing::PartitionWorld;
using protocol::ErrorCode;

// A thread-safe FakePersister.
class LockedPersister final : public Persister {
 public:
  void initialize(SharePartitionKey key, std::int32_t state_epoch, std::int64_t start_offset,
                  coordinators::Answerer<StateResult> answerer) override {
    const std::scoped_lock lock(mutex_);
    kept.initialize(std::move(key), state_epoch, start_offset, std::move(answerer));
  }
  void read(SharePartitionKey key, std::int32_t leader_epoch,
            coordinators::Answerer<PartitionState> answerer) override {
    const std::scoped_lock lock(mutex_);
    kept.read(std::move(key), leader_epoch, std::move(answerer));
  }
  void read_summary(SharePartitionKey key, std::int32_t leader_epoch,
                    coordinators::Answerer<StateSummary> answerer) override {
    const std::scoped_lock lock(mutex_);
    kept.read_summary(std::move(key), leader_epoch, std::move(answerer));
  }
  void write(SharePartitionKey key, StateWrite state, coordinators::Answerer<StateResult> answerer) override {
    StateResult told;
    {
      const std::scoped_lock lock(mutex_);
      kept.write(std::move(key), std::move(state), [&](StateResult&& result) { told = std::move(result); });
    }
    answerer(std::move(told));
  }
  void remove(SharePartitionKey key, coordinators::Answerer<StateResult> answerer) override {
    const std::scoped_lock lock(mutex_);
    kept.remove(std::move(key), std::move(answerer));
  }

  testing::FakePersister kept;

 private:
  std::recursive_mutex mutex_;  // the answer to a read may write
};

class HostedPartitions : public ::testing::Test {
 protected:
  void SetUp() override {
    config.auto_offset_reset = "earliest";
    world.create_topic("orders", 1);
  }
  void produce(int records) {
    for (int number = 0; number < records; ++number) {
      const auto found = *world.partitions->find("orders", 0);
      ASSERT_TRUE(found->append(batch_of({std::to_string(number)}), {.now_ms = world.clock.wall_ms()}));
    }
  }
  std::shared_ptr<HostedPartition> host() {
    auto hosted = std::make_shared<HostedPartition>(key(), *world.partitions->find("orders", 0), environment,
                                                    [this](const HostedPartition&) { ++lost; });
    hosted->load();
    return hosted;
  }
  SharePartitionKey key() { return {"group", world.topic_id("orders"), 0}; }
  static HostedPartition::Wants wants(const std::string& member, std::int32_t max_records) {
    HostedPartition::Wants wants;
    wants.member = std::make_shared<const std::string>(member);
    wants.record_limit = true;
    wants.max_records = max_records;
    wants.max_bytes = 1 << 20;
    return wants;
  }

  PartitionWorld world;
  LockedPersister persister;
  broker::ShareGroupConfig config;
  HostEnvironment environment{persister, world.clock, world.scheduler,
                              [this](const std::string&) { return config; }};
  std::atomic<int> lost{0};
};

// A file system in memory never misses, and a fast disk may answer before the kernel looks.
TEST_F(HostedPartitions, OldRecordsAreFirstReadOnThePool) {
  constexpr int kRounds = 20;
  produce(kRounds);
  storage::Log& log = (*world.partitions->find("orders", 0))->log();
  ASSERT_TRUE(log.flush());
  const int file = ::open((log.directory() + "/00000000000000000000.log").c_str(), O_RDONLY | O_CLOEXEC);
  ASSERT_GE(file, 0);
  const auto drop_pages = [file] { std::ignore = ::posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED); };
  const auto hosted = host();
  int misses = 0, deferred = 0;
  for (int round = 0; round < kRounds; ++round) {
    drop_pages();
    misses += network::in_page_cache(file, 0, 1) ? 0 : 1;
    char byte = 0;
    ASSERT_EQ(::pread(file, &byte, 1, 0), 1);
    drop_pages();
    auto taken = hosted->take(wants("a", 1));
    if (taken.acquired.empty()) {
      ++deferred;
      EXPECT_EQ(taken.error, ErrorCode::kNone);
      EXPECT_EQ(hosted->numbers().in_flight, round);
      world.scheduler.run_pending();
      drop_pages();
      taken = hosted->take(wants("a", 1));
    }
    ASSERT_EQ(taken.acquired.size(), 1u);
    EXPECT_EQ(taken.acquired.front().first_offset, round);
  }
  ::close(file);
  EXPECT_GE(deferred, misses / 10);
}

TEST_F(HostedPartitions, KeepsTheSettingsOfItsGroupUntilTheirVersionChanges) {
  std::int64_t version = 1;
  environment.config_version = [&version] { return version; };
  config.partition_max_record_locks = 2;
  produce(10);
  const auto hosted = host();
  EXPECT_EQ(hosted->take(wants("a", 10)).count, 2);
  config.partition_max_record_locks = 5;
  EXPECT_EQ(hosted->take(wants("a", 10)).count, 0);
  ++version;
  EXPECT_EQ(hosted->take(wants("a", 10)).count, 3);
}

TEST_F(HostedPartitions, ThreadsGetEachRecordOnce) {
  constexpr int kRecords = 400;
  produce(kRecords);
  const auto hosted = host();
  std::mutex mutex;
  std::multiset<std::int64_t> accepted;
  std::atomic<int> failures{0};
  const auto work = [&](const std::string& member) {
    int turn = 0;
    while (hosted->numbers().in_flight > 0 || hosted->readable(1).bytes > 0) {
      for (const AcquiredRange& range : hosted->take(wants(member, 7)).acquired) {
        // Every fifth range is released once and delivered again.
        const bool releases = range.delivery_count == 1 && ++turn % 5 == 0;
        hosted->acknowledge(
            member, {{range.first_offset, range.last_offset, {static_cast<std::int8_t>(releases ? 2 : 1)}}},
            [&, range, releases](StateResult&& result) {
              if (result.error != ErrorCode::kNone) ++failures;
              if (releases) return;
              const std::scoped_lock lock(mutex);
              for (auto offset = range.first_offset; offset <= range.last_offset; ++offset) {
                accepted.insert(offset);
              }
            });
      }
    }
  };
  std::vector<std::thread> threads;
  for (const char* member : {"a", "b", "c", "d"}) threads.emplace_back(work, member);
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(failures, 0);
  EXPECT_EQ(accepted.size(), static_cast<std::size_t>(kRecords));
  EXPECT_EQ(std::set<std::int64_t>(accepted.begin(), accepted.end()).size(), accepted.size());
}

TEST_F(HostedPartitions, FencedPartitionDeliversNothing) {
  produce(2);
  const auto hosted = host();
  hosted->fence();
  EXPECT_TRUE(hosted->take(wants("a", 5)).acquired.empty());
  EXPECT_FALSE(hosted->readable(10).can_acquire);
}

TEST_F(HostedPartitions, FencesAfterPendingWrites) {
  produce(2);
  const auto hosted = host();
  hosted->take(wants("a", 5));
  bool idle = true;
  hosted->acknowledge("a", {{0, 0, {1}}}, [&](StateResult&&) { idle = hosted->fence_when_idle(); });
  EXPECT_FALSE(idle);
  EXPECT_EQ(lost, 1);  // called after the last write
  EXPECT_TRUE(hosted->fence_when_idle());
}

TEST_F(HostedPartitions, FailedLoadIsReportedAndCallsLost) {
  persister.kept.result.error = ErrorCode::kCoordinatorLoadInProgress;
  const auto hosted = host();
  ASSERT_TRUE(hosted->loaded());
  EXPECT_EQ(hosted->loaded()->error, ErrorCode::kCoordinatorNotAvailable);
  EXPECT_EQ(lost, 1);
  EXPECT_TRUE(hosted->take(wants("a", 5)).acquired.empty());
}

TEST_F(HostedPartitions, DeletedRecordsAreSkippedByTheNextFetch) {
  produce(10);
  const auto hosted = host();
  const auto partition = *world.partitions->find("orders", 0);
  ASSERT_TRUE(partition->log().delete_records_before(4));
  const auto taken = hosted->take(wants("a", 3));
  EXPECT_EQ(taken.acquired, (std::vector<AcquiredRange>{{4, 6, 1}}));
}

TEST_F(HostedPartitions, DeliversRecordsAfterACompactionGap) {
  produce(1);
  const auto hosted = host();
  EXPECT_EQ(hosted->take(wants("a", 3)).acquired, (std::vector<AcquiredRange>{{0, 0, 1}}));
  records::BatchOptions options;
  options.base_offset = 1'000'000;
  options.leader_epoch = 0;
  records::BatchBuilder builder(options);
  for (int i = 0; i < 2; ++i) builder.add(world.clock.wall_ms(), std::nullopt, as_bytes("far"));
  const Buffer far = builder.build();
  const std::array<records::BatchView, 1> batches{records::BatchView(far)};
  storage::Log& log = hosted->partition().log();
  ASSERT_TRUE(log.append_as_follower(batches));
  log.set_high_watermark(log.log_end_offset());
  EXPECT_EQ(hosted->take(wants("a", 3)).acquired, (std::vector<AcquiredRange>{{1'000'000, 1'000'001, 1}}));
}

TEST_F(HostedPartitions, TheNextLoadBeginsWhereTheGroupHasBegun) {
  config.auto_offset_reset = "latest";
  produce(2);
  host()->fence();
  produce(3);
  EXPECT_EQ(host()->take(wants("m", 10)).count, 3);
}

}  // namespace
}  // namespace barnabas::share
