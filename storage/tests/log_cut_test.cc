#include <cerrno>
#include <thread>

#include "common/logging.h"
#include "storage/log/inventory.h"
#include "storage/log/log_parts.h"
#include "storage/log/log_retention.h"
#include "storage/log/log_timestamps.h"
#include "storage/log/segment.h"
#include "storage/tests/support.h"

namespace barnabas::storage {
namespace {

class LogCut : public ::testing::Test {
 protected:
  void SetUp() override {
    harness.config->retention_ms = -1;
    harness.config->index_interval_bytes = 100;
    log = harness.open().value();
  }
  // Writes `count` segments with two batches of two records each.
  void fill(int count, std::int64_t timestamp = 1'700'000'000'000, std::int64_t step = 0) {
    for (int i = 0; i < count; ++i) {
      ASSERT_TRUE(log->roll());
      for (int b = 0; b < 2; ++b) {
        ASSERT_TRUE(append(*log, make_batch({.count = 2, .timestamp = timestamp + i * step})));
      }
    }
  }
  std::vector<std::int64_t> bases() const {
    std::vector<std::int64_t> all;
    for (const SegmentInfo& segment : log->segments()) all.push_back(segment.base_offset);
    return all;
  }
  std::vector<std::int64_t> range(std::int64_t from, std::int64_t to) {
    std::vector<std::int64_t> all;
    for (; from < to; ++from) all.push_back(from);
    return all;
  }

