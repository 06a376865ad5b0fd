#include <gmock/gmock.h>

#include "storage/damage/log_check.h"
#include "storage/damage/log_repair.h"
#include "storage/directories/log_move.h"
#include "storage/log/inventory.h"
#include "storage/log/log_parts.h"
#include "storage/log/log_timestamps.h"
#include "storage/log/segment.h"
#include "storage/remote/restoration.h"
#include "storage/remote/store_scan.h"
#include "storage/tests/tiering_support.h"

namespace barnabas::storage {
namespace {

class Tiering : public testing::Test {
 protected:
  // Offsets 0 to 1 are an aborted transaction whose marker is in the active segment.
  void write_long_abort() {
    ASSERT_TRUE(append(*leader.log, data_batch(7, 0, 0, 2, true)));
    leader.write(30);
    ASSERT_TRUE(append(*leader.log, marker_batch(7, 0, false), {.origin = AppendOrigin::kCoordinator}));
  }
  static std::vector<AbortedTransaction> aborted_at(const Log& log, std::int64_t offset) {
    return log.read(offset, 1, true, ReadBound::kLastStable).value().aborted;
  }
  RemotePrefix newest() { return newest_prefix(world.store, *world.remote).value().value(); }

  TieredWorld world;
  TieredReplica leader{world};
  const std::vector<AbortedTransaction> long_abort{{7, 0}};
};

TEST_F(Tiering, ReadsAndSearchesEachOffsetInBothTiers) {
  leader.write(50);
  const Buffer written = leader.consumed();
  leader.tier();
  ASSERT_GT(leader.log->local_start_offset(), 120);
  EXPECT_EQ(leader.consumed(), written);
  for (std::int64_t offset = 0; offset < 150; ++offset) {
    EXPECT_EQ(leader.log->read(offset, 1, true, ReadBound::kHighWatermark).value().next_offset,
              offset / 3 * 3 + 3);
    EXPECT_EQ(offset_for_timestamp(*leader.log, 1000 + offset).value().value().offset, offset);
  }
  EXPECT_EQ(leader.log->read(0, 1, true, ReadBound::kLogEnd).error().code, StorageErrorCode::kOnlyRemote);
  ASSERT_TRUE(leader.log->delete_records_before(40));
  EXPECT_EQ(offset_for_timestamp(*leader.log, 0).value().value().offset, 40);
}

TEST_F(Tiering, ReadsLargeBatchesAndTheGapsOfAFormerCompaction) {
  for (const std::int64_t offset : {5, 100, 101, 250, 900, 901}) {
    BatchSpec spec{.value_bytes = 420};
    spec.options.base_offset = offset;
    spec.options.leader_epoch = 0;
    ASSERT_TRUE(leader.log->append_as_follower(split_all(make_batch(spec))));
  }
  leader.log->set_high_watermark(902);
  const Buffer written = leader.consumed();
  leader.tier();
  ASSERT_GT(leader.log->local_start_offset(), 250);
  EXPECT_EQ(leader.consumed(), written);
}

TEST_F(Tiering, KeepsLocalSegmentsIfTheStoreReturnsOtherBytes) {
  leader.write(30);
  Uploader uploader = world.uploader();
  for (const char* ending : {".log", ".indexes", ".rsm-manifest"}) {
    world.store.spoils = ending;
    EXPECT_FALSE(leader.lead(uploader));
    ASSERT_TRUE(leader.free_disk());
    EXPECT_EQ(leader.log->local_start_offset(), 0);
  }
  EXPECT_EQ(world.remote->size(), 1u);
}

TEST_F(Tiering, CheckFindsEachMissingOrShortObject) {
  write_long_abort();
  leader.write(20);
  leader.tier();
  for (auto segment = world.remote->at_or_after(0); segment;
       segment = world.remote->at_or_after(segment->end))
    for (const char* ending : {".log", ".indexes", ".rsm-manifest"}) {
      const std::string key = world.objects.key(*segment, ending);
      const Buffer whole = world.store.objects.at(key);
      world.store.objects[key].resize(whole.size() - 5);
      EXPECT_EQ(world.objects.check(*segment).error().kind, StoreError::Kind::kCorrupt) << key;
      world.store.objects.erase(key);
      EXPECT_EQ(world.objects.check(*segment).error().kind, StoreError::Kind::kMissing) << key;
      world.store.objects[key] = whole;
      EXPECT_TRUE(world.objects.check(*segment)) << key;
    }
}

TEST_F(Tiering, LostCopyIsGivenUpOnlyWhenNewCopiesHaveAllItsOffsets) {
  for (int step = 0, is_done = 0; is_done == 0; ++step) {
    TieredWorld own;
    TieredReplica former(own), next(own, 400);
    former.write(12);
    next.write(16);
    const Buffer written = next.consumed();
    former.tier();
    const RemoteSegment lost = own.remote->at_or_after(0).value();
    own.store.objects.erase(own.objects.key(lost));
    Uploader uploader = own.uploader();
    ASSERT_FALSE(uploader.replace(*former.log, lost).value());
    own.store.fails_from = own.store.steps + step;
    is_done = uploader.replace(*next.log, lost) ? 1 : 0;
    own.store.fails_from = INT32_MAX;
    align(*own.remote, *next.log);
    ASSERT_GE(own.remote->covered_until(0), lost.end) << step;
    if (own.remote->state_of(lost.id) == SegmentState::kCopied) {
      ASSERT_TRUE(uploader.replace(*next.log, lost).value()) << step;
    }
    next.tier();
    ASSERT_GT(next.log->local_start_offset(), lost.end) << step;
    ASSERT_EQ(next.consumed(), written) << step;
    ASSERT_EQ(own.store.objects.size(), 3 * own.remote->size()) << step;
  }
}

TEST_F(Tiering, DamagedReplicaUploadsNothing) {
  leader.write(30);
  ASSERT_TRUE(leader.log->cleaning_view().segments[0]->file().value()->write_at(200, as_bytes("?")));
  Uploader uploader = world.uploader();
  EXPECT_FALSE(leader.lead(uploader));
  EXPECT_TRUE(leader.log->is_damaged());
  EXPECT_TRUE(world.store.objects.empty());
}

TEST_F(Tiering, FailureAtAnyStepLosesNoRecordAndLeavesNoObject) {
  for (int step = 0, has_failed = 1; has_failed != 0; ++step) {
    TieredWorld own;
    TieredReplica replica(own);
    replica.write(30);
    replica.config.retention_bytes = 1500;
    replica.reconfigure();
    const Buffer written = replica.consumed();
    own.store.fails_from = step / 2;
    Uploader uploader = own.uploader();
    has_failed = replica.lead(uploader) ? 0 : 1;
    ASSERT_TRUE(replica.free_disk());
    own.store.fails_from = INT32_MAX;
    if (step % 2 == 0) {
      ASSERT_TRUE(replica.lead(uploader));
    }
    replica.tier();
    const Buffer kept = replica.consumed();
    ASSERT_GE(kept.size(), 1500u) << step;
    ASSERT_TRUE(as_text(written).ends_with(as_text(kept))) << step;
    ASSERT_EQ(own.remote->size(), 1u) << step;
    ASSERT_EQ(own.store.objects.size(), 3u) << step;
  }
}

TEST_F(Tiering, ChangedByteOfAnObjectGivesNoWrongRecord) {
  write_long_abort();
  leader.write(10);
  const Buffer written = leader.consumed();
  leader.tier();
  for (auto& [key, object] : world.store.objects)
    for (std::size_t at = 0; at < object.size(); at += 23) {
      object[at] ^= 4;
      ASSERT_TRUE(as_text(written).starts_with(as_text(leader.consumed()))) << key << " " << at;
      const auto first = leader.log->read(0, 1, true, ReadBound::kLastStable);
      ASSERT_TRUE(!first || first->aborted == long_abort) << key << " " << at;
      object[at] ^= 4;
    }
}

TEST_F(Tiering, TellsAnAbortWhoseMarkerIsInALaterSegmentOfEitherTier) {
  write_long_abort();
  for (int round = 0; round < 2; ++round) {
    leader.tier();
    ASSERT_TRUE(leader.log->tiering().has_remote_part());
    EXPECT_EQ(aborted_at(*leader.log, 0), long_abort);
    leader.write(20);
  }
}

TEST_F(Tiering, RecordsThatWereLoadedBeforeTheirAbortMarkerAreLoadedAgain) {
  ASSERT_TRUE(append(*leader.log, make_batch({.count = 3})));
  write_long_abort();
  leader.tier();
  const RemotePrefix prefix = newest();
  ASSERT_GT(world.remote->at_or_after(0)->end, 5);
  TieredReplica follower(world);
  ASSERT_TRUE(follower.log->tiering().continue_after(prefix));
  ASSERT_EQ(follower.log->last_stable_offset(), 3);
  std::vector<ReadCache::Load> loads;
  ReadCache cache(follower.harness->clock,
                  {[] { return true; }, [&](ReadCache::Load load) { loads.push_back(load); }}, {});
  const auto read_committed = [&](std::int64_t offset) {
    const RemoteRead wanted{offset, follower.log->last_stable_offset(), 1 << 20, true, true};
    for (;;) {
      ReadResult result;
      EXPECT_TRUE(cache.read(world.remote->partition(), wanted, 0, result));
      if (!result.is_pending) return result;
      const RemoteReader reader(world.store, *world.remote, *follower.log);
      cache.loaded(loads.back().key, reader.read(offset, loads.back().bytes, loads.back().known));
    }
  };
  EXPECT_EQ(read_committed(0).next_offset, 3);
  EXPECT_EQ(read_committed(0).next_offset, 3);
  const Buffer rest =
      leader.log->read(prefix.end, 1 << 20, true, ReadBound::kLogEnd).value().records.to_buffer();
  ASSERT_TRUE(append_copies(*follower.log, split_all(rest)));
  follower.log->set_high_watermark(INT64_MAX);
  for (const std::int64_t offset : {3, 3, 0})
    EXPECT_EQ(read_committed(offset).aborted, (std::vector<AbortedTransaction>{{7, 3}})) << offset;
  EXPECT_EQ(loads.size(), 3u);
}

TEST_F(Tiering, OpenTransactionAndCopyLagHoldCopiesBack) {
  leader.write(30);
  leader.config.remote_copy_lag_ms = -1;
  leader.config.remote_copy_lag_bytes = 2000;
  leader.reconfigure();
  leader.tier();
  EXPECT_EQ(world.remote->size(), 1u);
  ASSERT_TRUE(append(*leader.log, data_batch(7, 0, 0, 2, true)));
  leader.write(60);
  leader.tier();
  EXPECT_EQ(world.remote->newest()->end, 90);
}

TEST_F(Tiering, NewFollowerLearnsOpenTransactionsAlsoWithoutSnapshotsAndAfterACrash) {
  write_long_abort();
  for (const std::string& path : leader.files.paths())
    if (path.ends_with(".snapshot")) leader.files.remove_file(path).value();
  leader.tier();
  const RemotePrefix prefix = newest();
  const Buffer rest =
      leader.log->read(prefix.end, 1 << 20, true, ReadBound::kLogEnd).value().records.to_buffer();
  for (std::uint64_t step = 1, is_done = 0; is_done == 0; ++step)
    for (const CrashLoss loss : {CrashLoss::kNothing, CrashLoss::kAllUnsynced, CrashLoss::kRandom}) {
      TieredReplica follower(world, 1000, step);
      follower.files.stop_at(follower.files.operations() + step);
      is_done = follower.log->tiering().continue_after(prefix) ? 1 : 0;
      follower.files.crash(loss);
      follower.open();
      ASSERT_EQ(follower.log->log_start_offset(), 0) << step;
      if (is_done == 0 && follower.log->log_end_offset() == 0)
        follower.log->tiering().continue_after(prefix).value();
      ASSERT_EQ(follower.log->log_end_offset(), prefix.end) << step;
      ASSERT_TRUE(append_copies(*follower.log, split_all(rest)));
      follower.log->set_high_watermark(INT64_MAX);
      ASSERT_EQ(follower.log->epochs(), leader.log->epochs()) << step;
      ASSERT_EQ(aborted_at(*follower.log, 0), long_abort) << step;
    }
}

TEST_F(Tiering, CrashDuringLocalRetentionKeepsTheLogStartEvenWithOldSettings) {
  for (std::uint64_t step = 1, is_done = 0; is_done == 0; ++step) {
    TieredWorld own;
    TieredReplica replica(own, 1000, step);
    replica.write(15, 1);
    replica.write(15, 3);
    ASSERT_TRUE(replica.log->flush());
    const Buffer written = replica.consumed();
    Uploader uploader = own.uploader();
    ASSERT_TRUE(replica.lead(uploader));
    replica.files.stop_at(replica.files.operations() + step);
    is_done = replica.free_disk() ? 1 : 0;
    replica.files.crash(CrashLoss::kRandom);
    replica.config.is_tiered = step % 2 == 0;
    replica.open();
    ASSERT_FALSE(replica.log->damage()) << step;
    ASSERT_EQ(replica.consumed(), written) << step;
    ASSERT_EQ(replica.log->epoch_of(0), 1) << step;
  }
}

TEST_F(Tiering, PowerLossGivesNoRemotePartToALogThatBeginsAtItsFirstSegment) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    TieredWorld own;
    TieredReplica replica(own, 1000, seed);
    ASSERT_TRUE(replica.log->truncate_fully_and_start_at(40));
    replica.write(15);
    ASSERT_TRUE(replica.log->flush());
    ASSERT_TRUE(replica.log->store_inventory());
    replica.files.crash(CrashLoss::kRandom);
    replica.open();
    ASSERT_EQ(replica.log->log_start_offset(), 40) << seed;
    ASSERT_FALSE(replica.log->damage()) << seed;
  }
}

