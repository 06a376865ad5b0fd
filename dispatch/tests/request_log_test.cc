#include "dispatch/request_log.h"

#include <nlohmann/json.hpp>

#include "common/logging.h"
#include "dispatch/tests/support/call.h"
#include "protocol/messages/fetch_request.h"
#include "protocol/messages/fetch_response.h"
#include "protocol/messages/produce_request.h"
#include "protocol/messages/produce_response.h"

namespace barnabas::dispatch {
namespace {

using Json = nlohmann::json;
using protocol::FetchRequest;
using protocol::FetchResponse;
using protocol::ProduceRequest;
using protocol::ProduceResponse;

class RequestLogTest : public ::testing::Test {
 protected:
  RequestLogTest() {
    set_log_sink([this](std::string_view line) { lines.emplace_back(line); });
    set_logger_level("kafka.request.logger", LogLevel::kDebug);
    apis.add<ProduceRequest, ProduceResponse>([this](const auto&, auto&& request, auto reply) {
      clock.advance_ms(2);
      if (request.acks == 0) return reply.send_nothing();
      ProduceResponse response;
      auto& topic = response.responses.emplace_back();
      topic.partition_responses.resize(2);
      topic.partition_responses[1].error_code = 3;
      reply.send(response);
    });
    apis.add<FetchRequest, FetchResponse>([this](const auto&, auto&&, auto reply) {
      parked = std::make_unique<Reply<FetchResponse>>(std::move(reply));
      clock.advance_ms(1);
    });
  }
  ~RequestLogTest() override {
    parked.reset();
    set_logger_level("kafka.request.logger", std::nullopt);
    set_log_sink({});
  }

  static ProduceRequest produce(std::int16_t acks) {
    ProduceRequest request;
    request.acks = acks;
    auto& topic = request.topic_data.emplace_back();
    topic.name = "orders";
    topic.partition_data.resize(2);
    topic.partition_data[1].index = 5;
    return request;
  }
  Json only_line() const {
    if (lines.size() != 1) return {{"lines", lines.size()}};
    const std::string& line = lines.front();
    constexpr std::string_view kStart = "Completed request:";
    const std::size_t start = line.find(kStart) + kStart.size();
    return Json::parse(line.substr(start, line.rfind(" (kafka.request.logger)") - start));
  }

  std::vector<std::string> lines;
  ManualClock clock;
  ApiTable apis;
  RequestLog log{clock, [](const Uuid& id) { return id.is_zero() ? "" : "payments"; }};
  Dispatcher dispatcher{apis, clock, nullptr, &log};
  testing::Caller caller{dispatcher};
  std::unique_ptr<Reply<FetchResponse>> parked;
};

TEST_F(RequestLogTest, ShowsApiClientTopicsErrorsAndTime) {
  caller.send(produce(-1), 9);
  const Json line = only_line();
  EXPECT_EQ(line["requestHeader"],
            Json::parse(R"({"requestApiKey": 0, "requestApiVersion": 9, "correlationId": 7,
                                                   "clientId": "tester", "requestApiKeyName": "PRODUCE"})"));
  EXPECT_EQ(line["request"], Json::parse(R"({"topics": [{"name": "orders", "partitions": [0, 5]}]})"));
  EXPECT_EQ(line["response"]["errorCodes"], Json::parse(R"({"NONE": 1, "UNKNOWN_TOPIC_OR_PARTITION": 1})"));
  EXPECT_EQ(line["localTimeMs"], 2);
  EXPECT_EQ(line["remoteTimeMs"], 0);
  EXPECT_EQ(line["listener"], "PLAINTEXT");
}

TEST_F(RequestLogTest, ShowsRequestsWithoutAnAnswer) {
  caller.send(produce(0), 9);
  EXPECT_EQ(only_line()["response"], Json::object());
}

TEST_F(RequestLogTest, SeparatesHandlerTimeFromWaitingTime) {
  FetchRequest request;
  request.topics.emplace_back().topic_id = Uuid::reserved(9);
  request.topics.back().partitions.emplace_back().partition = 3;
  caller.send(request, 16);
  EXPECT_TRUE(lines.empty());
  clock.advance_ms(500);
  parked->send({});
  const Json line = only_line();
  EXPECT_EQ(line["request"], Json::parse(R"({"topics": [{"name": "payments", "partitions": [3]}]})"));
  EXPECT_EQ(line["localTimeMs"], 1);
  EXPECT_EQ(line["remoteTimeMs"], 500);
  EXPECT_EQ(line["totalTimeMs"], 501);
}

TEST_F(RequestLogTest, ShowsTopicsOfTheResponseInAFetchSession) {
  caller.send(FetchRequest(), 12);
  FetchResponse response;
  auto& topic = response.responses.emplace_back();
  topic.topic = "orders";
  topic.partitions.emplace_back().partition_index = 4;
  parked->send(response);
  EXPECT_EQ(only_line()["request"], Json::parse(R"({"topics": [{"name": "orders", "partitions": [4]}]})"));
}

TEST_F(RequestLogTest, ShowsWhyAConnectionWasClosed) {
  Buffer frame = testing::Caller::frame(produce(-1), 9);
  frame.resize(frame.size() - 3);
  caller.send_bytes(std::move(frame));
  EXPECT_EQ(only_line()["response"]["closed"], "malformed Produce request, version 9");
}

TEST_F(RequestLogTest, KeepsLinesOfManyPartitionsShort) {
  FetchRequest request;
  request.topics.emplace_back().topic = "orders";
  request.topics.back().partitions.resize(10'000);
  caller.send(request, 12);
  parked->send({});
  EXPECT_EQ(only_line()["request"]["partitionsNotShown"], 9'000);
  EXPECT_LT(lines.front().size(), 6'000u);
}

TEST_F(RequestLogTest, WritesNothingAboveDebug) {
  set_logger_level("kafka.request.logger", LogLevel::kInfo);
  caller.send(produce(-1), 9);
  EXPECT_TRUE(lines.empty());
}

}  // namespace
}  // namespace barnabas::dispatch
