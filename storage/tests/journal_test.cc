// The journal of a log directory: what it saves, and that no crash loses a commit or mixes two histories.
#include <gmock/gmock.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <cstdlib>
#include <map>
#include <thread>

#include "common/logging.h"
#include "common/strings/text.h"
#include "storage/directories/log_manager.h"
#include "storage/log/log_parts.h"
#include "storage/tests/support.h"

namespace barnabas::storage {
namespace {

// A LogManager with a journal on simulated files.
struct JournaledDisk {
  explicit JournaledDisk(std::uint64_t seed = 1) : files(seed), random(seeded_random(seed)) {
    set_log_level(LogLevel::kOff);
    plan.default_config = config;
    plan.directory_of = [this](const TopicPartition& name) { return assigned[name]; };
    start();
  }
  ~JournaledDisk() { set_log_level(LogLevel::kInfo); }

  void start(bool uses_journal = true) {
    LogManagerConfig settings;
    settings.directories = directories;
    settings.recovery_threads_per_directory = 1;
    settings.uses_journal = uses_journal;
    settings.reserve.bytes = reserve_bytes;
    settings.sync_all_from = sync_all_from;
    logs = std::make_unique<LogManager>(files, clock, *random, settings);
    EXPECT_TRUE(logs->open_directories("cluster", 1));
    EXPECT_TRUE(logs->load(plan));
  }
  void crash(CrashLoss loss = CrashLoss::kAllUnsynced, bool uses_journal = true) {
    logs.reset();
    files.crash(loss);
    start(uses_journal);
  }
  std::shared_ptr<Log> log(std::int32_t partition) {
    return logs->get_or_create({"t", partition}, Uuid::reserved(150), config).value_or(nullptr);
  }
  void commit(std::int32_t partition, int batches = 1) {
    for (int i = 0; i < batches; ++i) {
      ASSERT_TRUE(append(*log(partition), make_batch({})));
      ASSERT_TRUE(log(partition)->commit());
    }
  }
  std::vector<std::string> journals() const {
    std::vector<std::string> paths = files.paths();
    std::erase_if(paths, [](const std::string& path) { return !path.contains("barnabas.journal"); });
    return paths;
  }

  SimulatedFileSystem files;
  const ChosenFolder traits_of_files{files};
  ManualClock clock;
  std::unique_ptr<Random> random;
  std::vector<std::string> directories{"/d1"};
  std::int64_t reserve_bytes = 0;
  std::size_t sync_all_from = 8;
  std::shared_ptr<LogConfig> config = std::make_shared<LogConfig>();
  std::unordered_map<TopicPartition, Uuid> assigned;
  LoadPlan plan;
  std::unique_ptr<LogManager> logs;
};

TEST(Journal, OneSyncMakesManyPartitionsDurable) {
  JournaledDisk disk;
  for (std::int32_t i = 0; i < 20; ++i) disk.commit(i, 2);
  std::vector<std::string> syncs;
  disk.files.set_trace([&](const std::string& what) {
    if (what.starts_with("sync")) syncs.push_back(what);
  });
  for (std::int32_t i = 0; i < 20; ++i) ASSERT_TRUE(append(*disk.log(i), make_batch({})));
  for (std::int32_t i = 0; i < 20; ++i) ASSERT_TRUE(disk.log(i)->commit());
  EXPECT_THAT(syncs, ::testing::ElementsAre(::testing::HasSubstr("barnabas.journal")));
  disk.files.set_trace({});
  disk.crash(CrashLoss::kAllUnsynced, /*uses_journal=*/false);
  for (std::int32_t i = 0; i < 20; ++i) EXPECT_EQ(disk.log(i)->log_end_offset(), 3) << i;
  EXPECT_TRUE(disk.journals().empty());
}

// With a reserve, new logs use the journal from their first append on.
struct NewLogsDisk : JournaledDisk {
  explicit NewLogsDisk(std::uint64_t seed = 1) : JournaledDisk(seed) {
    reserve_bytes = 1 << 20;
    files.set_folder(Folder::kLocal);
    crash(CrashLoss::kNothing);
  }
  int count_syncs(FunctionRef<void()> work) {
    int syncs = 0;
    files.set_trace([&](const std::string& what) { syncs += what.starts_with("sync") ? 1 : 0; });
    work();
    files.set_trace({});
    return syncs;
  }
  StorageResult<AppendInfo> append_with(Waiting waiting) {
    const Buffer batch = make_batch({});
    const records::BatchView view(batch);
    return log(0)->append_as_leader({&view, 1}, 0, {.waiting = waiting});
  }
};

TEST(Journal, NewLogsShareTheirFirstSyncs) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    NewLogsDisk disk(seed);
    for (std::int32_t i = 0; i < 20; ++i) ASSERT_TRUE(append(*disk.log(i), make_batch({})));
    EXPECT_LE(disk.count_syncs([&] {
      for (std::int32_t i = 0; i < 20; ++i) ASSERT_TRUE(disk.log(i)->commit());
    }),
              3);
    if (seed % 4 == 0) disk.crash(CrashLoss::kNothing);  // the start deletes the journal
    disk.crash(seed % 3 == 0 ? CrashLoss::kRandom : CrashLoss::kAllUnsynced);
    for (std::int32_t i = 0; i < 20; ++i) {
      const auto log = disk.logs->find({"t", i});
      ASSERT_NE(log, nullptr) << seed;
      EXPECT_EQ(log->log_end_offset(), 1) << seed;
      EXPECT_EQ(log->topic_id(), Uuid::reserved(150)) << seed;
      EXPECT_EQ(log->latest_epoch(), 0) << seed;
    }
  }
}

