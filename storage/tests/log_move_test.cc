// Moves of logs between the directories of a LogManager.
#include <atomic>
#include <thread>

#include "common/contains.h"
#include "common/logging.h"
#include "storage/directories/log_manager.h"
#include "storage/directories/log_move.h"
#include "storage/log/log_parts.h"
#include "storage/log/log_retention.h"
#include "storage/log/segment.h"
#include "storage/tests/support.h"

namespace barnabas::storage {
namespace {

const TopicPartition kMoved{"moved.x-y", 3};
constexpr std::int64_t kChunk = 300;

class LogMove : public ::testing::Test {
 protected:
  void SetUp() override {
    log_config->segment_bytes = 1000;
    plan.default_config = log_config;
    plan.directory_of = [this](const TopicPartition&) { return assigned; };
    set_log_level(LogLevel::kOff);
    start();
  }
  void TearDown() override { set_log_level(LogLevel::kInfo); }

  void start(std::vector<std::string> directories = {"/d1", "/d2"}) {
    LogManagerConfig config;
    config.directories = std::move(directories);
    logs = std::make_unique<LogManager>(files, clock, *random, config);
    ASSERT_TRUE(logs->open_directories("cluster", 1));
    const auto loaded = logs->load(plan);
    ASSERT_TRUE(loaded) << loaded.error().to_string();
  }
  void restart(CrashLoss loss) {
    logs.reset();
    files.crash(loss);
    start();
  }
  void start_anew() {
    logs.reset();
    files.crash(CrashLoss::kNothing);
    for (const std::string& path : {"/d1", "/d2"}) ASSERT_TRUE(remove_tree(files, path));
    start();
  }
  std::shared_ptr<Log> open_log() {
    auto log = logs->get_or_create(kMoved, Uuid::reserved(150), log_config);
    EXPECT_TRUE(log) << (log ? "" : log.error().to_string());
    return log ? *log : nullptr;
  }
  void fill(Log& log, int batches) {
    for (int i = 0; i < batches; ++i) ASSERT_TRUE(append(log, make_batch({.count = 3, .value_bytes = 40})));
  }
  void copy_all() {
    const auto move = logs->move_of(kMoved);
    ASSERT_TRUE(move);
    for (;;) {
      const auto copied = extend_copy(*move->log, *move->copy, kChunk);
      ASSERT_TRUE(copied) << copied.error().to_string();
      if (*copied == 0) return;
    }
  }
  std::string directory_of(const Log& log) { return parent_path(log.directory()); }
  std::vector<std::string> partitions_in(const std::string& directory) {
    std::vector<std::string> names;
    const auto entries = files.list(directory).value();
    for (const DirectoryEntry& entry : entries)
      if (entry.is_directory) names.push_back(entry.name);
    return names;
  }