TEST_F(Tiering, PowerLossKeepsTheRemotePartEvenWithOldSettings) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    TieredWorld own;
    TieredReplica replica(own, 1000, seed);
    replica.write(30);
    replica.tier();
    replica.write(30);
    ASSERT_TRUE(replica.log->flush());
    ASSERT_TRUE(replica.log->store_inventory());
    replica.files.crash(CrashLoss::kRandom);
    replica.config.is_tiered = false;
    replica.open();
    ASSERT_EQ(replica.log->log_start_offset(), 0) << seed;
  }
}

TEST_F(Tiering, LostEpochsInventoryAndCheckpointDeleteNoObject) {
  leader.write(50);
  ASSERT_TRUE(leader.log->delete_records_before(24));
  leader.tier();
  ASSERT_TRUE(leader.log->delete_records_before(48));
  leader.tier();
  const Buffer kept = leader.consumed();
  for (const std::string_view name : {std::string_view("leader-epoch-checkpoint"), kInventoryName}) {
    ASSERT_TRUE(leader.log->close());
    ASSERT_TRUE(leader.files.remove_file(join_path("/data/topic-0", name)));
    leader.open({.clean = true});
    leader.tier();
    EXPECT_EQ(leader.consumed(), kept) << name;
  }
}

TEST_F(Tiering, RetentionDeletesSegmentsWithoutACopy) {
  leader.write(50);
  leader.config.retention_bytes = 1500;
  leader.reconfigure();
  EXPECT_EQ(retained_start(*leader.log, *world.remote), 96);
  leader.config.retention_ms = 1;
  leader.reconfigure();
  EXPECT_EQ(retained_start(*leader.log, *world.remote), 144);
}

