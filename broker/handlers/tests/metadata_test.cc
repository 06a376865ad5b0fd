// Tests the APIs that read topics and partitions: Metadata, ListOffsets, DescribeLogDirs and
// DescribeProducers.
#include "broker/handlers/topics/apis.h"

#include <gtest/gtest.h>

#include "broker/handlers/cluster/apis.h"
#include "broker/handlers/records/apis.h"
#include "broker/handlers/transactions/apis.h"
#include "broker/tests/support/partition_world.h"
#include "common/logging.h"
#include "dispatch/tests/support/call.h"
#include "protocol/messages/partition_change_record.h"
#include "protocol/messages/register_broker_record.h"
#include "protocol/messages/topic_record.h"

namespace barnabas::broker {
namespace {

using protocol::DescribeLogDirsRequest;
using protocol::DescribeLogDirsResponse;
using protocol::DescribeProducersRequest;
using protocol::DescribeProducersResponse;
using protocol::ErrorCode;
using protocol::ListOffsetsRequest;
using protocol::ListOffsetsResponse;
using protocol::MetadataRequest;
using protocol::MetadataResponse;

void apply(MetadataCache& metadata, const auto& record) {
  const auto image = metadata.get();
  controller::ImageBuilder builder(*image);
  EXPECT_TRUE(builder.apply(record));
  metadata.set(builder.build(image->offset() + 1, 1, 1));
}

// Adds topics without partitions to the metadata.
class Creator final : public TopicCreator {
 public:
  explicit Creator(MetadataCache& metadata) : metadata_(metadata) {}
  void create(std::vector<std::string> names, std::move_only_function<void(Outcome)> done) override {
    for (std::string& name : names) {
      protocol::TopicRecord topic;
      topic.name = std::move(name);
      topic.topic_id = Uuid::reserved(++last_id_);
      apply(metadata_, topic);
    }
    done({});
  }

 private:
  MetadataCache& metadata_;
  std::uint8_t last_id_ = 230;
};

class TopicQuestions : public ::testing::Test {
 protected:
  void SetUp() override {
    world.create_topic("orders", 2);
    metadata.set(world.image());
    add_broker(testing::kBrokerId);
    apis.add<MetadataRequest, MetadataResponse>([this](const auto& context, auto&& request, auto reply) {
      handle_metadata(context, service, std::move(request), std::move(reply));
    });
    add<ListOffsetsRequest, ListOffsetsResponse>(handle_list_offsets, *world.partitions, world.clock);
    add<DescribeProducersRequest, DescribeProducersResponse>(handle_describe_producers, *world.partitions);
    add<DescribeLogDirsRequest, DescribeLogDirsResponse>(handle_describe_log_dirs, *world.logs);
  }
  void add_broker(std::int32_t id, std::vector<Uuid> directories = {}) {
    protocol::RegisterBrokerRecord broker;
    broker.broker_id = id;
    broker.broker_epoch = 1;
    broker.fenced = false;
    broker.log_dirs = std::move(directories);
    auto& endpoint = broker.end_points.emplace_back();
    endpoint.name = "PLAINTEXT";
    endpoint.host = "broker.example";
    endpoint.port = 9092;
    apply(metadata, broker);
  }
  ErrorCode ask_to_create(const std::string& topic) {
    MetadataRequest request;
    request.topics.emplace(1).front().name = topic;
    request.allow_auto_topic_creation = true;
    return protocol::error_from_wire(caller.call<MetadataResponse>(request, 9).topics.at(0).error_code);
  }
  template <class Request, class Response, class Handler, class... From>
  void add(Handler handler, const From&... from) {
    apis.add<Request, Response>([handler, &from...](const auto& context, auto&& request, auto reply) {
      handler(context, from..., std::move(request), std::move(reply));
    });
  }

