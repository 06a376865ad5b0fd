#include <gtest/gtest.h>

#include "common/hashing/crc32c.h"
#include "storage/damage/log_repair.h"
#include "storage/remote/restoration.h"
#include "storage/tests/backup_support.h"

namespace barnabas::storage {
namespace {

class BackupHistory : public ::testing::Test, public BackupWorld {
 protected:
  void rounds(int count) {
    for (int i = 0; i < count; ++i) ASSERT_TRUE(round());
  }
  Buffer& pack_of(const storage::Run& run) { return store.objects.at("b/" + run.series.key(run.first)); }

  BackedLog& first = add_log();
};

TEST_F(BackupHistory, AWrongClockNeitherErasesNorFreezesTheHistory) {
  constexpr std::int64_t kYearMs = 365 * 86'400'000LL;
  std::vector<std::pair<std::int64_t, Buffer>> states;
  const auto write = [&] {
    first.write(1);
    rounds(1);
    collect();
    states.emplace_back(clock.wall_ms(), all_bytes(*first.log));
  };
  for (const std::int64_t error_ms : {kYearMs, -kYearMs, kYearMs}) {
    states.clear();
    write();
    write();
    clock.error_ms = error_ms;
    write();
    restart();
    write();
    clock.error_ms = 0;
    write();
    write();
    for (const auto& [at_ms, bytes] : states)
      EXPECT_EQ(restored(first.id(), listing().time_by_clock(at_ms)), bytes) << error_ms;
    pass(kHistoryMs);
    collect();
    EXPECT_EQ(listing().points.size(), 1u) << error_ms;
    EXPECT_EQ(listing().points.at(0).clock_ms(), states.back().first);
  }
}

TEST_F(BackupHistory, AnIdleClusterGetsAPointWhenItsClockIsCorrected) {
  clock.error_ms = 3'600'000;
  first.write(1);
  rounds(2);
  clock.error_ms = 0;
  rounds(2);
  EXPECT_EQ(listing().points.size(), 2u);
  EXPECT_EQ(listing().time_by_clock(clock.wall_ms()), listing().points.back().time_ms);
}

TEST_F(BackupHistory, ManyLogsShareOnePackAndAnIdleClusterWritesNothing) {
  for (int i = 0; i < 20; ++i) add_log().write(1);
  rounds(1);
  EXPECT_EQ(store.objects.size(), 2u);
  rounds(5);
  EXPECT_EQ(store.objects.size(), 2u);
  for (const auto& one : logs) EXPECT_EQ(restored(one->id()), all_bytes(*one->log));
}

TEST_F(BackupHistory, EachByteIsUploadedTwiceAndThenStoredOnce) {
  for (int i = 0; i < 200; ++i) {
    first.write(10);
    rounds(1);
  }
  rounds(40);
  EXPECT_LT(uploaded_bytes, 2.1 * static_cast<double>(first.log->size_bytes()));
  EXPECT_LE(point().logs.at(first.id()).runs.size(), 8u);
  pass(kHistoryMs);
  collect();
  EXPECT_LT(stored_bytes(), 1.02 * static_cast<double>(first.log->size_bytes()));
  EXPECT_EQ(restored(first.id()), all_bytes(*first.log));
}

TEST_F(BackupHistory, DeletedRecordsStayForTheHistoryAndThenLeave) {
  BackedLog& neighbor = add_log();
  first.write(20);
  neighbor.write(20);
  rounds(1);
  const std::int64_t before_ms = clock.wall_ms();
  const Buffer all = all_bytes(*first.log);
  const PartitionById deleted = first.id();
  logs.erase(logs.begin());
  ASSERT_TRUE(neighbor.log->delete_records_before(38));
  rounds(90);
  collect();
  EXPECT_EQ(restored(deleted, before_ms), all);
  EXPECT_TRUE(point().deleted.contains(deleted.first));
  rounds(50);
  collect();
  rounds(1);
  EXPECT_LT(stored_bytes(), all.size() / 10);
  EXPECT_TRUE(point().deleted.empty());
  EXPECT_EQ(restored(neighbor.id()), all_bytes(*neighbor.log));
}

TEST_F(BackupHistory, RecordsThatAreDeletedInsideAMergedRunLeaveToo) {
  first.write(100);
  rounds(40);
  ASSERT_TRUE(first.log->delete_records_before(191));
  rounds(140);
  collect();
  EXPECT_LT(stored_bytes(), 2000u);
  EXPECT_EQ(restored(first.id()), all_bytes(*first.log));
}

TEST_F(BackupHistory, ARestartUploadsOnlyNews) {
  first.write(10);
  rounds(1);
  restart();
  uploaded_bytes = 0;
  rounds(1);
  EXPECT_EQ(uploaded_bytes, 0);
  EXPECT_EQ(listing().points.back().term.line, 0);
}

TEST_F(BackupHistory, OlderDisksBeginALineAlsoWithOtherRecordsInTheSameEpoch) {
  first.write(5);
  rounds(1);
  first.write(5);
  rounds(1);
  const std::int64_t before_ms = clock.wall_ms();
  const Buffer later = all_bytes(*first.log);
  ASSERT_TRUE(first.log->truncate_to(10));
  first.write(8);
  restart(0);
  rounds(1);
  EXPECT_EQ(listing().points.back().term.line, 1);
  EXPECT_EQ(restored(first.id()), all_bytes(*first.log));
  EXPECT_EQ(restored(first.id(), before_ms), later);
}

TEST_F(BackupHistory, ThePointsOfAReplacedKeeperDoNotCount) {
  BackupListing all;
  for (const PointName& name : {PointName{{0, 1}, 0, 10},
                                {{0, 1}, 0, 20},
                                {{0, 1}, 0, 25},
                                {{0, 1}, 0, 40},
                                {{0, 2}, 20, 30},
                                {{1, 1}, 30, 50}})
    all.add(name.key());
  all.sort();
  std::vector<std::int64_t> times;
  for (const PointName& name : all.points) times.push_back(name.time_ms);
  EXPECT_EQ(times, (std::vector<std::int64_t>{10, 20, 30, 50}));
}

TEST_F(BackupHistory, AReportWithADroppedSeriesIsRefused) {
  first.write(2);
  rounds(1);
  Report outdated = report;
  rounds(40);
  const Point merged = keeper->draft();
  outdated.number = report.number + 1;
  keeper->take(1, outdated);
  EXPECT_EQ(keeper->draft().logs, merged.logs);
  EXPECT_NE(keeper->note().members.at(1).writer, outdated.writer);
}

TEST_F(BackupHistory, AMissedTombstoneReplacesAllRuns) {
  first.write(2);
  rounds(1);
  first.harness.config->delete_retention_ms = 0;
  first.log->set_config(std::make_shared<LogConfig>(*first.harness.config));
  Buffer survivor = make_batch({.value_bytes = 500});
  records::set_base_offset(survivor, 20);
  records::set_leader_epoch(survivor, 0);
  ASSERT_TRUE(first.log->append_as_follower(split_all(survivor)));
  first.log->set_high_watermark(21);
  const Series before = point().logs.at(first.id()).runs.at(0).series;
  restart();
  rounds(1);
  EXPECT_NE(point().logs.at(first.id()).runs.at(0).series, before);
  EXPECT_EQ(restored(first.id()), all_bytes(*first.log));
}

TEST_F(BackupHistory, AMissingPackIsUploadedAgain) {
  for (int i = 0; i < 3; ++i) {
    first.write(1);
    rounds(1);
  }
  store.objects.erase("b/" + point().logs.at(first.id()).runs.at(0).series.key(1));
  BackedLog other;
  EXPECT_EQ(load(other, first.id()).size(), 1u);
  EXPECT_EQ(all_offsets(*other.log), (std::vector<std::int64_t>{0, 1, 4, 5}));
  EXPECT_EQ(LogRepair(*other.log).loss().value().from, 2);
  collect();
  rounds(1);
  EXPECT_EQ(restored(first.id()), all_bytes(*first.log));
}

TEST_F(BackupHistory, DamageAtAnyByteCostsOneBatchAtMost) {
  first.write(4, 10);
  rounds(1);
  for (std::uint8_t& byte : pack_of(point().logs.at(first.id()).runs.at(0)))
    for (const std::uint8_t change : {std::uint8_t{1}, std::uint8_t{255}}) {
      byte ^= change;
      BackedLog other;
      const std::size_t problems = load(other, first.id()).size();
      ASSERT_EQ(other.log->log_end_offset(), 8);
      ASSERT_EQ(all_offsets(*other.log).size(), 8 - 2 * problems);
      ASSERT_EQ(LogRepair(*other.log).loss().has_value(), problems == 1);
      byte ^= change;
    }
}

TEST_F(BackupHistory, ADamagedMarkerStillAbortsAndOpenTransactionsAreNamed) {
  const AppendOptions marker{.origin = AppendOrigin::kCoordinator};
  ASSERT_TRUE(append(*first.log, data_batch(7, 0, 0, 1, true)));
  const std::size_t before = all_bytes(*first.log).size();
  ASSERT_TRUE(append(*first.log, marker_batch(7, 0, false), marker));
  ASSERT_TRUE(append(*first.log, data_batch(7, 0, 1, 1, true)));
  ASSERT_TRUE(append(*first.log, marker_batch(7, 0, true), marker));
  ASSERT_TRUE(append(*first.log, data_batch(8, 0, 0, 1, true)));
  rounds(1);
  const BackedUpLog stored = point().logs.at(first.id());
  EXPECT_EQ(stored.runs.back().open, (OpenTransactions{{8, 4}}));
  EXPECT_TRUE(stored.committers.contains(7));
  Buffer& pack = pack_of(stored.runs.at(0));
  pack.at(4 + load_be<std::uint32_t>(pack.data()) + before + 65) ^= 1;
  BackedLog other;
  EXPECT_TRUE(load(other, first.id()).empty());
  ASSERT_TRUE(abort_open_transactions(*other.log, 9));
  other.log->set_high_watermark(INT64_MAX);
  EXPECT_EQ(other.log->read(0, 10'000, true, ReadBound::kLastStable).value().aborted,
            (std::vector<AbortedTransaction>{{7, 0}, {8, 4}}));
}

TEST_F(BackupHistory, AFullStoreLosesOnlyWhatTheClusterHasDeleted) {
  first.write(2000);
  rounds(1);
  const std::size_t full = stored_bytes();
  ASSERT_TRUE(first.log->delete_records_before(3900));
  store.fails_from = store.steps + 1;
  EXPECT_FALSE(round());
  store.fails_from = INT32_MAX;
  pass(2 * kHistoryMs);
  collect();
  EXPECT_EQ(stored_bytes(), full);
  collect(&keeper->draft());
  EXPECT_LT(stored_bytes(), full / 2);
  rounds(1);
  EXPECT_EQ(restored(first.id()), all_bytes(*first.log));
}

TEST(BackupProperties, EachKeptPointRestoresItsPastUnderMistakesAndFailures) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    SCOPED_TRACE(seed);
    const auto random = seeded_random(seed);
    BackupWorld world;
    std::map<std::int64_t, std::map<PartitionById, Buffer>> past;
    for (int step = 0; step < 200; ++step) {
      if (world.logs.size() < 3) world.add_log();
      const auto index = static_cast<std::ptrdiff_t>(random->below(world.logs.size()));
      BackedLog& one = *world.logs[static_cast<std::size_t>(index)];
      Log& log = *one.log;
      const std::int64_t within =
          log.log_start_offset() +
          static_cast<std::int64_t>(
              random->below(static_cast<std::uint64_t>(log.log_end_offset() - log.log_start_offset()) + 1));
      one.write(static_cast<int>(random->below(random->below(10) == 0 ? 80 : 4)));
      switch (random->below(30)) {
        case 0:
          world.logs.erase(world.logs.begin() + index);
          break;
        case 1:
          ASSERT_TRUE(log.delete_records_before(within));
          break;
        case 2:
          ASSERT_TRUE(log.truncate_to(std::max(within, log.log_start_offset() + 2)));
          world.restart(static_cast<std::int32_t>(random->below(2)));
          break;
        case 3:
          world.restart();
          break;
        case 4:
          world.pass(BackupWorld::kMergeMs);
          break;
        default:
          break;
      }
      if (random->below(5) == 0)
        world.store.fails_from = world.store.steps + static_cast<int>(random->below(8));
      if (world.round())
        for (const auto& kept : world.logs) past[world.clock.wall_ms()][kept->id()] = all_bytes(*kept->log);
      world.store.fails_from = INT32_MAX;
      if (step % 20 != 19) continue;
      if (world.keeper->open([] { return StoreResult<void>(); })) world.collect();
      past.erase(past.begin(), past.lower_bound(world.clock.wall_ms() - BackupWorld::kHistoryMs));
      for (const auto& [time_ms, logs] : past)
        if (random->below(5) == 0 || time_ms == past.begin()->first)
          for (const auto& [id, bytes] : logs) ASSERT_EQ(world.restored(id, time_ms), bytes) << step;
    }
  }
}

TEST(BackupTier, APointKeepsTheSegmentsThatRetentionHasDeleted) {
  TieredWorld world;
  TieredReplica replica(world);
  replica.write(30);
  const Buffer all = all_bytes(*replica.log);
  replica.tier();
  LogBackup backup(*replica.log, 1, 0, {});
  ASSERT_TRUE(backup.look(world.remote.get()));
  PackWriter writer(world.store, "b/", {1, 1});
  writer.upload_news({{&backup},
                      {100'000, 1000, 1000},
                      1,
                      [](const LogBackup&) { return true; },
                      [] { return true; },
                      [](const StoreError& error) { ADD_FAILURE() << error.message; }});
  EXPECT_LE(writer.take_uploaded_bytes(), 1200);
  const BackedUpLog stored = backup.state().value();
  replica.write(30);
  replica.tier();
  ASSERT_TRUE(replica.log->delete_records_before(150));
  ASSERT_TRUE(delete_segments(world.objects, world.uploader().garbage(*replica.log), world.publish, true));
  EXPECT_TRUE(world.uploader().garbage(*replica.log, {-1}).empty());
  EXPECT_FALSE(world.uploader().garbage(*replica.log, {-1, 0}).empty());
  BackedLog other;
  LogDownload download(world.store, *other.log);
  ASSERT_TRUE(download.add_segments(world.remote->partition(), &stored));
  WantedRuns wanted = download.want({replica.log->topic_id(), 0}, stored);
  EXPECT_TRUE(read_runs(world.store, "b/", {&wanted, 1}, 1).empty());
  other.log->set_high_watermark(INT64_MAX);
  EXPECT_EQ(all_bytes(*other.log), all);
}

TEST(BackupDocuments, BothVersionsAreReadAndDamageIsNoticed) {
  using Document = std::map<std::string, std::optional<std::int16_t>>;
  const Document document{{"a", std::int16_t{258}}};
  MemoryStore store;
  Buffer& first = store.objects["1"] = {0, 1, 0, 0, 0, 1, 0, 0, 0, 1, 'a', 1, 1, 2};
  backup_codec::put(first, crc32c(first));
  store.objects["2"] = backup_codec::seal(backup_codec::fields_of(document));
  for (const char* key : {"1", "2"}) {
    EXPECT_EQ(backup_codec::load<Document>(store, key).value(), document);
    EXPECT_FALSE(backup_codec::load<Point>(store, key));
    store.objects[key][10] ^= 1;
    EXPECT_FALSE(backup_codec::load<Document>(store, key));
  }
}

}  // namespace
}  // namespace barnabas::storage
