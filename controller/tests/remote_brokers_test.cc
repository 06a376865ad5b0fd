// A controller whose brokers are other processes.
#include <gtest/gtest.h>

#include <algorithm>

#include "controller/features.h"
#include "controller/image/metadata_loader.h"
#include "controller/tests/harness.h"

namespace barnabas::controller {
namespace {

using protocol::ErrorCode;
using testing::Node;

using Brokers = std::vector<std::int32_t>;

class RemoteBrokersTest : public ::testing::Test {
 protected:
  RemoteBrokersTest() {
    node.config.node_id = 100;
    EXPECT_TRUE(node.format());
    EXPECT_TRUE(node.start());
  }

  static BrokerDescription description(std::int32_t id, std::uint8_t incarnation = 0) {
    BrokerDescription broker;
    broker.id = id;
    broker.incarnation_id = Uuid::reserved(static_cast<std::uint8_t>(id * 10 + incarnation + 1));
    broker.endpoints = {Endpoint("PLAINTEXT", "localhost", 9092, 0)};
    broker.directories = {Uuid::reserved(static_cast<std::uint8_t>(200 + id))};
    broker.features = supported_features();
    return broker;
  }
  ApiResult<std::int64_t> enrol(const BrokerDescription& broker) {
    auto [epoch, error] = node.active->register_broker(broker);
    EXPECT_TRUE(error.ok() && node.active->quorum().commit().ok());
    return epoch;
  }
  BrokerHeartbeat beat(std::int32_t id) const {
    BrokerHeartbeat beat;
    beat.broker = id;
    beat.epoch = node.image().broker(id)->epoch;
    beat.metadata_offset = node.active->next_offset() - 1;
    return beat;
  }
  HeartbeatReply send(const BrokerHeartbeat& beat) {
    auto [reply, error] = node.active->heartbeat(beat);
    EXPECT_TRUE(reply && error.ok() && node.active->quorum().commit().ok());
    return reply.value_or(HeartbeatReply());
  }
  void join(std::int32_t id, std::uint8_t incarnation = 0) {
    ASSERT_TRUE(enrol(description(id, incarnation)));
    EXPECT_FALSE(send(beat(id)).is_fenced);
  }
  void create(std::int16_t replicas) {
    CreateTopicsCommand command;
    command.topics.emplace_back().name = "t";
    command.topics.back().partitions = 1;
    command.topics.back().replication_factor = replicas;
    const auto created =
        node.run([&](const MetadataImage& now) { return node.active->topics().create(now, command); });
    EXPECT_TRUE(created.front().error.ok()) << created.front().error.message;
  }
  const PartitionImage& partition() const { return *node.image().topic("t")->partition(0); }
  AlteredPartition propose(std::int32_t leader, const Brokers& isr, std::int32_t partition_epoch) {
    AlterPartition wanted;
    wanted.topic_id = node.image().topic("t")->id;
    wanted.leader_epoch = partition().leader_epoch;
    wanted.partition_epoch = partition_epoch;
    for (const std::int32_t broker : isr) wanted.isr.push_back({broker, node.image().broker(broker)->epoch});
    return node
        .run([&](const MetadataImage& now) { return node.active->in_sync().alter(now, leader, {wanted}); })
        .front();
  }

