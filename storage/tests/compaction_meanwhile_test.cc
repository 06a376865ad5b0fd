// Changes to a log while it is read or cleaned, and recovery after a cleaning.
#include "storage/directories/log_cleaner.h"
#include "storage/log/log_retention.h"
#include "storage/log/segment.h"
#include "storage/tests/compaction_support.h"

namespace barnabas::storage {
namespace {

class CompactionMeanwhile : public ::testing::Test {
 protected:
  CompactionMeanwhile() : harness(files) {
    harness.config->cleanup_compact = true;
    harness.config->cleanup_delete = true;
    harness.config->file_delete_delay_ms = 0;
    log = harness.open({.is_new = true}).value();
  }
  void add(const Buffer& batch) { ASSERT_TRUE(append(*log, batch)); }
  void abort(std::int64_t producer_id) {
    ASSERT_TRUE(append(*log, marker_batch(producer_id, 0, false), {.origin = AppendOrigin::kCoordinator}));
  }
  void roll() { ASSERT_TRUE(log->roll()); }
  std::string directory_of(std::int64_t base_offset) const {
    return harness.directory + "/" + offset_name(base_offset) + ".log";
  }

  SimulatedFileSystem files;
  LogHarness harness;
  std::shared_ptr<Log> log;
};

TEST_F(CompactionMeanwhile, ReaderGetsAbortsOfSegmentMergedIntoLowerOne) {
  add(keyed("a", "1"));
  roll();
  add(transactional(9, 0, "b", "1"));
  abort(9);
  roll();
  bool merged = false;
  files.before_next_read_of(directory_of(1), [&] { merged = compact(*log).has_value(); });
  const auto read = log->read(1, 1 << 20, true, ReadBound::kLastStable);
  ASSERT_TRUE(merged);
  ASSERT_EQ(log->segments().size(), 2u);
  ASSERT_TRUE(read);
  EXPECT_EQ(split_all(read->records.to_buffer()).front().base_offset(), 1);
  EXPECT_EQ(read->aborted, (std::vector<AbortedTransaction>{{9, 1}}));
}

TEST_F(CompactionMeanwhile, ReaderContinuesInCompactedSegment) {
  for (int i = 0; i < 4; ++i) add(keyed("a", std::to_string(i)));
  roll();
  files.before_next_read_of(directory_of(0), [&] {
    EXPECT_TRUE(compact(*log));
    EXPECT_GT(harness.deletions.run(files, harness.clock.monotonic_ms()), 0u);
  });
  const auto read = log->read(1, 1 << 20, true, ReadBound::kLastStable);
  ASSERT_TRUE(read) << read.error().to_string();
  EXPECT_EQ(split_all(read->records.to_buffer()).front().base_offset(), 3);
}

TEST_F(CompactionMeanwhile, ReadOfSegmentDeletedByRetentionIsOutOfRange) {
  add(keyed("a", "1"));
  add(keyed("a", "2"));
  roll();
  add(keyed("b", "1"));
  files.before_next_read_of(directory_of(0), [&] {
    EXPECT_TRUE(log->delete_records_before(2));
    EXPECT_EQ(enforce_retention(*log).value(), 1u);
    harness.deletions.run(files, harness.clock.monotonic_ms());
  });
  const auto read = log->read(1, 1 << 20, true, ReadBound::kLogEnd);
  ASSERT_FALSE(read);
  EXPECT_EQ(read.error().code, StorageErrorCode::kOffsetOutOfRange);
}

TEST_F(CompactionMeanwhile, GroupPartlyDeletedByRetentionStaysDirty) {
  add(keyed("x", "1"));
  roll();
  add(keyed("k", "old"));
  roll();
  add(keyed("k", std::nullopt));
  roll();
  const auto retention = [&](std::int64_t) {
    EXPECT_TRUE(log->delete_records_before(1));
    EXPECT_TRUE(enforce_retention(*log));
    return true;
  };
  const auto report = compact(*log, {.pace = retention});
  ASSERT_FALSE(report);
  EXPECT_EQ(report.error().code, StorageErrorCode::kClosed);
  ASSERT_TRUE(compact(*log));
  EXPECT_EQ(picture(*log), "2:k=");
}

TEST_F(CompactionMeanwhile, GroupDeletedByRetentionIsSkipped) {
  add(keyed("x", "1"));
  add(keyed("x", "2"));
  roll();
  add(keyed("y", "1"));
  const auto retention = [&](std::int64_t) {
    EXPECT_TRUE(log->delete_records_before(2));
    EXPECT_TRUE(enforce_retention(*log));
    return true;
  };
  const auto report = compact(*log, {.pace = retention});
  ASSERT_TRUE(report) << report.error().to_string();
  EXPECT_EQ(report->end, 2);
}

// A producer snapshot has an open transaction. The transaction ends, its records are replaced, its producer
// expires and its marker is removed. A recovery that started with this snapshot would leave the transaction
// open forever.
TEST(CompactionRecovery, TransactionStaysCommittedAfterItsMarkerIsRemoved) {
  SimulatedFileSystem files;
  const ChosenFolder traits_of_files{files};
  ManualClock clock;
  const auto random = seeded_random(3);
  const auto log_config = std::make_shared<LogConfig>();
  log_config->cleanup_compact = true;
  log_config->cleanup_delete = false;
  log_config->delete_retention_ms = 0;
  log_config->min_cleanable_dirty_ratio = 0;
  log_config->segment_bytes = 10'000;
  LogManagerConfig config;
  config.directories = {"/d1"};
  config.producer_expiration_ms = 1;
  const TopicPartition partition{"t", 0};
  const auto start = [&] {
    auto logs = std::make_unique<LogManager>(files, clock, *random, config);
    EXPECT_TRUE(logs->open_directories("cluster", 1));
    EXPECT_TRUE(logs->load({log_config, {}, {}, {}}));
    return logs;
  };
  auto logs = start();
  {
    const auto log = logs->get_or_create(partition, Uuid::reserved(150), log_config).value();
    ASSERT_TRUE(append(*log, keyed("large", std::string(9'800, 'x'))));  // prevents merging into its segment
    ASSERT_TRUE(append(*log, transactional(9, 0, "a", "1")));
    ASSERT_TRUE(log->roll());
    ASSERT_TRUE(log->flush());
    logs->checkpoint_recovery_points();
    ASSERT_TRUE(append(*log, marker_batch(9, 0, true), {.origin = AppendOrigin::kCoordinator}));
    ASSERT_TRUE(append(*log, keyed("middling", std::string(1'000, 'x'))));  // keeps its segment apart
    ASSERT_TRUE(append(*log, keyed("a", "2")));
    ASSERT_TRUE(log->roll());
    clock.advance_ms(1'000'000'000'000);
    logs->expire_producers();
    LogCleaner cleaner(*logs, clock, *random, LogCleanerConfig{});
    for (int i = 0; i < 4; ++i) {
      ASSERT_TRUE(append(*log, keyed("a", std::to_string(i))));
      ASSERT_TRUE(log->roll());
      clock.advance_ms(1000);
      ASSERT_TRUE(cleaner.clean_one());
    }
    ASSERT_EQ(stored_records(*log).back(), (StoredRecord{8, "a", "3"}));
    ASSERT_EQ(log->segments().size(), 3u);
    ASSERT_EQ(stored_records(*log).size(), 3u);
  }
  files.crash(CrashLoss::kNothing);
  auto killed = std::exchange(logs, start());
  const auto log = logs->find(partition);
  ASSERT_TRUE(log);
  log->set_high_watermark(log->log_end_offset());
  EXPECT_EQ(log->last_stable_offset(), log->log_end_offset());
}

}  // namespace
}  // namespace barnabas::storage
