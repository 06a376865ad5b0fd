// Gaps between segments: those of a power loss end the log, and those of compaction do not.
#include <gtest/gtest.h>

#include "storage/damage/log_repair.h"
#include "storage/log/inventory.h"
#include "storage/log/log_parts.h"
#include "storage/log/log_retention.h"
#include "storage/log/log_timestamps.h"
#include "storage/log/segment.h"
#include "storage/recovery/stored_logs.h"
#include "storage/tests/support.h"

namespace barnabas::storage {
namespace {

class LogGaps : public ::testing::TestWithParam<bool> {
 protected:
  using Found = std::vector<std::int64_t>;

  LogGaps() {
    harness.config->cleanup_compact = GetParam();
    harness.config->segment_bytes = 2 * static_cast<std::int32_t>(make_batch({}).size());
    log = harness.open().value();
  }
  void copy(const Found& offsets) {
    for (const std::int64_t offset : offsets) {
      BatchSpec spec;
      spec.options.base_offset = offset;
      spec.options.leader_epoch = 0;
      const Buffer batch = make_batch(spec);
      const records::BatchView view(batch);
      ASSERT_TRUE(append_copies(*log, {&view, 1}));
    }
  }
  std::string path(std::int64_t base) const { return harness.directory + "/" + offset_name(base) + ".log"; }
  void lose_second_batch(std::int64_t base) {
    files.put(path(base), ByteView(*files.content(path(base))).first(make_batch({}).size()));
  }
  void crash(CrashLoss loss, const LogOpenOptions& options = {.recovery_point_known = false}) {
    log.reset();
    files.crash(loss);
    log = harness.open(options).value();
    EXPECT_FALSE(log->damage());
  }
  void expect_missed_second_segment(std::int64_t recovery_point) {
    log.reset();
    ASSERT_TRUE(files.remove_file(path(2)));
    log = harness.open({.recovery_point = recovery_point}).value();
    EXPECT_EQ(log->damage().value_or(Damage()).from, 2);
    EXPECT_EQ(log->damage().value_or(Damage()).to, 4);
  }
  std::string inventory() const { return join_path(harness.directory, kInventoryName); }