TEST_F(Tiering, FutureTimestampKeepsNoSegmentOnTheDisk) {
  ASSERT_TRUE(append(*leader.log, make_batch({.timestamp = 9'000'000'000'000})));
  leader.write(30);
  ASSERT_TRUE(leader.log->cleaning_view().segments[0]->files().set_modified_ms(0));
  leader.config.local_retention_bytes = -1;
  leader.config.local_retention_ms = leader.config.remote_copy_lag_ms = 1000;
  leader.reconfigure();
  leader.tier();
  EXPECT_GT(leader.log->local_start_offset(), 60);
}

TEST_F(Tiering, CopyTakesThePlaceOfADamagedSegment) {
  leader.config.local_retention_bytes = -1;
  leader.reconfigure();
  leader.write(50);
  const Buffer written = leader.consumed();
  leader.tier();
  ASSERT_TRUE(leader.log->cleaning_view().segments[1]->file().value()->write_at(200, as_bytes("?")));
  ASSERT_TRUE(check_records(*leader.log, 24, 1000));
  ASSERT_TRUE(LogRepair(*leader.log).leave_to_copies());
  EXPECT_EQ(leader.log->parts().segments.first_base_offset(), 48);
  EXPECT_EQ(leader.consumed(), written);
}

TEST_F(Tiering, RepeatedRestoreDeletesNoSegmentThatWasMissingAtFirst) {
  leader.write(50);
  leader.tier();
  ASSERT_TRUE(world.objects.write_state({.start = 24}));
  auto late = world.store.objects.extract(world.objects.key(*world.remote->at_or_after(24), kManifestSuffix));
  world.remote = std::make_shared<RemoteLog>(world.remote->partition());
  const auto restore = [this] {
    world.publish(missing_events(scan_partition(world.store, *world.remote).value(), *world.remote)).value();
  };
  restore();
  TieredReplica restored(world);
  ASSERT_TRUE(lead_after(*restored.log, newest(), 9));
  restored.tier();
  world.store.objects.insert(std::move(late));
  const auto objects = world.store.objects;
  restore();
  restored.tier();
  EXPECT_EQ(world.store.objects, objects);
  EXPECT_EQ(split_all(restored.consumed()).size(), 40u);
}

