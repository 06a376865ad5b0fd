#include "storage/directories/directory_check.h"

#include "common/logging.h"
#include "common/strings/text.h"
#include "storage/directories/log_manager.h"
#include "storage/log/inventory.h"
#include "storage/log/segment.h"
#include "storage/tests/support.h"

namespace barnabas::storage {
namespace {

// Partition t-0 has the offsets 0 to 29 in three segments. The first begins with an aborted transaction.
class DirectoryCheck : public ::testing::Test {
 protected:
  using Kind = FileFinding::Kind;

  void SetUp() override {
    set_log_level(LogLevel::kOff);
    config.directories = {"/d"};
    const auto log_config = std::make_shared<LogConfig>();
    log_config->index_interval_bytes = 100;
    LoadPlan plan;
    plan.default_config = log_config;
    logs = std::make_unique<LogManager>(files, clock, *random, config);
    ASSERT_TRUE(logs->open_directories("cluster", 1));
    ASSERT_TRUE(logs->load(plan));
    log = logs->get_or_create({"t", 0}, Uuid::reserved(150), log_config).value();
    AppendOptions marker;
    marker.origin = AppendOrigin::kCoordinator;
    ASSERT_TRUE(append(*log, data_batch(7, 0, 0, 1, true)));
    ASSERT_TRUE(append(*log, marker_batch(7, 0, false), marker));
    for (int offset = 2; offset < 30; ++offset) {
      if (offset % 10 == 0) {
        ASSERT_TRUE(log->roll());
      }
      ASSERT_TRUE(append(*log, make_batch({.timestamp = 1'700'000'000'000 + offset}), {}, offset / 8));
    }
  }
  void TearDown() override { set_log_level(LogLevel::kInfo); }

  void stop() { logs->shutdown(1); }
  static std::string file(std::int64_t base, std::string_view ending) {
    return concat("/d/t-0/", offset_name(base), ending);
  }
  void flip(const std::string& path, std::size_t position) {
    Buffer bytes = files.content(path).value();
    bytes.at(position) ^= 0x10;
    files.put(path, bytes);
  }
  void resize(const std::string& path, std::int64_t change) {
    Buffer bytes = files.content(path).value();
    bytes.resize(static_cast<std::size_t>(std::ssize(bytes) + change));
    files.put(path, bytes);
  }
  FileFindings findings() {
    const std::uint64_t changes = files.operations();
    FileFindings found = examine_directory(files, "/d").value().findings;
    EXPECT_EQ(files.operations(), changes);
    return found;
  }
  // One line for each finding.
  std::string summary() {
    std::string text;
    for (const FileFinding& one : findings())
      text += one.kind == Kind::kLostRecords ? concat("lost ", one.from, "-", one.to, "\n")
              : one.kind == Kind::kRebuilt   ? concat("rebuilt ", one.path, "\n")
              : one.kind == Kind::kTornEnd   ? concat("torn ", one.path, "\n")
                                             : concat("unusable ", one.path, "\n");
    return text;
  }

