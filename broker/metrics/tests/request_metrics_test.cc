#include "broker/metrics/request_metrics.h"

#include "common/strings/text.h"
#include "protocol/messages/delete_topics_request.h"
#include "protocol/messages/delete_topics_response.h"
#include "protocol/messages/fetch_request.h"
#include "protocol/messages/fetch_response.h"

namespace barnabas::broker {
namespace {

using protocol::ApiKey;
using ::testing::HasSubstr;
using ::testing::Not;

class Sink final : public network::ResponseSink {
 public:
  void complete(std::uint64_t, network::ResponseOutcome&&) override {}
};

network::ResponseSlot slot() {
  return {std::make_shared<Sink>(), 0};
}

struct Fixture : ::testing::Test {
  Fixture() {
    apis.add<protocol::DeleteTopicsRequest, protocol::DeleteTopicsResponse>([](auto&&...) {});
    metrics.add(apis);
  }

  ManualClock clock;
  MetricsRegistry registry{clock};
  RequestMetrics metrics{registry, clock};
  dispatch::ApiTable apis;
};

using RequestMetricsTest = Fixture;

TEST_F(RequestMetricsTest, CountsEveryErrorCodeOfAResponse) {
  protocol::DeleteTopicsResponse response;
  response.responses.resize(3);
  response.responses[1].error_code = 3;
  response.responses[2].error_code = 3;
  dispatch::RawReply reply(slot(), &metrics, *protocol::find_api(20), 4, 7, clock.monotonic_ns());
  reply.send(response);

  const std::string text = registry.text();
  EXPECT_THAT(
      text,
      HasSubstr("kafka_network_requestmetrics_errors_total{request=\"DeleteTopics\",error=\"NONE\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("kafka_network_requestmetrics_errors_total{request=\"DeleteTopics\","
                              "error=\"UNKNOWN_TOPIC_OR_PARTITION\"} 2\n"));
  EXPECT_THAT(
      text,
      HasSubstr("kafka_network_requestmetrics_requests_total{request=\"DeleteTopics\",version=\"4\"} 1\n"));
}

TEST_F(RequestMetricsTest, FetchIsTheSumOfConsumersAndFollowers) {
  apis.add<protocol::FetchRequest, protocol::FetchResponse>([](auto&&...) {});
  metrics.add(apis);
  for (const bool is_follower : {true, true, false}) {
    dispatch::RawReply reply(slot(), &metrics, *protocol::find_api(1), 12, 7, clock.monotonic_ns());
    if (is_follower) reply.from_follower();
    metrics.handled(ApiKey::kFetch, clock.monotonic_ns(), 1);
    reply.send(protocol::FetchResponse());
  }
  const std::string text = registry.text();
  for (const auto& [request, count] : {std::pair{"Fetch", 3}, {"FetchFollower", 2}, {"FetchConsumer", 1}}) {
    EXPECT_THAT(text,
                HasSubstr(concat("requests_total{request=\"", request, "\",version=\"12\"} ", count, "\n")));
    EXPECT_THAT(text, HasSubstr(concat("localtimems_count{request=\"", request, "\"} ", count, "\n")));
  }
  EXPECT_THAT(text, HasSubstr("errors_total{request=\"Fetch\",error=\"NONE\"} 3\n"));
}

TEST_F(RequestMetricsTest, OmitsErrorsThatNeverOccurred) {
  EXPECT_THAT(registry.text(), Not(HasSubstr("errors_total")));
}

TEST_F(RequestMetricsTest, LocalTimeEndsWithHandlerAndTotalTimeWithResponse) {
  const std::int64_t received_ns = clock.monotonic_ns();
  clock.advance_ms(10);
  metrics.handled(ApiKey::kDeleteTopics, received_ns, 1);
  clock.advance_ms(990);
  metrics.replied(ApiKey::kDeleteTopics, 4, received_ns, 0);
  const auto local =
      registry.summary("kafka_network_requestmetrics_localtimems", "", {{"request", "DeleteTopics"}});
  const auto total =
      registry.summary("kafka_network_requestmetrics_totaltimems", "", {{"request", "DeleteTopics"}});
  EXPECT_NEAR(local->quantile(0.5), 10, 0.6);
  EXPECT_NEAR(total->quantile(0.5), 1000, 60);
}

TEST_F(RequestMetricsTest, RecordsSendTime) {
  metrics.sent(ApiKey::kDeleteTopics, 20'000'000);
  metrics.sent(ApiKey::kProduce, 20'000'000);  // not in the table
  const auto times =
      registry.summary("kafka_network_requestmetrics_responsesendtimems", "", {{"request", "DeleteTopics"}});
  EXPECT_EQ(times->count(), 1);
  EXPECT_NEAR(times->quantile(1), 20, 1.2);
}

TEST_F(RequestMetricsTest, RequestsHandledTogetherShareLocalTime) {
  const std::int64_t received_ns = clock.monotonic_ns();
  clock.advance_ms(40);
  metrics.handled(ApiKey::kDeleteTopics, received_ns, 4);
  const auto local =
      registry.summary("kafka_network_requestmetrics_localtimems", "", {{"request", "DeleteTopics"}});
  EXPECT_EQ(local->count(), 4);
  EXPECT_NEAR(local->quantile(1), 10, 0.6);
}

TEST_F(RequestMetricsTest, RemoteTimeIsZeroUnlessRequestWaited) {
  const auto remote =
      registry.summary("kafka_network_requestmetrics_remotetimems", "", {{"request", "DeleteTopics"}});
  const std::int64_t received_ns = clock.monotonic_ns();
  metrics.began(received_ns);
  clock.advance_ms(10);
  metrics.replied(ApiKey::kDeleteTopics, 4, received_ns, 0);
  metrics.handled(ApiKey::kDeleteTopics, received_ns, 1);
  EXPECT_EQ(remote->quantile(1), 0) << "the handler sent the response";
  clock.advance_ms(990);
  metrics.replied(ApiKey::kDeleteTopics, 4, received_ns, 0);
  EXPECT_NEAR(remote->quantile(1), 1000, 60);
  EXPECT_EQ(remote->count(), 2);
}

TEST_F(RequestMetricsTest, QueueTimesAreZero) {
  metrics.replied(ApiKey::kDeleteTopics, 4, clock.monotonic_ns(), 0);
  const std::string text = registry.text();
  for (const char* queue : {"requestqueuetimems", "responsequeuetimems"}) {
    const std::string name = concat("kafka_network_requestmetrics_", queue);
    EXPECT_THAT(text, HasSubstr(concat(name, "{request=\"DeleteTopics\",quantile=\"0.99\"} 0\n")));
    EXPECT_THAT(text, HasSubstr(concat(name, "_count{request=\"DeleteTopics\"} 1\n")));
  }
  EXPECT_THAT(text, HasSubstr("\nkafka_network_requestchannel_requestqueuesize 0\n"));
}

TEST_F(RequestMetricsTest, IgnoresUnknownErrorCodesAndApiKeys) {
  metrics.answered(ApiKey::kProduce, 0, 1);  // not in the table
  metrics.answered(ApiKey::kDeleteTopics, 32767, 1);
  metrics.answered(ApiKey::kDeleteTopics, -1, 1);
  EXPECT_THAT(registry.text(), HasSubstr("error=\"UNKNOWN_SERVER_ERROR\"} 1\n"));
}

}  // namespace
}  // namespace barnabas::broker
