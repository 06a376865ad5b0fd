// Whole nodes on a clock that only the test moves, and on files in memory. Threads and sockets are real.
#include "node/machine.h"

#include <filesystem>
#include <thread>

#include "node/local_cluster.h"
#include "node/tests/kafka_client.h"
#include "protocol/messages/create_topics_request.h"
#include "protocol/messages/create_topics_response.h"
#include "protocol/messages/list_offsets_request.h"
#include "protocol/messages/list_offsets_response.h"
#include "protocol/messages/produce_request.h"
#include "protocol/messages/produce_response.h"
#include "records/batch_builder.h"
#include "storage/simulation/simulated_file_system.h"

namespace barnabas::node {
namespace {

class GivenMachineTest : public testing::Test {
 protected:
  static constexpr std::int64_t kRetentionMs = 5000;  // shorter than the session of a broker

  // Node 1 leads the topic "t", of which both nodes have a replica.
  void SetUp() override {
    cluster.machine() = {clock, files};
    const auto started = cluster.start();
    ASSERT_TRUE(started) << started.error();
    protocol::CreateTopicsRequest request;
    request.timeout_ms = 10'000;
    auto& topic = request.topics.emplace_back();
    topic.name = "t";
    topic.num_partitions = topic.replication_factor = -1;
    topic.assignments.emplace_back().broker_ids = {1, 2};
    ASSERT_EQ(
        KafkaClient(cluster.port(1)).call<protocol::CreateTopicsResponse>(request, 7).topics.at(0).error_code,
        0);
  }

  // Returns the time of the append.
  std::int64_t produce() {
    records::BatchBuilder builder({});
    builder.add(0, std::nullopt, as_bytes("the value"));
    protocol::ProduceRequest request;
    request.acks = 1;
    auto& topic = request.topic_data.emplace_back();
    topic.name = "t";
    topic.partition_data.emplace_back().records = Payload::own(builder.build());
    const auto response = KafkaClient(cluster.port(1)).call<protocol::ProduceResponse>(request, 9);
    const auto& partition = response.responses.at(0).partition_responses.at(0);
    EXPECT_EQ(partition.error_code, 0);
    return partition.log_append_time_ms;
  }

  // Waits for the offset at `timestamp`. The clock moves by a millisecond at each look, so that pauses end.
  bool reaches(std::int64_t timestamp, std::int64_t offset) {
    protocol::ListOffsetsRequest request;
    request.replica_id = -1;
    request.topics.emplace_back().name = "t";
    request.topics[0].partitions.emplace_back().timestamp = timestamp;
    KafkaClient client(cluster.port(1));
    for (int look = 0; look < 2000; ++look) {
      if (client.call<protocol::ListOffsetsResponse>(request, 7).topics.at(0).partitions.at(0).offset ==
          offset)
        return true;
      clock->advance_ms(1);
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
    return false;
  }
  bool ends_at(std::int64_t offset) { return reaches(-1, offset); }
  bool starts_at(std::int64_t offset) { return reaches(-2, offset); }

  const std::shared_ptr<ManualClock> clock = std::make_shared<ManualClock>();
  const std::shared_ptr<storage::SimulatedFileSystem> files =
      std::make_shared<storage::SimulatedFileSystem>();
  const std::string directory = testing::TempDir() + "barnabas-only-in-memory";
  LocalCluster cluster{{.nodes = 2,
                        .port = 0,
                        .http_port = 0,
                        .directory = directory,
                        .more = {{"admin.token", "given"},
                                 {"num.network.threads", "1"},
                                 {"log.message.timestamp.type", "LogAppendTime"},
                                 {"log.retention.ms", concat(kRetentionMs)},
                                 {"log.retention.check.interval.ms", "10"},
                                 {"log.initial.task.delay.ms", "0"}}}};
};

TEST_F(GivenMachineTest, RecordsAreReplicatedInTheGivenFiles) {
  produce();
  ASSERT_TRUE(ends_at(1));
  for (const char* node : {"/node-1", "/node-2"}) {
    const auto segment = files->content(concat(directory, node, "/t-0/00000000000000000000.log"));
    ASSERT_TRUE(segment) << node;
    EXPECT_THAT(std::string(segment->begin(), segment->end()), testing::HasSubstr("the value"));
  }
  cluster.stop();
  EXPECT_FALSE(std::filesystem::exists(directory));
}

TEST_F(GivenMachineTest, TimestampsAndRetentionFollowTheGivenClock) {
  EXPECT_EQ(produce(), clock->wall_ms());
  ASSERT_TRUE(ends_at(1));
  // By the system's clock, the record is years old.
  std::this_thread::sleep_for(std::chrono::milliseconds(100));
  EXPECT_TRUE(starts_at(0));
  clock->advance_ms(kRetentionMs + 1);
  EXPECT_TRUE(starts_at(1));
}

TEST_F(GivenMachineTest, LagOfTheMetadataFollowsTheGivenClock) {
  EXPECT_THAT(cluster.node(2).node().parts().environment.metrics.text(),
              testing::HasSubstr("\nkafka_controller_kafkacontroller_lastappliedrecordlagms 0\n"));
}

}  // namespace
}  // namespace barnabas::node
