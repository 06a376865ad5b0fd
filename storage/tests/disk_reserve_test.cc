#include <gtest/gtest.h>

#include "storage/directories/log_manager.h"
#include "storage/log/log_retention.h"
#include "storage/tests/support.h"

namespace barnabas::storage {
namespace {

class Reserve : public ::testing::Test {
 protected:
  static constexpr std::int64_t kDiskBytes = 1 << 20, kReserveBytes = 128 << 10;

  void SetUp() override { files.set_capacity(kDiskBytes); }

  void start(std::int64_t reserve_bytes = kReserveBytes) {
    log.reset();
    logs.reset();
    const std::int64_t capacity = files.disk_space("/d")->total_bytes;
    files.crash(CrashLoss::kNothing);
    files.set_capacity(capacity);
    logs = std::make_unique<LogManager>(
        files, clock, *random,
        LogManagerConfig{
            .directories = {"/d"}, .metadata_directory = {}, .reserve = {reserve_bytes, {"own"}}});
    ASSERT_TRUE(logs->open_directories("cluster", 1) &&
                logs->load({.default_config = config, .config_of = {}, .is_stray = {}, .directory_of = {}}));
    reserved_by_start = reserved();
    log = open("t");
  }
  std::shared_ptr<Log> open(const std::string& topic) {
    return logs->get_or_create({topic, 0}, Uuid::reserved(200), config).value();
  }
  // Returns the number of batches that fit.
  static int fill(Log& filled) {
    int count = 0;
    for (const std::size_t bytes : {5000, 1})
      while (append(filled, make_batch({.value_bytes = bytes}))) ++count;
    return count;
  }
  std::int64_t reserved() { return files.info("/d/barnabas.reserve").value_or(FileInfo()).size; }
  void leave_no_space() {
    const DiskSpace space = files.disk_space("/d").value();
    files.set_capacity(space.total_bytes - space.usable_bytes);
  }
  void maintain() {
    logs->keep_reserves();
    (void)logs->log_dirs().check_space();
    logs->keep_reserves();
  }

  SimulatedFileSystem files;
  const ChosenFolder traits_of_files{files};
  ManualClock clock;
  std::unique_ptr<Random> random = seeded_random(1);
  std::shared_ptr<LogConfig> config = std::make_shared<LogConfig>();
  std::unique_ptr<LogManager> logs;
  std::shared_ptr<Log> log;
  std::int64_t reserved_by_start = 0;
};

TEST_F(Reserve, IsMadeByTheFirstUseAndNotByTheStart) {
  start();
  EXPECT_EQ(reserved_by_start, 0);
  ASSERT_TRUE(append(*log, make_batch({})));
  EXPECT_EQ(reserved(), kReserveBytes);
  start(0);
  EXPECT_EQ(reserved(), 0);
}

TEST_F(Reserve, OneThatDoesNotFitRefusesNoRecords) {
  files.set_capacity(8 * kDiskBytes);
  start(100 * kDiskBytes);
  for (int second = 0; second < 5; ++second) maintain();
  EXPECT_TRUE(append(*log, make_batch({})));
  EXPECT_GT(reserved(), 3 * kDiskBytes);
  EXPECT_LE(reserved(), 4 * kDiskBytes);
}

TEST_F(Reserve, AStartOnAFullDiskLeavesForeignFoldersAlone) {
  start(0);
  files.put("/d/t-0.do-not-delete/00000000000000000000.log", Buffer(10'000));
  const std::string deleted = "/d/t-1." + std::string(32, 'a') + "-delete/00000000000000000000.log";
  files.put(deleted, Buffer(300'000));
  leave_no_space();
  start();
  EXPECT_TRUE(files.content("/d/t-0.do-not-delete/00000000000000000000.log"));
  EXPECT_FALSE(files.content(deleted));
}

TEST_F(Reserve, ReturnsAfterItsDeletionAndFitsTheDisk) {
  start(-1);
  logs->keep_reserves();
  ASSERT_TRUE(files.remove_file("/d/barnabas.reserve"));
  logs->keep_reserves();
  EXPECT_EQ(reserved(), kDiskBytes / 16);
}

TEST_F(Reserve, ProducersGetNothingThatOtherWritesHaveDrawn) {
  start();
  fill(*log);
  EXPECT_EQ(reserved(), kReserveBytes);
  leave_no_space();
  ASSERT_TRUE(log->roll());
  logs->make_room("/d");
  EXPECT_LT(reserved(), kReserveBytes);
  ASSERT_GT(files.disk_space("/d")->usable_bytes, 1000);
  EXPECT_EQ(fill(*log), 0);
  files.set_capacity(2 * kDiskBytes);
  EXPECT_TRUE(append(*log, make_batch({})));
  EXPECT_EQ(reserved(), kReserveBytes);
}

TEST_F(Reserve, KeepsItsSizeFromTheStartUntilTheLogsAreCounted) {
  start();
  fill(*log);
  start(-1);
  EXPECT_EQ(fill(*log), 0);
  EXPECT_GT(reserved(), kDiskBytes / 16);
}

TEST_F(Reserve, EachPriorityLeavesSomeForTheNext) {
  start();
  const auto own = open("own");
  fill(*log);
  {
    const CoordinatorAppends coordinator;
    EXPECT_GT(fill(*log), 0);
  }
  EXPECT_EQ(reserved(), kReserveBytes / 2);
  EXPECT_GT(fill(*own), 0);
  EXPECT_EQ(reserved(), 32 << 10);
  FileSystem& guarded = logs->environment().files;
  ASSERT_TRUE(guarded.make_directory("/d/__cluster_metadata-0"));
  EXPECT_FALSE(replace_file(guarded, "/d/__cluster_metadata-0/1-1.checkpoint", Buffer(20'000)));
  EXPECT_TRUE(replace_file(guarded, "/d/__cluster_metadata-0/quorum-state", Buffer(20'000)));
}

TEST_F(Reserve, DeletedRecordsLeaveAFullDiskWithoutDelay) {
  start();
  fill(*log);
  maintain();
  EXPECT_GT(log->size_bytes(), 0);
  ASSERT_TRUE(log->delete_records_before(log->log_end_offset()));
  maintain();
  EXPECT_GT(fill(*log), 100);
}

TEST_F(Reserve, WithoutOneRetentionDeletesTheClosedSegmentsFirst) {
  config->segment_bytes = 100'000;
  start(0);
  fill(*log);
  leave_no_space();
  config->retention_bytes = 0;
  ASSERT_TRUE(enforce_retention(*log));
  EXPECT_EQ(log->segments().size(), 1U);
}

TEST_F(Reserve, AStartMakesOneFromIndexesAndLosesNoRecord) {
  config->segment_bytes = 100'000;
  config->index_interval_bytes = 0;
  start(0);
  while (append(*log, make_batch({}))) {
  }
  const auto offsets = all_offsets(*log);
  files.set_capacity(2 * kDiskBytes);
  ASSERT_TRUE(log->flush());
  logs->checkpoint_recovery_points();
  leave_no_space();
  start();
  EXPECT_GE(reserved(), 32 << 10);
  EXPECT_EQ(all_offsets(*log), offsets);
  EXPECT_FALSE(log->damage());
}

}  // namespace
}  // namespace barnabas::storage
