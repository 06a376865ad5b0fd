// Who leads a partition after its brokers have crashed, and one of them is back with a new disk.
#include <gtest/gtest.h>

#include <algorithm>

#include "controller/features.h"
#include "controller/managers/brokers.h"
#include "controller/tests/applied.h"
#include "controller/tests/support.h"

namespace barnabas::controller {
namespace {

using Brokers = std::vector<std::int32_t>;

class LostDisk : public ::testing::Test {
 protected:
  // One partition on the first brokers, all in sync; broker 1 leads.
  void begin(std::int32_t replicas, std::int32_t min_isr, bool has_elr = true) {
    settings.default_min_isr = min_isr;
    image = std::make_shared<const MetadataImage>();
    apply(format_features());
    protocol::FeatureLevelRecord elr;
    elr.name = "eligible.leader.replicas.version";
    elr.feature_level = has_elr ? 1 : 0;
    apply({elr});
    protocol::TopicRecord topic;
    topic.name = "t";
    topic.topic_id = testing::kTopicId;
    protocol::PartitionRecord created;
    created.topic_id = topic.topic_id;
    created.partition_id = created.leader_epoch = created.partition_epoch = 0;
    created.leader = 1;
    for (std::int32_t broker = 1; broker <= replicas; ++broker) {
      restart(broker);
      created.replicas.push_back(broker);
      created.directories.push_back(old_disk(broker));
    }
    created.isr = created.replicas;
    apply({topic, created});
  }

  static Uuid old_disk(std::int32_t broker) {
    return Uuid::reserved(static_cast<std::uint8_t>(100 + broker));
  }
  static Uuid new_disk(std::int32_t broker) {
    return Uuid::reserved(static_cast<std::uint8_t>(200 + broker));
  }
  std::int64_t epoch(std::int32_t broker) const { return image->broker(broker)->epoch; }
  const PartitionImage& partition() const { return *image->topic("t")->partition(0); }

  void crash(std::int32_t broker) { apply(manager.fence(*image, broker, epoch(broker)).records); }
  void start_on(std::int32_t broker, const Uuid& disk) {
    BrokerDescription description;
    description.id = broker;
    description.directories = {disk};
    apply(manager.register_broker(*image, description, image->offset() + 1).records);
    apply(manager.unfence(*image, broker, epoch(broker)).records);
  }
  void restart(std::int32_t broker) { start_on(broker, old_disk(broker)); }
  void replace_disk(std::int32_t broker) {
    start_on(broker, new_disk(broker));
    std::vector<ReplicaDirectory> found(1);
    found[0].topic_id = testing::kTopicId;
    found[0].directory = new_disk(broker);
    apply(manager.assign_directories(*image, broker, epoch(broker), found).records);
  }

  void apply(const MetadataRecords& records) { testing::apply_to(image, records); }

  ControllerSettings settings;
  const std::unique_ptr<Random> random = seeded_random(1);
  const BrokerManager manager{settings, *random};
  std::shared_ptr<const MetadataImage> image;
};

// Broker 1 has missed records. Brokers 2 and 3 have all that were committed, and 3 led last.
TEST_F(LostDisk, ACompleteReplicaLeadsInWhateverOrderTheyReturn) {
  for (const std::int32_t emptied : {1, 2, 3}) {
    Brokers order{1, 2, 3};
    do {
      SCOPED_TRACE(concat("new disk: ", emptied, ", order: ", order[0], order[1], order[2]));
      begin(3, 2);
      for (const std::int32_t broker : {1, 2, 3}) crash(broker);
      for (const std::int32_t broker : order) broker == emptied ? replace_disk(broker) : restart(broker);
      EXPECT_EQ(partition().leader, emptied == 3 ? 2 : 3);
    } while (std::ranges::next_permutation(order).found);
  }
}

TEST_F(LostDisk, TheSameIfTheControllerHasNotNoticedTheCrashes) {
  for (const std::int32_t emptied : {1, 2, 3}) {
    begin(3, 2);
    for (const std::int32_t broker : {1, 2, 3}) broker == emptied ? replace_disk(broker) : restart(broker);
    EXPECT_EQ(partition().leader, emptied == 3 ? 2 : 3) << "new disk: " << emptied;
  }
}

TEST_F(LostDisk, ThePartitionWaitsForItsLastLeader) {
  begin(3, 2);
  for (const std::int32_t broker : {1, 2, 3}) crash(broker);
  restart(1);
  restart(2);
  EXPECT_FALSE(partition().has_leader());
  EXPECT_EQ(partition().last_known_elr, (Brokers{3, 2}));
}

TEST_F(LostDisk, AnyOtherReplicaIsBetterThanTheEmptyOne) {
  for (const bool has_elr : {true, false}) {
    begin(2, 1, has_elr);
    crash(1);
    crash(2);
    replace_disk(2);
    EXPECT_FALSE(partition().has_leader());
    restart(1);
    EXPECT_EQ(partition().leader, 1) << "ELR: " << has_elr;
  }
}

TEST_F(LostDisk, TheOnlyReplicaBeginsAgainWithoutRecords) {
  for (const bool has_elr : {true, false}) {
    begin(1, 1, has_elr);
    crash(1);
    replace_disk(1);
    EXPECT_EQ(partition().leader, 1) << "ELR: " << has_elr;
  }
}

}  // namespace
}  // namespace barnabas::controller