TEST(Journal, CheckpointsAndStartsFlushManyLogsTogether) {
  for (const bool restarts : {false, true})
    for (const bool uses_journal : {true, false}) {
      if (!uses_journal && !restarts) continue;
      NewLogsDisk disk;
      disk.config->flush_messages = uses_journal ? INT64_MAX : 1;
      disk.crash(CrashLoss::kNothing, uses_journal);
      for (std::int32_t i = 0; i < 60; ++i) disk.commit(i);
      const int syncs = disk.count_syncs([&] {
        restarts ? disk.crash(CrashLoss::kNothing, uses_journal) : disk.logs->checkpoint_recovery_points();
      });
      EXPECT_LE(syncs, 20);
      EXPECT_TRUE(disk.journals().empty());
      for (std::int32_t i = 0; i < 60; ++i) EXPECT_EQ(disk.log(i)->recovery_point(), 1);
      disk.crash();
      for (std::int32_t i = 0; i < 60; ++i) {
        EXPECT_EQ(disk.log(i)->log_end_offset(), 1);
        EXPECT_EQ(disk.log(i)->latest_epoch(), 0);
      }
    }
}

TEST(Journal, AStartFlushesManyRolledLogsTogether) {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    SCOPED_TRACE(seed);
    NewLogsDisk disk(seed);
    disk.config->segment_bytes = static_cast<std::int32_t>(make_batch({}).size());
    for (std::int32_t i = 0; i < 20; ++i) disk.commit(i, 4);
    ASSERT_EQ(disk.log(0)->parts().segments.copy().size(), 4u);
    EXPECT_LE(disk.count_syncs([&] { disk.crash(CrashLoss::kNothing); }), 20);
    EXPECT_TRUE(disk.journals().empty());
    const auto flush_first_log = [&] { ASSERT_TRUE(disk.log(0)->flush()); };
    EXPECT_EQ(disk.count_syncs(flush_first_log), 0);
    if (seed % 3 == 1) disk.logs->flush_due_logs();
    if (seed % 3 == 2) disk.logs->shutdown(1);
    disk.crash(seed % 2 == 0 ? CrashLoss::kRandom : CrashLoss::kAllUnsynced);
    for (std::int32_t i = 0; i < 20; ++i) {
      EXPECT_EQ(disk.log(i)->log_end_offset(), 4);
      EXPECT_EQ(disk.log(i)->parts().segments.copy().size(), 4u);
    }
  }
}

TEST(Journal, AStopAfterACheckpointClosesManyLogsTogether) {
  NewLogsDisk disk;
  for (std::int32_t i = 0; i < 60; ++i) disk.commit(i);
  disk.logs->checkpoint_recovery_points();
  EXPECT_LE(disk.count_syncs([&] { disk.logs->shutdown(1); }), 20);
}