TEST_F(Tiering, LogDoesNotContinueWhileItsNewestCopiesAreMissing) {
  leader.write(50);
  leader.tier();
  ASSERT_TRUE(world.objects.write_state({.copied_end = 150}));
  EXPECT_THAT(newest_prefix(world.store, *world.remote).error().message, testing::HasSubstr("144 to 149"));
}

TEST_F(Tiering, CopyOfFillersHidesNoRecordOfOtherCopies) {
  leader.write(50);
  leader.tier();
  TieredReplica emptied(world);
  emptied.open({.clean = true, .recovery_point = 150, .high_watermark = 150});
  ASSERT_TRUE(emptied.free_disk());
  ASSERT_TRUE(LogRepair(*emptied.log).leave_to_copies());
  ASSERT_TRUE(LogRepair(*emptied.log).give_up());
  emptied.tier();
  ASSERT_EQ(world.remote->newest()->end, 150);
  EXPECT_EQ(split_all(emptied.consumed()).size(), 49u);
  ASSERT_TRUE(delete_segments(world.objects, {*world.remote->at_or_after(24)}, world.publish));
  EXPECT_FALSE(emptied.log->read(24, 1, true, ReadBound::kHighWatermark));
  EXPECT_FALSE(emptied.search(*emptied.log, 1030));
  EXPECT_TRUE(emptied.log->read(48, 1, true, ReadBound::kHighWatermark));
}

