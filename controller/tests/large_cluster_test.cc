// A cluster of many brokers and partitions: 1,000 partitions here, and 100,000 in `./dev simulate large`.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdlib>
#include <iostream>

#include "common/strings/text.h"
#include "controller/features.h"
#include "controller/tests/harness.h"

namespace barnabas::controller {
namespace {

constexpr std::int32_t kBrokers = 100;
constexpr std::int32_t kPartitionsOfTopic = 100;

int scale() {
  const char* text = std::getenv("BARNABAS_SCALE");
  return text == nullptr ? 1 : parse_number<int>(text).value_or(1);
}

// Runs `step`, and prints and returns its seconds.
template <class Step>
double timed(std::string_view what, Step step) {
  const auto began = std::chrono::steady_clock::now();
  step();
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - began;
  std::cout << what << ": " << took.count() << " s\n";
  return took.count();
}

void join(testing::Node& node, std::int32_t id) {
  BrokerDescription broker;
  broker.id = id;
  broker.incarnation_id = Uuid::random(*node.random);
  broker.endpoints = {Endpoint("PLAINTEXT", concat("broker-", id), 9092, 0)};
  broker.directories = {Uuid::random(*node.random)};
  broker.features = supported_features();
  BrokerHeartbeat beat;
  beat.broker = id;
  beat.epoch = node.active->register_broker(broker).first.value();
  beat.metadata_offset = node.active->next_offset();
  EXPECT_FALSE(node.active->heartbeat(beat).first->is_fenced);
}

template <class See>
void for_each_partition(const MetadataImage& image, const See& see) {
  image.for_each_topic([&](const auto& topic) {
    for (const auto& partition : topic->partitions) see(*partition);
  });
}

TEST(LargeClusterTest, SurvivesTheLossOfItsControllerAndOfABroker) {
  storage::SimulatedFileSystem files;
  testing::Node node(files);
  node.config.node_id = 1000;
  ASSERT_TRUE(node.format());
  ASSERT_TRUE(node.start());
  for (std::int32_t id = 0; id < kBrokers; ++id) join(node, id);
  const int topics = 10 * scale();
  for (int number = 0; number < topics; ++number) {
    CreateTopicsCommand command;
    command.topics.emplace_back().name = concat("topic-", number);
    command.topics.back().partitions = kPartitionsOfTopic;
    command.topics.back().replication_factor = 3;
    const auto created =
        node.run([&](const MetadataImage& now) { return node.active->topics().create(now, command); });
    ASSERT_TRUE(created.front().error.ok()) << created.front().error.message;
  }
  const std::size_t partitions = node.image().partition_count();
  ASSERT_EQ(partitions, static_cast<std::size_t>(topics) * kPartitionsOfTopic);

  // Without a clean stop, as after kill -9. The new controller reads the whole log.
  node.active.reset();
  double seconds =
      timed(concat("a new controller leads ", partitions, " partitions"), [&] { ASSERT_TRUE(node.start()); });
  ASSERT_EQ(node.image().partition_count(), partitions);

  constexpr std::int32_t kLost = 7;
  seconds += timed("others lead the partitions of a broker", [&] {
    EXPECT_TRUE(node.active->fence_broker(kLost, node.image().broker(kLost)->epoch).second.ok());
    EXPECT_TRUE(node.active->quorum().commit().ok());
  });
  EXPECT_LT(seconds, 5);
  std::size_t with_leader = 0;
  for_each_partition(node.image(), [&](const PartitionImage& partition) {
    with_leader += partition.has_leader() && partition.leader != kLost;
    EXPECT_EQ(partition.isr.size(), partition.has_replica(kLost) ? 2u : 3u);
  });
  EXPECT_EQ(with_leader, partitions);
}

}  // namespace
}  // namespace barnabas::controller
