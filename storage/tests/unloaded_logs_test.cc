// Partitions that exist on disk but could not be loaded must keep their checkpoint entries.
#include <cerrno>

#include "common/logging.h"
#include "storage/directories/log_manager.h"
#include "storage/log/partition_metadata.h"
#include "storage/tests/support.h"

namespace barnabas::storage {
namespace {

const TopicPartition kUnloadedA{"a", 0}, kUnloadedB{"b", 0};
const std::string kSegmentOfA = "/d1/a-0/00000000000000000000.log";

class Unloaded : public ::testing::Test {
 protected:
  void SetUp() override {
    config.directories = {"/d1"};
    plan.default_config = log_config;
    set_log_level(LogLevel::kOff);
  }
  void TearDown() override { set_log_level(LogLevel::kInfo); }

  bool start() {
    logs = std::make_unique<LogManager>(files, clock, *random, config);
    return logs->open_directories("cluster", 1) && logs->load(plan);
  }
  void stop() {
    logs->shutdown(1);
    logs.reset();
  }
  void kill() {
    logs.reset();
    files.crash(CrashLoss::kNothing);
  }
  std::shared_ptr<Log> create(const TopicPartition& partition) {
    auto log = logs->get_or_create(partition, Uuid::reserved(150), log_config);
    EXPECT_TRUE(log) << (log ? "" : log.error().to_string());
    return log ? *log : nullptr;
  }
  std::string text(const std::string& path) {
    const auto content = files.content(path);
    return content ? std::string(as_text(*content)) : "(none)";
  }

