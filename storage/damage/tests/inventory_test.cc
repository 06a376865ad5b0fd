#include "storage/log/inventory.h"

#include <gtest/gtest.h>

#include "storage/damage/log_check.h"
#include "storage/damage/log_checker.h"
#include "storage/damage/log_repair.h"
#include "storage/damage/salvage.h"
#include "storage/log/partition_metadata.h"
#include "storage/log/segment.h"
#include "storage/tests/support.h"

namespace barnabas::storage {
namespace {

TEST(Inventory, KeepsItsFormat) {
  const Inventory inventory{
      Uuid::reserved(200), 5, 20, 7, {{0, 100, 0}, {10, -1, 9}}, Damage{6, 8, "a b", Copying{6}}};
  const std::string text = inventory.to_text();
  EXPECT_EQ(text.substr(text.find('\n')),
            "\nlog AAAAAAAAAAAAAAAAAAAAyA 5 20 7\nsegment 0 100 0\nsegment 10 -1 9\ncut 6 8 6 0 a b\n");
  EXPECT_EQ(Inventory::parse(text + "the end of a longer one"), inventory);
  for (std::size_t at = 0; at < text.size(); ++at) {
    std::string damaged = text;
    damaged[at] ^= 1;
    EXPECT_EQ(Inventory::parse(damaged).value_or(inventory), inventory) << at;
    EXPECT_FALSE(Inventory::parse(text.substr(0, at))) << at;
  }
}

TEST(Inventory, AddsItsOptionalWordsAtTheEndsOfLines) {
  const Inventory inventory{
      .topic_id = {}, .end = 20, .segments = {{0, 100, 0, 45}}, .damage = {}, .is_whole = true};
  const std::string text = inventory.to_text();
  EXPECT_EQ(text.substr(text.find('\n')), "\nlog AAAAAAAAAAAAAAAAAAAAAA 0 20 0 whole\nsegment 0 100 0 45\n");
  EXPECT_EQ(Inventory::parse(text), inventory);
}

class InventoriedLog : public ::testing::Test {
 protected:
  void add(std::int32_t epoch, int count = 1) {
    ASSERT_TRUE(append(*log, make_batch({.count = count}), {}, epoch));
  }
  void crash(CrashLoss loss, const LogOpenOptions& options = {}) {
    log.reset();
    files.crash(loss);
    log = harness.open(options).value();
  }
  // Changes a byte of the first segment's batch number `index`. All its batches have one record.
  void change(std::size_t index, std::size_t position, std::uint8_t value) {
    const std::string path = harness.directory + "/" + offset_name(0) + ".log";
    const auto at = static_cast<std::int64_t>(index * make_batch({}).size() + position);
    ASSERT_TRUE(files.open(path, OpenMode::kReadWrite).value()->write_at(at, Buffer{value}));
  }
  static Buffer leader_batch(BatchSpec spec, std::int64_t offset, std::int32_t epoch) {
    spec.options.base_offset = offset;
    spec.options.leader_epoch = epoch;
    return make_batch(spec);
  }
  void copy(const Buffer& batch) {
    const records::BatchView view(batch);
    ASSERT_TRUE(append_copies(*log, {&view, 1}));
  }

