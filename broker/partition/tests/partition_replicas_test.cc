// A partition with replicas on brokers 1 (this one), 2 and 3.
#include <gtest/gtest.h>

#include "broker/tests/support/partition_world.h"
#include "records/batch_builder.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;
using testing::batch_of;
using testing::values_in;

class PartitionReplicas : public ::testing::Test {
 protected:
  PartitionReplicas() {
    TopicRules rules;
    rules.min_insync_replicas = 2;
    world.create_topic("t", 1, rules);
    partition = *world.partitions->find("t", 0);
    led_by(1, {1, 2, 3});
  }

  void led_by(std::int32_t leader, std::vector<std::int32_t> isr) {
    controller::PartitionImage image;
    image.replicas = {1, 2, 3};
    image.isr = std::move(isr);
    image.leader = leader;
    image.leader_epoch = ++leader_epoch;
    image.partition_epoch = ++partition_epoch;
    partition->apply(image);
  }
  Partition::ClientAppend how(std::int16_t acks = -1) const {
    Partition::ClientAppend how;
    how.required_acks = acks;
    how.now_ms = world.clock.wall_ms();
    return how;
  }
  std::int64_t append(const std::string& value) {
    const auto written = partition->append(batch_of({value}), how());
    EXPECT_TRUE(written) << written.error().message;
    return written->last_offset + 1;
  }
  std::optional<controller::AlterPartition> fetch(std::int32_t broker, std::int64_t offset,
                                                  std::int64_t start = 0) {
    return partition->watermark().fetched({broker, -1, offset, start});
  }
  void delete_before(std::int64_t offset) {
    ASSERT_TRUE(partition->log().delete_records_before(offset));
    partition->watermark().when_deleted(offset, 1'000, [this](ErrorCode error) { answers.push_back(error); });
  }
  void wait(std::int64_t offset, std::int64_t timeout_ms = 1'000) {
    partition->when_committed(offset, [this](ErrorCode error) { answers.push_back(error); }, timeout_ms);
  }
  // What a leader answers to a follower's fetch.
  Buffer batches(const std::vector<std::string>& values, std::int64_t offset, std::int32_t epoch) {
    Buffer all;
    for (const std::string& value : values) {
      records::BatchOptions options;
      options.base_offset = offset++;
      options.leader_epoch = epoch;
      records::BatchBuilder builder(options);
      builder.add(1, std::nullopt, as_bytes(value));
      const Buffer one = builder.build();
      all.insert(all.end(), one.begin(), one.end());
    }
    return all;
  }
  std::vector<std::string> all_values() {
    const auto read = partition->log().read(partition->log().log_start_offset(), 1 << 20, true,
                                            storage::ReadBound::kLogEnd);
    EXPECT_TRUE(read);
    return values_in(read->records.to_buffer());
  }

  testing::PartitionWorld world;
  std::shared_ptr<Partition> partition;
  std::int32_t leader_epoch = 0, partition_epoch = 0;
  std::vector<ErrorCode> answers;
};

TEST_F(PartitionReplicas, AcksAllWaitsForTheInSyncReplicas) {
  const std::int64_t end = append("a");
  wait(end);
  EXPECT_TRUE(partition->is_durable(end)) << "acks=1 does not wait";
  fetch(2, end);
  EXPECT_TRUE(answers.empty());
  fetch(3, end);
  EXPECT_EQ(answers, std::vector{ErrorCode::kNone});
  EXPECT_EQ(partition->log().high_watermark(), end);
  wait(end);
  EXPECT_EQ(answers.size(), 2u);
}

TEST_F(PartitionReplicas, WithoutFollowersAnAppendEndsTheWaitsForItsOffsets) {
  world.create_topic("alone", 1);
  partition = *world.partitions->find("alone", 0);
  wait(1);
  EXPECT_TRUE(answers.empty());
  append("a");
  EXPECT_EQ(answers, std::vector{ErrorCode::kNone});
}

TEST_F(PartitionReplicas, AWaitEndsWithItsTimeoutOrWithTheLeadership) {
  wait(append("a"), 500);
  world.clock.advance_ms(499);
  partition->watermark().check();
  EXPECT_TRUE(answers.empty());
  world.clock.advance_ms(1);
  partition->watermark().check();
  EXPECT_EQ(answers, std::vector{ErrorCode::kRequestTimedOut});
  wait(append("b"));
  led_by(2, {1, 2, 3});
  EXPECT_EQ(answers.back(), ErrorCode::kNotLeaderOrFollower);
  wait(2);
  EXPECT_EQ(answers.size(), 3u) << "a late wait does not hang";
}

TEST_F(PartitionReplicas, AWaitEndsWhenTheLastFollowerIsMovedAway) {
  wait(append("a"));
  controller::PartitionImage image;
  image.replicas = image.isr = {1};
  image.leader = 1;
  image.leader_epoch = ++leader_epoch;
  image.partition_epoch = ++partition_epoch;
  partition->apply(image);
  EXPECT_EQ(answers, std::vector{ErrorCode::kNone});
}

TEST_F(PartitionReplicas, AsksForChecksOnlyWhileAFollowerIsBehind) {
  const auto asks_again = [this] {
    const int before = world.checks_asked;
    partition->watermark().check();
    return world.checks_asked == before + 1;
  };
  EXPECT_TRUE(asks_again()) << "no follower has fetched";
  for (const std::int32_t broker : {2, 3}) fetch(broker, 0);
  EXPECT_FALSE(asks_again());
  world.checks_asked = 0;
  append("a");
  fetch(2, append("b"));
  EXPECT_EQ(world.checks_asked, 1);
  EXPECT_TRUE(asks_again());
  fetch(3, 2);
  EXPECT_FALSE(asks_again());

  delete_before(2);
  EXPECT_TRUE(asks_again());
  world.clock.advance_ms(1'000);
  EXPECT_FALSE(asks_again());
  EXPECT_EQ(answers, std::vector{ErrorCode::kRequestTimedOut});
}

TEST_F(PartitionReplicas, AFollowerJoinsOnlyWithTheLastDeletion) {
  led_by(1, {1, 2});
  fetch(2, append("a"));
  delete_before(1);
  fetch(2, 1, 1);
  EXPECT_EQ(answers, std::vector{ErrorCode::kNone});
  EXPECT_FALSE(fetch(3, 1, 0));
  EXPECT_TRUE(fetch(3, 1, 1));
}

TEST_F(PartitionReplicas, ADeletionWaitsForAProposedFollower) {
  led_by(1, {1, 2});
  fetch(2, append("a"));
  ASSERT_TRUE(fetch(3, 1));
  delete_before(1);
  fetch(2, 1, 1);
  EXPECT_TRUE(answers.empty());
  fetch(3, 1, 1);
  EXPECT_EQ(answers, std::vector{ErrorCode::kNone});
}

TEST_F(PartitionReplicas, WithTooFewInSyncReplicasADeletionWaitsForAll) {
  fetch(2, append("a"));
  fetch(3, 1);
  led_by(1, {1});
  delete_before(1);
  fetch(2, 1, 1);
  EXPECT_TRUE(answers.empty());
  fetch(3, 1, 1);
  EXPECT_EQ(answers, std::vector{ErrorCode::kNone});
}

TEST_F(PartitionReplicas, TooFewInSyncReplicasRefuseAcksAll) {
  led_by(1, {1});
  EXPECT_EQ(partition->append(batch_of({"a"}), how()).error().error, ErrorCode::kNotEnoughReplicas);
  EXPECT_EQ(partition->append_own(batch_of({"a"}), {}).error().error, ErrorCode::kNotEnoughReplicas);
  EXPECT_TRUE(partition->append(batch_of({"a"}), how(1)));
  EXPECT_EQ(partition->log().high_watermark(), 0) << "consumers do not see it yet";
}

TEST_F(PartitionReplicas, AReturningFollowerIsProposedOnce) {
  led_by(1, {1, 2});
  const std::int64_t end = append("a");
  fetch(2, end);
  world.active_brokers = {1, 2};
  EXPECT_FALSE(fetch(3, end)) << "the controller has fenced it";
  world.active_brokers = {1, 2, 3};
  const auto wanted = fetch(3, end);
  ASSERT_TRUE(wanted);
  EXPECT_EQ(wanted->isr.size(), 3u);
  EXPECT_FALSE(fetch(3, end));
  controller::AlteredPartition reply;
  reply.state.isr = {1, 2, 3};
  reply.state.leader_epoch = leader_epoch;
  reply.state.partition_epoch = partition_epoch + 1;
  EXPECT_TRUE(partition->altered(*wanted, reply));
  EXPECT_EQ(partition->leadership().isr_count, 3);
}

TEST_F(PartitionReplicas, AFollowerCopiesBatchesAsTheyAre) {
  led_by(2, {1, 2, 3});
  EXPECT_EQ(partition->following(), (Partition::Following{2, leader_epoch}));
  EXPECT_EQ(partition->append(batch_of({"x"}), {}).error().error, ErrorCode::kNotLeaderOrFollower);
  Buffer records = batches({"a", "b", "c"}, 0, leader_epoch);
  records.resize(records.size() - 3);  // the fetch's limit has cut the last batch
  ASSERT_TRUE(partition->copy(leader_epoch, {records, 1, 0}));
  EXPECT_EQ(partition->position(), (Partition::Position{2, leader_epoch, 0}));
  EXPECT_EQ(partition->log().high_watermark(), 1);
  EXPECT_EQ(all_values(), (std::vector<std::string>{"a", "b"}));

  Buffer damaged = batches({"c"}, 2, leader_epoch);
  damaged.back() ^= 1;
  EXPECT_EQ(partition->copy(leader_epoch, {damaged, 3, 0}).error().error, ErrorCode::kCorruptMessage);
  const Buffer late = batches({"c"}, 2, leader_epoch);
  EXPECT_EQ(partition->copy(leader_epoch - 1, {late, 3, 0}).error().error, ErrorCode::kNotLeaderOrFollower);
  // The leader has deleted its first record.
  ASSERT_TRUE(partition->copy(leader_epoch, {late, 3, 1}));
  EXPECT_EQ(partition->log().log_start_offset(), 1);
}

TEST_F(PartitionReplicas, AFormerLeaderDropsWhatTheNewOneDoesNotHave) {
  const std::int32_t first = leader_epoch;
  append("kept");
  append("lost");
  led_by(2, {2, 3});
  // The new leader has one record of the first epoch, and two of its own.
  ASSERT_TRUE(partition->truncate(leader_epoch, {first, 1}));
  EXPECT_EQ(partition->position(), (Partition::Position{1, first, 0}));
  const Buffer records = batches({"b", "c"}, 1, leader_epoch);
  ASSERT_TRUE(partition->copy(leader_epoch, {records, 3, 0}));
  EXPECT_EQ(all_values(), (std::vector<std::string>{"kept", "b", "c"}));
  ASSERT_TRUE(partition->restart(leader_epoch, 40));
  EXPECT_EQ(partition->position().offset, 40);
  // Leading again, it knows where its epoch begins.
  led_by(1, {1, 2, 3});
  EXPECT_EQ(partition->log().epochs().back(), (storage::EpochEntry{leader_epoch, 40}));
  EXPECT_FALSE(partition->following());
}

}  // namespace
}  // namespace barnabas::broker
