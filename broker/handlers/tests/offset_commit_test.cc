// OffsetCommit stores topic ids, so that a new topic with the same name does not get the offsets.
#include "broker/handlers/groups/apis.h"

#include "broker/tests/support/partition_world.h"
#include "coordinators/groups/consumer/tests/test_cluster.h"
#include "coordinators/groups/group_records.h"
#include "coordinators/runtime/tests/memory_log.h"
#include "dispatch/tests/support/call.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;
using protocol::OffsetCommitRequest;
using protocol::OffsetCommitResponse;

constexpr std::int16_t kByName = 9, kById = 10;

class OffsetCommitTopicIds : public ::testing::Test {
 protected:
  void SetUp() override {
    world.create_topic("orders", 1);
    metadata.set(world.image());
    apis.add<OffsetCommitRequest, OffsetCommitResponse>(
        [this](const auto& context, auto&& request, auto reply) {
          handle_offset_commit(context, groups, metadata, std::move(request), std::move(reply));
        });
    apis.add<protocol::OffsetFetchRequest, protocol::OffsetFetchResponse>(
        [this](const auto& context, auto&& request, auto reply) {
          handle_offset_fetch(context, groups, metadata, std::move(request), std::move(reply));
        });
    groups.on_leader(0, 1);
    world.scheduler.run_pending();
  }
  void TearDown() override { groups.shut_down(); }

  ErrorCode commit(std::int16_t version) {
    OffsetCommitRequest request;
    request.group_id = "g";
    auto& topic = request.topics.emplace_back();
    if (version >= kById) {
      topic.topic_id = topic_id();
    } else {
      topic.name = "orders";
    }
    topic.partitions.emplace_back().committed_offset = 7;
    const auto response = caller.call<OffsetCommitResponse>(request, version);
    return static_cast<ErrorCode>(response.topics.at(0).partitions.at(0).error_code);
  }
  Uuid topic_id() const { return metadata.get()->topic("orders")->id; }
  Uuid stored_topic_id() {
    const auto& bytes = log.partitions[0].back();
    const auto record = groups::decode_record(bytes.key, ByteView(bytes.value.value()));
    return std::get<groups::OffsetRecord>(record.value()).value.value().topic_id;
  }

  testing::PartitionWorld world;
  MetadataCache metadata;
  coordinators::MemoryLog log;
  groups::GroupCoordinator groups{
      {.offsets_topic_partitions = 1}, world.clock, *world.random, world.scheduler, log};
  dispatch::ApiTable apis;
  dispatch::Dispatcher dispatcher{apis, world.clock, nullptr};
  dispatch::testing::Caller caller{dispatcher};
};

TEST_F(OffsetCommitTopicIds, StoresTheTopicIdAtEveryVersion) {
  ASSERT_FALSE(topic_id().is_zero());
  for (std::int16_t version = 1; version <= kById; ++version) {
    ASSERT_EQ(commit(version), ErrorCode::kNone);
    EXPECT_EQ(stored_topic_id(), topic_id()) << version;
  }
}

TEST_F(OffsetCommitTopicIds, VersionZeroIsUnsupported) {
  EXPECT_EQ(commit(0), ErrorCode::kUnsupportedVersion);
  EXPECT_TRUE(log.partitions[0].empty());
  protocol::OffsetFetchRequest request;
  request.topics->emplace_back().partition_indexes = {0};
  const auto response = caller.call<protocol::OffsetFetchResponse>(request, 0);
  const auto& partition = response.topics.at(0).partitions.at(0);
  EXPECT_EQ(static_cast<ErrorCode>(partition.error_code), ErrorCode::kUnsupportedVersion);
  EXPECT_EQ(partition.committed_offset, -1);
}

TEST_F(OffsetCommitTopicIds, ErrorForADeletedTopicDependsOnTheVersion) {
  const auto newer = std::make_shared<groups::consumer::TestCluster>();
  newer->add("orders", 1);
  groups.set_cluster(newer);
  EXPECT_EQ(commit(kByName), ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(commit(kById), ErrorCode::kUnknownTopicId);
}

}  // namespace
}  // namespace barnabas::broker