  SimulatedFileSystem files;
  const ChosenFolder traits_of_files{files};
  ManualClock clock;
  std::unique_ptr<Random> random = seeded_random(3);
  std::shared_ptr<LogConfig> log_config = std::make_shared<LogConfig>();
  LoadPlan plan;
  Uuid assigned;  // according to the metadata
  std::unique_ptr<LogManager> logs;
};

TEST_F(LogMove, LogContinuesInTheOtherDirectory) {
  auto log = open_log();
  fill(*log, 20);
  ASSERT_EQ(directory_of(*log), "/d1");
  const Buffer before = all_bytes(*log);
  auto read_before = log->read(0, 500, true, ReadBound::kLogEnd);

  ASSERT_TRUE(logs->begin_move(kMoved, "/d2").value());
  const auto names = partitions_in("/d2");
  ASSERT_EQ(names.size(), 1u);
  EXPECT_TRUE(names.front().starts_with("moved.x-y-3.") && names.front().ends_with("-future"));
  copy_all();
  fill(*log, 2);
  ASSERT_TRUE(logs->finish_move(kMoved));

  EXPECT_EQ(partitions_in("/d2"), std::vector<std::string>{"moved.x-y-3"});
  EXPECT_EQ(logs->find(kMoved), log);
  EXPECT_EQ(directory_of(*log), "/d2");
  EXPECT_EQ(log->log_end_offset(), 66);
  const Buffer after = all_bytes(*log);
  EXPECT_TRUE(std::equal(before.begin(), before.end(), after.begin()));
  EXPECT_EQ(
      read_before->records.to_buffer(),
      Buffer(before.begin(), before.begin() + static_cast<std::ptrdiff_t>(read_before->records.size())));
  fill(*log, 20);
  clock.advance_ms(log_config->file_delete_delay_ms + 1);
  logs->delete_pending_files();
  EXPECT_TRUE(partitions_in("/d1").empty());

  log.reset();
  read_before->records = {};
  logs->shutdown(1);
  restart(CrashLoss::kAllUnsynced);
  EXPECT_EQ(all_offsets(*open_log()).size(), 126u);
  EXPECT_EQ(directory_of(*open_log()), "/d2");
}

TEST_F(LogMove, MovesThatCannotBeginLeaveNoFutureReplica) {
  fill(*open_log(), 2);
  files.fail_reads_of("-future");
  int failures = 0;
  for (std::uint64_t step = 1; step < 4; ++step) {
    files.fail_at(files.operations() + step, ENOSPC);
    failures += !logs->begin_move(kMoved, "/d2");
  }
  EXPECT_GT(failures, 1);
  EXPECT_LE(
      std::ranges::count_if(partitions_in("/d2"), [](const auto& one) { return one.ends_with("-future"); }),
      3 - failures);
}

TEST_F(LogMove, ALogThatCannotStartAgainReportsNoOffsetThatItsFilesLack) {
  for (std::int64_t step = 1; step < 20; ++step) {
    const std::int64_t offset = 100 * step;
    auto log = open_log();
    files.fail_at(files.operations() + static_cast<std::uint64_t>(step), ENOSPC);
    (void)log->truncate_fully_and_start_at(offset);
    const bool has_arrived = log->log_end_offset() == offset;
    log.reset();
    restart(CrashLoss::kNothing);
    EXPECT_TRUE(!has_arrived || open_log()->log_end_offset() == offset) << step;
  }
}

TEST_F(LogMove, OnlyTheDirectoryOfALogSaysHowFarItIsCompacted) {
  fill(*open_log(), 20);
  logs->checkpoints().write_cleaner_offset(kMoved, 30);
  const Buffer old = files.content("/d1/cleaner-offset-checkpoint").value();
  for (const auto& [from, to] : {std::pair("/d1", "/d2"), std::pair("/d2", "/d1")}) {
    ASSERT_TRUE(logs->begin_move(kMoved, to).value());
    copy_all();
    ASSERT_TRUE(logs->finish_move(kMoved));
    logs->checkpoints().write_cleaner_offset(kMoved, 45);
    files.put(concat(from, "/cleaner-offset-checkpoint"), old);
    restart(CrashLoss::kNothing);
    EXPECT_EQ(logs->checkpoints().cleaner_offsets().at(kMoved), 45) << to;
  }
}

TEST_F(LogMove, FutureReplicaIsDescribedWithItsLag) {
  fill(*open_log(), 5);
  ASSERT_TRUE(logs->begin_move(kMoved, "/d2").value());
  const auto future = logs->log_dirs().describe().at(1).partitions.at(0);
  EXPECT_TRUE(future.is_future);
  EXPECT_EQ(future.offset_lag, 15);
  EXPECT_FALSE(logs->log_dirs().describe().at(0).partitions.at(0).is_future);
}

TEST_F(LogMove, OnAFolderOfWindowsItWaitsForReaders) {
  files.set_folder(Folder::kWindows);
  const auto log = open_log();
  fill(*log, 20);
  const Buffer before = all_bytes(*log);
  ASSERT_TRUE(logs->begin_move(kMoved, "/d2").value());
  auto reader = files.open(log->directory() + "/00000000000000000000.log", OpenMode::kRead).value();
  EXPECT_EQ(logs->finish_move(kMoved).error().code, StorageErrorCode::kNoSpace);
  EXPECT_EQ(all_bytes(*log), before);
  reader.reset();
  ASSERT_TRUE(logs->finish_move(kMoved));
  EXPECT_EQ(directory_of(*log), "/d2");
  EXPECT_EQ(all_bytes(*log), before);
}

TEST_F(LogMove, OnAFolderOfWindowsAPartitionIsRemovedAndMadeAgain) {
  files.set_folder(Folder::kWindows);
  for (const bool is_read : {false, true}) {
    const auto log = open_log();
    EXPECT_EQ(log->log_end_offset(), 0);
    fill(*log, 20);
    ASSERT_TRUE(logs->begin_move(kMoved, "/d2").value());
    copy_all();
    auto reader = files.open(log->directory() + "/00000000000000000000.log", OpenMode::kRead).value();
    if (!is_read) reader.reset();
    ASSERT_TRUE(logs->remove(kMoved));
    EXPECT_TRUE(logs->log_dirs().offline_paths().empty());
  }
  clock.advance_ms(log_config->file_delete_delay_ms);
  logs->delete_pending_files();
  EXPECT_TRUE(partitions_in("/d1").empty() && partitions_in("/d2").empty());
}

TEST_F(LogMove, OnNfsARemovedPartitionGoesAfterItsLastReader) {
  files.set_folder(Folder::kNfs);
  fill(*open_log(), 20);
  auto reader = files.open(open_log()->directory() + "/00000000000000000000.log", OpenMode::kRead).value();
  ASSERT_TRUE(logs->remove(kMoved));
  for (const std::size_t left : {1u, 0u}) {
    clock.advance_ms(log_config->file_delete_delay_ms);
    logs->delete_pending_files();
    EXPECT_EQ(partitions_in("/d1").size(), left);
    reader.reset();
  }
}

TEST_F(LogMove, OnASharedFolderAStopSyncsManyLogsAndSegments) {
  files.set_folder(Folder::kWindows);
  const auto log_of = [this](int number) {
    return logs->get_or_create({"wide", number}, Uuid::reserved(151), log_config).value();
  };
  for (int number = 0; number < 20; ++number) fill(*log_of(number), number == 0 ? 400 : 1);
  logs->shutdown(7);
  restart(CrashLoss::kAllUnsynced);
  for (int number = 0; number < 20; ++number)
    EXPECT_EQ(all_offsets(*log_of(number)).size(), number == 0 ? 1200u : 3u);
}

TEST_F(LogMove, OnAFolderOfVirtualBoxARecoveryRenamesDamagedSegments) {
  files.set_folder(Folder::kVirtualBox);
  for (const bool is_synced : {false, true}) {
    fill(*open_log(), 20);
    const auto segments = open_log()->cleaning_view().segments.size();
    const std::string path = open_log()->cleaning_view().segments[is_synced ? segments - 1 : 0]->path(".log");
    if (is_synced) {
      ASSERT_TRUE(open_log()->flush());
      logs->checkpoint_recovery_points();
    }
    Buffer bytes = files.content(path).value();
    bytes[100] ^= 1;
    files.put(path, bytes);
    restart(CrashLoss::kNothing);
    ASSERT_TRUE(logs->log_dirs().offline_paths().empty());
    EXPECT_EQ(open_log()->log_end_offset(), is_synced ? 60 : 0);
  }
}

TEST_F(LogMove, ARemovedFolderFailsNeitherASyncNorTheRemovalOfItsPartition) {
  const auto log = open_log();
  fill(*log, 20);
  ASSERT_TRUE(remove_tree(files, log->directory()));
  logs->flush_due_logs();
  logs->checkpoint_recovery_points();
  EXPECT_TRUE(logs->remove(kMoved));
  EXPECT_TRUE(logs->log_dirs().offline_paths().empty());
}

TEST_F(LogMove, AnEmptyLogTakesRecordsAfterItsFolderWasRemoved) {
  const auto log = open_log();
  ASSERT_TRUE(remove_tree(files, log->directory()));
  logs->check_logs();
  fill(*log, 1);
}

TEST_F(LogMove, AnEmptiedLogKeepsItsOffsetsAfterItsFolderWasRemoved) {
  fill(*open_log(), 2);
  ASSERT_TRUE(open_log()->delete_records_before(6) && enforce_retention(*open_log()));
  logs->shutdown(1);
  restart(CrashLoss::kNothing);
  ASSERT_TRUE(remove_tree(files, open_log()->directory()));
  logs->check_logs();
  logs->shutdown(1);
  restart(CrashLoss::kAllUnsynced);
  EXPECT_EQ(open_log()->log_end_offset(), 6);
  EXPECT_EQ(open_log()->damage(), std::nullopt);
}

TEST_F(LogMove, ADamagedOffsetStopsTheCopy) {
  const auto log = open_log();
  fill(*log, 20);
  const auto size = static_cast<std::int64_t>(make_batch({.count = 3, .value_bytes = 40}).size());
  for (const SegmentPtr& segment : log->parts().segments.copy()) {
    for (std::int64_t position = 0; position < segment->size(); position += size) {
      const std::int64_t right = segment->base_offset() + position / size * 3;
      for (const std::int64_t wrong : {right - 3, right + 16, right + 256}) {
        const auto set_offset = [&](std::int64_t offset) {
          Buffer field(8);
          store_be(field.data(), offset);
          ASSERT_TRUE(segment->file().value()->write_at(position, field));
        };
        set_offset(wrong);
        ASSERT_TRUE(logs->begin_move(kMoved, "/d2").value());
        const auto move = logs->move_of(kMoved);
        StorageResult<std::int64_t> copied = 1;
        for (int round = 0; round < 100 && copied && *copied > 0; ++round)
          copied = extend_copy(*move->log, *move->copy, kChunk);
        ASSERT_FALSE(copied) << right << " has become " << wrong;
        EXPECT_EQ(copied.error().code, StorageErrorCode::kCorruptRecord);
        logs->cancel_move(kMoved);
        set_offset(right);
      }
    }
  }
}

TEST_F(LogMove, AnOldFormatStopsOnlyTheCopy) {
  const auto log = open_log();
  fill(*log, 20);
  ASSERT_TRUE(log->parts().segments.copy().front()->file().value()->write_at(0, old_message_set()));
  ASSERT_TRUE(logs->begin_move(kMoved, "/d2").value());
  const auto move = logs->move_of(kMoved);
  EXPECT_EQ(extend_copy(*move->log, *move->copy, kChunk).error().code, StorageErrorCode::kCorruptRecord);
  EXPECT_TRUE(logs->log_dirs().offline_paths().empty());
}

TEST_F(LogMove, ACopyWithRemovedFilesDoesNotReplaceTheLog) {
  const auto log = open_log();
  fill(*log, 20);
  for (const bool is_whole_folder : {false, true}) {
    ASSERT_TRUE(logs->begin_move(kMoved, "/d2").value());
    copy_all();
    const std::string folder = logs->move_of(kMoved)->copy->directory();
    ASSERT_TRUE(is_whole_folder ? remove_tree(files, folder)
                                : files.remove_file(folder + "/00000000000000000000.log"));
    fill(*log, 20);
    EXPECT_EQ(logs->finish_move(kMoved).error().code, StorageErrorCode::kCorruptRecord);
    logs->cancel_move(kMoved);
    EXPECT_EQ(directory_of(*log), "/d1");
    EXPECT_TRUE(logs->log_dirs().offline_paths().empty());
  }
}

TEST_F(LogMove, ACopyThatLostFilesDuringAStopBeginsAgain) {
  fill(*open_log(), 20);
  const Buffer before = all_bytes(*open_log());
  ASSERT_TRUE(logs->begin_move(kMoved, "/d2").value());
  copy_all();
  const std::string folder = logs->move_of(kMoved)->copy->directory();
  logs->shutdown(1);
  ASSERT_TRUE(files.remove_file(folder + "/00000000000000000000.log"));
  restart(CrashLoss::kNothing);
  ASSERT_TRUE(logs->finish_move(kMoved));
  EXPECT_EQ(all_bytes(*open_log()), before);
}

TEST_F(LogMove, EndsWhenTheLogShallStay) {
  const auto log = open_log();
  fill(*log, 5);
  ASSERT_TRUE(logs->begin_move(kMoved, "/d2").value());
  EXPECT_TRUE(log->is_moving());
  EXPECT_FALSE(logs->begin_move(kMoved, "/d1").value());
  EXPECT_FALSE(log->is_moving());
  EXPECT_FALSE(logs->move_of(kMoved));
  EXPECT_EQ(logs->finish_move(kMoved).error().code, StorageErrorCode::kClosed);
  ASSERT_TRUE(logs->begin_move(kMoved, "/d2").value());
  ASSERT_TRUE(logs->remove(kMoved));
  EXPECT_TRUE(logs->moving().empty());
}

TEST_F(LogMove, CopyFollowsATruncation) {
  const auto log = open_log();
  fill(*log, 10);
  ASSERT_TRUE(logs->begin_move(kMoved, "/d2").value());
  copy_all();
  ASSERT_TRUE(log->truncate_to(15));
  for (int i = 0; i < 10; ++i)
    ASSERT_TRUE(append(*log, make_batch({.count = 3, .text = "another leader's"}), {}, 1));
  copy_all();
  EXPECT_EQ(all_bytes(*logs->move_of(kMoved)->copy), all_bytes(*log));
  EXPECT_EQ(logs->move_of(kMoved)->copy->epochs(), log->epochs());
}

TEST_F(LogMove, KeepsALogStartInsideABatch) {
  auto log = open_log();
  fill(*log, 20);
  ASSERT_TRUE(log->delete_records_before(31));
  ASSERT_TRUE(logs->begin_move(kMoved, "/d2").value());
  copy_all();
  ASSERT_TRUE(logs->finish_move(kMoved));
  EXPECT_EQ(log->log_start_offset(), 31);
  log.reset();
  restart(CrashLoss::kNothing);
  EXPECT_EQ(all_offsets(*open_log()).front(), 31);
}

TEST_F(LogMove, GoesOnAfterARestart) {
  fill(*open_log(), 20);
  ASSERT_TRUE(logs->begin_move(kMoved, "/d2").value());
  auto move = logs->move_of(kMoved);
  ASSERT_TRUE(extend_copy(*move->log, *move->copy, kChunk));
  move.reset();
  restart(CrashLoss::kNothing);
  EXPECT_EQ(logs->moving(), std::vector<TopicPartition>{kMoved});
  EXPECT_GT(logs->move_of(kMoved)->copy->log_end_offset(), 0);
  EXPECT_TRUE(logs->move_of(kMoved)->log->is_moving());
  copy_all();
  ASSERT_TRUE(logs->finish_move(kMoved));
  EXPECT_EQ(all_offsets(*open_log()).size(), 60u);
}

TEST_F(LogMove, ACopyOfACompactedLogBeginsAgainAfterARestart) {
  log_config->cleanup_compact = true;
  fill(*open_log(), 20);
  ASSERT_TRUE(logs->begin_move(kMoved, "/d2").value());
  auto move = logs->move_of(kMoved);
  ASSERT_GT(extend_copy(*move->log, *move->copy, kChunk).value(), 0);
  move.reset();
  restart(CrashLoss::kNothing);
  EXPECT_EQ(logs->move_of(kMoved)->copy->log_end_offset(), 0) << "it may have keys that were deleted since";
  copy_all();
  ASSERT_TRUE(logs->finish_move(kMoved));
  EXPECT_EQ(all_offsets(*open_log()).size(), 60u);
}

TEST_F(LogMove, AppendsAndReadsGoOnMeanwhile) {
  const auto log = open_log();
  std::atomic<bool> stop{false};
  std::atomic<int> failures{0};
  std::int64_t appended = 0;
  std::jthread writer([&] {
    while (!stop || appended < 300) {
      if (!append(*log, make_batch({.count = 1}))) ++failures;
      ++appended;
    }
  });
  std::jthread reader([&] {
    while (!stop)
      if (!log->read(0, 2000, true, ReadBound::kLogEnd)) ++failures;
  });
  for (int i = 0; i < 20; ++i) {
    ASSERT_TRUE(logs->begin_move(kMoved, i % 2 == 0 ? "/d2" : "/d1").value());
    auto moved = logs->finish_move(kMoved);
    // On a folder of Windows, a move waits for a moment without readers.
    while (!moved && moved.error().code == StorageErrorCode::kNoSpace && files.is_shared("/d1"))
      moved = logs->finish_move(kMoved);
    EXPECT_TRUE(moved);
  }
  stop = true;
  writer.join();
  reader.join();
  EXPECT_EQ(failures, 0);
  EXPECT_EQ(static_cast<std::int64_t>(all_offsets(*log).size()), appended);
}

TEST_F(LogMove, CrashAtEveryOperationLosesNothing) {
  bool completed = false;
  for (std::uint64_t stop = 1; !completed && !HasFailure(); ++stop) {
    for (const CrashLoss loss : {CrashLoss::kNothing, CrashLoss::kAllUnsynced, CrashLoss::kRandom}) {
      SCOPED_TRACE("stopped at operation " + std::to_string(stop));
      start_anew();
      const auto ids = logs->log_dirs().online_ids();
      assigned = ids[0];
      fill(*open_log(), 12);
      ASSERT_TRUE(open_log()->flush());
      logs->checkpoint_recovery_points();
      files.stop_at(files.operations() + stop);
      completed = [&] {
        if (!logs->begin_move(kMoved, "/d2")) return false;
        const auto move = logs->move_of(kMoved);
        if (!extend_copy(*move->log, *move->copy, kChunk)) return false;
        assigned = ids[1];
        if (!logs->finish_move(kMoved)) return false;
        return logs->log_dirs().offline_paths().empty();
      }();
      restart(loss);
      ASSERT_TRUE(logs->find(kMoved));
      EXPECT_EQ(all_offsets(*logs->find(kMoved)).size(), 36u);
    }
  }
}

TEST_F(LogMove, AShortageAtEveryOperationLosesNothing) {
  for (std::uint64_t step = 1, last = 1; step <= last && !HasFailure(); ++step) {
    SCOPED_TRACE(step);
    start_anew();
    auto log = open_log();
    // The log ends in a gap, as after a compaction.
    fill(*log, 12);
    ASSERT_TRUE(log->truncate_to(35) && log->flush());
    const std::uint64_t before = files.operations();
    files.fail_at(before + step, EMFILE);
    assigned = logs->log_dirs().online_ids()[1];
    // The operator gives up a move that has failed.
    if (logs->begin_move(kMoved, "/d2") && !logs->finish_move(kMoved)) (void)logs->begin_move(kMoved, "/d1");
    // The controller has the replica in /d2, and replaces a leader only if that directory fails.
    EXPECT_TRUE(!log->is_offline() || files.info("/d1/moved.x-y-3") ||
                contains(logs->log_dirs().offline_paths(), "/d2"));
    last = files.operations() - before + 1;
    if (last <= step) break;
    const bool has_more = append(*log, make_batch({.count = 3})) && log->flush();
    log.reset();
    restart(CrashLoss::kNothing);
    ASSERT_TRUE(logs->find(kMoved));
    EXPECT_EQ(all_offsets(*logs->find(kMoved)).size(), has_more ? 36u : 33u);
  }
}

// The controller has the replica in /d2, and replaces a leader only if that directory fails.
TEST_F(LogMove, ALogThatFailsAtItsEndTakesTheNewDirectoryOffline) {
  for (std::uint64_t step = 1; !HasFailure(); ++step) {
    start_anew();
    const auto log = open_log();
    fill(*log, 12);
    ASSERT_TRUE(logs->begin_move(kMoved, "/d2"));
    copy_all();
    const std::uint64_t failing = files.operations() + step;
    files.fail_at(failing, EIO);
    (void)logs->finish_move(kMoved);
    if (files.operations() < failing) break;
    EXPECT_TRUE(!log->is_offline() || contains(logs->log_dirs().offline_paths(), "/d2")) << step;
  }
}

TEST_F(LogMove, NoEmptyLogReplacesACopyThatAStartCannotRename) {
  for (std::uint64_t step = 1, last = 1; step <= last && !HasFailure(); ++step) {
    start_anew();
    fill(*open_log(), 12);
    ASSERT_TRUE(logs->begin_move(kMoved, "/d2"));
    copy_all();
    assigned = logs->log_dirs().online_ids()[1];
    logs.reset();
    files.crash(CrashLoss::kNothing);
    ASSERT_TRUE(remove_tree(files, "/d1/moved.x-y-3"));  // as after the first rename of the exchange
    const std::uint64_t before = files.operations();
    files.fail_at(before + step, EMFILE);
    LogManager next(files, clock, *random, {.directories = {"/d1", "/d2"}, .metadata_directory = {}});
    const bool runs = next.open_directories("cluster", 1) && next.load(plan);
    last = std::max(last, files.operations() - before + (files.operations() >= before + step));
    if (!runs) continue;
    const auto log = next.get_or_create(kMoved, Uuid::reserved(150), log_config, assigned, false);
    EXPECT_TRUE(!log || (*log)->log_end_offset() == 36) << step;
  }
}

TEST_F(LogMove, ALogThatHasLeftAFullDiskLacksNoSpace) {
  const auto log = open_log();
  fill(*log, 2);
  log->parts().folder.set_lacks_space(true);
  ASSERT_TRUE(logs->begin_move(kMoved, "/d2").value());
  copy_all();
  ASSERT_TRUE(logs->finish_move(kMoved));
  logs->log_dirs().check_space();
  EXPECT_FALSE(log->lacks_space());
}

TEST_F(LogMove, ACopyThatWasMadeWhileTheOtherWasOfflineIsLoaded) {
  fill(*open_log(), 1);
  logs.reset();
  files.fail_reads_of("/d1");
  ASSERT_NO_FATAL_FAILURE(start());
  fill(*logs->get_or_create(kMoved, Uuid::reserved(150), log_config, {}, true).value(), 2);
  files.fail_reads_of("");
  ASSERT_NO_FATAL_FAILURE(restart(CrashLoss::kNothing));
  EXPECT_EQ(open_log()->log_end_offset(), 6);
  EXPECT_TRUE(partitions_in("/d1").at(0).ends_with("-stray"));
}

TEST_F(LogMove, ACopyDoesNotTakeOverWhileTheOriginalIsOffline) {
  fill(*open_log(), 1);
  ASSERT_TRUE(logs->begin_move(kMoved, "/d2").value());
  copy_all();
  assigned = logs->move_of(kMoved)->to;
  fill(*open_log(), 1);
  logs.reset();
  files.fail_reads_of("/d1");
  ASSERT_NO_FATAL_FAILURE(start());
  EXPECT_FALSE(logs->get_or_create(kMoved, Uuid::reserved(150), log_config, assigned, false));
  files.fail_reads_of("");
  ASSERT_NO_FATAL_FAILURE(restart(CrashLoss::kNothing));
  copy_all();
  ASSERT_TRUE(logs->finish_move(kMoved));
  EXPECT_EQ(open_log()->log_end_offset(), 6);
}

TEST_F(LogMove, ACopyThatAKillLeftWithoutItsTopicIdGetsIt) {
  fill(*open_log(), 2);
  ASSERT_TRUE(logs->begin_move(kMoved, "/d2"));
  ASSERT_TRUE(files.remove_file(logs->move_of(kMoved)->copy->directory() + "/partition.metadata"));
  ASSERT_NO_FATAL_FAILURE(restart(CrashLoss::kNothing));
  ASSERT_TRUE(logs->finish_move(kMoved));
  EXPECT_TRUE(files.content("/d2/moved.x-y-3/partition.metadata"));
}

TEST_F(LogMove, ADirectoryThatReturnsToTheSettingsHasTheOlderCopy) {
  fill(*open_log(), 1);
  const Uuid first = logs->directory_of(kMoved).value();
  logs.reset();
  ASSERT_NO_FATAL_FAILURE(start({"/d2", "/d3"}));
  fill(*logs->get_or_create(kMoved, Uuid::reserved(150), log_config, first).value(), 2);
  ASSERT_TRUE(logs->begin_move(kMoved, "/d3").value());
  ASSERT_TRUE(logs->finish_move(kMoved));
  assigned = logs->directory_of(kMoved).value();
  logs.reset();
  ASSERT_NO_FATAL_FAILURE(start({"/d1", "/d2", "/d3"}));
  EXPECT_EQ(open_log()->log_end_offset(), 6);
  EXPECT_TRUE(partitions_in("/d1").at(0).ends_with("-stray"));
}

// A power loss can leave such a folder of a replica that has gone to other brokers.
TEST_F(LogMove, AnEmptyFolderInAnotherDirectoryPreventsNoLaterStart) {
  ASSERT_TRUE(files.make_directory("/d1/moved.x-y-3") && files.sync_directory("/d1"));
  assigned = logs->log_dirs().online_ids().at(1);
  auto log = logs->get_or_create(kMoved, Uuid::reserved(150), log_config, assigned).value();
  ASSERT_EQ(directory_of(*log), "/d2");
  fill(*log, 2);
  ASSERT_TRUE(log->flush());
  log.reset();
  ASSERT_NO_FATAL_FAILURE(restart(CrashLoss::kAllUnsynced));
  EXPECT_EQ(open_log()->log_end_offset(), 6);
}

TEST_F(LogMove, AForgottenFolderInAnotherDirectoryIsTheOlderOne) {
  files.put("/d1/moved.x-y-3/00000000000000000000.log", {});
  assigned = logs->log_dirs().online_ids().at(1);
  fill(*logs->get_or_create(kMoved, Uuid::reserved(150), log_config, assigned).value(), 2);
  ASSERT_NO_FATAL_FAILURE(restart(CrashLoss::kNothing));
  EXPECT_EQ(open_log()->log_end_offset(), 6);
  EXPECT_TRUE(partitions_in("/d1").at(0).ends_with("-stray"));
}

TEST_F(LogMove, AMoveIsRepeatedAfterAStartCouldNotLoadItsCopy) {
  int forgotten = 0;
  for (std::uint64_t step = 1; !HasFailure(); ++step) {
    start_anew();
    fill(*open_log(), 12);
    assigned = logs->directory_of(kMoved).value();
    ASSERT_TRUE(logs->begin_move(kMoved, "/d2"));
    copy_all();
    logs.reset();
    files.crash(CrashLoss::kNothing);
    const std::uint64_t failing = files.operations() + step;
    files.fail_at(failing, EMFILE);
    {
      LogManager next(files, clock, *random, {.directories = {"/d1", "/d2"}, .metadata_directory = {}});
      const bool runs = next.open_directories("cluster", 1) && next.load(plan);
      if (files.operations() < failing) break;
      forgotten += runs && next.find(kMoved) && !next.move_of(kMoved);
      next.delete_pending_files();
      if (runs) (void)next.begin_move(kMoved, "/d2");
    }
    ASSERT_NO_FATAL_FAILURE(restart(CrashLoss::kNothing)) << step;
    EXPECT_EQ(open_log()->log_end_offset(), 36) << step;
  }
  EXPECT_GT(forgotten, 0);
}

TEST_F(LogMove, OfAFolderAndAnOperatorsCopyNeitherIsChosen) {
  for (const bool is_successor : {false, true})
    for (const bool is_copy_named : {false, true})
      for (const std::int64_t copied_ms : {std::int64_t{0}, INT64_MAX / 2}) {
        logs.reset();
        for (const std::string& path : {"/d1", "/d2"}) ASSERT_TRUE(remove_tree(files, path));
        ASSERT_NO_FATAL_FAILURE(start());
        const Uuid gone = is_successor ? Uuid::reserved(160) : Uuid();
        fill(*logs->get_or_create(kMoved, Uuid::reserved(150), log_config, gone).value(), 2);
        assigned = logs->log_dirs().online_ids().at(is_copy_named ? 1 : 0);
        logs.reset();
        for (const std::string& path : files.paths()) {
          if (!path.starts_with("/d1/moved")) continue;
          files.put("/d2" + path.substr(3), *files.content(path));
          ASSERT_TRUE(files.set_modified_ms("/d2" + path.substr(3), copied_ms));
        }
        LogManager refusing(files, clock, *random, {.directories = {"/d1", "/d2"}, .metadata_directory = {}});
        ASSERT_TRUE(refusing.open_directories("cluster", 1));
        EXPECT_FALSE(refusing.load(plan)) << is_successor << is_copy_named << copied_ms;
      }
}

TEST_F(LogMove, AnOlderCopyWithADamagedIdDoesNotPreventTheStart) {
  fill(*open_log(), 2);
  assigned = logs->directory_of(kMoved).value();
  files.put("/d1/moved.x-y-3/barnabas.successor", {});
  files.put("/d2/moved.x-y-3/partition.metadata", as_bytes("version: 0\ntopic_id: ?"));
  ASSERT_NO_FATAL_FAILURE(restart(CrashLoss::kNothing));
  EXPECT_EQ(open_log()->log_end_offset(), 6);
  EXPECT_TRUE(partitions_in("/d2").at(0).ends_with("-stray"));
}

}  // namespace
}  // namespace barnabas::storage
