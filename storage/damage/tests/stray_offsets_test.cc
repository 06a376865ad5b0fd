// Damage that no checksum of a batch shows: old segments that have come back, offsets and leader epochs.
#include <gtest/gtest.h>

#include <algorithm>

#include "common/logging.h"
#include "common/strings/text.h"
#include "storage/damage/log_check.h"
#include "storage/damage/log_checker.h"
#include "storage/damage/log_repair.h"
#include "storage/directories/directory_check.h"
#include "storage/log/inventory.h"
#include "storage/log/log_timestamps.h"
#include "storage/log/segment.h"
#include "storage/tests/compaction_support.h"

namespace barnabas::storage {
namespace {

class CompactedFiles : public ::testing::Test {
 protected:
  void SetUp() override {
    set_log_level(LogLevel::kOff);
    harness.config->cleanup_compact = true;
    harness.config->cleanup_delete = false;
  }
  void TearDown() override { set_log_level(LogLevel::kInfo); }

  // Each character is the key of one batch, and '|' begins a segment.
  void write(std::string_view keys) {
    for (const char key : keys)
      if (key == '|')
        ASSERT_TRUE(log->roll());
      else
        ASSERT_TRUE(append(*log, keyed(std::string(1, key), concat(log->log_end_offset() % 10)), {}, epoch));
    ASSERT_TRUE(log->flush());
  }
  std::string path(std::int64_t base) const {
    return concat(harness.directory, '/', offset_name(base), ".log");
  }
  void stop(bool is_clean) {
    const std::int64_t end = log->log_end_offset();
    ASSERT_TRUE(is_clean ? log->close() : log->store_inventory());
    options = {.clean = is_clean, .recovery_point = is_clean ? end : 0, .high_watermark = end};
    log.reset();
    files.crash(CrashLoss::kNothing);
  }
  void start() { log = harness.open(options).value(); }
  // The check reads each segment in several steps.
  void check_all() {
    for (std::int64_t offset = 0; offset < log->log_end_offset() && !log->is_damaged();)
      offset = check_records(*log, offset, 1).value().next_offset;
  }
  std::vector<FileFinding> findings() { return examine_log(files, harness.directory, options).findings; }

  void expect_ignored(std::int64_t base, const Buffer& content, bool is_clean) {
    SCOPED_TRACE(concat("segment ", base, " with ", content.size(), " bytes, clean: ", is_clean));
    const std::string before = picture(*log);
    const std::int64_t end = log->log_end_offset();
    stop(is_clean);
    files.put(path(base), content);
    EXPECT_EQ(std::ranges::count(findings(), path(base), &FileFinding::path), 1);
    start();
    EXPECT_EQ(picture(*log), before);
    EXPECT_EQ(log->log_end_offset(), end);
    EXPECT_FALSE(log->damage());
    if (!content.empty()) EXPECT_EQ(files.content(path(base) + ".damaged"), content);
  }

  // Leaves the offsets 0, 4 and 7 in the first segment, and moves the second batch from 4 to 5.
  void move_a_batch_in_its_gap(bool is_clean) {
    write("abbbbccc|d");
    ASSERT_TRUE(compact(*log));
    ASSERT_EQ(picture(*log), "0:a=0 4:b=4 7:c=7 8:d=8");
    stop(is_clean);
    Buffer bytes = *files.content(path(0));
    bytes.at(keyed("a", "0").size() + 7) ^= 1;
    files.put(path(0), bytes);
  }

