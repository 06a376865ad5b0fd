// Produce, Fetch and Metadata of clients whose rights are limited.
#include "broker/access.h"

#include <gtest/gtest.h>

#include <memory>
#include <vector>

#include "broker/handlers/records/apis.h"
#include "broker/handlers/topics/apis.h"
#include "broker/tests/support/partition_world.h"
#include "broker/tests/support/scripted_gate.h"
#include "broker/tests/support/stand_ins.h"
#include "dispatch/tests/support/call.h"
#include "records/batch_builder.h"
#include "security/acl/acl_authorizer.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;
using protocol::FetchRequest;
using protocol::FetchResponse;
using protocol::MetadataRequest;
using protocol::MetadataResponse;
using protocol::ProduceRequest;
using protocol::ProduceResponse;

class LimitedClient : public ::testing::Test {
 protected:
  LimitedClient() {
    world.create_topic("orders", 1);
    world.create_topic("secrets", 1);
    metadata.set(world.image());
    apis.serve(handle_produce, produce_service);
    apis.serve(handle_fetch, fetch_service);
    apis.serve(handle_metadata, metadata_service);
    dispatcher.guard(&authorizer, nullptr);
    caller.client().principal = "User:ann";
  }

  void allow(security::Operation operation, security::ResourceType type, std::string name) {
    rules.push_back({type, std::move(name), false, "User:ann", "*", operation, true});
    authorizer.use(std::make_shared<const security::AclTable>(rules));
  }

  ErrorCode produce(const std::string& topic, std::int16_t version) {
    records::BatchBuilder builder{records::BatchOptions()};
    builder.add(1, as_bytes("key"), as_bytes("value"));
    ProduceRequest request;
    request.acks = 1;
    auto& data = request.topic_data.emplace_back();
    data.name = topic;
    data.topic_id = world.topic_id(topic);
    data.partition_data.emplace_back().records = Payload::own(builder.build());
    const auto response = caller.call<ProduceResponse>(request, version);
    return protocol::error_from_wire(response.responses.at(0).partition_responses.at(0).error_code);
  }
  ErrorCode fetch(const std::string& topic, std::int16_t version, std::int32_t replica = -1) {
    FetchRequest request;
    request.replica_state.replica_id = replica;
    auto& wanted = request.topics.emplace_back();
    wanted.topic = topic;
    wanted.topic_id = world.topic_id(topic);
    wanted.partitions.emplace_back().partition_max_bytes = 1000;
    const auto response = caller.call<FetchResponse>(request, version);
    return protocol::error_from_wire(response.responses.at(0).partitions.at(0).error_code);
  }

  testing::PartitionWorld world;
  NoTraffic traffic;
  testing::ScriptedGate gate;
  TransactionVerifier verifier{gate, world.clock, world.scheduler, {.enabled = [] { return true; }}};
  MetadataCache metadata;
  ProduceService produce_service{.partitions = *world.partitions,
                                 .clock = world.clock,
                                 .traffic = traffic,
                                 .verifier = verifier,
                                 .metadata = &metadata};
  FetchSessionCache sessions{{}, world.clock, seeded_random(2)};
  FetchService fetch_service{.partitions = *world.partitions,
                             .sessions = sessions,
                             .scheduler = world.scheduler,
                             .traffic = traffic,
                             .metadata = &metadata};
  NoTopics creator;
  AdvertisedAddresses addresses{testing::kBrokerId, {}};
  UnreachedAddresses unreached{world.scheduler};
  MetadataService metadata_service{metadata, creator, addresses, unreached, [] { return true; }};
  std::vector<security::AclRule> rules;
  security::AclAuthorizer authorizer{{}};
  dispatch::ApiTable apis;
  dispatch::Dispatcher dispatcher{apis, world.clock, nullptr};
  dispatch::testing::Caller caller{dispatcher};
};

TEST_F(LimitedClient, UsesOnlyPermittedTopics) {
  allow(security::Operation::kAll, security::ResourceType::kTopic, "orders");
  for (const std::int16_t version : {12, 13}) {  // by name and by id
    EXPECT_EQ(produce("orders", version), ErrorCode::kNone);
    EXPECT_EQ(produce("secrets", version), ErrorCode::kTopicAuthorizationFailed);
    EXPECT_EQ(fetch("orders", version), ErrorCode::kNone);
    EXPECT_EQ(fetch("secrets", version), ErrorCode::kTopicAuthorizationFailed);
  }
}

TEST_F(LimitedClient, LearnsThatATopicIdOfZeroIsUnknown) {
  ProduceRequest write;
  write.acks = 1;
  write.topic_data.emplace_back().partition_data.emplace_back();
  FetchRequest read;
  read.topics.emplace_back().partitions.emplace_back();
  for (const auto& [version, error] :
       {std::pair<std::int16_t, ErrorCode>(12, ErrorCode::kTopicAuthorizationFailed),
        {13, ErrorCode::kUnknownTopicId}}) {
    EXPECT_EQ(
        caller.call<ProduceResponse>(write, version).responses.at(0).partition_responses.at(0).error_code,
        protocol::wire(error));
    EXPECT_EQ(caller.call<FetchResponse>(read, version).responses.at(0).partitions.at(0).error_code,
              protocol::wire(error));
  }
}

TEST_F(LimitedClient, NeedsClusterActionToFetchAsAFollower) {
  allow(security::Operation::kAll, security::ResourceType::kTopic, "*");
  EXPECT_EQ(fetch("orders", 17, 2), ErrorCode::kTopicAuthorizationFailed);
  allow(security::Operation::kClusterAction, security::ResourceType::kCluster, "kafka-cluster");
  EXPECT_NE(fetch("orders", 17, 2), ErrorCode::kTopicAuthorizationFailed);
}

TEST_F(LimitedClient, DoesNotSeeHiddenTopics) {
  allow(security::Operation::kDescribe, security::ResourceType::kTopic, "orders");
  MetadataRequest all;
  all.topics = std::nullopt;
  const auto listed = caller.call<MetadataResponse>(all, 12);
  ASSERT_EQ(listed.topics.size(), 1u);
  EXPECT_EQ(listed.topics[0].name, "orders");
  MetadataRequest named;
  for (const char* name : {"secrets", "missing"}) named.topics->emplace_back().name = name;
  for (const auto& topic : caller.call<MetadataResponse>(named, 12).topics)
    EXPECT_EQ(protocol::error_from_wire(topic.error_code), ErrorCode::kTopicAuthorizationFailed);
}

}  // namespace
}  // namespace barnabas::broker
