#include "broker/handlers/cluster/apis.h"

#include "broker/tests/support/partition_world.h"
#include "dispatch/tests/support/call.h"
#include "storage/simulation/simulated_file_system.h"

namespace barnabas::broker {
namespace {

using protocol::AlterReplicaLogDirsRequest;
using protocol::AlterReplicaLogDirsResponse;
using protocol::ErrorCode;
using testing::batch_of;

const TopicPartition kOrders{"orders", 0};

class ReplicaMove : public ::testing::Test {
 protected:
  ReplicaMove() : logs(files, world.clock, *world.random, log_config()) {
    apis.serve(handle_alter_replica_log_dirs, service);
    EXPECT_TRUE(logs.open_directories("cluster", testing::kBrokerId));
    EXPECT_TRUE(logs.load({std::make_shared<storage::LogConfig>(), {}, {}, {}}));
    logs.log_dirs().set_cordoned({"/d3"});
    world.create_topic("orders", 1);
    partitions.apply_topic(*world.image(), "orders");
    for (int i = 0; i < 100; ++i) append();
  }
  ~ReplicaMove() override { moves->stop(); }

  static storage::LogManagerConfig log_config() {
    storage::LogManagerConfig config;
    config.directories = {"/d1", "/d2", "/d3"};
    return config;
  }
  void append() {
    const Partition::ClientAppend how{.now_ms = world.clock.wall_ms()};
    EXPECT_TRUE((*partitions.find("orders", 0))->append(batch_of({"a record"}), how));
  }
  ErrorCode move(const std::string& path, const std::string& topic = "orders", std::int32_t partition = 0) {
    AlterReplicaLogDirsRequest request;
    auto& directory = request.dirs.emplace_back();
    directory.path = path;
    auto& moved = directory.topics.emplace_back();
    moved.name = topic;
    moved.partitions = {partition};
    const auto outcome = caller.send(request, 2);
    run_next();
    const auto response = caller.decode<AlterReplicaLogDirsResponse>(*outcome, 2);
    return protocol::error_from_wire(response.results.at(0).partitions.at(0).error_code);
  }
  void run_next() { world.scheduler.run_pending(); }
  std::string place() { return storage::parent_path(logs.find(kOrders)->directory()); }

  testing::PartitionWorld world;
  storage::SimulatedFileSystem files;
  storage::LogManager logs;
  PartitionManager partitions{testing::kBrokerId, logs,
                              [](const std::string&) { return std::make_shared<const TopicRules>(); }};
  ReplicationQuota quota{world.clock, {}};
  std::vector<std::pair<Uuid, ReplicaMoves::Reported>> reports;  // to the controller
  std::shared_ptr<ReplicaMoves> moves = std::make_shared<ReplicaMoves>(ReplicaMoves::Environment{
      world.scheduler, logs, quota, [this](const auto& replica, ReplicaMoves::Reported done) {
        EXPECT_EQ(replica.topic_id, world.topic_id("orders"));
        reports.emplace_back(replica.directory, std::move(done));
      }});
  ReplicaMoveService service{partitions, logs, *moves, world.scheduler};
  dispatch::ApiTable apis;
  dispatch::Dispatcher dispatcher{apis, world.clock, nullptr};
  dispatch::testing::Caller caller{dispatcher};
};

TEST_F(ReplicaMove, ChangesTheDirectoryWhenTheControllerKnowsIt) {
  ASSERT_EQ(place(), "/d1");
  EXPECT_EQ(move("/d2"), ErrorCode::kNone);
  run_next();
  ASSERT_EQ(reports.size(), 1u);
  EXPECT_EQ(reports.front().first, logs.log_dirs().online_ids().at(1));
  EXPECT_EQ(place(), "/d1");
  append();
  reports.front().second(true);
  run_next();
  EXPECT_EQ(place(), "/d2");
  EXPECT_EQ(logs.find(kOrders)->log_end_offset(), 101);
  append();
}

TEST_F(ReplicaMove, ChoosesTheDirectoryOfALaterTopic) {
  EXPECT_EQ(move("/d1", "later"), ErrorCode::kUnknownTopicOrPartition);
  world.create_topic("later", 1);
  partitions.apply_topic(*world.image(), "later");
  EXPECT_EQ(storage::parent_path(logs.find({"later", 0})->directory()), "/d1");  // although /d2 is empty
}

TEST_F(ReplicaMove, AsksTheControllerAgain) {
  EXPECT_EQ(move("/d2"), ErrorCode::kNone);
  run_next();
  reports.front().second(false);
  world.scheduler.advance_ms(2000);
  run_next();
  ASSERT_EQ(reports.size(), 2u);
  reports.back().second(true);
  run_next();
  EXPECT_EQ(place(), "/d2");
}

TEST_F(ReplicaMove, WaitsWhileTheQuotaIsExceeded) {
  quota.set_rate(1000);
  quota.record(5000);
  EXPECT_EQ(move("/d2"), ErrorCode::kNone);
  run_next();
  EXPECT_EQ(logs.move_of(kOrders)->copy->log_end_offset(), 0);
  for (int i = 0; i < 60 && reports.empty(); ++i) {
    world.scheduler.advance_ms(100);
    run_next();
  }
  EXPECT_EQ(reports.size(), 1u);
}

TEST_F(ReplicaMove, ReportsTheOldDirectoryWhenItIsCanceled) {
  EXPECT_EQ(move("/d2"), ErrorCode::kNone);
  run_next();
  EXPECT_EQ(move("/d1"), ErrorCode::kNone);
  ASSERT_EQ(reports.size(), 2u);
  EXPECT_EQ(reports.back().first, logs.log_dirs().online_ids().at(0));
  reports.front().second(true);
  run_next();
  EXPECT_EQ(place(), "/d1");
}

TEST_F(ReplicaMove, HasKafkasErrors) {
  EXPECT_EQ(move("/elsewhere"), ErrorCode::kLogDirNotFound);
  EXPECT_EQ(move("/d3"), ErrorCode::kInvalidReplicaAssignment);
  EXPECT_EQ(move("/d2", "unknown"), ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(move("/d2", "orders", 7), ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(move("/d2", std::string(214, 'x')), ErrorCode::kInvalidTopicException);
  EXPECT_EQ(move("/d2", std::string(213, 'x')), ErrorCode::kUnknownTopicOrPartition);
  logs.log_dirs().set_offline("/d2", "for the test");
  EXPECT_EQ(move("/d2"), ErrorCode::kKafkaStorageError);
}

}  // namespace
}  // namespace barnabas::broker
