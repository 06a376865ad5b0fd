#include "storage/damage/log_patch.h"

#include <gtest/gtest.h>

#include "common/logging.h"
#include "common/strings/text.h"
#include "storage/damage/intact_batches.h"
#include "storage/damage/log_repair.h"
#include "storage/damage/salvage.h"
#include "storage/damage/tests/damaged_log.h"
#include "storage/log/log_retention.h"
#include "storage/log/log_timestamps.h"
#include "storage/log/segment.h"

namespace barnabas::storage {
namespace {

// Repairs `log` as a leader does, or with `follows` as the follower of a compacted topic. Returns the bytes
// that it was offered, in pieces of one batch.
StorageResult<std::int64_t> patch_from(Log& log, Log& source, bool follows = false) {
  std::int64_t offered = 0;
  std::optional<LogPatch> patch;
  while (const auto damage = log.damage()) {
    if (!patch) patch.emplace(log, *damage, follows);
    const auto state = patch->advance();
    if (!state) return std::unexpected(state.error());
    if (state == LogPatch::State::kOutdated) patch.reset();
    if (state != LogPatch::State::kWants) continue;
    IntactBatches intact = read_intact(source, patch->offset(), 1).value();
    offered += std::ssize(intact.records);
    if (!intact.records.empty()) {
      EXPECT_TRUE(patch->offer(std::move(intact.records), true));
    } else if (auto done = patch->do_without(intact.next_offset, !follows); !done) {
      return std::unexpected(done.error());
    }
  }
  return offered;
}

class LogPatchTest : public ::testing::TestWithParam<DamagedLog::Stop> {
 protected:
  void SetUp() override {
    set_log_level(LogLevel::kOff);
    ASSERT_TRUE(source.open());
    intact = all_bytes(*source.log);
  }
  void TearDown() override { set_log_level(LogLevel::kInfo); }

  std::string file(std::size_t segment, std::string_view ending = ".log") const {
    return concat(source.harness.directory, '/', offset_name(source.log->segments()[segment].base_offset),
                  ending);
  }
  void remove_segment(DamagedLog& world, std::size_t segment) const {
    for (const std::string& path : world.files.paths())
      if (path.starts_with(file(segment, "."))) {
        ASSERT_TRUE(world.files.remove_file(path));
      }
  }
  // Returns the offsets of that batch.
  Offsets flip(DamagedLog& world, std::size_t segment, std::size_t batch) const {
    const Buffer before = *source.files.content(file(segment));
    Buffer bytes = *world.files.content(file(segment));
    const Buffer unchanged = bytes;
    bytes[static_cast<std::size_t>(split_all(before)[batch].bytes().data() - before.data()) + 65] ^= 1;
    world.files.put(file(segment), bytes);
    return DamagedLog::hit_offsets(unchanged, bytes);
  }
  // Also after a crash, which makes the log rely on its indexes and snapshots.
  void expect_whole(DamagedLog& world) const {
    for (int start = 0; start < 2; ++start) {
      world.check_all();
      ASSERT_FALSE(world.log->damage()) << world.log->damage()->cause;
      ASSERT_EQ(all_bytes(*world.log), intact);
      ASSERT_EQ(committed_offsets(*world.log), world.committed);
      for (const std::int64_t producer : {1, 2})
        ASSERT_EQ(world.log->find_producer(producer).value().last_sequence(), world.sequences[producer] - 1);
      world.expect_timestamps({});
      restart(world, CrashLoss::kAllUnsynced);
    }
  }
  static void restart(DamagedLog& world, CrashLoss loss) {
    world.log.reset();
    world.files.crash(loss);
    world.stop = DamagedLog::Stop::kKill;
    ASSERT_TRUE(world.open());
  }