  SimulatedFileSystem files;
  LogHarness harness{files};
  std::shared_ptr<Log> log = harness.open().value();
  LogOpenOptions options;
  std::int32_t epoch = 0;
};

TEST_F(CompactedFiles, ABatchWhoseCountHasShrunkLeavesNoGapToSkip) {
  harness.environment.on_suspicion = [](const TopicPartition&, std::int64_t) {};
  const Buffer batch = make_batch({.count = 3});
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(append(*log, batch));
  stop(true);
  Buffer bytes = *files.content(path(0));
  bytes.at(records::position::kLastOffsetDelta + 3) = 0;
  files.put(path(0), bytes);
  start();
  for (const std::int64_t offset : {0, 2}) {
    const auto read = log->read(offset, 1 << 20, true, ReadBound::kLogEnd);
    EXPECT_TRUE(!read && read.error().code == StorageErrorCode::kDamaged) << offset;
  }
}

TEST_F(CompactedFiles, ASourceWithOneRemainingBatchIsIgnored) {
  write("ab|ccc|d");
  const Buffer source = *files.content(path(2));
  ASSERT_TRUE(compact(*log));
  for (const bool is_clean : {true, false}) expect_ignored(2, source, is_clean);
}

TEST_F(CompactedFiles, ASourceWithoutRemainingBatchesIsIgnored) {
  write("ab|ccc|ccc|d");
  const Buffer source = *files.content(path(2));
  harness.config->segment_bytes = static_cast<std::int32_t>(5 * keyed("a", "0").size());
  ASSERT_TRUE(compact(*log));
  ASSERT_FALSE(files.content(path(2)));
  for (const bool is_clean : {false, true}) expect_ignored(2, source, is_clean);
}

TEST_F(CompactedFiles, SegmentsAfterTheEndOfACleanStopAreIgnored) {
  write("ab|cd|ef|g");
  const Buffer at_end = *files.content(path(4)), after_end = *files.content(path(6));
  ASSERT_TRUE(log->truncate_to(3));
  ++epoch;
  write("x");
  expect_ignored(4, at_end, true);
  expect_ignored(6, after_end, true);
  expect_ignored(100, {}, true);
}

TEST_F(CompactedFiles, AnOldInventoryCostsNoSegment) {
  write("ab|cd");
  ASSERT_TRUE(log->store_inventory());
  const std::string inventory = concat(harness.directory, '/', kInventoryName);
  const Buffer old = *files.content(inventory);
  write("|e");
  const std::string before = picture(*log);
  stop(true);
  files.put(inventory, old);
  start();
  EXPECT_EQ(picture(*log), before);
}

TEST_F(CompactedFiles, AnOldMarkOfACleanStopCostsNoSegment) {
  write("ab");
  for (const std::string_view keys : {"|c", "d|e", "|f|g", "h|"}) {
    SCOPED_TRACE(keys);
    stop(true);
    start();
    write(keys);
    const std::string before = picture(*log);
    // A kill before the inventory and the checkpoints were written again.
    log.reset();
    files.crash(CrashLoss::kNothing);
    start();
    EXPECT_EQ(picture(*log), before);
  }
}

TEST_F(CompactedFiles, AnOldMarkOfACleanStopChangesNoLeaderEpoch) {
  write("ab");
  for (const bool rolls : {false, true}) {
    SCOPED_TRACE(rolls);
    stop(true);
    start();
    const std::int64_t offset = log->log_end_offset();
    ASSERT_TRUE(append(*log, keyed("c", "0"), {}, ++epoch));
    if (rolls) ASSERT_TRUE(log->roll() && append(*log, keyed("d", "0"), {}, epoch));
    const Buffer before = all_bytes(*log);
    // A kill before the new epoch is in its checkpoint.
    log.reset();
    files.crash(CrashLoss::kNothing);
    start();
    EXPECT_EQ(all_bytes(*log), before);
    EXPECT_EQ(log->epoch_of(offset), epoch);
    check_all();
    EXPECT_FALSE(log->damage());
  }
}

TEST_F(CompactedFiles, AnOldInventoryDoesNotHideTheLossOfTheLastSegment) {
  write("a");
  ASSERT_TRUE(log->store_inventory());
  const std::string inventory = concat(harness.directory, '/', kInventoryName);
  const Buffer old = *files.content(inventory);
  write("b|c");
  stop(true);
  files.put(inventory, old);
  ASSERT_TRUE(files.remove_file(path(2)));
  start();
  EXPECT_TRUE(log->damage());
  EXPECT_EQ(log->log_end_offset(), 3);
}

TEST_F(CompactedFiles, TheEpochsFromBeforeAWholeTruncationChangeNoBatch) {
  epoch = 7;
  write("ab");
  ASSERT_TRUE(log->store_inventory());
  ASSERT_TRUE(log->truncate_fully_and_start_at(1000));
  for (const std::int32_t next : {5, 8, 8}) ASSERT_TRUE(append(*log, keyed("c", "0"), {}, next));
  log.reset();
  files.crash(CrashLoss::kNothing);
  options = {.recovery_point = 2};
  start();
  EXPECT_EQ(log->epoch_of(1000), 5);
  check_all();
  EXPECT_FALSE(log->damage());
}

TEST_F(CompactedFiles, AnInventoryFromBeforeATruncationCostsNoSegment) {
  write("acc|c|ddd|e");
  harness.config->segment_bytes = static_cast<std::int32_t>(3 * keyed("a", "0").size());
  ASSERT_TRUE(compact(*log));
  ASSERT_TRUE(log->store_inventory());
  const std::string inventory = concat(harness.directory, '/', kInventoryName);
  const Buffer old = *files.content(inventory);
  // The offset is in the gap at the end of the first segment, which keeps its size.
  ASSERT_TRUE(log->truncate_to(2));
  ++epoch;
  write("x|y|zzz|z");
  stop(true);
  files.put(inventory, old);
  EXPECT_EQ(std::ranges::count(findings(), path(2), &FileFinding::path), 0);
  start();
  EXPECT_EQ(last_values(*log)["x"], "2");
}

TEST_F(CompactedFiles, TheBackgroundCheckFindsAMovedBatch) {
  move_a_batch_in_its_gap(true);
  ASSERT_EQ(findings().size(), 1u);
  EXPECT_TRUE(findings().front().outcome.contains("changed offset"));
  start();
  check_all();
  ASSERT_TRUE(log->is_damaged());
  ASSERT_EQ(LogRepair(*log).give_up(), true);
  EXPECT_EQ(last_values(*log).size(), 4u);
  stop(true);
  start();
  check_all();
  EXPECT_FALSE(log->is_damaged());
}

TEST_F(CompactedFiles, ARecoveryFindsAMovedBatch) {
  move_a_batch_in_its_gap(false);
  start();
  EXPECT_TRUE(log->is_damaged());
  EXPECT_EQ(last_values(*log).size(), 4u);
}

TEST_F(CompactedFiles, ACompactionDoesNotHideAMovedBatch) {
  move_a_batch_in_its_gap(true);
  LogChecker checker(harness.clock, {.bytes_per_second = 0});
  harness.environment.on_suspicion = [&checker](const TopicPartition& partition, std::int64_t offset) {
    checker.suspect(partition, offset);
  };
  start();
  write("a|e");
  EXPECT_FALSE(compact(*log));
  checker.step([this] { return std::vector{log}; });
  EXPECT_TRUE(log->is_damaged());
}

TEST_F(CompactedFiles, NoReaderGetsAMovedBatchWhileAnotherReplicaMayHaveIt) {
  move_a_batch_in_its_gap(true);
  harness.config->cleanup_compact = false;  // The gaps stay when the policy changes.
  LogChecker checker(harness.clock, {.bytes_per_second = 0});
  harness.environment.on_suspicion = [&checker](const TopicPartition& partition, std::int64_t offset) {
    checker.suspect(partition, offset);
  };
  start();
  EXPECT_FALSE(log->read(0, 10'000, true, ReadBound::kLogEnd));
  checker.step([this] { return std::vector{log}; });
  ASSERT_TRUE(log->is_damaged());
  EXPECT_FALSE(log->read(0, 10'000, true, ReadBound::kLogEnd));
  ASSERT_EQ(LogRepair(*log).give_up(), true);
  EXPECT_EQ(last_values(*log).size(), 4u);
}

TEST_F(CompactedFiles, TheBackgroundCheckLearnsTheOffsetsOfAnotherProgramsSegments) {
  write("abbbbccc|d");
  ASSERT_TRUE(compact(*log));
  stop(true);
  ASSERT_TRUE(files.remove_file(concat(harness.directory, '/', kInventoryName)));
  start();
  check_all();
  EXPECT_FALSE(log->is_damaged());
  stop(true);
  Buffer bytes = *files.content(path(0));
  bytes.at(keyed("a", "0").size() + 7) ^= 1;
  files.put(path(0), bytes);
  start();
  check_all();
  EXPECT_TRUE(log->is_damaged());
}

TEST_F(CompactedFiles, NoReaderSkipsRecordsBecauseOfAFlippedBitInAnOffset) {
  write("abcd|efgh");
  stop(true);
  harness.environment.on_suspicion = [](const TopicPartition&, std::int64_t) {};
  const Buffer whole = *files.content(path(0));
  for (std::size_t bit = 0; bit < std::size_t{4} * 64; ++bit)
    for (const std::int64_t most : {1, 10'000}) {
      Buffer bytes = whole;
      bytes.at(bit / 64 * keyed("a", "0").size() + bit % 64 / 8) ^= static_cast<std::uint8_t>(1 << bit % 8);
      files.put(path(0), bytes);
      start();
      std::int64_t next = 0;
      while (const auto read = log->read(next, most, true, ReadBound::kLogEnd)) {
        const Buffer served = read->records.to_buffer();
        ASSERT_FALSE(served.empty()) << bit;
        for (const records::BatchView& batch : split_all(served))
          ASSERT_EQ(batch.base_offset(), next++) << bit;
      }
      ASSERT_LE(next, bit / 64);
    }
}

class FlippedEpoch : public CompactedFiles {
 protected:
  // Offsets 0 to 2 have the epoch 2, and 3 to 7 the epoch 5. The second segment begins at 6.
  void SetUp() override {
    CompactedFiles::SetUp();
    epoch = 2;
    write("aab");
    epoch = 5;
    write("cde|fg");
    stop(true);
    harness.environment.on_suspicion = [this](const TopicPartition& partition, std::int64_t offset) {
      checker.suspect(partition, offset);
    };
  }
  void flip(std::int64_t offset, std::size_t bit) {
    const std::int64_t base = offset < 6 ? 0 : 6;
    Buffer bytes = *files.content(path(base));
    bytes.at(static_cast<std::size_t>(offset - base) * keyed("a", "0").size() + 12 + bit / 8) ^=
        static_cast<std::uint8_t>(1 << bit % 8);
    files.put(path(base), bytes);
  }
  void repair() {
    checker.step([this] { return std::vector{log}; });
    EXPECT_TRUE(log->is_damaged());
    EXPECT_EQ(LogRepair(*log).give_up(), true);
  }
  // As a client does, this repeats a failed read. The broker repairs the log meanwhile.
  std::string served_epochs(std::int64_t most = 10'000) {
    std::string epochs;
    for (std::int64_t next = 0; next < log->log_end_offset();) {
      if (!log->read(next, most, true, ReadBound::kLogEnd)) repair();
      const auto read = log->read(next, most, true, ReadBound::kLogEnd).value();
      const Buffer served = read.records.to_buffer();
      for (const records::BatchView& batch : split_all(served)) epochs += concat(batch.leader_epoch());
      next = read.next_offset;
    }
    return epochs;
  }

  LogChecker checker{harness.clock, {.bytes_per_second = 0}};
};

TEST_F(FlippedEpoch, NoReaderGetsIt) {
  for (std::int64_t offset = 0; offset < 8; ++offset)
    for (std::size_t bit = 0; bit < 32; ++bit) {
      SCOPED_TRACE(concat("offset ", offset, ", bit ", bit));
      for (const std::int64_t most : {1, 10'000}) {
        flip(offset, bit);
        start();
        for (int reads = 0; reads < 2; ++reads) ASSERT_EQ(served_epochs(most), "22255555");
        stop(true);
      }
    }
}

TEST_F(FlippedEpoch, ADamagedNeighborDoesNotHideIt) {
  for (const auto& [first, second] : {std::pair(3u, 4u), {4u, 3u}, {28u, 3u}, {0u, 27u}}) {
    flip(3, first);
    flip(4, second);
    start();
    EXPECT_EQ(served_epochs(), "22255555") << first << " and " << second;
    stop(true);
  }
}

TEST_F(FlippedEpoch, AReadLeadsToItsRepair) {
  flip(7, 3);
  start();
  EXPECT_EQ(log->read(7, 1, true, ReadBound::kLogEnd).error().code, StorageErrorCode::kDamaged);
  checker.step([this] { return std::vector{log}; });
  ASSERT_TRUE(log->is_damaged());
  EXPECT_FALSE(log->read(7, 1, true, ReadBound::kLogEnd));
  EXPECT_TRUE(log->read(6, 1, true, ReadBound::kLogEnd));
  ASSERT_EQ(LogRepair(*log).give_up(), true);
  check_all();
  EXPECT_FALSE(log->is_damaged());
  EXPECT_EQ(served_epochs(), "22255555");
}

TEST_F(FlippedEpoch, ACompactionDoesNotHideIt) {
  flip(4, 3);
  start();
  ASSERT_TRUE(compact(*log));
  for (int reads = 0; reads < 2; ++reads) EXPECT_EQ(served_epochs(1), "2255555");
}

TEST_F(FlippedEpoch, NoSearchByTimeGetsIt) {
  flip(0, 3);
  start();
  EXPECT_EQ(offset_for_timestamp(*log, 0).value()->leader_epoch, 2);
  const TimestampOffset latest = *offset_of_max_timestamp(*log).value();
  EXPECT_EQ(latest.leader_epoch, latest.offset < 3 ? 2 : 5);
}

TEST_F(CompactedFiles, EpochsThatGoBackRaiseNoSuspicion) {
  harness.config->index_interval_bytes = 1;
  for (const std::int32_t next : {0, 0, 5, 5, 7, 0, 0, 0}) {
    ASSERT_TRUE(log->assign_epoch(epoch = next));
    write("a");
  }
  stop(true);
  harness.environment.on_suspicion = [](const TopicPartition&, std::int64_t offset) {
    ADD_FAILURE() << offset;
  };
  start();
  for (std::int64_t offset = 7; offset >= 0; --offset)
    EXPECT_TRUE(log->read(offset, 1, true, ReadBound::kLogEnd));
}

TEST_F(CompactedFiles, ABatchWhoseOffsetIsPartlyZeroedIsNotSound) {
  write(std::string(300, 'a'));
  Buffer bytes = *files.content(path(0));
  std::fill_n(bytes.begin(), 260 * keyed("a", "0").size() + 7, 0);
  files.put("/zeroed", bytes);
  const auto file = files.open("/zeroed", OpenMode::kRead).value();
  SoundBatches batches(*file, {0, std::ssize(bytes), 0, 300});
  EXPECT_EQ(batches.next().value()->base_offset(), 261);
}

}  // namespace
}  // namespace barnabas::storage