TEST(Journal, ALargeCheckpointOfNewLogsSyncsTheFileSystemOnlyIfSyncsAreSlow) {
  for (const int sync_ms : {1, 50}) {
    NewLogsDisk disk;
    for (int batch = 0; batch < 20; ++batch) {
      for (std::int32_t i = 0; i < 60; ++i)
        ASSERT_TRUE(append(*disk.log(i), make_batch({.value_bytes = 60'000})));
      for (std::int32_t i = 0; i < 60; ++i) ASSERT_TRUE(disk.log(i)->commit());
    }
    ASSERT_EQ(disk.log(59)->recovery_point(), 0);
    int joint_syncs = 0;
    disk.files.set_trace([&](const std::string& what) {
      if (what.starts_with("sync")) disk.clock.advance_ms(sync_ms);
      joint_syncs += what.starts_with("syncfs") ? 1 : 0;
    });
    disk.logs->flush_due_logs();
    disk.files.set_trace({});
    EXPECT_EQ(joint_syncs, sync_ms == 1 ? 0 : 1);
    for (std::int32_t i = 0; i < 60; ++i) EXPECT_EQ(disk.log(i)->recovery_point(), 20);
  }
}

TEST(Journal, AJointFlushCoversNothingThatHappensAfterItsSync) {
  for (const bool truncates : {false, true}) {
    NewLogsDisk disk;
    const std::shared_ptr<Log> log = disk.log(0);
    disk.commit(0, 2);
    const auto flush = log->parts().flusher.begin_joint_flush();
    ASSERT_TRUE(flush && disk.files.sync_all("/d1"));
    ASSERT_TRUE(log->truncate_to(truncates ? 1 : 2));
    ASSERT_TRUE(append(*log, make_batch({})));
    ASSERT_TRUE(log->assign_epoch(1));
    log->parts().folder.note_new_names();
    log->parts().flusher.end_joint_flush(*flush);
    EXPECT_EQ(log->recovery_point(), log->log_end_offset() - 1);
    EXPECT_TRUE(log->parts().folder.has_unsynced_names());
    const MutexLock state(log->parts().locks.state());
    EXPECT_TRUE(log->parts().epochs.is_dirty());
  }
}

TEST(Journal, AJointFlushCoversNoSegmentThatIsClosedAfterItsSync) {
  NewLogsDisk disk;
  const std::shared_ptr<Log> log = disk.log(0);
  disk.commit(0, 2);
  const auto flush = log->parts().flusher.begin_joint_flush();
  ASSERT_TRUE(flush && disk.files.sync_all("/d1") && log->roll());
  log->parts().flusher.end_joint_flush(*flush);
  EXPECT_EQ(log->parts().flusher.recovery_start(), 0) << "the indexes are written after the sync";
}

TEST(Journal, NewLogsThatExceedTheReserveSyncTheirOwnFiles) {
  NewLogsDisk disk;
  for (std::int32_t i = 0; i < 65; ++i) disk.commit(i);
  EXPECT_EQ(disk.log(63)->recovery_point(), 0);
  EXPECT_EQ(disk.log(64)->recovery_point(), 1);
}

TEST(Journal, ItRestoresTheLostFolderOfANewLogThatTheMetadataKnows) {
  NewLogsDisk disk;
  disk.plan.is_stray = [](const TopicPartition& name, const Uuid&) { return name.partition == 1; };
  disk.commit(0, 2);
  disk.commit(1, 2);
  disk.logs.reset();
  for (const auto* folder : {"/d1/t-0", "/d1/t-1"}) ASSERT_TRUE(remove_tree(disk.files, folder));
  disk.start();
  EXPECT_EQ(disk.log(0)->log_end_offset(), 2);
  EXPECT_EQ(disk.logs->size(), 1U);
  EXPECT_FALSE(
      std::ranges::any_of(disk.files.paths(), [](const auto& path) { return path.contains("t-1"); }));
}

TEST(Journal, AfterACleanStopTheLostFolderOfAnOnlyCopyKeepsItsOffsets) {
  NewLogsDisk disk;
  disk.plan.is_stray = [](const TopicPartition&, const Uuid&) { return false; };
  disk.plan.is_only_copy = [](const TopicPartition& name) { return name.partition == 0; };
  for (const std::int32_t partition : {0, 1}) {
    disk.commit(partition, 3);
    disk.log(partition)->raise_high_watermark(3);
  }
  disk.logs->shutdown(1);
  disk.logs.reset();
  for (const auto* folder : {"/d1/t-0", "/d1/t-1"}) ASSERT_TRUE(remove_tree(disk.files, folder));
  disk.start();
  EXPECT_EQ(disk.logs->size(), 1U) << "another replica has the records of partition 1";
  EXPECT_EQ(disk.log(0)->log_end_offset(), 3);
  EXPECT_EQ(disk.log(0)->damage().value_or(Damage()).to, 3);
}

TEST(Journal, AnAppendThatMayNotWaitLeavesTheRollToItsCaller) {
  NewLogsDisk disk;
  disk.config->segment_bytes = std::ssize(make_batch({}));
  disk.commit(0);
  EXPECT_EQ(disk.count_syncs([&] {
    EXPECT_EQ(disk.append_with(Waiting::kRefused).error().code, StorageErrorCode::kWouldWait);
  }),
            0);
  EXPECT_EQ(disk.append_with(Waiting::kAllowed)->first_offset, 1);
  EXPECT_EQ(disk.log(0)->segments().size(), 2U);
}

TEST(Journal, APostponedRollLosesNoCommit) {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    NewLogsDisk disk(seed);
    disk.config->segment_bytes = 2 * std::ssize(make_batch({}));
    std::int64_t committed = 0;
    for (std::uint64_t step = 1; step <= 7 + seed % 9; ++step) {
      disk.log(0);
      EXPECT_EQ(disk.count_syncs([&] { ASSERT_TRUE(disk.append_with(Waiting::kAvoided)); }), 0);
      if (step % 3 == 0) ASSERT_TRUE(disk.log(0)->parts().flusher.flush_if_due());
      if (disk.random->below(2) == 0) continue;
      ASSERT_TRUE(disk.log(0)->commit());
      committed = disk.log(0)->log_end_offset();
    }
    EXPECT_GE(disk.log(0)->segments().size(), 3U);
    disk.crash(CrashLoss::kRandom);
    EXPECT_GE(disk.log(0)->log_end_offset(), committed) << seed;
    EXPECT_EQ(std::ssize(all_offsets(*disk.log(0))), disk.log(0)->log_end_offset()) << seed;
  }
}

TEST(Journal, ANewLogWaitsUntilTheCheckpointsHaveForgottenItsPredecessor) {
  JournaledDisk disk;
  disk.commit(1);
  disk.commit(0, 3);
  disk.log(0)->raise_high_watermark(3);
  ASSERT_TRUE(disk.log(0)->delete_records_before(2));
  disk.logs->checkpoint_recovery_points();
  ASSERT_TRUE(disk.logs->remove({"t", 0}));
  disk.files.fail_at(disk.files.operations() + 1, ENOSPC);
  const auto refused = disk.logs->get_or_create({"t", 0}, Uuid::reserved(150), disk.config);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, StorageErrorCode::kNoSpace);
  disk.commit(0);
  disk.crash();
  EXPECT_EQ(disk.log(0)->log_start_offset(), 0);
  EXPECT_EQ(disk.log(0)->log_end_offset(), 1);
}

TEST(Journal, ItIsGoneAfterACheckpointAndAfterACleanStop) {
  JournaledDisk disk;
  disk.commit(0, 2);
  ASSERT_EQ(disk.journals().size(), 1U);
  disk.logs->checkpoint_recovery_points();
  EXPECT_TRUE(disk.journals().empty());
  EXPECT_EQ(disk.log(0)->recovery_point(), 2);
  disk.commit(0);
  ASSERT_EQ(disk.journals().size(), 1U);
  disk.logs->shutdown(1);
  EXPECT_TRUE(disk.journals().empty());
  EXPECT_TRUE(disk.files.content("/d1/.kafka_cleanshutdown"));
}

TEST(Journal, LargeAppendsAreWrittenOnlyOnce) {
  JournaledDisk disk;
  disk.commit(0);
  for (int round = 0; round < 3; ++round) {
    ASSERT_TRUE(append(*disk.log(0), make_batch({.value_bytes = 100'000})));
    ASSERT_TRUE(append(*disk.log(0), make_batch({.value_bytes = 10'000})));
    ASSERT_TRUE(disk.log(0)->commit());
  }
  EXPECT_EQ(disk.log(0)->recovery_point(), 7);
  EXPECT_TRUE(disk.journals().empty());
  disk.commit(0, 2);
  EXPECT_EQ(disk.journals().size(), 1U);
}

TEST(Journal, OnAFullDiskTheLogsSyncTheirOwnFiles) {
  JournaledDisk disk;
  disk.commit(0, 3);
  ASSERT_TRUE(append(*disk.log(0), make_batch({})));
  disk.files.set_capacity(0);
  EXPECT_TRUE(disk.log(0)->commit());
  EXPECT_TRUE(disk.journals().empty());
  disk.files.set_capacity(INT64_MAX);
  disk.crash();
  EXPECT_EQ(disk.log(0)->log_end_offset(), 4);
}

TEST(Journal, ALogThatCannotBeRestoredYetIsNotServedAndKeepsItsEntries) {
  JournaledDisk disk;
  disk.commit(0, 3);
  disk.logs.reset();
  disk.files.crash(CrashLoss::kAllUnsynced);
  disk.files.set_capacity(0);
  disk.start();
  EXPECT_EQ(disk.log(0), nullptr);
  disk.logs->checkpoint_recovery_points();
  disk.files.set_capacity(INT64_MAX);
  ASSERT_NE(disk.log(0), nullptr);
  EXPECT_EQ(disk.log(0)->log_end_offset(), 3);
}

// The broker repeats a creation only after this error.
TEST(Journal, ACreationThatWaitsForAnUnloadedLogFailsForLackOfSpace) {
  JournaledDisk disk;
  disk.commit(0, 3);
  disk.commit(1, 3);
  disk.logs.reset();
  disk.files.crash(CrashLoss::kAllUnsynced);
  ASSERT_TRUE(remove_tree(disk.files, "/d1/t-1"));
  disk.files.set_capacity(0);
  disk.start();
  const auto created = disk.logs->get_or_create({"t", 1}, Uuid::reserved(151), disk.config);
  ASSERT_FALSE(created);
  EXPECT_EQ(created.error().code, StorageErrorCode::kNoSpace) << created.error().to_string();
}

// Returns the size of the first segment in a folder with the suffix -stray, or 0.
std::size_t stray_bytes(SimulatedFileSystem& files) {
  for (const std::string& path : files.paths())
    if (path.ends_with("-stray/00000000000000000000.log")) return files.content(path)->size();
  return 0;
}

TEST(Journal, AStrayLogIsPutAsideWholeWhicheverStepFindsNoSpace) {
  for (std::uint64_t step = 1; step < 80; ++step) {
    JournaledDisk disk;
    disk.commit(0, 3);
    const std::size_t bytes = disk.files.content("/d1/t-0/00000000000000000000.log")->size();
    disk.logs.reset();
    disk.files.crash(CrashLoss::kAllUnsynced);
    disk.plan.config_of = [&](const std::string&) {
      disk.files.fail_at(disk.files.operations() + step, ENOSPC);
      return disk.config;
    };
    disk.plan.is_stray = [](const TopicPartition&, const Uuid&) { return true; };
    disk.start();
    for (int round = 0; round < 2; ++round) {
      disk.logs->log_dirs().check_space();
      disk.logs->checkpoint_recovery_points();
    }
    if (!disk.logs->log_dirs().offline_paths().empty()) {  // after a failed sync
      disk.plan.config_of = nullptr;
      disk.crash();
    }
    EXPECT_FALSE(exists(disk.files, "/d1/t-0")) << step;
    EXPECT_EQ(stray_bytes(disk.files), bytes) << step;
  }
}

TEST(Journal, AStrayLogThatFoundNoSpaceIsCompletedAndPutAsideLater) {
  JournaledDisk disk;
  disk.commit(0, 3);
  const std::size_t bytes = disk.files.content("/d1/t-0/00000000000000000000.log")->size();
  disk.logs.reset();
  disk.files.crash(CrashLoss::kAllUnsynced);
  disk.files.set_capacity(0);
  disk.plan.is_stray = [](const TopicPartition&, const Uuid&) { return true; };
  disk.start();
  disk.logs->checkpoint_recovery_points();
  EXPECT_FALSE(disk.logs->remove({"t", 0}));  // This concerns a new topic of that name.
  ASSERT_TRUE(exists(disk.files, "/d1/t-0"));

  disk.files.set_capacity(INT64_MAX);
  disk.logs->log_dirs().check_space();
  disk.logs->checkpoint_recovery_points();
  EXPECT_FALSE(exists(disk.files, "/d1/t-0"));
  EXPECT_TRUE(disk.journals().empty());
  disk.crash();
  EXPECT_EQ(stray_bytes(disk.files), bytes);
}

TEST(Journal, ItDoesNotCountAfterACleanStopOfAnotherProgram) {
  JournaledDisk disk;
  disk.commit(0, 3);
  disk.logs.reset();
  disk.files.crash(CrashLoss::kAllUnsynced);
  disk.files.put("/d1/.kafka_cleanshutdown", as_bytes(R"({"version":0,"brokerEpoch":1})"));
  disk.start();
  EXPECT_EQ(disk.log(0)->log_end_offset(), 1);
  EXPECT_TRUE(disk.journals().empty());
}

TEST(Journal, RecordsCanBeDeletedOnAFullDisk) {
  JournaledDisk disk;
  disk.commit(0, 2);
  ASSERT_TRUE(disk.log(0)->delete_records_before(1));
  disk.commit(0, 3);
  disk.files.set_capacity(0);
  EXPECT_TRUE(disk.log(0)->delete_records_before(4));
}

TEST(Journal, ADamagedEntryCostsOtherPartitionsNothing) {
  JournaledDisk disk;
  disk.commit(0, 2);
  disk.commit(1, 2);
  const std::string path = disk.journals().at(0);
  disk.logs.reset();
  disk.files.crash(CrashLoss::kAllUnsynced);
  Buffer damaged = disk.files.content(path).value();
  damaged.at(50) ^= 1;
  disk.files.put(path, damaged);
  disk.start();
  EXPECT_EQ(disk.log(0)->log_end_offset(), 1);
  EXPECT_EQ(disk.log(1)->log_end_offset(), 2);
}

TEST(Journal, ADamagedCancellationDoesNotBringBackRemovedRecords) {
  JournaledDisk disk;
  disk.commit(0, 5);
  const std::string path = disk.journals().at(0);
  const std::size_t cancellation = disk.files.content(path).value().size();
  ASSERT_TRUE(disk.log(0)->truncate_to(1));
  disk.commit(0, 2);
  disk.logs.reset();
  disk.files.crash(CrashLoss::kAllUnsynced);
  Buffer damaged = disk.files.content(path).value();
  damaged.at(cancellation + 10) ^= 1;
  disk.files.put(path, damaged);
  disk.start();
  EXPECT_EQ(disk.log(0)->log_end_offset(), 3);
}

TEST(Journal, ADamagedCancellationDoesNotPutOldRecordsAfterANewEpoch) {
  JournaledDisk disk;
  disk.commit(0, 5);
  const std::string path = disk.journals().at(0);
  ASSERT_TRUE(disk.log(0)->truncate_to(1));
  const Buffer batch = make_batch({});
  ASSERT_TRUE(disk.log(0)->append_as_leader(split_all(batch), 7));
  ASSERT_TRUE(disk.log(0)->commit());
  disk.logs.reset();
  disk.files.crash(CrashLoss::kAllUnsynced);
  Buffer damaged = disk.files.content(path).value();
  damaged.back() ^= 1;
  disk.files.put(path, damaged);
  disk.start();
  EXPECT_EQ(disk.log(0)->log_end_offset(), 2);
  EXPECT_EQ(disk.log(0)->latest_epoch(), 7);
}

TEST(Journal, ACommitSurvivesAfterTheEpochHasGoneBack) {
  JournaledDisk disk;
  const Buffer batch = make_batch({});
  for (const std::int32_t epoch : {7, 7, 2, 2}) {
    ASSERT_TRUE(disk.log(0)->assign_epoch(epoch));
    ASSERT_TRUE(disk.log(0)->flush());
    ASSERT_TRUE(disk.log(0)->append_as_leader(split_all(batch), epoch));
    ASSERT_TRUE(disk.log(0)->commit());
    if (disk.log(0)->log_end_offset() > 2) disk.crash();
  }
  EXPECT_EQ(disk.log(0)->log_end_offset(), 4);
}

TEST(Journal, ADamagedEntryEndsTheReplayOfItsLog) {
  JournaledDisk first;
  first.commit(0, 3);
  const std::string path = first.journals().at(0);
  const Buffer intact = first.files.content(path).value();
  for (std::size_t at = 0; at < intact.size(); ++at) {
    JournaledDisk disk;
    disk.commit(0, 3);
    disk.logs.reset();
    disk.files.crash(CrashLoss::kAllUnsynced);
    Buffer damaged = intact;
    damaged[at] ^= 0x40;
    disk.files.put(path, damaged);
    disk.start();
    EXPECT_EQ(disk.log(0)->log_end_offset(), at < intact.size() / 2 ? 1 : 2) << at;
  }
}

TEST(Journal, CommitsOfSeveralThreadsSurviveCheckpoints) {
  JournaledDisk disk;
  disk.config->segment_bytes = 3000;
  std::atomic<int> running = 3;
  {
    std::vector<std::jthread> writers;
    for (std::int32_t i = 0; i < 3; ++i)
      writers.emplace_back([&, i] {
        disk.commit(i, 300);
        --running;
      });
    while (running == 3) disk.logs->checkpoint_recovery_points();
  }
  disk.crash();
  for (std::int32_t i = 0; i < 3; ++i) EXPECT_EQ(all_offsets(*disk.log(i)).size(), 300U);
}

// Random appends, commits, truncations, deletions and moves, with faults of the disk and crashes. Each batch
// has one record.
class JournalRun {
 public:
  explicit JournalRun(std::uint64_t seed) : disk_(seed), random_(seeded_random(seed)) {
    disk_.directories = {"/d1", "/d2"};
    disk_.config->segment_bytes = 100'000;
    disk_.config->cleanup_compact = seed % 2 == 0;  // such a log may have gaps
    if (seed % 3 == 0) {
      disk_.sync_all_from = 1;
      disk_.reserve_bytes = 64 << 10;
    }
    disk_.crash();
  }

  void step() {
    act();
    if (std::exchange(must_crash_, false)) crash();
  }

  void crash() {
    constexpr CrashLoss kLosses[] = {CrashLoss::kNothing, CrashLoss::kJournaled, CrashLoss::kAllUnsynced};
    const CrashLoss loss = kLosses[random_->below(std::size(kLosses))];
    disk_.crash(loss, random_->below(8) != 0);
    for (std::int32_t number = 0; number < kPartitions; ++number) {
      Known& known = known_[static_cast<std::size_t>(number)];
      const std::shared_ptr<Log> log = disk_.log(number);
      ASSERT_TRUE(log);
      disk_.logs->cancel_move(log->partition());  // a copy tells histories apart only by their epochs
      ASSERT_FALSE(log->damage()) << log->damage()->cause;
      const Buffer bytes = all_bytes(*log);
      History found;
      for (const records::BatchView& batch : split_all(bytes))
        found.emplace(batch.base_offset(), Buffer(batch.bytes().begin(), batch.bytes().end()));
      const auto has_found = [&](const History& history) { return std::ranges::includes(history, found); };
      const bool may_be_earlier = loss != CrashLoss::kNothing || known.is_in_doubt;
      ASSERT_TRUE(has_found(known.written) ||
                  (may_be_earlier && std::ranges::any_of(known.earlier, has_found)))
          << "partition " << number << " has records that were removed";
      ASSERT_TRUE(std::ranges::includes(found, known.committed))
          << "partition " << number << " lacks a commit";
      known.written = std::move(found);
      known.is_in_doubt = false;
    }
  }

 private:
  static constexpr std::int32_t kPartitions = 3;
  using History = std::map<std::int64_t, Buffer>;  // batches by offset
  struct Known {
    History written, committed;
    std::vector<History> earlier;  // before removals that a power loss may undo
    bool is_in_doubt = false;      // a removal has failed
    bool has_news = false;         // since the last removal
  };

  void act() {
    const auto number = static_cast<std::int32_t>(random_->below(kPartitions));
    const std::uint64_t kind = random_->below(100);
    const std::shared_ptr<Log> log = disk_.log(number);
    must_crash_ = !log || !disk_.logs->log_dirs().offline_paths().empty() || kind < 4;
    if (must_crash_) return;
    Known& known = known_[static_cast<std::size_t>(number)];
    if (kind < 50) return write(*log, known);
    if (kind < 80) return commit(*log, known);
    if (kind < 84) return truncate(*log, known);
    if (kind < 86) return remove(*log, known);
    if (kind < 88) return move(*log);
    if (kind < 92) return (void)log->roll();
    if (kind < 96) return disk_.logs->checkpoint_recovery_points();
    const std::uint64_t at = disk_.files.operations() + 1 + random_->below(12);
    if (kind < 98) return disk_.files.fail_at(at, ENOSPC);
    disk_.files.stop_at(at);
  }
  void write(Log& log, Known& known) {
    const std::size_t size = random_->below(30) == 0 ? 70'000 : 10 + random_->below(2000);
    Buffer batch = make_batch({.value_bytes = size, .text = concat(++batches_)});
    const std::int64_t offset = log.log_end_offset();
    records::set_base_offset(batch, offset);
    records::set_leader_epoch(batch, 0);
    const auto done = append(log, batch);
    if (done || done.error().code == StorageErrorCode::kIo) known.written[offset] = std::move(batch);
    known.has_news |= done.has_value();
  }
  static void commit(Log& log, Known& known) {
    if (!log.commit()) return;
    ASSERT_EQ(log.durable_end(), log.log_end_offset());
    known.committed = known.written;
    if (known.has_news) known.earlier.clear();
  }
  static void cut(Known& known, std::int64_t offset) {
    known.earlier.push_back(known.written);
    known.has_news = false;
    for (History* history : {&known.written, &known.committed})
      history->erase(history->lower_bound(offset), history->end());
  }
  void truncate(Log& log, Known& known) {
    const auto back = static_cast<std::int64_t>(random_->below(6));
    const std::int64_t offset = std::max<std::int64_t>(log.log_end_offset() - back, 0);
    cut(known, offset);
    must_crash_ = known.is_in_doubt = !log.truncate_to(offset);
  }
  // The next step makes a log with the same name and topic id, as a reassignment back to this broker does.
  void remove(Log& log, Known& known) {
    cut(known, 0);
    const bool is_removed = disk_.logs->remove(log.partition()).has_value();
    disk_.logs->log_dirs().sync_removals();
    must_crash_ = known.is_in_doubt = !is_removed || !disk_.logs->log_dirs().offline_paths().empty();
    if (!must_crash_) known.earlier.clear();
  }
  void move(Log& log) {
    const TopicPartition& name = log.partition();
    if (!disk_.logs->begin_move(name, log.directory().starts_with("/d1") ? "/d2" : "/d1")) return;
    disk_.assigned[name] = disk_.logs->move_of(name)->to;
    must_crash_ = !disk_.logs->finish_move(name);
  }

  JournaledDisk disk_;
  const std::unique_ptr<Random> random_;
  std::array<Known, kPartitions> known_;
  int batches_ = 0;
  bool must_crash_ = false;
};

// JOURNAL_SEEDS sets the number of runs.
TEST(Journal, NoCrashLosesACommitOrBringsBackRemovedRecords) {
  const char* const wanted = std::getenv("JOURNAL_SEEDS");
  const auto seeds = parse_number<std::uint64_t>(wanted == nullptr ? "" : wanted).value_or(40);
  for (std::uint64_t seed = 1; seed <= seeds && !HasFatalFailure(); ++seed) {
    JournalRun run(seed);
    for (int step = 0; step < 400 && !HasFatalFailure(); ++step) {
      SCOPED_TRACE(concat("seed ", seed, ", step ", step));
      run.step();
    }
    if (!HasFatalFailure()) run.crash();
  }
}

}  // namespace
}  // namespace barnabas::storage