  testing::PartitionWorld world;
  MetadataCache metadata;
  Creator creator{metadata};
  AdvertisedAddresses addresses{testing::kBrokerId, {}};
  UnreachedAddresses unreached{world.scheduler};
  MetadataService service{metadata, creator, addresses, unreached, [] { return true; }};
  dispatch::ApiTable apis;
  dispatch::Dispatcher dispatcher{apis, world.clock, nullptr};
  dispatch::testing::Caller caller{dispatcher};
};

TEST_F(TopicQuestions, MetadataRemovesDuplicateTopics) {
  MetadataRequest by_id;
  by_id.topics.emplace(3);
  for (auto& topic : *by_id.topics) topic.topic_id = world.topic_id("orders");
  (*by_id.topics)[1].topic_id = Uuid::reserved(77);
  EXPECT_EQ(caller.call<MetadataResponse>(by_id, 13).topics.size(), 2u);
  MetadataRequest by_name;
  by_name.topics.emplace(3);
  for (auto& topic : *by_name.topics) topic.name = "orders";
  EXPECT_EQ(caller.call<MetadataResponse>(by_name, 9).topics.size(), 1u);
}

TEST_F(TopicQuestions, OnlyASingleBrokerShowsATopicInTheResponseThatCreatesIt) {
  EXPECT_EQ(ask_to_create("alone"), ErrorCode::kNone);
  add_broker(testing::kBrokerId + 1);
  EXPECT_EQ(ask_to_create("shared"), ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(ask_to_create("shared"), ErrorCode::kNone);
}

TEST_F(TopicQuestions, ChangedAddressReplacesTheRegisteredOne) {
  const auto address = [this] {
    const auto response = caller.call<MetadataResponse>(MetadataRequest(), 9);
    return Address{response.brokers.at(0).host, response.brokers.at(0).port};
  };
  EXPECT_EQ(address(), (Address{"broker.example", 9092}));
  addresses.change({{"PLAINTEXT", {"127.0.0.1", 32768}}, {"OTHER", {"other", 1}}});
  EXPECT_EQ(address(), (Address{"127.0.0.1", 32768}));
  addresses.change({});
  EXPECT_EQ(address(), (Address{"broker.example", 9092}));
}

TEST_F(TopicQuestions, ClientThatDoesNotArriveAtTheAdvertisedAddressIsReportedOnce) {
  std::vector<std::string> lines;
  set_log_sink([&lines](std::string_view line) { lines.emplace_back(line); });
  caller.client().peer_address = "172.17.0.1";
  caller.client().local_address = "172.18.0.2";
  caller.client().local_port = 29092;
  MetadataRequest request;
  request.topics.emplace(1);
  request.topics->at(0).name = "orders";
  for (int round = 0; round < 2; ++round) {
    caller.call<MetadataResponse>(request, 9);
    caller.call<MetadataResponse>(request, 9);
    world.scheduler.advance_ms(10'000);
  }
  set_log_sink({});
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_NE(lines[0].find("at 172.17.0.1 has connected to 172.18.0.2:29092 and was told to continue at "
                          "broker.example:9092, but has not arrived there within 10 seconds"),
            std::string::npos)
      << lines[0];
}

TEST_F(TopicQuestions, ClientThatContinuesIsNotReported) {
  std::vector<std::string> lines;
  set_log_sink([&lines](std::string_view line) { lines.emplace_back(line); });
  MetadataRequest request;
  request.topics.emplace(1);
  request.topics->at(0).name = "orders";
  caller.call<MetadataResponse>(request, 9);
  dispatch::RequestContext again;  // on a second connection
  again.client = std::make_shared<dispatch::ClientConnection>();
  again.client->peer_address = caller.client().peer_address;
  unreached.connected(again);
  world.scheduler.advance_ms(10'000);
  caller.call<MetadataResponse>(request, 9);
  caller.call<ListOffsetsResponse>(ListOffsetsRequest(), 1);  // on the same connection
  world.scheduler.advance_ms(10'000);
  caller.call<MetadataResponse>(MetadataRequest(), 9);  // asks for all topics, as a tool does
  world.scheduler.advance_ms(10'000);
  set_log_sink({});
  EXPECT_TRUE(lines.empty()) << lines[0];
}

TEST_F(TopicQuestions, LeaderWithoutListenerIsAnErrorByVersion) {
  caller.client().listener = "ELSEWHERE";
  MetadataRequest request;
  request.topics.emplace(1);
  request.topics->at(0).name = "orders";
  for (std::int16_t version = 1; version <= 9; ++version) {
    const auto response = caller.call<MetadataResponse>(request, version);
    const auto& partition = response.topics.at(0).partitions.at(0);
    EXPECT_EQ(partition.error_code, static_cast<std::int16_t>(version < 6 ? ErrorCode::kLeaderNotAvailable
                                                                          : ErrorCode::kListenerNotFound))
        << "version " << version;
    EXPECT_EQ(partition.leader_id, -1);
  }
}

TEST_F(TopicQuestions, ReplicaInALostOrOfflineDirectoryIsOffline) {
  const auto is_offline_in = [this](const Uuid& directory) {
    protocol::PartitionChangeRecord change;
    change.topic_id = world.topic_id("orders");
    change.partition_id = 0;
    change.directories = std::vector{directory};
    apply(metadata, change);
    MetadataRequest request;
    request.topics.emplace(1).front().name = "orders";
    return !caller.call<MetadataResponse>(request, 9).topics.at(0).partitions.at(0).offline_replicas.empty();
  };
  EXPECT_FALSE(is_offline_in(Uuid::reserved(201))) << "the broker has registered no directories";
  EXPECT_TRUE(is_offline_in(controller::kDirectoryLost));
  add_broker(testing::kBrokerId, {Uuid::reserved(200)});
  EXPECT_FALSE(is_offline_in(Uuid::reserved(200)));
  EXPECT_FALSE(is_offline_in(controller::kDirectoryUnassigned));
  EXPECT_FALSE(is_offline_in(controller::kDirectoryMigrating));
  EXPECT_TRUE(is_offline_in(Uuid::reserved(201)));
}

TEST_F(TopicQuestions, Version0OmitsReplicasThatAreDown) {
  protocol::PartitionChangeRecord change;
  change.topic_id = world.topic_id("orders");
  change.partition_id = 0;
  change.replicas = change.isr = std::vector{testing::kBrokerId, 7};
  change.directories = std::vector(2, controller::kDirectoryUnassigned);
  apply(metadata, change);
  MetadataRequest request;
  request.topics.emplace(1).front().name = "orders";
  const auto old = caller.call<MetadataResponse>(request, 0).topics.at(0).partitions.at(0);
  EXPECT_EQ(old.error_code, protocol::wire(ErrorCode::kReplicaNotAvailable));
  EXPECT_EQ(old.leader_id, testing::kBrokerId);
  EXPECT_EQ(old.replica_nodes, std::vector{testing::kBrokerId});
  EXPECT_EQ(old.isr_nodes, std::vector{testing::kBrokerId});
  const auto newer = caller.call<MetadataResponse>(request, 1).topics.at(0).partitions.at(0);
  EXPECT_EQ(newer.error_code, 0);
  EXPECT_EQ(newer.replica_nodes, change.replicas);
}

TEST_F(TopicQuestions, ListOffsetsRejectsDuplicatePartitions) {
  ListOffsetsRequest request;
  for (const std::vector<std::int32_t>& partitions : {std::vector{0, 1}, std::vector{5, 1}}) {
    auto& topic = request.topics.emplace_back();
    topic.name = "orders";
    for (const std::int32_t partition : partitions) {
      auto& wanted = topic.partitions.emplace_back();
      wanted.partition_index = partition;
      wanted.timestamp = -1;
    }
  }
  const auto response = caller.call<ListOffsetsResponse>(request, 7);
  std::vector<std::int16_t> errors;
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) errors.push_back(partition.error_code);
  }
  const auto invalid = static_cast<std::int16_t>(ErrorCode::kInvalidRequest);
  const auto unknown = static_cast<std::int16_t>(ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(errors, (std::vector<std::int16_t>{0, invalid, unknown, invalid}));
}

TEST_F(TopicQuestions, DescribeLogDirsReturnsRequestedPartitions) {
  world.create_topic("payments", 1);
  DescribeLogDirsRequest request;
  request.topics.emplace(2);
  for (auto& topic : *request.topics) topic.topic = "orders";
  (*request.topics)[0].partitions = {1, 1};
  (*request.topics)[1].partitions = {1, 9};
  const auto response = caller.call<DescribeLogDirsResponse>(request, 4);
  ASSERT_EQ(response.results.at(0).topics.size(), 1u);
  ASSERT_EQ(response.results[0].topics[0].partitions.size(), 1u);
  EXPECT_EQ(response.results[0].topics[0].partitions[0].partition_index, 1);
}

TEST_F(TopicQuestions, CordonedDirectoriesAreMarked) {
  const auto is_cordoned = [&](std::int16_t version) {
    return caller.call<DescribeLogDirsResponse>(DescribeLogDirsRequest(), version).results.at(0).is_cordoned;
  };
  EXPECT_FALSE(is_cordoned(5));
  world.logs->log_dirs().set_cordoned(world.logs->directories());
  EXPECT_TRUE(is_cordoned(5));
  EXPECT_FALSE(is_cordoned(4)) << "there is no field for it";
}

TEST_F(TopicQuestions, DescribeProducersRemovesDuplicates) {
  DescribeProducersRequest request;
  auto& topic = request.topics.emplace_back();
  topic.name = "orders";
  topic.partition_indexes = {1, 0, 1, 1};
  request.topics.push_back(topic);
  const auto response = caller.call<DescribeProducersResponse>(request, 0);
  EXPECT_EQ(response.topics.at(0).partitions.size(), 2u);
  EXPECT_EQ(response.topics.at(1).partitions.size(), 0u);
}

}  // namespace
}  // namespace barnabas::broker
