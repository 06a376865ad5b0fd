#include "dispatch/dispatcher.h"

#include "broker/handlers/cluster/apis.h"
#include "dispatch/tests/support/call.h"
#include "protocol/error_code.h"
#include "protocol/messages/push_telemetry_request.h"
#include "protocol/messages/push_telemetry_response.h"

namespace barnabas::broker {
namespace {

using protocol::ApiVersionsRequest;
using protocol::ApiVersionsResponse;
using protocol::ErrorCode;

class DispatcherTest : public ::testing::Test {
 protected:
  void SetUp() override {
    apis.add<ApiVersionsRequest, ApiVersionsResponse>(
        [this](const auto& context, auto&& request, auto reply) {
          handle_api_versions(context, apis, image, node, std::move(request), std::move(reply));
        });
  }
  static ApiVersionsRequest hello() {
    ApiVersionsRequest request;
    request.client_software_name = "test-client";
    request.client_software_version = "1.0";
    return request;
  }

  controller::MetadataImage image;
  AnsweringNode node{.is_broker = true, .id = 1};
  ManualClock clock;
  dispatch::ApiTable apis;
  dispatch::Dispatcher dispatcher{apis, clock, nullptr};
  dispatch::testing::Caller caller{dispatcher};
};

TEST_F(DispatcherTest, AdvertisesExactlyWhatIsServed) {
  for (std::int16_t version = 0; version <= 5; ++version) {
    const auto response = caller.call<ApiVersionsResponse>(hello(), version);
    EXPECT_EQ(response.error_code, 0);
    ASSERT_EQ(response.api_keys.size(), 1u);
    EXPECT_EQ(response.api_keys[0].api_key, 18);
    EXPECT_EQ(response.api_keys[0].max_version, 5);
  }
  EXPECT_EQ(caller.client().software_name, "test-client");
}

TEST_F(DispatcherTest, AdvertisesTelemetryWithSubscriptions) {
  apis.add<protocol::PushTelemetryRequest, protocol::PushTelemetryResponse>(
      [](const auto&, auto&&, auto reply) { reply.send({}); });
  EXPECT_EQ(caller.call<ApiVersionsResponse>(hello(), 4).api_keys.size(), 1u);
  node.has_telemetry = true;
  EXPECT_EQ(caller.call<ApiVersionsResponse>(hello(), 4).api_keys.size(), 2u);
}

TEST_F(DispatcherTest, AnUnknownVersionOfApiVersionsIsAnsweredAtVersionZero) {
  Buffer frame = dispatch::testing::Caller::frame(hello(), 4);
  store_be<std::int16_t>(frame.data() + 2, 99);
  const auto outcome = caller.send_bytes(std::move(frame));
  const auto response = dispatch::testing::Caller::decode<ApiVersionsResponse>(*outcome, 0);
  EXPECT_EQ(response.error_code, static_cast<std::int16_t>(ErrorCode::kUnsupportedVersion));
  ASSERT_EQ(response.api_keys.size(), 1u);
  EXPECT_EQ(response.api_keys[0].max_version, 5);
}

TEST_F(DispatcherTest, AClientThatExpectsAnotherBrokerIsToldToBootstrapAgain) {
  const auto answer = [this](std::optional<std::string> cluster_id, std::int32_t node_id) {
    auto request = hello();
    request.cluster_id = std::move(cluster_id);
    request.node_id = node_id;
    return static_cast<ErrorCode>(caller.call<ApiVersionsResponse>(request, 5).error_code);
  };
  EXPECT_EQ(answer(image.cluster_id(), 1), ErrorCode::kNone);
  EXPECT_EQ(answer(image.cluster_id(), 2), ErrorCode::kRebootstrapRequired);
  EXPECT_EQ(answer("other", 1), ErrorCode::kRebootstrapRequired);
  EXPECT_EQ(answer("other", -1), ErrorCode::kInvalidRequest);
  EXPECT_EQ(answer(std::nullopt, 1), ErrorCode::kInvalidRequest);
  node.is_broker = false;
  EXPECT_EQ(answer("other", 2), ErrorCode::kNone);
}

TEST_F(DispatcherTest, RejectsInvalidSoftwareNames) {
  for (const char* name : {"", "-x", "x-", "a b", "a\n"}) {
    auto request = hello();
    request.client_software_name = name;
    const auto response = caller.call<ApiVersionsResponse>(request, 4);
    EXPECT_EQ(response.error_code, static_cast<std::int16_t>(ErrorCode::kInvalidRequest)) << name;
  }
}

TEST_F(DispatcherTest, UnservedKeysAndVersionsCloseTheConnection) {
  Buffer frame = dispatch::testing::Caller::frame(hello(), 4);
  store_be<std::int16_t>(frame.data(), 0);
  EXPECT_TRUE(caller.send_bytes(frame)->closed);
  store_be<std::int16_t>(frame.data(), -1);
  EXPECT_TRUE(caller.send_bytes(frame)->closed);
  store_be<std::int16_t>(frame.data(), 32'000);
  EXPECT_TRUE(caller.send_bytes(frame)->closed);
}

TEST_F(DispatcherTest, EveryTruncationClosesTheConnection) {
  const Buffer whole = dispatch::testing::Caller::frame(hello(), 4);
  for (std::size_t size = 0; size < whole.size(); ++size) {
    const auto outcome =
        caller.send_bytes(Buffer(whole.begin(), whole.begin() + static_cast<std::ptrdiff_t>(size)));
    EXPECT_TRUE(outcome->closed) << size << " bytes of " << whole.size();
  }
}

TEST_F(DispatcherTest, IgnoresBytesAfterTheRequest) {
  Buffer frame = dispatch::testing::Caller::frame(hello(), 4);
  frame.insert(frame.end(), {1, 0, 0});
  const auto outcome = caller.send_bytes(std::move(frame));
  EXPECT_FALSE(outcome->closed);
  EXPECT_EQ(dispatch::testing::Caller::decode<ApiVersionsResponse>(*outcome, 4).error_code, 0);
}

}  // namespace
}  // namespace barnabas::broker
