// The balancer of a sole controller. The test plays its brokers.
#include "controller/balance/balancer.h"

#include <gmock/gmock.h>

#include <thread>

#include "common/contains.h"
#include "controller/features.h"
#include "controller/tests/harness.h"

namespace barnabas::controller::balance {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::UnorderedElementsAre;

class BalancerTest : public ::testing::Test {
 protected:
  static constexpr const char* kRate = "follower.replication.throttled.rate";
  static constexpr const char* kList = "follower.replication.throttled.replicas";
  static constexpr std::int64_t kLogBytes = 1 << 30;

  void start(int brokers, std::int32_t controller = 100) {
    node.config.node_id = controller;
    node.config.settings.balancer.internal_topics = {{"offsets", 3}, {"single", 1}, {"later", 3}};
    ASSERT_TRUE(node.format());
    ASSERT_TRUE(node.start());
    for (int id = 1; id <= brokers; ++id) ASSERT_TRUE(join(id));
  }
  static Uuid directory(std::int32_t id, int disk = 0) {
    return Uuid::reserved(static_cast<std::uint8_t>(200 + id + 10 * disk));
  }
  bool join(std::int32_t id, int disk = 0) {
    BrokerDescription broker;
    broker.id = id;
    broker.incarnation_id = Uuid::random(*node.random);
    broker.endpoints = {Endpoint("PLAINTEXT", "localhost", 9092, 0)};
    broker.directories = {directory(id, disk)};
    if (has_second_disks) broker.directories.push_back(directory(id, 2));
    if (racks.contains(id)) broker.rack = racks[id];
    broker.features = supported_features();
    broker.min_isr = 1;
    if (!node.active->register_broker(broker).first) return false;
    alive.insert(id);
    beat(id);
    return true;
  }
  void kill(std::int32_t id) {
    alive.erase(id);
    node.active->fence_broker(id, image()->broker(id)->epoch);
  }
  void create(const std::string& name, const NodeIds& replicas, int partitions = 1) {
    CreateTopicsCommand command;
    command.topics.emplace_back().name = name;
    for (int number = 0; number < partitions; ++number)
      command.topics[0].assignments.push_back({number, replicas});
    ASSERT_EQ(node.run([&](const auto& now) { return node.active->topics().create(now, command); })[0].error,
              ApiError());
    if (!has_second_disks) return;
    for (const std::int32_t id : replicas)
      for (int number = 0; number < partitions; ++number)
        assign(id, {image()->topic(name)->id, number, directory(id)});
  }
  void assign(std::int32_t id, const ReplicaDirectory& replica) {
    node.run([&](const auto& now) {
      return node.active->brokers().assign_directories(now, id, now.broker(id)->epoch, {replica});
    });
  }
  void set(const ConfigResource& resource, const std::string& key, const std::string& value) {
    MetadataRecords records;
    put_config(*image(), resource, key, value, records);
    ASSERT_TRUE(node.active->append(records).ok());
  }
  static ConfigResource of_topic() { return {ConfigResourceType::kTopic, "t"}; }
  static ConfigResource of_broker(const char* id) { return {ConfigResourceType::kBroker, id}; }

  std::shared_ptr<const MetadataImage> image() { return node.active->replica().latest(); }
  PartitionImage partition(const char* name = "t") { return *image()->topic(name)->partition(0); }
  void each_partition(FunctionRef<void(const TopicImage&, std::int32_t, const PartitionImage&)> see) {
    Situation{image(), node.config.settings, Survey()}.for_each_partition(see);
  }
  int moving() {
    int count = 0;
    each_partition(
        [&](const TopicImage&, std::int32_t, const PartitionImage& one) { count += is_moving(one); });
    return count;
  }

