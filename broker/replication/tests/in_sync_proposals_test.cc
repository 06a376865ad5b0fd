#include "broker/replication/in_sync_proposals.h"

#include <gtest/gtest.h>

#include "broker/tests/support/partition_world.h"

namespace barnabas::broker {
namespace {

// Keeps the last request of proposals without an answer.
class SlowController final : public controller::MetadataWriter {
 public:
  using Reply = controller::ApiResult<std::vector<controller::AlteredPartition>>;

  void create_topics(controller::CreateTopicsCommand, Done<std::vector<controller::CreatedTopic>>) override {}
  void alter_configs(controller::AlterConfigsCommand,
                     Done<std::vector<controller::AlteredResource>>) override {}
  void allocate_producer_ids(std::int32_t, std::int64_t,
                             Done<controller::ApiResult<controller::ProducerIdBlock>>) override {}
  void assign_directories(std::int32_t, std::int64_t, std::vector<controller::ReplicaDirectory>,
                          Done<controller::ApiError>) override {}
  void alter_partitions(std::int32_t, std::int64_t, std::vector<controller::AlterPartition> partitions,
                        Done<Reply> done) override {
    asked = std::move(partitions);
    answer = std::move(done);
  }

  std::vector<controller::AlterPartition> asked;
  Done<Reply> answer;
};

TEST(InSyncProposals, ARequestHasOnlyTheNewestOneOfEachPartition) {
  testing::PartitionWorld world;
  world.create_topic("t", 2);
  SlowController slow;
  const auto proposals = std::make_shared<InSyncProposals>(
      InSyncProposals::Environment{slow, world.scheduler, testing::kBrokerId, [] { return 1; }});
  for (const auto& [number, epoch] : {std::pair{0, 0}, {0, 1}, {1, 0}, {0, 2}}) {
    controller::AlterPartition wanted;
    wanted.partition_epoch = epoch;
    proposals->add(world.partitions->find("t", number).value(), wanted);
  }
  std::exchange(slow.answer,
                nullptr)(unexpected(controller::ApiError(protocol::ErrorCode::kRequestTimedOut)));
  world.scheduler.advance_ms(1000);
  std::vector<std::pair<int, int>> asked;
  for (const auto& one : slow.asked) asked.emplace_back(one.partition, one.partition_epoch);
  EXPECT_EQ(asked, (std::vector<std::pair<int, int>>{{0, 2}, {1, 0}}));
}

}  // namespace
}  // namespace barnabas::broker
