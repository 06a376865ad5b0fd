#include "broker/handlers/topics/partition_quota.h"

#include "broker/client_quotas.h"
#include "broker/served_apis.h"
#include "broker/tests/support/controller_world.h"
#include "protocol/messages/create_partitions_request.h"
#include "protocol/messages/create_partitions_response.h"
#include "protocol/messages/create_topics_request.h"
#include "protocol/messages/create_topics_response.h"
#include "protocol/messages/delete_topics_request.h"
#include "protocol/messages/delete_topics_response.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;
using protocol::wire;

// The client may change one partition a second, so it begins with eleven.
class PartitionQuotaTest : public ::testing::Test, protected testing::ControllerWorld {
 protected:
  PartitionQuotaTest() {
    add_change_apis(apis, *service);
    quotas.set({{{{"client-id", "tester"}}, {{"controller_mutation_rate", 1}}}});
    dispatcher.guard(nullptr, &quotas);
    join(1);
  }

  template <class Response, class Request>
  Response call(const Request& request, std::int16_t version) {
    outcome = caller.send(request, version);
    settle();
    return dispatch::testing::Caller::decode<Response>(*outcome, version);
  }
  protocol::CreateTopicsResponse create(const std::string& name, std::int32_t partitions,
                                        std::int16_t version = 7) {
    protocol::CreateTopicsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = name;
    topic.num_partitions = partitions;
    topic.replication_factor = 1;
    return call<protocol::CreateTopicsResponse>(request, version);
  }

  MetricsRegistry metrics{clock};
  ClientQuotas quotas{clock, metrics, {}};
  std::shared_ptr<dispatch::testing::Outcome> outcome;
};

TEST_F(PartitionQuotaTest, RefusesTopicsWhileThereIsADebt) {
  const auto first = create("a", 20);
  EXPECT_EQ(first.topics.at(0).error_code, 0);
  EXPECT_EQ(first.throttle_time_ms, 0);
  const auto second = create("b", 1);
  EXPECT_EQ(second.topics.at(0).error_code, wire(ErrorCode::kThrottlingQuotaExceeded));
  EXPECT_EQ(second.throttle_time_ms, 9000);
  EXPECT_EQ(outcome->pause.count(), 9000);
  clock.advance_ms(9000);
  EXPECT_EQ(create("b", 1).topics.at(0).error_code, 0);
}

TEST_F(PartitionQuotaTest, OlderRequestsWaitAfterwards) {
  const auto response = create("a", 20, 5);
  EXPECT_EQ(response.topics.at(0).error_code, 0);
  EXPECT_EQ(response.throttle_time_ms, 9000);
}

TEST_F(PartitionQuotaTest, CountsDeletedAndAddedPartitions) {
  create("a", 5);
  protocol::CreatePartitionsRequest grow;
  auto& topic = grow.topics.emplace_back();
  topic.name = "a";
  topic.count = 12;
  topic.assignments.reset();
  EXPECT_EQ(call<protocol::CreatePartitionsResponse>(grow, 3).results.at(0).error_code, 0);
  topic.count = 13;
  const auto refused = call<protocol::CreatePartitionsResponse>(grow, 3);
  EXPECT_EQ(refused.results.at(0).error_code, wire(ErrorCode::kThrottlingQuotaExceeded));
  EXPECT_EQ(refused.throttle_time_ms, 1000);

  protocol::DeleteTopicsRequest remove;
  remove.topics.emplace_back().name = "a";
  const auto kept = call<protocol::DeleteTopicsResponse>(remove, 6);
  EXPECT_EQ(kept.responses.at(0).error_code, wire(ErrorCode::kThrottlingQuotaExceeded));
  clock.advance_ms(1000);
  EXPECT_EQ(call<protocol::DeleteTopicsResponse>(remove, 6).responses.at(0).error_code, 0);
  EXPECT_EQ(create("b", 1).throttle_time_ms, 12'000);
}

TEST_F(PartitionQuotaTest, TopicsThatExistDoNotCount) {
  create("a", 11);
  for (int i = 0; i < 5; ++i)
    EXPECT_EQ(create("a", 11).topics.at(0).error_code, wire(ErrorCode::kTopicAlreadyExists)) << i;
}

}  // namespace
}  // namespace barnabas::broker