TEST_F(Tiering, CopiesThatEndInsideADamagedSegmentRepairIt) {
  leader.write(10);
  leader.tier();
  TieredReplica other(world, 2000);
  other.write(30);
  const Buffer written = other.consumed();
  ASSERT_TRUE(other.free_disk());
  ASSERT_TRUE(other.log->cleaning_view().segments[0]->file().value()->write_at(200, as_bytes("?")));
  ASSERT_TRUE(check_records(*other.log, 0, 2000));
  ASSERT_TRUE(LogRepair(*other.log).leave_to_copies());
  ASSERT_TRUE(LogRepair(*other.log).give_up().value());
  EXPECT_EQ(other.consumed(), written);
  other.open();
  other.tier();
  EXPECT_EQ(other.consumed(), written);
  EXPECT_EQ(world.remote->at_or_after(24)->start, 24);
}

TEST_F(Tiering, ScanNamesMissingObjectsAndFindsALogWithoutSegments) {
  leader.write(50);
  leader.tier();
  world.store.objects.at(world.objects.key(*world.remote->at_or_after(30))).pop_back();
  world.store.objects.erase(world.objects.key(*world.remote->newest(), kIndexesSuffix));
  const StoredPartition stored = scan_store(world.store, {}).value().at(0).partitions.at(0);
  EXPECT_EQ(stored.segments.size(), 4u);
  EXPECT_EQ(stored.problems.size(), 2u);
  ASSERT_TRUE(delete_segments(world.objects, world.remote->garbage(150, 150), world.publish));
  ASSERT_TRUE(world.objects.write_state({.start = 144, .end = 150}));
  EXPECT_EQ(scan_store(world.store, {}).value().at(0).name, "topic");
  EXPECT_EQ(newest().start, 144);
}

TEST_F(Tiering, TruncationIntoTheRemotePartDoesNotRaiseTheLogStart) {
  leader.write(50);
  leader.tier();
  ASSERT_TRUE(leader.log->truncate_to(30));
  EXPECT_EQ(leader.log->log_start_offset(), 0);
  EXPECT_EQ(leader.log->log_end_offset(), 0);
}

TEST_F(Tiering, MoveToAnotherDirectoryKeepsTheRemotePartAndItsTransactions) {
  write_long_abort();
  leader.tier();
  TieredReplica copy(world);
  while (extend_copy(*leader.log, *copy.log, 300).value() > 0) continue;
  EXPECT_EQ(copy.consumed(), leader.consumed());
  EXPECT_EQ(aborted_at(*copy.log, 0), long_abort);
}

TEST_F(Tiering, MoveSkipsNoSegmentsThatLeaveTheDiskMeanwhile) {
  leader.write(40);
  ASSERT_TRUE(leader.log->delete_records_before(3));
  const Buffer written = leader.consumed();
  TieredReplica copy(world);
  copy.files.set_trace([this, is_due = true](const std::string&) mutable {
    if (std::exchange(is_due, false)) leader.tier();
  });
  while (extend_copy(*leader.log, *copy.log, 300).value() > 0) continue;
  ASSERT_GT(leader.log->local_start_offset(), 90);
  EXPECT_EQ(copy.consumed(), written);
}