  DamagedLog source{GetParam()};
  Buffer intact;
};

TEST_P(LogPatchTest, EachDamagedBatchIsRestored) {
  for (std::size_t segment = 0; segment < 4; ++segment)
    for (std::size_t batch = 0; batch < split_all(*source.files.content(file(segment))).size(); ++batch)
      for (const bool loses_indexes : {false, true}) {
        SCOPED_TRACE(concat("batch ", batch, " of segment ", segment, ", indexes lost: ", loses_indexes));
        DamagedLog world(GetParam());
        flip(world, segment, batch);
        for (const std::string_view ending : {".index", ".txnindex"})
          if (loses_indexes) (void)world.files.remove_file(file(segment, ending));
        ASSERT_TRUE(world.open());
        world.check_all();
        ASSERT_TRUE(world.log->is_damaged());
        EXPECT_LT(patch_from(*world.log, *source.log).value(), 200) << "more than the batch was copied";
        ASSERT_NO_FATAL_FAILURE(expect_whole(world));
      }
}

TEST_P(LogPatchTest, ABatchWhoseOffsetIsZeroedDoesNotReplaceTheFirstOne) {
  DamagedLog world(GetParam());
  Buffer bytes = *world.files.content(file(0));
  std::fill_n(&bytes[split_all(bytes)[0].size_in_bytes() - 8], 16, 0);
  world.files.put(file(0), bytes);
  ASSERT_TRUE(world.open());
  world.check_all();
  ASSERT_TRUE(patch_from(*world.log, *source.log));
  expect_whole(world);
}

TEST_P(LogPatchTest, EachRemovedSegmentIsRestored) {
  for (std::size_t segment = 0; segment < 4; ++segment) {
    SCOPED_TRACE(segment);
    DamagedLog world(GetParam());
    remove_segment(world, segment);
    ASSERT_TRUE(world.open());
    EXPECT_EQ(lacks_only_oldest(*world.log), segment == 0);
    EXPECT_EQ(patch_from(*world.log, *source.log).value(), source.log->segments()[segment].size_bytes);
    ASSERT_NO_FATAL_FAILURE(expect_whole(world));
  }
}

TEST_P(LogPatchTest, NoPowerLossCostsAnIntactRecord) {
  for (std::uint64_t operations = 1;; ++operations) {
    SCOPED_TRACE(operations);
    DamagedLog world(GetParam());
    remove_segment(world, 1);
    ASSERT_TRUE(world.open());
    world.files.stop_at(world.files.operations() + operations);
    const bool is_done = patch_from(*world.log, *source.log).has_value();
    restart(world, operations % 2 == 0 ? CrashLoss::kJournaled : CrashLoss::kAllUnsynced);
    for (const std::size_t segment : {0u, 2u, 3u})
      ASSERT_EQ(world.files.content(file(segment)), source.files.content(file(segment)));
    ASSERT_TRUE(patch_from(*world.log, *source.log));
    ASSERT_NO_FATAL_FAILURE(expect_whole(world));
    if (is_done) return;
  }
}

// Without the snapshot, a repair would not know which transactions were open before the damage.
TEST_P(LogPatchTest, ASnapshotThatCannotBeReadIsNotTakenForAMissingOne) {
  DamagedLog world(GetParam());
  flip(world, 1, 2);
  ASSERT_TRUE(world.open());
  world.check_all();
  const auto damaged = world.files.content(file(1));
  world.files.fail_reads_of(".snapshot");
  EXPECT_FALSE(patch_from(*world.log, *source.log));
  EXPECT_EQ(world.files.content(file(1)), damaged);
  restart(world, CrashLoss::kNothing);
  world.check_all();
  ASSERT_TRUE(patch_from(*world.log, *source.log));
  expect_whole(world);
}

TEST_P(LogPatchTest, TwoLogsWithDamageInTurnsCompleteEachOther) {
  DamagedLog one(GetParam()), other(GetParam());
  for (const std::size_t batch : {1u, 5u}) flip(one, 1, batch), flip(other, 1, batch + 2);
  flip(one, 3, 0), flip(other, 2, 4);
  for (DamagedLog* world : {&one, &other}) {
    ASSERT_TRUE(world->open());
    world->check_all();
  }
  ASSERT_TRUE(patch_from(*one.log, *other.log) && patch_from(*other.log, *one.log));
  expect_whole(one);
  expect_whole(other);
}

TEST_P(LogPatchTest, OnlyWhatBothLogsLackIsLost) {
  const std::size_t batches = split_all(*source.files.content(file(1))).size();
  for (std::size_t batch = 0; batch < batches; ++batch)
    for (const bool loses_segment : {false, true}) {
      SCOPED_TRACE(concat("batch ", batch, ", segment lost: ", loses_segment));
      DamagedLog one(GetParam()), other(GetParam());
      const Offsets lost = flip(other, 1, batch);
      for (std::size_t near = 0; near < batches; ++near)
        if (near + 3 > batch && near <= batch + 1) flip(one, 1, near);
      if (loses_segment) remove_segment(one, 1);
      for (DamagedLog* world : {&one, &other}) {
        ASSERT_TRUE(world->open());
        world->check_all();
      }
      ASSERT_TRUE(patch_from(*one.log, *other.log));
      // Without its transaction index, the log aborts what it does not know.
      if (!loses_segment) one.expect_records(lost);
      const Offsets visible = committed_offsets(*one.log);
      EXPECT_TRUE(std::ranges::includes(one.committed, visible)) << "an aborted record is visible";
      ASSERT_TRUE(patch_from(*other.log, *one.log));
      EXPECT_EQ(all_bytes(*other.log), all_bytes(*one.log));
      EXPECT_EQ(committed_offsets(*other.log), visible);
    }
}

TEST_P(LogPatchTest, AMarkerThatASalvageHasPlacedIsNotPassedOn) {
  for (std::size_t batch = 1; batch < split_all(*source.files.content(file(1))).size(); ++batch) {
    DamagedLog world(GetParam());
    Offsets hit = flip(world, 1, batch - 1);
    hit.merge(flip(world, 1, batch));
    ASSERT_TRUE(world.files.remove_file(file(1, ".index")));  // so that the start salvages the segment
    ASSERT_TRUE(world.open());
    for (const std::int64_t offset : hit)
      EXPECT_TRUE(read_intact(*world.log, offset, 1).value().records.empty()) << offset;
  }
}

TEST_P(LogPatchTest, OnlySegmentsThatChangeAreReplaced) {
  DamagedLog world(GetParam());
  flip(world, 0, 1), flip(world, 2, 1);
  ASSERT_TRUE(world.open());
  world.check_all();
  const auto between = world.log->cleaning_view().segments[1];
  ASSERT_TRUE(patch_from(*world.log, *source.log));
  EXPECT_EQ(world.log->cleaning_view().segments[1], between);
  expect_whole(world);
}

TEST_P(LogPatchTest, APatchThatRestsKeepsItsFinishedSegments) {
  DamagedLog world(GetParam());
  flip(world, 0, 1), flip(world, 2, 1);
  ASSERT_TRUE(world.open());
  world.check_all();
  LogPatch patch(*world.log, *world.log->damage(), false);
  const std::int64_t third = source.log->segments()[2].base_offset;
  while (patch.advance() == LogPatch::State::kWants && patch.offset() < third)
    ASSERT_TRUE(patch.offer(read_intact(*source.log, patch.offset(), 1)->records, true));
  patch.rest();
  for (const std::string& path : world.files.paths()) EXPECT_FALSE(path.ends_with(".cleaned")) << path;
  ASSERT_EQ(patch.advance(), LogPatch::State::kWants);
  EXPECT_GE(patch.offset(), third);
}

TEST_P(LogPatchTest, ADiskWithoutRoomKeepsItsRecords) {
  DamagedLog world(GetParam());
  flip(world, 1, 2);
  ASSERT_TRUE(world.open());
  world.check_all();
  const Buffer before = *world.files.content(file(1));
  world.files.set_capacity(1 << 20);
  EXPECT_EQ(patch_from(*world.log, *source.log).error().code, StorageErrorCode::kNoSpace);
  EXPECT_EQ(world.files.content(file(1)), before);
}

TEST_P(LogPatchTest, ACompactedLogKeepsNoRecordWhoseTombstoneTheLeaderHasRemoved) {
  DamagedLog world(GetParam());
  // The leader has compacted the first batch away. Its tombstone was in the damaged segment.
  SimulatedFileSystem files;
  LogHarness harness(files);
  const auto leader = harness.open().value();
  const std::vector<records::BatchView> batches = split_all(intact);
  ASSERT_TRUE(append_copies(*leader, std::span(batches).subspan(1)));
  world.harness.config->cleanup_compact = true;
  remove_segment(world, 2);
  ASSERT_TRUE(world.open());
  ASSERT_TRUE(patch_from(*world.log, *leader, true));
  intact = all_bytes(*leader);
  world.committed.erase(0), world.committed.erase(1);
  expect_whole(world);
}

TEST_P(LogPatchTest, RemovedOldestSegmentsAreNoticedAtAStartAndInAnOpenLog) {
  for (const bool is_open : {false, true}) {
    DamagedLog world(GetParam());
    if (is_open) {
      ASSERT_TRUE(world.open());
    }
    remove_segment(world, 0), remove_segment(world, 1);
    ASSERT_TRUE(is_open ? enforce_retention(*world.log).has_value() : world.open().has_value());
    const auto segments = source.log->segments();
    for (int start = 0; start < 2; ++start, restart(world, CrashLoss::kAllUnsynced)) {
      ASSERT_TRUE(lacks_only_oldest(*world.log));
      EXPECT_EQ(world.log->damage()->removed_bytes, segments[0].size_bytes + segments[1].size_bytes);
      EXPECT_EQ(LogRepair(*world.log).first_record(), segments[2].base_offset);
      EXPECT_EQ(world.log->log_start_offset(), 0);
      EXPECT_EQ(offset_for_timestamp(*world.log, kFirstTimestamp).error().code, StorageErrorCode::kDamaged);
    }
    ASSERT_TRUE(patch_from(*world.log, *source.log));
    expect_whole(world);
  }
}

TEST_P(LogPatchTest, ALogThatBeginsLaterShowsNoAbortedRecord) {
  DamagedLog world(GetParam());
  remove_segment(world, 0);
  ASSERT_TRUE(world.open());
  const std::int64_t start = source.log->segments()[1].base_offset;
  ASSERT_TRUE(LogRepair(*world.log).begin_at(start));
  EXPECT_EQ(patch_from(*world.log, *source.log), 0);
  EXPECT_EQ(committed_offsets(*world.log),
            Offsets(world.committed.lower_bound(start), world.committed.end()));
  EXPECT_EQ(world.log->last_stable_offset(), world.end_offset);
}

TEST_P(LogPatchTest, LostRecordsExpireWithTheNextIntactOnes) {
  for (const bool gives_up : {false, true}) {
    DamagedLog world(GetParam());
    remove_segment(world, 0);
    ASSERT_TRUE(world.open());
    if (gives_up) {
      ASSERT_EQ(LogRepair(*world.log).give_up(), true);
    }
    const std::int64_t third = source.log->segments()[2].base_offset;
    world.harness.config->retention_ms = 1000;
    world.harness.clock.advance_ms(kFirstTimestamp + third + 1000 - world.harness.clock.wall_ms());
    ASSERT_TRUE(world.files.set_modified_ms(file(0), world.harness.clock.wall_ms()));
    EXPECT_EQ(enforce_retention(*world.log), 2u);
    EXPECT_EQ(world.log->log_start_offset(), third);
  }
}

INSTANTIATE_TEST_SUITE_P(Stops, LogPatchTest,
                         ::testing::Values(DamagedLog::Stop::kClean, DamagedLog::Stop::kKill),
                         [](const auto& stop) { return stop.index == 0 ? "Clean" : "Kill"; });

}  // namespace
}  // namespace barnabas::storage
