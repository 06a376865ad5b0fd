#include <gtest/gtest.h>

#include "storage/damage/log_repair.h"
#include "storage/remote/log_backup.h"
#include "storage/remote/log_download.h"
#include "storage/remote/restoration.h"
#include "storage/tests/tiering_support.h"

namespace barnabas::storage {
namespace {

struct BackingLeader {
  explicit BackingLeader(TieredWorld& world, std::int32_t epoch = 0, bool is_tiered = false)
      : replica(world), folder(world.store, "b/", epoch) {
    replica.config.is_tiered = is_tiered;
    replica.reconfigure();
  }
  bool step() { return backup.step().value_or(false); }
  void write_and_step(int times) {
    for (int i = 0; i < times; ++i) {
      replica.write(1);
      EXPECT_TRUE(step());
    }
  }

  TieredReplica replica;
  Log& log = *replica.log;
  BackupFolder folder;
  LogBackup backup{folder, log, {1, 100'000, [] { return true; }}};
};

class LogBackups : public ::testing::Test {
 protected:
  BackedUpLog stored() { return read_backup<BackedUpLog>(world.store, "b/").value().value_or(BackedUpLog()); }
  bool load(Log& log) { return LogDownload(world.store, log).add_pieces("b/", stored()).has_value(); }
  Buffer restored() {
    const BackingLeader other(world);
    EXPECT_TRUE(load(other.log));
    other.log.set_high_watermark(INT64_MAX);
    return all_bytes(other.log);
  }

  TieredWorld world;
  BackingLeader leader{world};
};

TEST_F(LogBackups, SmallPiecesAreMergedAndAnIdleLogCostsNothing) {
  leader.write_and_step(200);
  EXPECT_LT(world.store.objects.size(), 25u);
  EXPECT_LT(leader.backup.uploaded_bytes(), 5 * leader.log.size_bytes());
  const int before = world.store.steps;
  EXPECT_TRUE(leader.step());
  EXPECT_EQ(world.store.steps, before);
  EXPECT_EQ(restored(), all_bytes(leader.log));
}

TEST_F(LogBackups, AFailureAtAnyRequestLeavesAUsableBackup) {
  for (int i = 0; i < 160; ++i) {
    const std::size_t before = all_bytes(leader.log).size();
    leader.replica.write(1);
    world.store.fails_from = world.store.steps + i % 19;
    leader.step();
    world.store.fails_from = INT32_MAX;
    ASSERT_GE(restored().size(), before);
    ASSERT_TRUE(leader.step());
  }
  EXPECT_EQ(restored(), all_bytes(leader.log));
}

TEST_F(LogBackups, ASuccessorUploadsOnlyNewsAndKeepsItsPieces) {
  leader.write_and_step(7);
  BackingLeader next(world, 1);
  next.replica.write(7);
  ASSERT_TRUE(next.step());
  EXPECT_EQ(next.backup.uploaded_bytes(), 0);
  leader.replica.write(1);
  EXPECT_FALSE(leader.step());  // It would merge and remove the seven pieces.
  next.replica.write(2, 1);
  ASSERT_TRUE(next.step());
  EXPECT_EQ(restored(), all_bytes(next.log));
}

TEST_F(LogBackups, RecordsThatTheLogHasLostStayInTheStore) {
  leader.write_and_step(3);
  const std::string last = "b/" + stored().pieces.back().name();
  BackingLeader next(world, 1);
  next.replica.write(1);
  next.replica.write(4, 1);
  ASSERT_TRUE(next.step());
  EXPECT_EQ(restored(), all_bytes(next.log));
  EXPECT_TRUE(world.store.objects.contains(last));
}

TEST_F(LogBackups, LostOldestRecordsStayButDeletedOnesGo) {
  leader.write_and_step(3);
  const auto pieces = stored().pieces;
  ASSERT_TRUE(leader.log.delete_records_before(3));
  ASSERT_TRUE(leader.step());
  ASSERT_TRUE(
      replace_file(leader.log.files(), join_path(leader.log.directory(), kRemovedName), as_bytes("6\n")));
  ASSERT_TRUE(leader.log.delete_records_before(6));
  leader.write_and_step(2);
  EXPECT_FALSE(world.store.objects.contains("b/" + pieces[0].name()));
  EXPECT_TRUE(world.store.objects.contains("b/" + pieces[1].name()));
}

TEST_F(LogBackups, AMissedTombstoneReplacesAllPiecesAlsoAfterCompactionIsTurnedOff) {
  leader.write_and_step(2);
  BackingLeader next(world, 1);
  next.replica.config.delete_retention_ms = 0;
  next.replica.reconfigure();
  ASSERT_TRUE(next.log.assign_epoch(0));
  Buffer survivor = make_batch({.value_bytes = 500});
  records::set_base_offset(survivor, 20);
  records::set_leader_epoch(survivor, 0);
  ASSERT_TRUE(next.log.append_as_follower(split_all(survivor)));
  next.log.set_high_watermark(21);
  ASSERT_TRUE(next.step());
  EXPECT_EQ(restored(), survivor);
}

TEST_F(LogBackups, TheStartMayBeInsideABatchAndADownloadContinues) {
  leader.write_and_step(4);
  ASSERT_TRUE(leader.log.delete_records_before(4));
  ASSERT_TRUE(leader.step());
  ASSERT_EQ(stored().pieces.size(), 3u);
  Buffer& last = world.store.objects.at("b/" + stored().pieces.back().name());
  const BackingLeader other(world);
  last[7] ^= 16;
  EXPECT_FALSE(load(other.log));
  EXPECT_EQ(other.log.log_end_offset(), 9);
  last[7] ^= 16;
  ASSERT_TRUE(load(other.log));
  EXPECT_EQ(other.log.log_start_offset(), 4);
  EXPECT_EQ(other.log.log_end_offset(), 12);
}

TEST_F(LogBackups, AMissingPieceIsUploadedAgain) {
  leader.write_and_step(3);
  world.store.objects.erase("b/" + stored().pieces[1].name());
  leader.backup.distrust();
  ASSERT_TRUE(leader.step());
  EXPECT_EQ(restored(), all_bytes(leader.log));
}

TEST_F(LogBackups, OpenTransactionsAreNamedAndAborted) {
  for (const Buffer& batch : {data_batch(7, 0, 0, 1, true), data_batch(8, 0, 0, 1, true)})
    ASSERT_TRUE(append(leader.log, batch));
  ASSERT_TRUE(append(leader.log, marker_batch(7, 0, true), {.origin = AppendOrigin::kCoordinator}));
  ASSERT_TRUE(leader.step());
  EXPECT_EQ(leader.backup.stable_end(), 1);
  EXPECT_EQ(stored().pieces.back().open, (std::map<std::int64_t, std::int64_t>{{8, 1}}));
  EXPECT_TRUE(stored().committers.contains(7));
  const BackingLeader other(world);
  ASSERT_TRUE(load(other.log));
  ASSERT_TRUE(abort_open_transactions(other.log, 9));
  other.log.set_high_watermark(4);
  EXPECT_EQ(other.log.read(0, 10'000, true, ReadBound::kLastStable).value().aborted,
            (std::vector<AbortedTransaction>{{8, 1}}));
}

TEST_F(LogBackups, ATieredLogAddsOnlyWhatTheTierLacks) {
  BackingLeader tiered(world, 0, true);
  tiered.replica.write(30);
  const Buffer all = all_bytes(tiered.log);
  tiered.replica.tier();
  ASSERT_TRUE(tiered.step());
  EXPECT_LE(tiered.backup.uploaded_bytes(), 1000);
  ASSERT_TRUE(LogDownload(world.store, leader.log).add_segments(world.remote->partition()));
  ASSERT_TRUE(load(leader.log));
  leader.log.set_high_watermark(90);
  EXPECT_EQ(all_bytes(leader.log), all);
}

TEST_F(LogBackups, ADocumentHasAVersionAndAChecksum) {
  using Document = std::map<std::string, std::optional<std::int16_t>>;
  const Document document{{"a", std::int16_t{258}}};
  Buffer& bytes = world.store.objects["d"] = backup_codec::encode(document);
  EXPECT_EQ(Buffer(bytes.begin(), bytes.end() - 4), (Buffer{0, 1, 0, 0, 0, 1, 0, 0, 0, 1, 'a', 1, 1, 2}));
  EXPECT_EQ(backup_codec::load<Document>(world.store, "d").value(), document);
  EXPECT_FALSE(backup_codec::load<BackedUpLog>(world.store, "d"));
  bytes[10] = 'b';
  EXPECT_FALSE(backup_codec::load<Document>(world.store, "d"));
}

}  // namespace
}  // namespace barnabas::storage