  SimulatedFileSystem files;
  const ChosenFolder traits_of_files{files};
  ManualClock clock;
  std::unique_ptr<Random> random = seeded_random(3);
  LogManagerConfig config;
  std::shared_ptr<LogConfig> log_config = std::make_shared<LogConfig>();
  LoadPlan plan;
  std::unique_ptr<LogManager> logs;
};

TEST_F(Unloaded, CheckpointsKeepEntriesOfUnloadedLogs) {
  ASSERT_TRUE(start());
  for (int i = 0; i < 9; ++i) ASSERT_TRUE(append(*create(kUnloadedA), make_batch({.count = 1})));
  create(kUnloadedB);
  ASSERT_TRUE(logs->find(kUnloadedA)->delete_records_before(5));
  logs->checkpoint_recovery_points();
  stop();
  const Buffer good = *files.content(kSegmentOfA);
  files.put(kSegmentOfA, old_message_set());
  ASSERT_TRUE(start());
  ASSERT_EQ(logs->find(kUnloadedA), nullptr);
  logs->checkpoint_recovery_points();
  logs->checkpoint_high_watermarks();
  EXPECT_EQ(text("/d1/log-start-offset-checkpoint"), "0\n1\na 0 5\n");
  EXPECT_THAT(text("/d1/recovery-point-offset-checkpoint"), ::testing::HasSubstr("a 0 "));
  kill();
  files.put(kSegmentOfA, good);
  ASSERT_TRUE(start());
  EXPECT_EQ(create(kUnloadedA)->log_start_offset(), 5);
}

TEST_F(Unloaded, LoadsLogOnceCauseOfFailureIsGone) {
  ASSERT_TRUE(start());
  ASSERT_TRUE(append(*create(kUnloadedA), make_batch({.count = 3})));
  stop();
  const Buffer good = *files.content(kSegmentOfA);
  files.put(kSegmentOfA, old_message_set());
  ASSERT_TRUE(start());
  EXPECT_FALSE(logs->get_or_create(kUnloadedA, Uuid::reserved(150), log_config));
  files.put(kSegmentOfA, good);
  EXPECT_EQ(create(kUnloadedA)->log_end_offset(), 3);
  EXPECT_EQ(logs->size(), 1u);
}

TEST_F(Unloaded, UnloadedLogCanBeRemoved) {
  ASSERT_TRUE(start());
  ASSERT_TRUE(append(*create(kUnloadedA), make_batch({.count = 3})));
  stop();
  files.put(kSegmentOfA, old_message_set());
  ASSERT_TRUE(start());
  ASSERT_TRUE(logs->remove(kUnloadedA));
  logs->log_dirs().sync_removals();
  EXPECT_EQ(create(kUnloadedA)->log_end_offset(), 0);
}

TEST_F(Unloaded, FailedRemovalDoesNotBlockNextReplica) {
  ASSERT_TRUE(start());
  ASSERT_TRUE(append(*create(kUnloadedA), make_batch({.count = 3})));
  stop();
  const Buffer good = *files.content(kSegmentOfA);
  files.put(kSegmentOfA, old_message_set());
  ASSERT_TRUE(start());
  files.put(kSegmentOfA, good);
  files.fail_at(files.operations() + 1, EACCES);
  ASSERT_FALSE(logs->remove(kUnloadedA));
  const auto log = create(kUnloadedA);
  ASSERT_TRUE(log);
  EXPECT_EQ(log->log_end_offset(), 0);
}

TEST_F(Unloaded, DamagedTopicIdDoesNotMakeAStray) {
  ASSERT_TRUE(start());
  ASSERT_TRUE(append(*create(kUnloadedA), make_batch({.count = 3})));
  stop();
  files.put("/d1/a-0/partition.metadata", as_bytes(partition_metadata_text(Uuid::reserved(151))));
  plan.is_stray = [](const TopicPartition&, const Uuid& id) {
    return !id.is_zero() && id != Uuid::reserved(150);
  };
  plan.topic_id_of = [](const std::string&) { return Uuid::reserved(150); };
  files.set_capacity(0);
  ASSERT_TRUE(start());
  files.set_capacity(INT64_MAX);
  EXPECT_EQ(create(kUnloadedA)->log_end_offset(), 3);
}

TEST_F(Unloaded, StrayThatCannotBeLoadedDoesNotBlockItsName) {
  for (const bool is_deleted_by_hand : {false, true}) {
    ASSERT_TRUE(start());
    ASSERT_TRUE(append(*create(kUnloadedA), make_batch({.count = 3})));
    stop();
    files.put(kSegmentOfA, old_message_set());
    plan.is_stray = [](const TopicPartition&, const Uuid&) { return true; };
    ASSERT_TRUE(start());
    if (is_deleted_by_hand) ASSERT_TRUE(remove_tree(files, "/d1/a-0"));
    const auto log = create(kUnloadedA);
    ASSERT_TRUE(log);
    EXPECT_EQ(log->log_end_offset(), 0);
    EXPECT_EQ(logs->strays().partitions, 1U);
    plan.is_stray = nullptr;
    stop();
  }
}

TEST_F(Unloaded, TwoFoldersOfAPartitionEndTheStartEvenIfTheyCannotBeLoaded) {
  config.directories = {"/d1", "/d2"};
  ASSERT_TRUE(start());
  logs->prefer_directory(kUnloadedA, "/d2");
  ASSERT_TRUE(append(*create(kUnloadedA), make_batch({})));
  plan.directory_of = [id = *logs->directory_of(kUnloadedA)](const TopicPartition&) { return id; };
  stop();
  ASSERT_TRUE(files.make_directory("/d1/a-0"));
  for (const std::string& segment : {kSegmentOfA, std::string("/d2/a-0/00000000000000000000.log")}) {
    files.put(segment, old_message_set());
    EXPECT_FALSE(start()) << segment;
    logs.reset();
  }
}

TEST_F(Unloaded, OfTheUnloadedFoldersOfTwoTopicsTheMetadataChooses) {
  config.directories = {"/d1", "/d2"};
  ASSERT_TRUE(start());
  logs->prefer_directory(kUnloadedA, "/d2");
  ASSERT_TRUE(append(*create(kUnloadedA), make_batch({.count = 3})));
  plan.directory_of = [id = *logs->directory_of(kUnloadedA)](const TopicPartition&) { return id; };
  stop();
  const std::string wanted = "/d2/a-0/00000000000000000000.log";
  const Buffer good = *files.content(wanted);
  ASSERT_TRUE(files.make_directory("/d1/a-0"));
  files.put("/d1/a-0/partition.metadata", as_bytes(partition_metadata_text(Uuid::reserved(151))));
  for (const std::string& segment : {kSegmentOfA, wanted}) files.put(segment, old_message_set());
  ASSERT_TRUE(start());
  files.put(wanted, good);
  const auto log = create(kUnloadedA);
  ASSERT_TRUE(log);
  EXPECT_EQ(log->log_end_offset(), 3);
}

TEST_F(Unloaded, StrayInOfflineDirectoryDoesNotBlockItsName) {
  config.directories = {"/d1", "/d2"};
  ASSERT_TRUE(start());
  logs->prefer_directory(kUnloadedA, "/d1");
  ASSERT_TRUE(append(*create(kUnloadedA), make_batch({.count = 3})));
  stop();
  files.put(kSegmentOfA, old_message_set());
  plan.is_stray = [](const TopicPartition&, const Uuid&) { return true; };
  ASSERT_TRUE(start());
  logs->log_dirs().set_offline("/d1", "for the test");
  const auto log = create(kUnloadedA);
  ASSERT_TRUE(log);
  EXPECT_EQ(log->directory(), "/d2/a-0");
  EXPECT_TRUE(files.content(kSegmentOfA));  // Nothing writes to an offline directory.
}

TEST_F(Unloaded, NoReplicaMovesOntoAnUnloadedFolder) {
  config.directories = {"/d1", "/d2"};
  ASSERT_TRUE(start());
  logs->prefer_directory(kUnloadedA, "/d2");
  create(kUnloadedA);
  stop();
  ASSERT_TRUE(files.make_directory("/d1/a-0"));
  files.put(kSegmentOfA, old_message_set());
  ASSERT_TRUE(start());
  const auto begun = logs->begin_move(kUnloadedA, "/d1");
  ASSERT_FALSE(begun);
  EXPECT_THAT(begun.error().message, ::testing::HasSubstr("/d1/a-0 exists but could not be loaded"));
  ASSERT_TRUE(remove_tree(files, "/d1/a-0"));
  EXPECT_TRUE(logs->begin_move(kUnloadedA, "/d1"));
}

TEST_F(Unloaded, WantedFolderReplacesAStrayInTheTable) {
  LogTable table;
  table.add_unloaded(kUnloadedA, {nullptr, {}, log_config, LogTable::Fate::kSetAside}, false);
  table.add_unloaded(kUnloadedA, {nullptr, {}, log_config, LogTable::Fate::kLoad}, false);
  table.add_unloaded(kUnloadedA, {nullptr, {}, log_config, LogTable::Fate::kSetAside}, false);
  EXPECT_EQ(table.entry_of(kUnloadedA).unloaded.value().fate, LogTable::Fate::kLoad);
}

TEST_F(Unloaded, LeftoversOfDeletedTopicDoNotBlockNewOne) {
  ASSERT_TRUE(start());
  ASSERT_TRUE(append(*create(kUnloadedA), make_batch({.count = 3})));
  logs->checkpoints().write_cleaner_offset(kUnloadedA, 2);
  stop();
  const Buffer good = *files.content(kSegmentOfA);
  files.put(kSegmentOfA, old_message_set());
  ASSERT_TRUE(start());
  files.put(kSegmentOfA, good);
  const auto log = logs->get_or_create(kUnloadedA, Uuid::reserved(151), log_config);
  ASSERT_TRUE(log) << log.error().to_string();
  EXPECT_EQ((*log)->log_end_offset(), 0);
  EXPECT_EQ((*log)->topic_id(), Uuid::reserved(151));
  EXPECT_TRUE(logs->checkpoints().cleaner_offsets().empty());
  const auto names = files.list("/d1");
  ASSERT_TRUE(names);
  EXPECT_EQ(std::ranges::count_if(*names,
                                  [](const DirectoryEntry& entry) { return entry.name.ends_with("-stray"); }),
            1);
}

TEST_F(Unloaded, RemovalDeletesCleanerOffset) {
  ASSERT_TRUE(start());
  ASSERT_TRUE(append(*create(kUnloadedA), make_batch({.count = 3})));
  logs->checkpoints().write_cleaner_offset(kUnloadedA, 2);
  stop();
  files.put(kSegmentOfA, old_message_set());
  ASSERT_TRUE(start());
  ASSERT_EQ(logs->checkpoints().cleaner_offsets().size(), 1u);
  ASSERT_TRUE(logs->remove(kUnloadedA));
  EXPECT_TRUE(logs->checkpoints().cleaner_offsets().empty());
}

}  // namespace
}  // namespace barnabas::storage