  SimulatedFileSystem files;
  LogHarness harness{files};
  std::shared_ptr<Log> log;
};

TEST_P(LogGaps, ALostEndOfASegmentEndsTheLogBeforeTheFirstCheckpoint) {
  copy({0, 1, 2, 3});
  lose_second_batch(0);
  crash(CrashLoss::kNothing);
  EXPECT_EQ(log->log_end_offset(), 1);
}

TEST_P(LogGaps, WithoutInventoryAndCheckpointOnlyACompactedLogKeepsItsGap) {
  copy({0, 1, 2, 3});
  lose_second_batch(0);
  files.put(inventory(), as_bytes("1 70 12"));
  crash(CrashLoss::kNothing);
  EXPECT_EQ(log->log_end_offset(), GetParam() ? 4 : 1);
}

TEST_P(LogGaps, APowerLossBeforeTheFirstCheckpointLeavesNoHole) {
  for (int round = 0; round < 100; ++round) {
    const std::int64_t end = log->log_end_offset();
    copy({end, end + 1, end + 2});
    ASSERT_TRUE(log->parts().flusher.flush_if_due());
    copy({end + 3, end + 4, end + 5, end + 6});
    crash(CrashLoss::kJournaled);
    ASSERT_EQ(std::ssize(all_offsets(*log)), log->log_end_offset());
  }
}

TEST_P(LogGaps, APowerLossAfterTheFirstRollOfASyncedLogLeavesNoHole) {
  for (int round = 0; round < 200; ++round) {
    harness.directory += "0";
    log = harness.open().value();
    copy({0});
    ASSERT_TRUE(log->flush());
    copy({1, 2, 3});
    crash(CrashLoss::kRandom, {.recovery_point_known = round % 2 == 0});
    ASSERT_EQ(std::ssize(all_offsets(*log)), log->log_end_offset()) << round;
  }
}

TEST_P(LogGaps, APowerLossAfterAFullDiskLeavesNoHole) {
  for (int round = 0; round < 200; ++round) {
    harness.directory += "0";
    log = harness.open().value();
    copy({0, 1, 2});
    files.set_capacity(0);
    log->parts().inventory.note_news();
    ASSERT_TRUE(log->store_inventory());
    ASSERT_FALSE(files.content(inventory()));
    files.set_capacity(INT64_MAX);
    if (round % 2 == 0) copy({3, 4, 5, 6});
    crash(CrashLoss::kRandom);
    ASSERT_EQ(std::ssize(all_offsets(*log)), log->log_end_offset()) << round;
  }
}

TEST_P(LogGaps, APowerLossAfterALaterInventoryUndoesNoDeletion) {
  for (std::int64_t base = 0; base < 200; base += 4) {
    copy({base, base + 1});
    log->set_high_watermark(base + 2);
    ASSERT_TRUE(log->flush() && log->delete_records_before(base + 1) && log->store_inventory());
    copy({base + 2, base + 3});
    ASSERT_TRUE(log->flush() && log->store_inventory());
    crash(CrashLoss::kRandom);
    ASSERT_EQ(log->log_start_offset(), base + 1);
  }
}

TEST_P(LogGaps, ARecoveryPointInsideABatchDoesNotMakeItLookDamaged) {
  ASSERT_TRUE(append(*log, make_batch({.count = 3})) && log->flush());
  const LogOpenOptions checkpoint{.recovery_point = 2};
  crash(CrashLoss::kAllUnsynced, checkpoint);
  ASSERT_TRUE(log->store_inventory());
  crash(CrashLoss::kNothing, checkpoint);
  EXPECT_EQ(all_offsets(*log), (Found{0, 1, 2}));
}

TEST_P(LogGaps, ADeletedSegmentDoesNotReturnAfterAPowerLoss) {
  copy({0, 1, 2, 3, 4});
  log->set_high_watermark(5);
  ASSERT_TRUE(log->flush() && log->delete_records_before(4) && enforce_retention(*log));
  files.crash(CrashLoss::kAllUnsynced);
  EXPECT_FALSE(files.content(path(0)));
}

TEST_P(LogGaps, AGapAtTheBeginningIsNoSignOfExpiredProducers) {
  harness.environment.producer_expiration_ms = INT32_MAX;
  copy({0});
  ASSERT_FALSE(may_have_expired(*log, 1));
  ASSERT_TRUE(log->truncate_to(0));
  copy({2});
  EXPECT_FALSE(may_have_expired(*log, 1));
}

TEST_P(LogGaps, AFolderWithOnlyTheMarkOfANewPartitionIsNotForeign) {
  files.put("/data/new-0/barnabas.original", {});
  EXPECT_FALSE(is_foreign_folder(files, "/data/new-0"));
}

TEST_P(LogGaps, ALostEndOfASegmentEndsTheLogAfterACheckpoint) {
  for (const bool is_torn : {false, true}) {
    ASSERT_TRUE(log->truncate_fully_and_start_at(0));
    copy({0, 1, 2});
    ASSERT_TRUE(log->flush() && log->store_inventory());
    copy({3, 4, 5});
    lose_second_batch(2);
    if (is_torn) files.put(inventory(), as_bytes("1 70 12"));
    crash(CrashLoss::kNothing, {.recovery_point = 2});
    EXPECT_EQ(log->log_end_offset(), 3);
  }
}

TEST_P(LogGaps, ALostEndBeforeAGapOfTheLeaderEndsTheLog) {
  copy({0, 5, 9, 12});
  lose_second_batch(0);
  crash(CrashLoss::kNothing);
  EXPECT_EQ(log->log_end_offset(), 1);
}

TEST_P(LogGaps, TheLeadersGapsLoseNoSyncedRecord) {
  const Found offsets{0, 5, 9, 12, 20, 21, 5'000'000'000, 5'000'000'001};
  copy(offsets);
  ASSERT_TRUE(log->flush());
  crash(CrashLoss::kAllUnsynced);
  EXPECT_EQ(all_offsets(*log), offsets);
}

TEST_P(LogGaps, ATruncationIntoAGapLosesNoSyncedRecord) {
  copy({0, 5});
  ASSERT_TRUE(log->truncate_to(3));
  copy({3, 4});
  ASSERT_TRUE(log->flush());
  crash(CrashLoss::kAllUnsynced);
  EXPECT_EQ(all_offsets(*log), (Found{0, 3, 4}));
}

TEST_P(LogGaps, TheGapsOfApacheKafkaOutlastFurtherCrashes) {
  copy({0, 1, 2, 3});
  lose_second_batch(0);
  ASSERT_TRUE(files.remove_file(inventory()));
  crash(CrashLoss::kNothing);
  copy({4, 5, 6});
  ASSERT_TRUE(log->flush());
  lose_second_batch(4);
  crash(CrashLoss::kAllUnsynced, {});
  EXPECT_EQ(all_offsets(*log), (Found{0, 2, 3, 4}));
}

TEST_P(LogGaps, SegmentsThatAreRemovedBeforeTheFirstInventoryAreMissed) {
  copy({0, 1, 2, 3, 4});
  ASSERT_TRUE(files.remove_file(path(0)));
  for (int start = 0; start < 2; ++start) {
    log.reset();
    files.crash(CrashLoss::kNothing);
    log = harness.open().value();
    EXPECT_EQ(log->log_start_offset(), 0);
    EXPECT_EQ(log->log_end_offset(), 5);
    EXPECT_EQ(log->damage().value().to, 2);
    EXPECT_GT(log->damage().value().removed_bytes, 0);
  }
}

TEST_P(LogGaps, ASegmentIsMissedIfTheInventoryWasWrittenJustBeforeItsEnd) {
  copy({0, 1, 2, 3});
  ASSERT_TRUE(log->flush());
  ASSERT_TRUE(log->store_inventory());
  copy({4});
  expect_missed_second_segment(3);
}

TEST_P(LogGaps, ASegmentIsMissedIfTheCheckpointIsNewerThanTheInventory) {
  copy({0, 1, 2, 3});
  ASSERT_TRUE(log->flush());
  ASSERT_TRUE(log->store_inventory());
  copy({4});
  expect_missed_second_segment(4);
}

TEST_P(LogGaps, ASegmentIsMissedAfterAnEarlierRecovery) {
  copy({0, 1, 2, 3, 4, 5});
  ASSERT_TRUE(log->flush());
  ASSERT_TRUE(log->store_inventory());
  crash(CrashLoss::kNothing, {.recovery_point = 0});
  expect_missed_second_segment(0);
}

TEST_P(LogGaps, AGapBeforeAnEmptySegmentIsNoDamageAfterSeveralCrashes) {
  copy({0, 1, 2, 7, 8});
  ASSERT_TRUE(log->truncate_to(5));
  for (int start = 0; start < 3; ++start) crash(CrashLoss::kNothing, {.recovery_point = 2});
  EXPECT_EQ(log->log_end_offset(), 5);
}

TEST_P(LogGaps, AKillWhileALogBeginsAgainLeavesNoDamage) {
  for (std::int64_t start = 0, operations = 1;; start = log->log_end_offset(), ++operations) {
    copy({start, start + 1, start + 2});
    files.stop_at(files.operations() + static_cast<std::uint64_t>(operations));
    if (log->truncate_fully_and_start_at(start + 10)) break;
    crash(CrashLoss::kNothing);
  }
}

TEST_P(LogGaps, SegmentsBelowAStartThatOnlyTheCheckpointHadAreNotMissed) {
  copy({0, 1, 2, 3, 4});
  crash(CrashLoss::kNothing, {.log_start_offset = 2, .high_watermark = 5});
  ASSERT_TRUE(log->flush());
  ASSERT_EQ(enforce_retention(*log).value(), 1u);
  ASSERT_TRUE(log->sync_metadata());
  crash(CrashLoss::kAllUnsynced);
  EXPECT_EQ(log->log_start_offset(), 2);
}

TEST_P(LogGaps, ALogThatWasBegunAgainMissesNoSegments) {
  copy({0, 1, 2});
  ASSERT_TRUE(log->truncate_fully_and_start_at(10));
  copy({10, 11, 12});
  crash(CrashLoss::kNothing);
  EXPECT_EQ(log->log_start_offset(), 10);
}

TEST(LogWithoutInventory, AGapShowsALostSegmentUnlessACompactionMayHaveMadeIt) {
  for (const std::string_view compaction : {"never", "now", "earlier", "in Kafka"}) {
    SimulatedFileSystem files;
    LogHarness harness(files);
    auto log = harness.open().value();
    for (int segment = 0; segment < 3; ++segment) {
      for (int i = 0; i < 200; ++i) ASSERT_TRUE(append(*log, make_batch({})));
      ASSERT_TRUE(log->roll());
    }
    ASSERT_TRUE(log->close());
    log.reset();
    for (const std::string& path : files.paths())
      if (path.contains(offset_name(200)) || (path.ends_with(kInventoryName) && compaction == "in Kafka"))
        ASSERT_TRUE(files.remove_file(path));
      else if (path.ends_with(kInventoryName))
        files.put(path, {});
    harness.config->cleanup_compact = compaction == "now";
    log =
        harness
            .open({.clean = true, .recovery_point = 600, .cleaned_offset = compaction == "earlier" ? 400 : 0})
            .value();
    const Damage damage = log->damage().value_or(Damage());
    EXPECT_EQ(damage.to - damage.from, compaction == "never" ? 200 : 0) << compaction;
  }
}

TEST_P(LogGaps, AnOldInventoryDoesNotCutACompactedLog) {
  copy({0, 1, 2, 3, 4});
  lose_second_batch(0);
  crash(CrashLoss::kNothing, {.cleaned_offset = 4});
  EXPECT_EQ(all_offsets(*log), (Found{0, 2, 3, 4}));
}

TEST_P(LogGaps, ACleanerOffsetFromBeforeATruncationHidesNoHole) {
  for (int round = 0; round < 100; ++round) {
    harness.directory += "0";
    log = harness.open().value();
    copy({0, 1, 2, 3, 4, 5, 6, 7, 8});
    ASSERT_TRUE(log->flush());
    ASSERT_TRUE(log->truncate_to(1));
    if (round % 2 == 0) crash(CrashLoss::kNothing, {.cleaned_offset = 8});
    copy({1, 2, 3, 4, 5, 6});
    crash(CrashLoss::kRandom, {.cleaned_offset = 8});
    ASSERT_EQ(std::ssize(all_offsets(*log)), log->log_end_offset()) << round;
  }
}

TEST_P(LogGaps, ARecoveryPointFromBeforeATruncationHidesNoHole) {
  for (int round = 0; round < 100; ++round) {
    harness.directory += "0";
    log = harness.open().value();
    copy({0, 1, 2, 3, 4, 5, 6, 7, 8});
    ASSERT_TRUE(log->flush());
    ASSERT_TRUE(log->truncate_to(1));
    copy({1, 2, 3, 4, 5, 6});
    files.put(inventory(), as_bytes("1 70 12"));  // torn
    log.reset();
    files.crash(CrashLoss::kRandom);
    log = harness.open({.recovery_point = 8}).value();
    ASSERT_TRUE(std::ranges::includes(all_offsets(*log), Found{0, 1, 2, 3})) << round;
  }
}

INSTANTIATE_TEST_SUITE_P(Policies, LogGaps, ::testing::Bool(),
                         [](const auto& policy) { return policy.param ? "Compact" : "Delete"; });

}  // namespace
}  // namespace barnabas::storage