  storage::SimulatedFileSystem files;
  Node node{files};
};

TEST_F(RemoteBrokersTest, ServeOnceTheyKnowTheirOwnRegistration) {
  const auto epoch = enrol(description(1));
  ASSERT_TRUE(epoch);
  BrokerHeartbeat early = beat(1);
  early.metadata_offset = *epoch - 1;
  EXPECT_TRUE(send(early).is_fenced);
  BrokerHeartbeat unready = beat(1);
  unready.wants_fence = true;
  EXPECT_TRUE(send(unready).is_caught_up);
  EXPECT_TRUE(node.image().broker(1)->fenced);
  EXPECT_FALSE(send(beat(1)).is_fenced);
  EXPECT_TRUE(node.image().broker_active(1));
  BrokerHeartbeat stale = beat(1);
  --stale.epoch;
  EXPECT_EQ(node.active->heartbeat(stale).first.error().code, ErrorCode::kStaleBrokerEpoch);
}

TEST_F(RemoteBrokersTest, ASickOneIsInSyncOnlyWhereItIsNeeded) {
  for (const std::int32_t id : {1, 2, 3}) {
    BrokerDescription broker = description(id);
    broker.min_isr = 2;
    ASSERT_TRUE(enrol(broker));
    BrokerHeartbeat well = beat(id);
    well.vitals.delay_ms = 1;
    send(well);
  }
  create(3);
  const std::int32_t sick = partition().leader;
  BrokerHeartbeat ailing = beat(sick);
  ailing.vitals = {5000, "its disk hangs"};
  EXPECT_EQ(send(ailing).health.set_aside_for, "its disk hangs");
  const std::int32_t leader = partition().leader;
  ASSERT_NE(leader, sick);
  EXPECT_EQ(partition().isr.size(), 2U);
  const std::int32_t epoch = partition().partition_epoch;
  EXPECT_EQ(propose(leader, {1, 2, 3}, epoch).error.code, ErrorCode::kIneligibleReplica);
  // No controller can accept a delayed copy of the refused request.
  EXPECT_EQ(propose(leader, {1, 2, 3}, epoch).error.code, ErrorCode::kInvalidUpdateVersion);

  EXPECT_TRUE(propose(leader, {leader}, partition().partition_epoch).error.ok());
  EXPECT_TRUE(propose(leader, {leader, sick}, partition().partition_epoch).error.ok());
  send(ailing);
  EXPECT_EQ(partition().isr, (Brokers{leader, sick}));
}

TEST_F(RemoteBrokersTest, AnEligibleReplicaSucceedsASickLeader) {
  for (const std::int32_t id : {1, 2, 3}) {
    BrokerDescription broker = description(id);
    broker.min_isr = 2;
    ASSERT_TRUE(enrol(broker));
    BrokerHeartbeat well = beat(id);
    well.vitals.delay_ms = 1;
    send(well);
  }
  create(3);
  const std::int32_t sick = partition().leader, heir = sick % 3 + 1;
  EXPECT_EQ(propose(sick, {sick}, 0).error.code, ErrorCode::kOperationNotAttempted);
  EXPECT_TRUE(propose(sick, {sick, heir}, 0).error.ok());
  EXPECT_TRUE(propose(sick, {sick}, 1).error.ok());
  BrokerHeartbeat ailing = beat(sick);
  ailing.vitals = {5000, "its disk hangs"};
  send(ailing);
  EXPECT_EQ(partition().leader, heir);
}

TEST_F(RemoteBrokersTest, SilentOnesLoseTheirLeaderships) {
  join(1);
  join(2);
  create(2);
  const std::int32_t leader = partition().leader, other = 3 - leader;
  const auto wait = [this](std::int64_t ms) {
    for (const std::int64_t end = node.clock.monotonic_ms() + ms; node.clock.monotonic_ms() < end;)
      node.clock.advance_ms(*node.active->housekeep());
  };
  wait(5'000);
  send(beat(other));
  wait(4'000);
  EXPECT_FALSE(node.image().broker(leader)->fenced);
  node.active->housekeep();
  EXPECT_TRUE(node.image().broker(leader)->fenced);
  EXPECT_EQ(partition().leader, other);
  EXPECT_EQ(partition().isr, Brokers{other});
  EXPECT_FALSE(send(beat(leader)).is_fenced);  // it was only slow
}

TEST_F(RemoteBrokersTest, ThoseThatEndWhileTheDiskIsFullAreFencedLater) {
  for (const std::int32_t id : {1, 2, 3}) join(id);
  files.set_capacity(0);
  EXPECT_FALSE(node.active->fence_broker(2, beat(2).epoch).second.ok());
  BrokerHeartbeat last = beat(3);
  last.wants_shutdown = last.wants_fence = true;
  EXPECT_FALSE(node.active->heartbeat(last).second.ok());
  int wakes = 0;
  for (const std::int64_t end = node.clock.monotonic_ms() + 15'000; node.clock.monotonic_ms() < end; ++wakes)
    node.clock.advance_ms(node.active->housekeep().value_or(1'000));
  EXPECT_LT(wakes, 200);
  EXPECT_FALSE(node.image().broker(1)->fenced);
  files.set_capacity(INT64_MAX);
  node.active->housekeep();
  for (const std::int32_t id : {1, 2, 3}) EXPECT_TRUE(node.image().broker(id)->fenced) << id;
}

TEST_F(RemoteBrokersTest, ASecondProcessMustWaitForTheEndOfTheFirst) {
  join(1);
  EXPECT_EQ(enrol(description(1, 1)).error().code, ErrorCode::kDuplicateBrokerRegistration);
  const std::int64_t epoch = node.image().broker(1)->epoch;
  EXPECT_EQ(enrol(description(1)), epoch);  // the same process again
  EXPECT_TRUE(node.image().broker_active(1));
  EXPECT_TRUE(node.active->fence_broker(1, epoch).first.ok());
  EXPECT_GT(enrol(description(1, 1)).value_or(-1), epoch);
}

TEST_F(RemoteBrokersTest, MustKnowTheFeaturesAndHaveTheirOwnDirectories) {
  join(1);
  BrokerDescription old = description(2);
  old.features["metadata.version"] = {1, 20};
  EXPECT_EQ(enrol(old).error().code, ErrorCode::kUnsupportedVersion);
  BrokerDescription thief = description(2);
  thief.directories = description(1).directories;
  EXPECT_EQ(enrol(thief).error().code, ErrorCode::kInvalidRegistration);
  thief.directories = {Uuid::reserved(5)};
  EXPECT_EQ(enrol(thief).error().code, ErrorCode::kInvalidRegistration);
}

TEST_F(RemoteBrokersTest, StopWhenTheOthersKnowTheNewLeaders) {
  join(1);
  join(2);
  create(2);
  const std::int32_t leader = partition().leader, other = 3 - leader;
  send(beat(other));
  BrokerHeartbeat stop = beat(leader);
  stop.wants_shutdown = true;
  EXPECT_FALSE(send(stop).may_shut_down);
  EXPECT_EQ(partition().leader, other);
  EXPECT_FALSE(send(stop).may_shut_down);
  send(beat(other));
  EXPECT_TRUE(send(stop).may_shut_down);
  EXPECT_TRUE(node.image().broker(leader)->fenced);
}

TEST_F(RemoteBrokersTest, LeadersChangeTheInSyncReplicas) {
  join(1);
  join(2);
  create(2);
  const std::int32_t leader = partition().leader, other = 3 - leader;
  EXPECT_EQ(propose(other, {other}, 0).error.code, ErrorCode::kInvalidRequest);
  EXPECT_EQ(propose(leader, {other}, 0).error.code, ErrorCode::kInvalidRequest);
  EXPECT_EQ(propose(leader, {leader}, 1).error.code, ErrorCode::kNotController);
  const AlteredPartition shrunk = propose(leader, {leader}, 0);
  ASSERT_TRUE(shrunk.error.ok());
  EXPECT_EQ(shrunk.state, partition());
  EXPECT_EQ(partition().isr, Brokers{leader});
  EXPECT_EQ(propose(leader, {leader, other}, 0).error.code, ErrorCode::kInvalidUpdateVersion);
  EXPECT_TRUE(node.active->fence_broker(other, node.image().broker(other)->epoch).first.ok());
  EXPECT_EQ(propose(leader, {leader, other}, 1).error.code, ErrorCode::kIneligibleReplica);
  send(beat(other));
  // This is a delayed copy of the refused request.
  EXPECT_EQ(propose(leader, {leader, other}, 1).error.code, ErrorCode::kInvalidUpdateVersion);
  EXPECT_TRUE(propose(leader, {leader, other}, 2).error.ok());
  EXPECT_EQ(partition().isr, (Brokers{leader, other}));
}

// Reads the metadata as a broker does, from the beginning.
TEST_F(RemoteBrokersTest, FollowTheMetadata) {
  join(1);
  create(1);
  MetadataFetch fetch;
  fetch.replica.id = 1;
  fetch.leader_epoch = 0;
  fetch.bytes_max = 1;
  const FetchedMetadata unaware = node.active->fetch(fetch);
  EXPECT_EQ(unaware.error, ErrorCode::kFencedLeaderEpoch);
  EXPECT_EQ(unaware.leader_id, 100);
  fetch.leader_epoch = unaware.leader_epoch;

  MetadataLoader loader(std::make_shared<const MetadataImage>());
  for (FetchedMetadata shown = node.active->fetch(fetch); !shown.records.empty();
       shown = node.active->fetch(fetch)) {
    EXPECT_EQ(shown.error, ErrorCode::kNone);
    const records::BatchView batch(shown.records);
    if (!batch.is_control()) {
      const auto records = read_records(batch);
      ASSERT_TRUE(records);
      ASSERT_TRUE(
          loader.replay(*records, {batch.last_offset(), batch.leader_epoch(), batch.max_timestamp()}));
    }
    fetch.offset = batch.next_offset();
    fetch.last_epoch = batch.leader_epoch();
  }
  EXPECT_EQ(fetch.offset, node.active->next_offset());
  EXPECT_EQ(*loader.stable()->topic("t"), *node.image().topic("t"));
  EXPECT_EQ(*loader.stable()->broker(1), *node.image().broker(1));
  EXPECT_EQ(loader.stable()->features(), node.image().features());
  EXPECT_EQ(node.active->quorum().describe().observers.size(), 1u);

  node.clock.advance_ms(300'001);  // observers that are silent are forgotten
  fetch.replica.id = 2;
  EXPECT_EQ(node.active->fetch(fetch).error, ErrorCode::kNone);
  ASSERT_EQ(node.active->quorum().describe().observers.size(), 1u);
  EXPECT_EQ(node.active->quorum().describe().observers.front().key.id, 2);

  fetch.last_epoch = 7;
  EXPECT_TRUE(node.active->fetch(fetch).diverging.has_value());
  ASSERT_TRUE(node.active->write_snapshot());
  fetch.offset = fetch.last_epoch = 0;
  const auto snapshot = node.active->fetch(fetch).snapshot;
  ASSERT_TRUE(snapshot);
  SnapshotFetch part;
  part.leader_epoch = fetch.leader_epoch;
  part.snapshot = *snapshot;
  part.bytes_max = 100;
  Buffer whole;
  FetchedSnapshot piece;
  do {
    part.position = static_cast<std::int64_t>(whole.size());
    piece = node.active->fetch(part);
    ASSERT_EQ(piece.error, ErrorCode::kNone);
    whole.insert(whole.end(), piece.bytes.begin(), piece.bytes.end());
  } while (static_cast<std::int64_t>(whole.size()) < piece.size);
  const auto content = read_snapshot(whole);
  ASSERT_TRUE(content) << content.error().message;
  fetch.offset = snapshot->offset;
  fetch.last_epoch = snapshot->epoch;
  EXPECT_EQ(node.active->fetch(fetch).error, ErrorCode::kNone);
  part.position = piece.size;
  EXPECT_EQ(node.active->fetch(part).error, ErrorCode::kPositionOutOfRange);
  ++part.snapshot.offset;
  EXPECT_EQ(node.active->fetch(part).error, ErrorCode::kSnapshotNotFound);
}

}  // namespace
}  // namespace barnabas::controller
