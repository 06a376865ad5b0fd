// An operator removes the files of the active segment, which then takes further records.
#include <gtest/gtest.h>

#include "storage/damage/log_checker.h"
#include "storage/damage/log_repair.h"
#include "storage/log/log_tiering.h"
#include "storage/log/segment.h"
#include "storage/simulation/simulated_file_system.h"
#include "storage/tests/support.h"

namespace barnabas::storage {
namespace {

// The parameter is the ending of the removed files.
class RemovedActiveSegment : public ::testing::TestWithParam<std::string_view> {
 protected:
  void SetUp() override {
    add_aborted_transaction(7);
    ASSERT_TRUE(log->close());
    reopen();
    add_aborted_transaction(8);
    for (const DirectoryEntry& entry : files.list(harness.directory).value())
      if (offset_of_name(entry.name) == 0 && entry.name.ends_with(GetParam()))
        ASSERT_TRUE(files.remove_file(join_path(harness.directory, entry.name)));
    add_aborted_transaction(9);
    records = all_bytes(*log);
  }
  void add_aborted_transaction(std::int64_t producer) {
    const AppendOptions copied{.origin = AppendOrigin::kReplication};
    ASSERT_TRUE(append(*log, make_batch({.value_bytes = 10'000})));
    ASSERT_TRUE(append(*log, data_batch(producer, 0, 0, 1, true), copied));
    ASSERT_TRUE(append(*log, marker_batch(producer, 0, false), copied));
  }
  void reopen(const LogOpenOptions& options = {.clean = true}) {
    log.reset();
    log = harness.open(options).value();
  }
  void expect_all_records() {
    EXPECT_EQ(log->damage(), std::nullopt);
    EXPECT_EQ(all_bytes(*log), records);
    EXPECT_EQ(log->tiering().local_aborts(0, INT64_MAX).value().size(), 3u);
  }

  SimulatedFileSystem files;
  LogHarness harness{files};
  std::shared_ptr<Log> log = harness.open().value();
  Buffer records;
};

TEST_P(RemovedActiveSegment, AStopKeepsItsRecords) {
  ASSERT_TRUE(log->close());
  reopen();
  expect_all_records();
}

TEST_P(RemovedActiveSegment, ARollKeepsItsRecordsAlthoughItIsTheOldest) {
  ASSERT_TRUE(log->roll());
  ASSERT_TRUE(notice_removed_segments(*log));
  expect_all_records();
  ASSERT_TRUE(log->close());
  reopen();
  expect_all_records();
}

TEST_P(RemovedActiveSegment, ItsRecordsSurviveAPowerLossOneSecondLater) {
  LogChecker(harness.clock, {.bytes_per_second = 0}).step([this] { return std::vector{log}; });
  add_aborted_transaction(10);
  ASSERT_TRUE(log->flush());
  records = all_bytes(*log);
  log.reset();
  files.crash(CrashLoss::kAllUnsynced);
  reopen({});
  EXPECT_EQ(log->damage(), std::nullopt);
  EXPECT_EQ(all_bytes(*log), records);
}

TEST_P(RemovedActiveSegment, AnOlderCopyInItsPlaceIsSetAside) {
  const std::string path = join_path(harness.directory, offset_name(0) + ".log");
  const Buffer older(records.begin(), records.begin() + 100);
  files.put(path, older);
  ASSERT_TRUE(log->close());
  reopen();
  expect_all_records();
  EXPECT_EQ(files.content(path + ".damaged"), older);
}

TEST_P(RemovedActiveSegment, ItsFolderIsMadeAgain) {
  files.put("/data/meta.properties", {});
  ASSERT_TRUE(remove_tree(files, harness.directory));
  ASSERT_TRUE(notice_removed_segments(*log));
  ASSERT_TRUE(log->close());
  reopen();
  expect_all_records();
}

TEST_P(RemovedActiveSegment, AFullDiskLeavesItToTheRepair) {
  files.set_capacity(1 << 20);
  ASSERT_TRUE(log->roll());
  EXPECT_EQ(log->damage().value().to, log->log_end_offset());
}

INSTANTIATE_TEST_SUITE_P(Files, RemovedActiveSegment, ::testing::Values(".log", ""));

}  // namespace
}  // namespace barnabas::storage