  void beat(std::int32_t id) {
    if (image()->broker(id) == nullptr) return;
    DiskUsage usage{newest_survey(*image()).value_or(-1), disk_bytes, disk_bytes};
    each_partition([&](const TopicImage& topic, std::int32_t number, const PartitionImage& one) {
      if (contains(one.isr, id)) usage.free_bytes -= usage.logs[{topic.name, number}] = kLogBytes;
    });
    if (full.contains(id)) usage.free_bytes = 0;
    for (const Uuid& one : image()->broker(id)->directories)
      usage.directories.push_back({one, disk_bytes, one == directory(id, 2) ? disk_bytes : usage.free_bytes});
    usage.throttles_receiving = is_throttled;
    BrokerHeartbeat heartbeat;
    if (full.contains(id)) heartbeat.replicas.full_directories = {directory(id)};
    if (failed.contains(id)) heartbeat.offline_directories = {directory(id)};
    heartbeat.broker = id;
    heartbeat.epoch = image()->broker(id)->epoch;
    heartbeat.metadata_offset = node.active->next_offset();
    heartbeat.replicas.usage = usage;
    node.active->heartbeat(heartbeat);
  }
  // Time passes, but no replica catches up.
  void pass(int seconds) {
    for (int step = 0; step < 2 * seconds; ++step) {
      node.clock.advance_ms(500);
      for (const std::int32_t id : alive) beat(id);
      node.active->housekeep();
      ASSERT_TRUE(node.active->quorum().commit().ok());
    }
  }
  void catch_up() {
    each_partition([&](const TopicImage& topic, std::int32_t number, const PartitionImage& one) {
      AlterPartition wanted{topic.id, number, one.leader_epoch, one.partition_epoch, 0, {}};
      for (const std::int32_t id : one.replicas)
        if (alive.contains(id) && ClusterView(*image(), node.config.settings).has_directory(id, one) &&
            (id == one.leader || !full.contains(id)))
          wanted.isr.push_back({id});
      node.run([&](const auto& now) { return node.active->in_sync().alter(now, one.leader, {wanted}); });
    });
  }
  void finish() {
    for (int round = 0; round < 8; ++round) {
      pass(1);
      catch_up();
    }
    EXPECT_EQ(moving(), 0);
    EXPECT_TRUE(status().changes.empty());
  }

  Balancer& measured() {
    node.clock.advance_ms(200);
    node.active->balancer().ask_for_sizes();
    for (const std::int32_t id : alive) beat(id);
    EXPECT_FALSE(node.active->balancer().awaits_sizes());
    return node.active->balancer();
  }
  ClusterStatus status() { return measured().status(); }
  ApiResult<ChangeReply> ask(const ChangeCommand& command) { return measured().change(command); }
  ApiResult<ChangeReply> remove(std::int32_t id) { return ask({.change = Change::kRemove, .node = id}); }
  ApiResult<ChangeReply> factor(std::int16_t replicas) {
    return ask({.change = Change::kFactor, .topic = "t", .factor = replicas, .throttle = 1000});
  }
  static std::string why(const ApiResult<ChangeReply>& reply) { return reply ? "" : reply.error().message; }