  SimulatedFileSystem files;
  LogHarness harness{files};
  std::shared_ptr<Log> log = harness.open().value();
};

TEST_F(InventoriedLog, NoFillerSpansTwoEpochs) {
  for (const std::int32_t epoch : {0, 0, 1, 1}) add(epoch);
  for (const std::size_t batch : {1U, 2U}) change(batch, records::kBatchHeaderBytes + 1, 0x55);
  ASSERT_TRUE(check_records(*log, 0, INT64_MAX));
  ASSERT_TRUE(LogRepair(*log).give_up().value());
  const Buffer bytes = files.content(harness.directory + "/" + offset_name(0) + ".log").value();
  std::vector<std::pair<std::int64_t, std::int32_t>> fillers;
  records::BatchSplitter splitter(bytes);
  for (records::BatchView batch; splitter.next(batch) == records::SplitOutcome::kBatch;)
    if (is_filler(batch)) fillers.emplace_back(batch.base_offset(), batch.leader_epoch());
  EXPECT_EQ(fillers, (decltype(fillers){{1, 0}, {2, 1}}));
}

TEST_F(InventoriedLog, DeletedRecordsStayDeleted) {
  for (int i = 0; i < 4; ++i) add(0);
  ASSERT_TRUE(log->flush() && log->delete_records_before(3) && log->store_inventory());
  crash(CrashLoss::kAllUnsynced);
  EXPECT_EQ(log->log_start_offset(), 3);
}

TEST_F(InventoriedLog, ADamagedCheckpointDeletesNoRecords) {
  for (int i = 0; i < 4; ++i) add(0);
  ASSERT_TRUE(log->close());
  crash(CrashLoss::kNothing, {.clean = true, .recovery_point = 90, .log_start_offset = 8});
  EXPECT_FALSE(log->damage());
  EXPECT_EQ(all_offsets(*log).size(), 4u);
}

TEST_F(InventoriedLog, TwoCheckpointsExposeAnOldCopyOfTheDirectory) {
  add(0, 4);
  ASSERT_TRUE(log->close());
  crash(CrashLoss::kNothing, {.clean = true, .recovery_point = 10, .high_watermark = 10});
  EXPECT_TRUE(log->is_damaged());
  EXPECT_EQ(log->log_end_offset(), 10);
}

TEST_F(InventoriedLog, WrongEpochsInTheirFileDamageNoBatch) {
  for (const std::int32_t epoch : {0, 3, 3, 3}) add(epoch);
  ASSERT_TRUE(log->assign_epoch(1));  // as after a restore of older metadata
  ASSERT_TRUE(check_records(*log, 0, 1 << 20));
  EXPECT_FALSE(log->damage());
}

TEST_F(InventoriedLog, EpochsThatGoBackLoseNoRecordInARecovery) {
  for (const std::int32_t epoch : {0, 4, 6, 2, 2}) add(epoch);
  crash(CrashLoss::kNothing);
  EXPECT_EQ(log->latest_epoch(), 2);
  EXPECT_EQ(log->log_end_offset(), 5);
}

TEST_F(InventoriedLog, AnOperatorCanGiveTheRecordsToAnotherTopic) {
  add(0);
  ASSERT_TRUE(log->close());
  harness.topic_id = Uuid::random(*seeded_random(1));
  files.put(harness.directory + "/partition.metadata", as_bytes(partition_metadata_text(harness.topic_id)));
  crash(CrashLoss::kNothing, {.clean = true});
  EXPECT_EQ(log->topic_id(), harness.topic_id);
  ASSERT_TRUE(log->close() && files.remove_file(harness.directory + "/partition.metadata"));
  crash(CrashLoss::kNothing, {.clean = true});
  EXPECT_EQ(log->topic_id(), harness.topic_id);
}

TEST_F(InventoriedLog, TheMetadataTellsWhichOfTwoTopicIdsIsRight) {
  add(0);
  const Uuid listed = harness.topic_id, distant = Uuid::random(*seeded_random(1));
  Uuid similar = listed;
  similar.bytes[3] ^= 1;
  for (const auto& [stated, right] : {std::pair(distant, listed), {similar, listed}, {similar, similar}}) {
    ASSERT_TRUE(log->close());
    files.put(harness.directory + "/partition.metadata", as_bytes(partition_metadata_text(stated)));
    harness.topic_id = right;
    crash(CrashLoss::kNothing, {.clean = true});
    EXPECT_EQ(log->topic_id(), right);
    EXPECT_EQ(log->log_end_offset(), 1);
  }
}

TEST_F(InventoriedLog, TheLastOfTwoDamagesTellsWhereTheIntactRecordsEnd) {
  for (int i = 0; i < 10; ++i) add(0);
  change(2, 70, 0xff);
  change(9, 70, 0xff);
  ASSERT_TRUE(check_records(*log, 0, 1 << 20));
  EXPECT_EQ(log->damage().value().from, 2);
  EXPECT_EQ(log->damage().value().last_from, 9);
}

TEST_F(InventoriedLog, GivingUpDamageDoesNotFillTheDisk) {
  for (int i = 0; i < 4; ++i) add(0);
  change(2, 70, 0xff);
  ASSERT_TRUE(check_records(*log, 0, 1 << 20));
  files.set_capacity(1 << 20);
  EXPECT_EQ(LogRepair(*log).give_up().error().code, StorageErrorCode::kNoSpace);
}

TEST_F(InventoriedLog, EpochsThatWereCutDoNotReturnAfterAKill) {
  for (const std::int32_t epoch : {0, 0, 2, 2}) add(epoch);
  ASSERT_TRUE(log->flush() && log->store_inventory() && log->truncate_to(2));
  for (const std::int32_t epoch : {0, 1, 1}) add(epoch);
  crash(CrashLoss::kNothing, {.recovery_point = 3});
  EXPECT_EQ(log->epochs(), (std::vector<EpochEntry>{{0, 0}, {1, 3}}));
  EXPECT_FALSE(log->damage());
}

TEST_F(InventoriedLog, ATruncationInsideABatchIsNoDamage) {
  add(0, 3);
  add(0, 3);
  ASSERT_TRUE(log->flush() && log->store_inventory() && log->truncate_to(4) && log->close());
  crash(CrashLoss::kAllUnsynced, {.clean = true, .recovery_point = 4});
  EXPECT_EQ(log->log_end_offset(), 4);
  EXPECT_FALSE(log->damage());
}

TEST_F(InventoriedLog, UnsyncedRecordsEndBeforeAWrongOffsetOrEpoch) {
  for (const std::size_t position :
       {records::position::kBaseOffset + 5, records::position::kLeaderEpoch + 2}) {
    for (int i = 0; i < 4; ++i) add(1);
    change(2, position, 1);
    crash(CrashLoss::kNothing);
    EXPECT_EQ(log->log_end_offset(), 2) << position;
    EXPECT_EQ(log->latest_epoch(), 1) << position;
    EXPECT_TRUE(files.content(harness.directory + "/" + offset_name(2) + ".damaged"));
    ASSERT_TRUE(log->truncate_to(0));
  }
}

TEST_F(InventoriedLog, AFollowerTakesABatchThatBeginsBeforeItsEnd) {
  add(0, 2);
  add(0, 3);
  copy(leader_batch({.count = 6}, 2, 1));
  EXPECT_EQ(all_offsets(*log).size(), 8u);
  EXPECT_EQ(log->epochs(), (std::vector<EpochEntry>{{0, 0}, {1, 2}}));
}

TEST_F(InventoriedLog, AFollowerKeepsRecordsThatItsLeaderHasLost) {
  add(0, 4);
  copy(filler_batch(2, 9, 0));
  EXPECT_EQ(log->log_end_offset(), 9);
  EXPECT_EQ(split_all(all_bytes(*log)).size(), 2u);
  EXPECT_EQ(log->read(0, 1, true, ReadBound::kLogEnd)->next_offset, 4);
}

TEST_F(InventoriedLog, AFollowerTakesABatchAboveTheSegmentSize) {
  harness.config->segment_bytes = 100;
  copy(leader_batch({.value_bytes = 200}, 0, 0));
  EXPECT_EQ(log->log_end_offset(), 1);
}

TEST_F(InventoriedLog, TheBackgroundCheckKeepsItsRate) {
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(append(*log, make_batch({.value_bytes = 100'000})));
  change(0, 999'000, 0xff);
  LogChecker checker(harness.clock, {.bytes_per_second = 100'000});
  int seconds = 0;
  for (; seconds < 100 && !log->is_damaged(); ++seconds) checker.step([this] { return std::vector{log}; });
  EXPECT_GE(seconds, 9);
  EXPECT_LE(seconds, 20);
}

TEST_F(InventoriedLog, ASuspicionIsCheckedWithoutTheBackgroundCheck) {
  for (int i = 0; i < 4; ++i) add(0);
  change(2, 70, 0xff);
  LogChecker checker(harness.clock, {.bytes_per_second = 0});
  checker.step([this] { return std::vector{log}; });
  EXPECT_FALSE(log->is_damaged());
  checker.suspect(log->partition(), 1);
  checker.step([this] { return std::vector{log}; });
  EXPECT_EQ(log->damage().value().from, 2);
}

TEST(Inventory, KeepsTheOffsetOfACutWhereItWas) {
  Inventory inventory;
  inventory.damage = Damage{6, 8, "a", Copying{4}};
  EXPECT_TRUE(inventory.to_text().ends_with("\ncut 6 8 4 0 a\n"));
  EXPECT_EQ(Inventory::parse(inventory.to_text()), inventory);
}

TEST_F(InventoriedLog, ASingleBatchBeforeEpochsGoBackSurvivesARecovery) {
  for (const std::int32_t epoch : {0, 6}) add(epoch);
  ASSERT_TRUE(log->assign_epoch(2));
  for (const std::int32_t epoch : {2, 2}) add(epoch);
  crash(CrashLoss::kNothing);
  EXPECT_EQ(log->log_end_offset(), 4);
  EXPECT_FALSE(log->damage());
}

TEST_F(InventoriedLog, AStartWithoutSpaceCostsNoIntactRecord) {
  for (const bool has_inventory : {true, false}) {
    for (int i = 0; i < 6; ++i) add(0);
    ASSERT_TRUE(log->flush() && log->store_inventory());
    change(2, 70, 0xff);
    log.reset();
    if (!has_inventory) ASSERT_TRUE(files.remove_file(join_path(harness.directory, kInventoryName)));
    files.set_capacity(1 << 20);
    const auto refused = harness.open({.recovery_point = 6});
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, StorageErrorCode::kNoSpace);
    EXPECT_TRUE(refused.error().message.ends_with("bytes of free space")) << refused.error().message;
    files.set_capacity(INT64_MAX);
    log = harness.open({.recovery_point = 6}).value();
    ASSERT_TRUE(LogRepair(*log).give_up());
    EXPECT_EQ(all_offsets(*log), (std::vector<std::int64_t>{0, 1, 3, 4, 5})) << has_inventory;
    ASSERT_TRUE(log->truncate_fully_and_start_at(0));
  }
}

TEST_F(InventoriedLog, AFollowerRemembersTheLossOfItsLeaderWhileItHasThoseOffsets) {
  int reports = 0;
  harness.environment.on_damage = [&reports](const TopicPartition&) { ++reports; };
  add(0, 2);
  EXPECT_FALSE(LogRepair(*log).loss());
  copy(filler_batch(2, 5, 0));
  add(0);
  EXPECT_EQ(reports, 1);
  crash(CrashLoss::kNothing);
  EXPECT_EQ(LogRepair(*log).loss().value().from, 2);
  EXPECT_EQ(LogRepair(*log).loss().value().to, 5);
  log->set_high_watermark(6);
  ASSERT_TRUE(log->delete_records_before(5));
  EXPECT_FALSE(LogRepair(*log).loss());
}

}  // namespace
}  // namespace barnabas::storage
