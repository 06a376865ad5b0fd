// One log without a second copy, with every damage to every file.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "common/logging.h"
#include "common/strings/text.h"
#include "storage/damage/log_checker.h"
#include "storage/damage/log_repair.h"
#include "storage/damage/tests/damaged_log.h"
#include "storage/directories/log_move.h"
#include "storage/log/inventory.h"
#include "storage/log/log_tiering.h"
#include "storage/log/segment.h"
#include "storage/tests/support.h"

namespace barnabas::storage {
namespace {

class DamagedFiles : public ::testing::TestWithParam<DamagedLog::Stop> {
 protected:
  void SetUp() override { set_log_level(LogLevel::kOff); }
  void TearDown() override { set_log_level(LogLevel::kInfo); }

  static std::vector<std::string> paths_with(const DamagedLog& world, std::string_view ending) {
    std::vector<std::string> paths = world.files.paths();
    std::erase_if(paths, [ending](const std::string& path) { return !path.ends_with(ending); });
    return paths;
  }
};

TEST_P(DamagedFiles, EveryDamageToEveryFile) {
  const DamagedLog sample(GetParam());
  for (const std::string& path : sample.files.paths()) {
    const Buffer intact = *sample.files.content(path);
    std::map<std::string, std::optional<Buffer>> damages{{"deleted", std::nullopt}, {"emptied", Buffer()}};
    const auto change = [&](const std::string& name) -> Buffer& { return *(damages[name] = intact); };
    change("cut").resize(intact.size() / 2);
    change("zeros appended").resize(intact.size() + 120);
    std::fill_n(change("zeros at the end").rbegin(), intact.size() / 3, 0);
    std::fill_n(change("zeros in the middle").begin() + std::ssize(intact) / 3, intact.size() / 3, 0);
    if (sample.old.contains(path)) damages["old copy"] = sample.old.at(path);
    if (const auto snapshots = paths_with(sample, ".snapshot"); path == snapshots.back())
      damages["its predecessor"] = sample.files.content(snapshots[snapshots.size() - 2]);
    for (const auto& [name, content] : damages) {
      SCOPED_TRACE(concat(path, ": ", name));
      DamagedLog(GetParam()).expect_survives(path, content);
      if (HasFailure()) return;
    }
  }
}

TEST_P(DamagedFiles, FlippedBits) {
  const DamagedLog sample(GetParam());
  const auto random = seeded_random(56);
  for (const std::string& path : sample.files.paths()) {
    const Buffer intact = *sample.files.content(path);
    for (std::size_t at = 0; at < intact.size(); at += 1 + random->below(path.ends_with(".log") ? 14 : 30)) {
      Buffer damaged = intact;
      const auto bit = random->below(8);
      damaged[at] ^= static_cast<std::uint8_t>(1 << bit);
      SCOPED_TRACE(concat(path, ": bit ", bit, " of byte ", at));
      DamagedLog(GetParam()).expect_survives(path, damaged);
      if (HasFailure()) return;
    }
  }
}

TEST_P(DamagedFiles, ASegmentIsRemovedWithAllItsFiles) {
  for (const std::string& segment : paths_with(DamagedLog(GetParam()), ".log")) {
    DamagedLog world(GetParam());
    for (const std::string& path : world.files.paths())
      if (path.starts_with(segment.substr(0, segment.size() - 3))) {
        ASSERT_TRUE(world.files.remove_file(path));
      }
    ASSERT_TRUE(world.open());
    ASSERT_TRUE(world.log->is_damaged());
    ASSERT_EQ(LogRepair(*world.log).give_up(), true);
    EXPECT_TRUE(std::ranges::includes(world.committed, committed_offsets(*world.log))) << segment;
    EXPECT_EQ(world.log->log_end_offset(), world.end_offset);
  }
}

TEST_P(DamagedFiles, WithoutAnInventoryTheIndexesShowALostSegment) {
  const std::vector<std::string> segments = paths_with(DamagedLog(GetParam()), ".log");
  for (const std::string& segment : {segments[1], segments[2]})
    for (const auto& content : {std::optional<Buffer>(), std::optional(Buffer())}) {
      SCOPED_TRACE(concat(segment, content ? " is empty" : " is missing"));
      DamagedLog world(GetParam());
      ASSERT_TRUE(world.files.remove_file(paths_with(world, kInventoryName).at(0)));
      if (content)
        world.files.put(segment, *content);
      else
        ASSERT_TRUE(world.files.remove_file(segment));
      ASSERT_TRUE(world.open());
      ASSERT_TRUE(world.log->is_damaged());
      EXPECT_EQ(world.log->damage()->from, offset_of_name(segment.substr(segment.rfind('/') + 1)));
      ASSERT_EQ(LogRepair(*world.log).give_up(), true);
      EXPECT_TRUE(std::ranges::includes(world.committed, committed_offsets(*world.log)));
      EXPECT_EQ(world.log->log_end_offset(), world.end_offset);
    }
}

TEST_P(DamagedFiles, TheIndexesOfASegmentThatWasMergedByHandShowNoLoss) {
  for (const bool has_damaged_header : {false, true}) {
    DamagedLog world(GetParam());
    const std::vector<std::string> segments = paths_with(world, ".log");
    Buffer merged = *world.files.content(segments[1]);
    std::ranges::copy(*world.files.content(segments[2]), std::back_inserter(merged));
    if (has_damaged_header) merged[16] = 7;  // the magic
    world.files.put(segments[1], merged);
    for (const std::string& path : {segments[2], paths_with(world, kInventoryName).at(0)})
      ASSERT_TRUE(world.files.remove_file(path));
    ASSERT_TRUE(world.open());
    EXPECT_EQ(world.log->segments().size(), segments.size() - 1);
    EXPECT_TRUE(has_damaged_header || !world.log->is_damaged());
  }
}

TEST_P(DamagedFiles, ZerosAfterAClosedSegmentLoseNoOffset) {
  DamagedLog world(GetParam());
  const std::string path = paths_with(world, ".log")[1];
  Buffer bytes = *world.files.content(path);
  bytes.resize(bytes.size() + 4096);
  world.files.put(path, bytes);
  ASSERT_TRUE(world.open());
  EXPECT_EQ(world.log->damage().value().from, world.log->damage().value().to);
}

TEST_P(DamagedFiles, BytesInsertedIntoAnOpenLogLoseNoRecord) {
  DamagedLog world(GetParam());
  ASSERT_TRUE(world.open());
  const std::string path = paths_with(world, ".log")[1];
  Buffer bytes = *world.files.content(path);
  bytes.insert(bytes.begin(), 12, 0xEE);
  ASSERT_TRUE(world.files.open(path, OpenMode::kReadWrite).value()->write_at(0, bytes));
  world.check_all();
  ASSERT_TRUE(world.log->is_damaged());
  ASSERT_EQ(LogRepair(*world.log).give_up(), true);
  world.expect_records({});
}

TEST_P(DamagedFiles, AnUnreadableSegmentLeavesTheDirectoryOnline) {
  DamagedLog world(GetParam());
  ASSERT_TRUE(world.open());
  world.files.fail_reads_of(paths_with(world, ".log")[1]);
  world.check_all();
  EXPECT_TRUE(world.log->is_damaged());
  EXPECT_FALSE(LogRepair(*world.log).give_up());
  EXPECT_FALSE(world.log->is_offline());
  world.files.fail_reads_of("");
  ASSERT_EQ(LogRepair(*world.log).give_up(), true);
  world.expect_records({});
}

TEST_P(DamagedFiles, WhatAFollowerHasIsNotGivenUp) {
  DamagedLog world(GetParam());
  ASSERT_TRUE(world.files.remove_file(paths_with(world, ".log")[0]));
  ASSERT_TRUE(world.open());
  ASSERT_EQ(LogRepair(*world.log).give_up(6), true);
  EXPECT_FALSE(world.log->read(5, 1, true, ReadBound::kLogEnd));
  EXPECT_TRUE(world.log->read(6, 1, true, ReadBound::kLogEnd));
}

TEST_P(DamagedFiles, DamageIsRememberedWhereverThePowerFails) {
  for (std::uint64_t operations = 1;; ++operations) {
    SCOPED_TRACE(operations);
    DamagedLog world(GetParam());
    const std::string path = paths_with(world, ".log").back();
    Buffer bytes = *world.files.content(path);
    const Buffer intact = bytes;
    bytes[100 + records::position::kMagic + 5] ^= 1;
    bytes.pop_back();
    world.files.put(path, bytes);
    world.files.stop_at(world.files.operations() + operations);
    const bool is_done = world.open().has_value();
    world.log.reset();
    world.files.crash(CrashLoss::kRandom);
    world.stop = DamagedLog::Stop::kKill;
    ASSERT_TRUE(world.open());
    ASSERT_TRUE(world.log->is_damaged());
    ASSERT_EQ(LogRepair(*world.log).give_up(), true);
    world.expect_records(DamagedLog::hit_offsets(intact, bytes));
    if (is_done || HasFailure()) return;
  }
}

TEST_P(DamagedFiles, ReadsStopAtTheDamageUntilItIsGivenUp) {
  DamagedLog world(GetParam());
  const std::string path = paths_with(world, ".log")[1];
  const Buffer intact = *world.files.content(path);
  const records::BatchView third = split_all(intact)[2];
  Buffer bytes = intact;
  bytes[static_cast<std::size_t>(third.bytes().data() - intact.data()) + 65] ^= 1;
  world.files.put(path, bytes);
  ASSERT_TRUE(world.open());
  world.check_all();
  Log& log = *world.log;
  EXPECT_EQ(log.read(third.base_offset() - 1, 1 << 20, true, ReadBound::kLogEnd)->next_offset,
            third.base_offset());
  EXPECT_EQ(log.read(third.base_offset(), 1 << 20, true, ReadBound::kLogEnd).error().code,
            StorageErrorCode::kDamaged);
  EXPECT_TRUE(log.read(third.next_offset(), 1 << 20, true, ReadBound::kLogEnd));
  ASSERT_EQ(LogRepair(log).give_up(), true);
  EXPECT_TRUE(log.read(third.base_offset(), 1 << 20, true, ReadBound::kLogEnd));
  const auto aside =
      world.files.content(concat(world.harness.directory, '/', offset_name(third.base_offset()), ".damaged"));
  ASSERT_TRUE(aside);
  EXPECT_EQ(aside->size(), third.size_in_bytes());
}

TEST_P(DamagedFiles, ALogIsNotCutWithoutRoomForBothCopies) {
  DamagedLog world(GetParam());
  ASSERT_TRUE(world.files.remove_file(paths_with(world, ".log")[1]));
  ASSERT_TRUE(world.open());
  world.files.set_capacity(1 << 20);
  EXPECT_EQ(LogRepair(*world.log).truncate().error().code, StorageErrorCode::kNoSpace);
  EXPECT_EQ(world.log->log_end_offset(), world.end_offset);
}

TEST_P(DamagedFiles, ACutLogCopiesTheRestAndKeepsItsSegmentsUntilThen) {
  DamagedLog source(GetParam()), world(GetParam());
  ASSERT_TRUE(source.open());
  ASSERT_TRUE(world.files.remove_file(paths_with(world, ".log")[1]));
  ASSERT_TRUE(world.open());
  ASSERT_TRUE(LogRepair(*world.log).truncate());
  EXPECT_EQ(world.log->log_end_offset(), source.log->segments()[1].base_offset);
  EXPECT_EQ(paths_with(world, ".cut").size(), 2u);
  world.log.reset();
  world.files.crash(CrashLoss::kAllUnsynced);
  world.stop = DamagedLog::Stop::kKill;
  ASSERT_TRUE(world.open());
  ASSERT_TRUE(world.log->damage() && world.log->damage()->copying);
  while (extend_copy(*source.log, *world.log, 1 << 20).value() > 0) continue;
  ASSERT_TRUE(LogRepair(*world.log).end_copying(true));
  world.harness.deletions.run(world.files, world.harness.clock.monotonic_ms());
  EXPECT_EQ(paths_with(world, ".cut").size(), 0u);
  EXPECT_FALSE(world.log->damage());
  EXPECT_EQ(all_bytes(*world.log), all_bytes(*source.log));
  EXPECT_EQ(world.log->tiering().local_aborts(0, world.end_offset).value(),
            source.log->tiering().local_aborts(0, world.end_offset).value());
  world.expect_records({});
}

INSTANTIATE_TEST_SUITE_P(Stops, DamagedFiles,
                         ::testing::Values(DamagedLog::Stop::kClean, DamagedLog::Stop::kKill),
                         [](const auto& stop) { return stop.index == 0 ? "Clean" : "Kill"; });

}  // namespace
}  // namespace barnabas::storage
