#include <cerrno>

#include "broker/partition/partition_manager.h"
#include "broker/tests/support/partition_world.h"
#include "storage/simulation/simulated_file_system.h"

namespace barnabas::broker {
namespace {

TEST(PartitionManager, RetriesLogsThatFoundNoSpace) {
  testing::PartitionWorld world;
  world.create_topic("t", 2);
  storage::SimulatedFileSystem files;
  storage::LogManagerConfig config;
  config.directories = {"/d"};
  storage::LogManager logs(files, world.clock, *world.random, config);
  ASSERT_TRUE(logs.open_directories("cluster", testing::kBrokerId));
  PartitionManager partitions(testing::kBrokerId, logs,
                              [](const std::string&) { return std::make_shared<const TopicRules>(); });
  files.fail_at(files.operations() + 1, ENOSPC);
  partitions.apply_topic(*world.image(), "t");
  EXPECT_EQ(partitions.find("t", 0).error(), protocol::ErrorCode::kKafkaStorageError);
  EXPECT_TRUE(partitions.find("t", 1));
  EXPECT_EQ(partitions.without_space(), (std::set<TopicPartition>{{"t", 0}}));
  partitions.apply_topic(*world.image(), "t");
  EXPECT_TRUE(partitions.find("t", 0));
  EXPECT_TRUE(partitions.without_space().empty());
}

TEST(PartitionManager, RemovesALogThatFoundNoSpaceWhenItsReplicaMovesAway) {
  testing::PartitionWorld world;
  world.create_topic("t", 1);
  storage::SimulatedFileSystem files;
  storage::LogManagerConfig config;
  config.directories = {"/d"};
  const storage::LoadPlan plan{std::make_shared<storage::LogConfig>(), {}, {}, {}};
  storage::LogManager logs(files, world.clock, *world.random, config);
  ASSERT_TRUE(logs.open_directories("cluster", testing::kBrokerId));
  ASSERT_TRUE(files.make_directory("/d/t-0"));
  files.set_capacity(0);
  ASSERT_TRUE(logs.load(plan));
  PartitionManager partitions(testing::kBrokerId, logs,
                              [](const std::string&) { return std::make_shared<const TopicRules>(); });
  partitions.apply_all(*world.image());
  ASSERT_EQ(partitions.without_space().size(), 1u);

  files.set_capacity(INT64_MAX);
  world.move_away("t", 0);
  partitions.apply_topic(*world.image(), "t");
  EXPECT_FALSE(storage::exists(files, "/d/t-0"));
  EXPECT_TRUE(partitions.without_space().empty());
}

}  // namespace
}  // namespace barnabas::broker