  SimulatedFileSystem files;
  LogHarness harness{files};
  std::shared_ptr<Log> log;
};

TEST_F(LogCut, DeleteRecordsMovesTheStartUpToTheWatermarkOnly) {
  fill(3);
  log->set_high_watermark(6);
  EXPECT_EQ(log->delete_records_before(7).error().code, StorageErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(log->delete_records_before(5).value(), 5);
  EXPECT_EQ(log->delete_records_before(2).value(), 5);
  EXPECT_EQ(log->log_start_offset(), 5);
  EXPECT_EQ(all_offsets(*log), range(5, 12));
  EXPECT_EQ(log->epochs(), (std::vector<EpochEntry>{{0, 5}}));
  // Only whole segments below the log start are deleted.
  EXPECT_EQ(enforce_retention(*log).value(), 1u);
  EXPECT_EQ(bases(), (std::vector<std::int64_t>{4, 8}));
  EXPECT_EQ(all_offsets(*log), range(5, 12));
}

TEST_F(LogCut, TruncationDoesNotTakeADamagedOffsetForAGap) {
  const std::size_t size = make_batch({}).size();
  for (const int damaged : {3, 10, 11}) {
    for (const std::int64_t wrong : {1, 11, 12, 259}) {
      if (damaged == wrong) continue;
      SCOPED_TRACE(testing::Message() << damaged << " has become " << wrong);
      SimulatedFileSystem own_files;
      LogHarness own(own_files);
      std::optional<std::int64_t> suspected;
      own.environment.on_suspicion = [&](const auto&, std::int64_t offset) { suspected = offset; };
      const auto cut = own.open().value();
      for (int i = 0; i < 13; ++i) ASSERT_TRUE(append(*cut, make_batch({})));
      Buffer field(8);
      store_be(field.data(), wrong);
      const auto position = static_cast<std::int64_t>(size) * damaged;
      ASSERT_TRUE(cut->parts().segments.copy().front()->file().value()->write_at(position, field));
      ASSERT_TRUE(cut->truncate_to(11));
      EXPECT_EQ(cut->segments().size(), 1u);
      EXPECT_EQ(cut->parts().segments.copy().front()->size(), 11 * size);
      EXPECT_EQ(cut->log_end_offset(), 11);
      EXPECT_EQ(suspected, damaged < 11 ? std::optional<std::int64_t>(damaged) : std::nullopt);
    }
  }
}

TEST_F(LogCut, TruncationKeepsTheProducersBehindADamagedOffset) {
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(append(*log, make_batch({})));
  const Buffer repeated = data_batch(7, 0, 0);
  ASSERT_TRUE(append(*log, repeated));
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(append(*log, make_batch({})));
  const Buffer wrong{1};
  const auto position = static_cast<std::int64_t>(make_batch({}).size()) * 3 + 6;  // 3 becomes 259
  ASSERT_TRUE(log->parts().segments.copy().front()->file().value()->write_at(position, wrong));
  ASSERT_TRUE(log->truncate_to(22));
  ASSERT_TRUE(append(*log, repeated));
  EXPECT_EQ(log->log_end_offset(), 22);
}

TEST_F(LogCut, TruncationToTheEndForgetsEpochsWithoutRecords) {
  fill(1);
  ASSERT_TRUE(log->assign_epoch(3));
  EXPECT_EQ(log->latest_epoch(), 3);
  ASSERT_TRUE(log->truncate_to(log->log_end_offset()));
  EXPECT_EQ(log->epochs(), (std::vector<EpochEntry>{{0, 0}}));
  EXPECT_EQ(all_offsets(*log), range(0, 4));
}

TEST_F(LogCut, DeletedSegmentsAreRenamedAndUnlinkedLater) {
  fill(2);
  ASSERT_TRUE(log->delete_records_before(4));
  EXPECT_EQ(enforce_retention(*log).value(), 1u);
  EXPECT_TRUE(files.content("/data/topic-0/00000000000000000000.log.deleted"));
  EXPECT_FALSE(files.content("/data/topic-0/00000000000000000000.log"));
  harness.deletions.run(files, harness.clock.monotonic_ms() + 59'999);
  EXPECT_TRUE(files.content("/data/topic-0/00000000000000000000.log.deleted"));
  harness.deletions.run(files, harness.clock.monotonic_ms() + 60'000);
  for (const std::string& path : files.paths())
    EXPECT_FALSE(path.ends_with(".deleted") && !path.ends_with(kInventoryName)) << path;
}

TEST_F(LogCut, RetentionByTimeUsesTheLargestTimestampOfASegment) {
  fill(4, 1'700'000'000'000, 1000);
  harness.config->retention_ms = 500;
  harness.clock.advance_ms(1500);  // segments at 0 and 1000 ms: older than 500; at 1000 exactly not
  EXPECT_EQ(enforce_retention(*log).value(), 1u);
  EXPECT_EQ(log->log_start_offset(), 4);
  harness.clock.advance_ms(100'000);
  // All segments are deleted; a new empty one becomes active.
  EXPECT_EQ(enforce_retention(*log).value(), 3u);
  EXPECT_EQ(bases(), (std::vector<std::int64_t>{16}));
  EXPECT_EQ(log->log_start_offset(), 16);
  EXPECT_EQ(enforce_retention(*log).value(), 0u);
  EXPECT_EQ(append(*log, make_batch({}))->first_offset, 16);
}

TEST_F(LogCut, RetentionBySizeKeepsTheNewest) {
  fill(5);
  const std::int64_t segment = log->size_bytes() / 5;
  harness.config->retention_bytes = segment * 2 + 1;
  EXPECT_EQ(enforce_retention(*log).value(), 2u);
  EXPECT_EQ(bases(), (std::vector<std::int64_t>{8, 12, 16}));
  EXPECT_EQ(log->size_bytes(), segment * 3);
}

TEST_F(LogCut, RetentionStopsAtTheHighWatermarkAndSparesCompactedLogs) {
  fill(3);
  harness.config->retention_bytes = 0;
  log->set_high_watermark(5);
  EXPECT_EQ(enforce_retention(*log).value(), 1u);
  log->set_high_watermark(12);
  harness.config->cleanup_delete = false;
  EXPECT_EQ(enforce_retention(*log).value(), 0u);
  ASSERT_TRUE(log->delete_records_before(9));
  EXPECT_EQ(enforce_retention(*log).value(), 1u);
}

TEST_F(LogCut, TruncationDropsRecordsEpochsAndProducers) {
  ASSERT_TRUE(append(*log, data_batch(1, 0, 0), {}, 1));
  ASSERT_TRUE(append(*log, data_batch(1, 0, 1), {}, 1));
  ASSERT_TRUE(log->roll());
  ASSERT_TRUE(append(*log, data_batch(1, 0, 2), {}, 2));
  ASSERT_TRUE(append(*log, data_batch(2, 0, 0, 3), {}, 3));
  ASSERT_TRUE(log->flush());
  ASSERT_TRUE(log->truncate_to(4));  // inside the last batch
  EXPECT_EQ(log->log_end_offset(), 4);
  EXPECT_EQ(log->recovery_point(), 4) << "the gap before the new segment is synced";
  EXPECT_EQ(log->high_watermark(), 4);
  EXPECT_EQ(all_offsets(*log), range(0, 3));
  EXPECT_FALSE(log->find_producer(2));
  EXPECT_EQ(log->find_producer(1)->last_sequence(), 2);
  EXPECT_EQ(log->epochs(), (std::vector<EpochEntry>{{1, 0}, {2, 2}, {3, 3}}));
  ASSERT_TRUE(log->truncate_to(2));
  EXPECT_EQ(log->find_producer(1)->last_sequence(), 1);
  EXPECT_EQ(log->epochs(), (std::vector<EpochEntry>{{1, 0}}));
  ASSERT_TRUE(log->truncate_to(1));
  EXPECT_EQ(bases(), (std::vector<std::int64_t>{0}));
  EXPECT_EQ(log->find_producer(1)->last_sequence(), 0);
  EXPECT_EQ(append(*log, data_batch(1, 0, 1))->first_offset, 1);
  EXPECT_EQ(all_offsets(*log), range(0, 2));
  ASSERT_TRUE(log->truncate_to(100));
  EXPECT_EQ(log->log_end_offset(), 2);
}

TEST_F(LogCut, ATruncationThatLeavesOldSegmentsAcceptsNoMoreRecords) {
  fill(3);
  files.fail_at(files.operations() + 1, EIO);
  EXPECT_FALSE(log->truncate_to(2));
  EXPECT_TRUE(files.content("/data/topic-0/00000000000000000004.log"));
  EXPECT_TRUE(log->is_offline());
  EXPECT_FALSE(append(*log, make_batch({})));
}

TEST_F(LogCut, ATruncationNeedsNoSpaceForNewNames) {
  fill(3);
  files.fail_at(files.operations() + 1, ENOSPC);
  ASSERT_TRUE(log->truncate_to(2));
  for (const char* name : {"00000000000000000004.log", "00000000000000000008.log"})
    EXPECT_FALSE(files.content(concat("/data/topic-0/", name)));
  EXPECT_TRUE(append(*log, make_batch({})));
}

TEST_F(LogCut, RetentionBySizeDeletesNothingTwiceAfterAFullDisk) {
  fill(4);
  const std::int64_t half = log->size_bytes() / 2;
  harness.config->retention_bytes = half;
  ASSERT_TRUE(log->delete_records_before(8) && log->store_inventory());
  files.fail_at(files.operations() + 1, ENOSPC);
  EXPECT_EQ(enforce_retention(*log).value(), 2u);
  EXPECT_FALSE(files.content("/data/topic-0/00000000000000000000.log"));
  EXPECT_FALSE(log->is_offline());
  EXPECT_EQ(enforce_retention(*log).value(), 0u);
  EXPECT_EQ(log->size_bytes(), half);
  EXPECT_EQ(all_offsets(*log), range(8, 16));
}

TEST_F(LogCut, RetentionWorksWithoutSpaceForTheInventory) {
  fill(4);
  harness.config->retention_bytes = log->size_bytes() / 2;
  files.set_capacity(0);
  EXPECT_EQ(enforce_retention(*log).value(), 2u);
}

TEST_F(LogCut, FullTruncationKeepsNewOffsetAfterCrash) {
  fill(2);
  ASSERT_TRUE(log->truncate_fully_and_start_at(1000));
  EXPECT_EQ(log->log_start_offset(), 1000);
  EXPECT_EQ(log->log_end_offset(), 1000);
  EXPECT_EQ(log->size_bytes(), 0);
  log.reset();
  files.crash(CrashLoss::kNothing);
  log = harness.open().value();
  EXPECT_EQ(log->log_start_offset(), 1000);
  EXPECT_EQ(append(*log, make_batch({}))->first_offset, 1000);
}

TEST_F(LogCut, OpenTransactionSurvivesTruncationAboveIt) {
  ASSERT_TRUE(append(*log, data_batch(1, 0, 0, 2, true)));
  ASSERT_TRUE(append(*log, data_batch(2, 0, 0)));
  ASSERT_TRUE(log->truncate_to(2));
  EXPECT_EQ(log->last_stable_offset(), 0);
  ASSERT_TRUE(log->truncate_to(0));
  EXPECT_EQ(log->last_stable_offset(), 0);
  EXPECT_TRUE(log->active_producers().empty());
}

TEST_F(LogCut, TruncationKeepsEarlierTransactionsStable) {
  AppendOptions coordinator;
  coordinator.origin = AppendOrigin::kCoordinator;
  ASSERT_TRUE(append(*log, data_batch(1, 0, 0, 1, true)));
  ASSERT_TRUE(append(*log, marker_batch(1, 0, true), coordinator));
  ASSERT_TRUE(append(*log, data_batch(2, 0, 0)));
  ASSERT_TRUE(log->truncate_to(2));
  EXPECT_EQ(log->last_stable_offset(), 2);
}

TEST_F(LogCut, LogWorksAfterDirectoryRename) {
  fill(2);
  ASSERT_TRUE(log->rename_directory("/data/topic-0.x-delete"));
  EXPECT_EQ(all_offsets(*log), range(0, 8));
  ASSERT_TRUE(append(*log, make_batch({})));
  EXPECT_TRUE(files.content("/data/topic-0.x-delete/00000000000000000004.log"));
  log->abandon();
  EXPECT_EQ(append(*log, make_batch({})).error().code, StorageErrorCode::kClosed);
}

// With few open files, reads open segments by path.
TEST_F(LogCut, ReadsDuringARenameFindTheirFiles) {
  fill(3, 1'700'000'000'000, 1000);
  ASSERT_TRUE(log->close());
  LogHarness few_files(files, 1);
  const std::shared_ptr<Log> moving = few_files.open().value();
  std::atomic<bool> renaming = true;
  std::atomic<int> failures = 0, reads = 0;
  std::thread reader([&] {
    while (renaming || reads < 100) {
      for (const std::int64_t offset : {0, 4, 8})
        failures += moving->read(offset, 1000, true, ReadBound::kLogEnd) ? 0 : 1;
      failures += offset_for_timestamp(*moving, 1'700'000'001'500) ? 0 : 1;
      failures += offset_of_max_timestamp(*moving) ? 0 : 1;
      ++reads;
    }
  });
  for (int i = 0; i < 300; ++i) {
    EXPECT_TRUE(moving->rename_directory("/data/topic-0-delete"));
    EXPECT_TRUE(moving->rename_directory("/data/topic-0"));
  }
  renaming = false;
  reader.join();
  EXPECT_EQ(failures, 0);
  EXPECT_FALSE(moving->is_offline());
}

TEST_F(LogCut, FailureDuringARenameReportsTheLogDirectory) {
  std::atomic<int> reported = 0;
  harness.environment.on_io_error = [&](const std::string& directory, const IoError&) {
    reported += directory == "/data" ? 1 : 0;
  };
  set_log_level(LogLevel::kOff);
  std::thread reader([&] {
    for (int i = 0; i < 1000; ++i) (void)log->parts().folder.report_io_error({EIO, "read"});
  });
  for (int i = 0; i < 500; ++i) {
    EXPECT_TRUE(log->rename_directory("/data/a-directory-with-a-long-name-delete"));
    EXPECT_TRUE(log->rename_directory("/data/topic-0"));
  }
  reader.join();
  set_log_level(LogLevel::kInfo);
  EXPECT_EQ(reported, 1000);
}

TEST_F(LogCut, SegmentsDeletedByTimeCountForSizeRetention) {
  const std::int64_t now = harness.clock.wall_ms();
  harness.config->retention_ms = 1000;
  ASSERT_TRUE(append(*log, make_batch({.timestamp = now - 5000, .value_bytes = 1000})));
  fill(3, now);
  // The excess is smaller than the old segment but larger than the next one.
  harness.config->retention_bytes = log->size_bytes() - 500;
  EXPECT_EQ(enforce_retention(*log).value(), 1u);
  EXPECT_EQ(log->log_start_offset(), 1);
}

}  // namespace
}  // namespace barnabas::storage
