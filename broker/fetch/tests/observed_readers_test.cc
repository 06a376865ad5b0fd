#include "broker/fetch/observed_readers.h"

#include <gtest/gtest.h>

#include "broker/tests/support/partition_world.h"

namespace barnabas::broker {
namespace {

class ObservedPartition : public ::testing::Test {
 protected:
  ObservedPartition() {
    world.create_topic("t", 1);
    partition = world.partitions->find("t", 0).value();
    client.observer = &observer;
    look();
  }
  ObservedReaders::Observed look() { return readers.observe(*partition, 1000).value(); }
  void fetch(std::int64_t offset, std::int64_t next) { readers.note(*partition, client, offset, next); }

  testing::PartitionWorld world;
  std::shared_ptr<Partition> partition;
  const std::function<void(ClientEvent)> observer = [](const ClientEvent&) {};
  dispatch::ClientConnection client;
  ObservedReaders readers{world.clock};
};

TEST_F(ObservedPartition, OnlyReturnsToOneOffsetCountAsRepeats) {
  fetch(5, 5);
  EXPECT_FALSE(look().readers.at(0).advanced_ms);
  for (const std::int64_t offset : {5, 6, 7, 7, 7}) fetch(offset, 20);
  EXPECT_TRUE(look().readers.at(0).advanced_ms);
  EXPECT_EQ(look().readers.at(0).repeats, 3);
  EXPECT_EQ(look().readers.at(0).repeated_offset, 7);
}

TEST_F(ObservedPartition, IsNoLongerObservedAfterTheTime) {
  world.clock.advance_ms(1001);
  fetch(0, 1);
  EXPECT_FALSE(partition->is_observed());
  EXPECT_TRUE(look().readers.empty());
}

TEST_F(ObservedPartition, ADisplacedReaderShortensTheObservation) {
  const std::int64_t began_ms = look().since_ms;
  for (std::size_t reader = 0; reader <= ObservedReaders::kMaxReaders; ++reader) {
    world.clock.advance_ms(10);
    ++client.peer_port;
    fetch(0, 0);
  }
  EXPECT_EQ(look().readers.size(), ObservedReaders::kMaxReaders);
  EXPECT_EQ(look().since_ms, began_ms + 10);
}

}  // namespace
}  // namespace barnabas::broker