TEST_F(Tiering, NewLeaderCountsOverlappingSegmentsOnce) {
  TieredReplica next(world, 1500);
  leader.write(35);
  leader.tier();
  next.write(35);
  next.write(30, 1);
  const Buffer written = next.consumed();
  next.config.retention_bytes = std::ssize(written) - 800;  // less than a segment too much
  next.reconfigure();
  next.tier();
  next.tier();
  EXPECT_EQ(next.consumed(), written);
}

TEST_F(Tiering, NewLeaderSkipsWhatTheFormerOneHasDeletedButNoOtherGap) {
  TieredReplica next(world);
  leader.write(50);
  next.write(50);
  leader.tier();
  ASSERT_TRUE(next.free_disk());
  ASSERT_TRUE(leader.log->delete_records_before(48));
  leader.tier();
  next.tier();
  EXPECT_EQ(next.log->log_start_offset(), 48);
  world.remote = std::make_shared<RemoteLog>(world.remote->partition());
  next.tier();
  EXPECT_THAT(next.log->read(48, 1, true, ReadBound::kHighWatermark).error().message,
              testing::HasSubstr("offsets 48 to 143"));
}

TEST_F(Tiering, SegmentsFromBeforeAnUncleanElectionAreNotRead) {
  leader.write(50);
  leader.tier();
  TieredReplica unclean(world);
  unclean.write(12);
  unclean.write(50, 2);
  const Buffer written = unclean.consumed();
  ASSERT_TRUE(unclean.free_disk());
  EXPECT_EQ(unclean.log->local_start_offset(), 24);
  unclean.tier();
  EXPECT_EQ(unclean.consumed(), written);
}

TEST_F(Tiering, SwitchingOffKeepsOnlyTheLocalRecords) {
  leader.write(50);
  leader.tier();
  leader.config.is_tiered = false;
  leader.reconfigure();
  leader.tier();
  EXPECT_EQ(leader.log->log_start_offset(), 144);
  EXPECT_TRUE(world.store.objects.empty());
}

TEST_F(Tiering, RestoreAbortsOpenTransactionsAndForgetsTheProducers) {
  write_long_abort();
  leader.tier();
  const auto topics = scan_store(world.store, {"topic"}).value();
  world.remote = std::make_shared<RemoteLog>(world.remote->partition());
  ASSERT_TRUE(world.publish(missing_events(topics.at(0).partitions.at(0), *world.remote)));
  TieredReplica restored(world);
  ASSERT_TRUE(lead_after(*restored.log, newest(), 9));
  EXPECT_FALSE(append(*restored.log, data_batch(7, 0, 0, 2), {}, 9).value().duplicate);
  EXPECT_EQ(restored.log->last_stable_offset(), newest().end + 3);
  EXPECT_EQ(aborted_at(*restored.log, 0), long_abort);
}

TEST_F(Tiering, CorrectedSnapshotKeepsTheEpochOfAKnownProducer) {
  ASSERT_TRUE(append(*leader.log, data_batch(7, 2, 0, 2)));
  leader.write(10);
  leader.tier();
  ProducerState producers;
  ASSERT_TRUE(producers.load_snapshot(newest().producers, 0, INT64_MAX));
  producers.add_open_transaction(7, 0);
  EXPECT_EQ(producers.find(7)->epoch, 2);
}

TEST_F(Tiering, ManifestNamesCompression) {
  EXPECT_THAT(Manifest::parse(R"({"version":"1","compression":true})").error(),
              testing::HasSubstr("compression"));
}

// Work in proportion to all segments would exceed the time limit of the test.
TEST_F(Tiering, RoundsDoNotVisitAllOfAHundredThousandSegments) {
  RemoteLog& remote = *world.remote;
  for (std::int64_t i = 0; i < 100'000; ++i) {
    RemoteSegment segment{Uuid::random(*world.random), i * 10,       i * 10 + 10, i, 100, 1, false,
                          SegmentState::kCopying,      {{0, i * 10}}};
    remote.apply(segment);
    segment.state = SegmentState::kCopied;
    remote.apply(segment);
    remote.align(0, segment.end, {{0, 0}});
    if (i % 4 != 0) continue;
    ASSERT_EQ(remote.bytes_below(remote.covered_until(0)), (i + 1) * 100);
    ASSERT_EQ(remote.next_since(0, i)->id, segment.id);
  }
}

}  // namespace
}  // namespace barnabas::storage