  storage::SimulatedFileSystem files{1};
  testing::Node node{files};
  std::set<std::int32_t> alive;
  std::set<std::int32_t> full, failed;  // the brokers whose first disks are so
  std::map<std::int32_t, std::string> racks;
  bool has_second_disks = false;
  bool is_throttled = false;
  std::int64_t disk_bytes = 1000 * kLogBytes;
};

TEST_F(BalancerTest, ADryRunHasBytesAndChangesNothing) {
  start(2);
  create("t", {1}, 4);
  const auto plan = ask({.is_dry_run = true});
  ASSERT_TRUE(plan);
  ASSERT_EQ(plan->moves.size(), 2u);
  EXPECT_EQ(plan->moves[0].bytes, kLogBytes);
  const std::int64_t offset = node.active->next_offset();
  pass(120);
  EXPECT_EQ(node.active->next_offset(), offset);
}

TEST_F(BalancerTest, ARebalanceGrowsInternalTopicsAndElectsLeaders) {
  start(3);
  create("single", {1}, 6);
  ASSERT_TRUE(ask({}));
  finish();
  const ClusterStatus after = status();
  for (std::size_t index = 0; index < 3; ++index) {
    EXPECT_EQ(after.nodes[index].bytes, 6 * kLogBytes);
    EXPECT_EQ(after.nodes[index].leaders, 2);
  }
  EXPECT_TRUE(ask({})->moves.empty());
}

TEST_F(BalancerTest, FiftyMovesRunAndTheNextControllerContinues) {
  start(2);
  create("t", {1}, 60);
  ASSERT_TRUE(factor(2));
  pass(1);
  node.active->stop();
  node.active.reset();
  ASSERT_TRUE(node.start());
  pass(2);
  EXPECT_EQ(moving(), 50);
  EXPECT_EQ(status().changes.at(0).bytes_left, 60 * kLogBytes);
  EXPECT_EQ(image()->config(of_broker("2"), kRate), "1000");
  finish();
  EXPECT_EQ(status().nodes[1].replicas, 60);
  EXPECT_TRUE(image()->configs(of_broker("2"))->empty());
  EXPECT_TRUE(image()->configs(of_topic())->empty());
}

TEST_F(BalancerTest, TheThrottleChangesAndSparesTheSettingsOfUsers) {
  start(3);
  create("t", {1});
  set(of_topic(), kList, "0:3");
  set(of_broker("3"), kRate, "7");
  ASSERT_TRUE(factor(3));
  pass(1);
  EXPECT_EQ(image()->config(of_topic(), kList), "0:3,0:2");
  ASSERT_TRUE(ask({.change = Change::kThrottle, .throttle = 5000}));
  pass(1);
  EXPECT_EQ(image()->config(of_broker("2"), kRate), "5000");
  finish();
  EXPECT_EQ(image()->config(of_topic(), kList), "0:3");
  EXPECT_EQ(image()->config(of_broker("3"), kRate), "7");
}

TEST_F(BalancerTest, AStalledCopyNamesTheThrottleOnlyIfThatHoldsItBack) {
  start(2);
  create("t", {1});
  ASSERT_TRUE(factor(2));
  pass(20);
  EXPECT_EQ(status().changes.at(0).obstacle, "");
  pass(30);
  EXPECT_THAT(status().changes.at(0).obstacle, HasSubstr("received nothing from broker 1"));
  is_throttled = true;
  pass(12);
  EXPECT_THAT(status().changes.at(0).obstacle, HasSubstr("throttle of 1000"));
}

TEST_F(BalancerTest, ACopyToAFullDiskIsNamedAndThenGetsAnotherTarget) {
  start(3);
  create("t", {1});
  ASSERT_TRUE(factor(2));
  pass(1);
  full = {partition().adding_replicas.at(0)};
  pass(10);
  EXPECT_THAT(status().changes.at(0).obstacle, HasSubstr("whose disk is full"));
  pass(25);
  finish();
  EXPECT_EQ(partition().isr.size(), 2u);
}

TEST_F(BalancerTest, MovesFromFullDisksKeepTheMinimumOfInSyncReplicas) {
  for (const std::int32_t id : {1, 2, 3}) full.insert(id);
  start(4);
  create("t", {1, 2, 3});
  set(of_topic(), "min.insync.replicas", "2");
  pass(1);
  ASSERT_EQ(partition().isr.size(), 1u);
  const std::int32_t leader = partition().leader;
  ASSERT_TRUE(remove(leader));
  pass(1);
  catch_up();
  pass(1);
  EXPECT_FALSE(is_moving(partition()));
  EXPECT_THAT(partition().isr, UnorderedElementsAre(leader, 4)) << "A full follower has left instead";
  full.clear();
  finish();
  EXPECT_EQ(partition().isr.size(), 3u);
  EXPECT_FALSE(partition().has_replica(leader));
}

TEST_F(BalancerTest, AFailedReplicaIsMadeAgainOnTheOtherDiskUnderTheThrottle) {
  has_second_disks = true;
  start(3);
  create("t", {1, 2, 3});
  failed = {3};
  pass(1);
  const AlterPartition late{image()->topic("t")->id,     0, partition().leader_epoch,
                            partition().partition_epoch, 0, {{1}, {2}, {3}}};
  node.run([&](const auto& now) { return node.active->in_sync().alter(now, 1, {late}); });
  ASSERT_THAT(partition().isr, ElementsAre(1, 2)) << "A fetch from before the failure brings it back";
  ASSERT_EQ(ask({.throttle = 1000})->moves.size(), 1u);
  pass(1);
  EXPECT_EQ(partition().directory_of(3), directory(3, 2));
  EXPECT_EQ(image()->config(of_topic(), kList), "0:3");
  EXPECT_EQ(status().changes.at(0).bytes_left, kLogBytes);
  finish();
  EXPECT_EQ(partition().isr.size(), 3u);
  EXPECT_TRUE(planned_directories(*image()).empty());
}

TEST_F(BalancerTest, AFailedReplicaWithCommittedRecordsIsOnlyReplacedByAnotherBroker) {
  has_second_disks = true;
  start(2);
  create("t", {1, 2});
  set(of_topic(), "min.insync.replicas", "2");
  failed = {2};
  pass(1);
  ASSERT_THAT(partition().elr, ElementsAre(2));
  ASSERT_TRUE(ask({}));
  pass(10);
  EXPECT_EQ(partition().directory_of(2), directory(2));
  EXPECT_THAT(status().changes.at(0).obstacle, HasSubstr("on a failed disk"));
  ASSERT_TRUE(join(3));
  pass(3);
  finish();
  EXPECT_THAT(partition().replicas, UnorderedElementsAre(1, 3));
}

TEST_F(BalancerTest, AFailedReplicaDoesNotStallARemoval) {
  has_second_disks = true;
  start(4);
  create("t", {1, 2, 3});
  set(of_topic(), "min.insync.replicas", "3");
  failed = {3};
  pass(1);
  ASSERT_TRUE(remove(1));
  pass(1);
  catch_up();
  pass(1);
  finish();
  EXPECT_THAT(partition().replicas, UnorderedElementsAre(2, 3, 4));
}

TEST_F(BalancerTest, AMoveBetweenDisksEndsWhenTheBrokerNamesTheDirectory) {
  has_second_disks = true;
  start(1);
  create("t", {1});
  full = {1};
  ASSERT_TRUE(ask({}));
  pass(5);
  EXPECT_EQ(planned_directories(*image()).at(0).directory, directory(1, 2));
  EXPECT_EQ(partition().directory_of(1), directory(1));
  assign(1, {image()->topic("t")->id, 0, directory(1, 2)});
  finish();
  EXPECT_TRUE(planned_directories(*image()).empty());
}

TEST_F(BalancerTest, APreviewSaysWhichFailureOfARackIsNoLongerSurvived) {
  racks = {{1, "a"}, {2, "a"}, {3, "b"}, {4, "b"}, {5, "c"}};
  start(5);
  create("t", {1, 3, 5});
  create("lenient", {1, 3, 5}, 2);
  set(of_topic(), "min.insync.replicas", "2");
  const auto notes = [this](std::int32_t id) {
    return ask({.change = Change::kRemove, .is_dry_run = true, .node = id})->notes;
  };
  EXPECT_THAT(notes(3), ElementsAre());
  EXPECT_THAT(notes(5),
              ElementsAre(HasSubstr("last broker of rack c"), HasSubstr("1 partition will fall below"),
                          HasSubstr("2 partitions will be spread over fewer racks")));
}

TEST_F(BalancerTest, CancelRevertsOnlyItsOwnMoves) {
  start(3);
  create("t", {2, 1});
  create("other", {1});
  ReassignPartitionsCommand command;
  command.partitions.push_back({"other", 0, NodeIds{3}});
  node.run([&](const auto& now) { return node.active->reassignments().alter(now, command); });
  ASSERT_TRUE(remove(2));
  pass(1);
  EXPECT_EQ(ask({.change = Change::kCancel})->moves.size(), 1u);
  pass(5);
  EXPECT_THAT(partition().replicas, ElementsAre(2, 1));
  EXPECT_TRUE(is_moving(partition("other")));
  EXPECT_FALSE(is_being_removed(*image(), 2));
  EXPECT_FALSE(image()->config(of_broker("3"), kRate));
  EXPECT_EQ(status().cancel_count, 1);
  EXPECT_TRUE(ask({.change = Change::kCancel}));
  EXPECT_EQ(ask({.change = Change::kRebalance, .is_dry_run = true})->cancel_count, 1) << "Nothing ran";
}

TEST_F(BalancerTest, CancelKeepsANewReplicaThatAloneIsInSync) {
  start(3);
  create("t", {1});
  ASSERT_TRUE(factor(3));
  pass(1);
  kill(3);
  catch_up();
  kill(1);
  EXPECT_THAT(ask({.change = Change::kCancel})->notes, ElementsAre(HasSubstr("t-0 continues")));
  EXPECT_EQ(partition().leader, 2);
}

TEST_F(BalancerTest, ARemovedBrokerGetsNoPartitionsAndReturnsOnlyEmpty) {
  start(2);
  create("t", {2});
  ASSERT_TRUE(remove(2));
  ASSERT_TRUE(node.create_topic("new", 4).ok());
  EXPECT_EQ(status().nodes[1].replicas, 1);
  finish();
  EXPECT_THAT(partition().replicas, ElementsAre(1));
  EXPECT_EQ(image()->broker(2), nullptr);
  EXPECT_TRUE(remove(2)) << "The first answer may have been lost";
  EXPECT_FALSE(join(2));
  EXPECT_TRUE(join(2, 1));
}

TEST_F(BalancerTest, ARemovalNeedsNoDeadBroker) {
  start(4);
  create("t", {1, 2, 3});
  kill(2);
  kill(3);
  ASSERT_TRUE(remove(3));
  finish();
  EXPECT_THAT(partition().replicas, UnorderedElementsAre(1, 2, 4));
}

TEST_F(BalancerTest, AReassignmentOfAUserDoesNotWaitForARemovedNode) {
  start(5);
  create("keeps", {1, 2, 3});
  create("adds", {1, 2, 4});
  create("shrinks", {3, 1, 2});
  ReassignPartitionsCommand command;
  command.partitions = {
      {"keeps", 0, NodeIds{4, 2, 3}}, {"adds", 0, NodeIds{1, 2, 3}}, {"shrinks", 0, NodeIds{3, 1}}};
  kill(3);
  node.run([&](const auto& now) { return node.active->reassignments().alter(now, command); });
  ASSERT_TRUE(remove(3));
  finish();
  EXPECT_EQ(partition("keeps").isr.size(), 3u);
  EXPECT_TRUE(partition("keeps").has_replica(4));
  EXPECT_THAT(partition("adds").replicas, UnorderedElementsAre(1, 2, 4));
  EXPECT_EQ(image()->broker(3), nullptr);
}

TEST_F(BalancerTest, AMoveToABrokerThatStaysDownGetsAnotherTarget) {
  start(3);
  create("t", {1});
  ASSERT_TRUE(factor(2));
  pass(1);
  kill(partition().adding_replicas.at(0));
  pass(10);
  EXPECT_THAT(status().changes.at(0).obstacle, HasSubstr("which is down"));
  pass(25);
  finish();
  EXPECT_EQ(partition().isr.size(), 2u);
}

TEST_F(BalancerTest, ARemovalWaitsForTheLastCompleteReplica) {
  start(3);
  create("t", {1, 2});
  kill(1);
  kill(2);
  ASSERT_TRUE(remove(2));
  pass(60);
  EXPECT_THAT(status().changes.at(0).obstacle, HasSubstr("without a leader"));
  EXPECT_EQ(status().changes.at(0).moves_left, 1);
  EXPECT_THAT(partition().replicas, ElementsAre(1, 2));
}

TEST_F(BalancerTest, APartitionIsRepairedAsFarAsPossible) {
  start(4);
  create("t", {1, 2});
  ASSERT_TRUE(remove(1));
  ASSERT_TRUE(remove(2));
  kill(4);
  pass(40);
  EXPECT_THAT(partition().adding_replicas, ElementsAre(3));
}

TEST_F(BalancerTest, MovesStartInTheOrderOfThePlan) {
  start(3);
  create("t", {1}, 4);
  const auto plan = factor(2);
  ASSERT_TRUE(plan);
  kill(all_but(plan->moves.at(0).to, {1}).at(0));
  pass(10);
  EXPECT_EQ(moving(), 0);
  pass(25);
  finish();
}

TEST_F(BalancerTest, ALargeClusterIsPlannedInTheBackground) {
  start(2);
  create("t", {1}, 2'500);
  const ChangeCommand command{.change = Change::kFactor, .topic = "t", .factor = 2};
  Balancer& balancer = node.active->balancer();
  EXPECT_FALSE(balancer.awaits_plan(command));
  create("other", {1}, 2'500);
  EXPECT_TRUE(balancer.awaits_plan(command));
  while (balancer.awaits_plan(command)) std::this_thread::yield();
  const auto plan = balancer.change(command);
  ASSERT_TRUE(plan);
  EXPECT_EQ(plan->moves.size(), 2'500u);
}

TEST_F(BalancerTest, ImpossibleChangesAreRefused) {
  start(3);
  create("only", {3});
  kill(3);
  EXPECT_THAT(why(remove(3)), HasSubstr("only replica"));
  create("t", {1, 2, 3});
  set(of_topic(), "min.insync.replicas", "2");
  EXPECT_THAT(why(remove(1)), HasSubstr("needs 3 replicas"));
  EXPECT_THAT(why(remove(100)), HasSubstr("last voter"));
  EXPECT_THAT(why(remove(9)), HasSubstr("no node 9"));
  EXPECT_THAT(why(factor(0)), HasSubstr("at least 1"));
  EXPECT_THAT(why(factor(1)), HasSubstr("min.insync.replicas"));
  EXPECT_THAT(why(factor(4)), HasSubstr("only 3 brokers"));
  EXPECT_THAT(why(ask({.change = Change::kRestore})), HasSubstr("does not know"));
  EXPECT_THAT(why(ask({.throttle = -2})), HasSubstr("negative"));
  EXPECT_TRUE(status().changes.empty());
}

TEST_F(BalancerTest, AutoFillsANewBrokerAndReplacesADeadOne) {
  start(2);
  create("t", {1, 2}, 6);
  set(of_broker(""), "barnabas.balance", "auto");
  set(of_broker(""), "barnabas.balance.dead.ms", "40000");
  finish();
  ASSERT_TRUE(join(3));
  finish();
  EXPECT_EQ(status().nodes[2].replicas, 4);
  kill(3);
  pass(39);
  EXPECT_EQ(moving(), 0);
  finish();
  EXPECT_EQ(status().nodes[2].replicas, 0);
}

TEST_F(BalancerTest, AutoRelievesAFillingDiskUntilItIsCancelled) {
  node.config.settings.balancer.is_automatic = true;
  disk_bytes = 10 * kLogBytes;
  start(2);
  finish();
  create("t", {1}, 9);
  pass(65);
  EXPECT_TRUE(status().changes.at(0).is_automatic);
  EXPECT_GT(moving(), 0);
  ASSERT_TRUE(ask({.change = Change::kCancel}));
  pass(400);
  EXPECT_EQ(moving(), 0);
}

TEST_F(BalancerTest, InternalTopicsGrowWithTheThirdBrokerUnlessAUserChoseFewer) {
  start(1, 1);
  for (const char* name : {"offsets", "single", "t"}) create(name, {1});
  ASSERT_TRUE(join(2));
  create("later", {1});
  finish();
  EXPECT_EQ(partition("offsets").replicas.size(), 1u);
  ASSERT_TRUE(join(3));
  finish();
  EXPECT_EQ(partition("offsets").replicas.size(), 3u);
  for (const char* name : {"single", "t", "later"}) EXPECT_EQ(partition(name).replicas.size(), 1u) << name;
}

TEST_F(BalancerTest, InternalTopicsGrowToADefaultFactorOfTwo) {
  start(1, 1);
  set({ConfigResourceType::kBroker, ""}, "default.replication.factor", "2");
  create("offsets", {1});
  for (const std::int32_t id : {2, 3}) {
    ASSERT_TRUE(join(id));
    finish();
    EXPECT_EQ(std::ssize(partition("offsets").replicas), id);
  }
}

TEST_F(BalancerTest, InternalTopicsAlsoGrowIfTheDiskWasFullAtFirst) {
  start(1, 1);
  create("offsets", {1});
  ASSERT_TRUE(join(2));
  finish();
  files.fail_at(files.operations() + 2, ENOSPC);  // the write after that of the registration
  ASSERT_TRUE(join(3));
  pass(10);
  finish();
  EXPECT_EQ(partition("offsets").replicas.size(), 3u);
}

TEST_F(BalancerTest, AStopIsARiskOnlyIfWaitingHelps) {
  start(3);
  create("t", {1, 2, 3});
  create("only", {1});
  set(of_topic(), "min.insync.replicas", "2");
  EXPECT_TRUE(status().nodes[0].stop_risks.empty());
  EXPECT_THAT(status().nodes[0].stop_notes, ElementsAre(HasSubstr("1 partition would be offline")));
  alive.erase(3);  // It is not fenced yet.
  node.clock.advance_ms(200);
  node.active->balancer().ask_for_sizes();
  for (const std::int32_t id : alive) beat(id);
  node.clock.advance_ms(1600);
  ASSERT_FALSE(node.active->balancer().awaits_sizes());
  EXPECT_THAT(node.active->balancer().status().nodes[0].stop_risks, ElementsAre(HasSubstr("in sync: 3.")));
  kill(3);
  EXPECT_THAT(status().nodes[0].stop_risks, ElementsAre(HasSubstr("below min.insync.replicas")));
  EXPECT_EQ(status().nodes[2].bytes, -1);
  kill(2);
  EXPECT_THAT(status().nodes[0].stop_risks, ElementsAre(HasSubstr("in sync: 2, 3.")));
  EXPECT_THAT(status().nodes[3].stop_notes, ElementsAre(HasSubstr("no majority")));
}

}  // namespace
}  // namespace barnabas::controller::balance