  SimulatedFileSystem files;
  const ChosenFolder traits_of_files{files};
  ManualClock clock;
  std::unique_ptr<Random> random = seeded_random(3);
  LogManagerConfig config;
  std::unique_ptr<LogManager> logs;
  std::shared_ptr<Log> log;
  const std::string inventory = concat("/d/t-0/", kInventoryName);
  const std::size_t batch_bytes = make_batch({}).size();
};

TEST_F(DirectoryCheck, ReportsTwoFoldersOfOnePartition) {
  stop();
  ASSERT_TRUE(make_directories(files, "/d/t-00"));
  files.put(concat("/d/t-00/", offset_name(0), ".log"), {});
  EXPECT_TRUE(summary().starts_with("unusable /d/t-00\n")) << summary();
}

TEST_F(DirectoryCheck, AStrayEmptySegmentLosesNothing) {
  stop();
  files.put(file(15, ".log"), {});
  EXPECT_EQ(summary(), concat("rebuilt ", file(15, ".log"), "\n"));
}

TEST_F(DirectoryCheck, ExaminesTheResultOfAnInterruptedCompaction) {
  stop();
  Inventory listed = Inventory::parse(as_text(*files.content(inventory))).value();
  listed.segments.erase(listed.segments.begin() + 1);
  listed.is_whole = false;
  ASSERT_TRUE(listed.write(files, "/d/t-0", true));
  files.put(file(10, ".log.swap"), *files.content(file(10, ".log")));
  EXPECT_EQ(summary(), "");
  flip(file(10, ".log.swap"), 3 * batch_bytes - 1);
  EXPECT_EQ(summary(), concat("rebuilt ", file(10, ".log.swap"), "\n"));
  ASSERT_TRUE(files.remove_file(file(10, ".log")));
  EXPECT_EQ(summary(), "lost 12-13\n");
}

TEST_F(DirectoryCheck, FindsNothingInARunningOrStoppedLog) {
  EXPECT_EQ(summary(), "");
  ASSERT_TRUE(log->flush());
  ASSERT_TRUE(log->store_inventory());
  EXPECT_EQ(summary(), "");
  stop();
  EXPECT_EQ(summary(), "");
  ASSERT_TRUE(files.remove_file(inventory));
  EXPECT_EQ(summary(), "");
}

TEST_F(DirectoryCheck, TruncationAndDeletedRecordsAreNoDamage) {
  ASSERT_TRUE(log->delete_records_before(12));
  ASSERT_TRUE(log->truncate_to(25));
  stop();
  flip(file(0, ".log"), 70);
  EXPECT_EQ(summary(), "");
}

TEST_F(DirectoryCheck, NamesTheOffsetsOfAFlippedBit) {
  stop();
  flip(file(10, ".log"), 3 * batch_bytes + 65);
  EXPECT_EQ(summary(), "lost 13-14\n");
  ASSERT_TRUE(files.remove_file(inventory));
  EXPECT_EQ(summary(), "lost 13-14\n");
}

TEST_F(DirectoryCheck, FindsMissingAndShortSegments) {
  stop();
  ASSERT_TRUE(files.remove_file(file(0, ".log")));
  resize(file(10, ".log"), -2 * static_cast<std::int64_t>(batch_bytes));
  resize(file(20, ".log"), -5);
  EXPECT_EQ(summary(), "lost 0-10\nlost 18-20\nlost 29-30\n");
}

TEST_F(DirectoryCheck, FindsALostSegmentWithoutAnInventory) {
  stop();
  ASSERT_TRUE(files.remove_file(inventory));
  files.put(file(10, ".log"), {});
  EXPECT_EQ(summary(), "lost 10-20\n");
  ASSERT_TRUE(files.remove_file(file(10, ".log")));
  EXPECT_EQ(summary(), "lost 10-20\n");
  for (const char* index : {".index", ".timeindex"}) ASSERT_TRUE(files.remove_file(file(10, index)));
  EXPECT_EQ(summary(), "") << "a compaction may have made the gap";
}

TEST_F(DirectoryCheck, CheckpointShowsAnEarlyEndAndAMissingPartition) {
  stop();
  ASSERT_TRUE(files.remove_file(inventory));
  ASSERT_TRUE(files.remove_file(file(20, ".log")));
  EXPECT_EQ(summary(), "lost 20-30\n");
  ASSERT_TRUE(remove_tree(files, "/d/t-0"));
  EXPECT_EQ(summary(), "lost 0-30\n");
}

TEST_F(DirectoryCheck, OnlyUnsyncedDataCanBeATornEnd) {
  ASSERT_TRUE(log->flush());
  ASSERT_TRUE(log->store_inventory());
  ASSERT_TRUE(append(*log, make_batch({}), {}, 3));
  resize(file(20, ".log"), -5);
  EXPECT_EQ(summary(), concat("torn ", file(20, ".log"), "\n"));
  resize(file(20, ".log"), -static_cast<std::int64_t>(batch_bytes));
  EXPECT_EQ(summary(), "lost 29-30\n");
}

TEST_F(DirectoryCheck, ReportsTheMarkOfAnEarlierRun) {
  stop();
  Inventory marked = Inventory::parse(as_text(files.content(inventory).value())).value();
  marked.damage = Damage{4, 6, "a cause"};
  files.put(inventory, as_bytes(marked.to_text()));
  EXPECT_EQ(summary(), "lost 4-6\n");
}

TEST_F(DirectoryCheck, OtherFilesAreRebuilt) {
  stop();
  const std::pair<std::string, std::size_t> places[] = {{file(10, ".index"), 7},
                                                        {file(10, ".timeindex"), 5},
                                                        {file(0, ".txnindex"), 9},
                                                        {file(30, ".snapshot"), 12},
                                                        {"/d/t-0/leader-epoch-checkpoint", 4},
                                                        {"/d/t-0/partition.metadata", 0},
                                                        {inventory, 30},
                                                        {"/d/recovery-point-offset-checkpoint", 0},
                                                        {"/d/replication-offset-checkpoint", 0}};
  for (const auto& [path, position] : places) {
    flip(path, position);
    EXPECT_EQ(summary(), concat("rebuilt ", path, "\n"));
    flip(path, position);
  }
  for (const std::string& path : {file(10, ".index"), file(0, ".txnindex")}) {
    const Buffer bytes = files.content(path).value();
    ASSERT_TRUE(files.remove_file(path));
    EXPECT_EQ(summary(), concat("rebuilt ", path, "\n"));
    files.put(path, bytes);
  }
}

TEST_F(DirectoryCheck, UnreadableFilesNeedTheOperator) {
  stop();
  files.fail_reads_of(file(10, ".log"));
  files.put("/d/meta.properties", as_bytes("version=1\n"));
  EXPECT_EQ(summary(), concat("unusable ", file(10, ".log"), "\nunusable /d/meta.properties\n"));
}

TEST_F(DirectoryCheck, AnInvalidCheckpointMakesTheStopUncleanAsForAStart) {
  stop();
  files.put("/d/log-start-offset-checkpoint", as_bytes(std::string_view("?")));
  EXPECT_FALSE(examine_directory(files, "/d").value().is_clean);
}

}  // namespace
}  // namespace barnabas::storage
