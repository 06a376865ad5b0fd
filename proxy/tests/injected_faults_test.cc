#include <gtest/gtest.h>

#include <chrono>
#include <optional>

#include "client/tests/support.h"
#include "network/tests/support.h"
#include "protocol/messages/heartbeat_request.h"
#include "protocol/messages/heartbeat_response.h"
#include "protocol/messages/metadata_request.h"
#include "protocol/messages/metadata_response.h"
#include "proxy/proxy.h"

namespace barnabas::proxy {
namespace {

using network::TestClient;

constexpr std::int16_t kHeartbeatVersion = 4;  // of Heartbeat
constexpr std::chrono::milliseconds kMoment(100);
constexpr std::chrono::seconds kTestTimeout(10);

std::string heartbeat(std::int32_t correlation_id) {
  protocol::Writer writer;
  protocol::RequestHeader header;
  header.request_api_key = static_cast<std::int16_t>(protocol::ApiKey::kHeartbeat);
  header.request_api_version = kHeartbeatVersion;
  header.correlation_id = correlation_id;
  header.client_id = "tester";
  header.encode(writer, 2);
  protocol::HeartbeatRequest().encode(writer, kHeartbeatVersion);
  return network::framed(as_text(writer.finish().to_buffer()));
}

struct Answer {
  std::int32_t correlation_id = -1;
  std::int32_t throttle_time_ms = -1;
  bool operator==(const Answer&) const = default;
};

Answer read_answer(TestClient& client) {
  const auto frame = client.read_frame();
  if (!frame || frame->size() < 5) return {};
  protocol::Reader reader(as_bytes(*frame).subspan(5));
  protocol::HeartbeatResponse response;
  EXPECT_TRUE(response.decode(reader, kHeartbeatVersion));
  return {load_be<std::int32_t>(as_bytes(*frame).data()), response.throttle_time_ms};
}

class InjectedFaultsTest : public ::testing::Test {
 protected:
  InjectedFaultsTest() {
    broker.answer<protocol::MetadataRequest, protocol::MetadataResponse>(
        [](const protocol::MetadataRequest&) { return protocol::MetadataResponse(); });
    broker.answer<protocol::HeartbeatRequest, protocol::HeartbeatResponse>(
        [this](const protocol::HeartbeatRequest&) {
          ++handled;
          return protocol::HeartbeatResponse();
        });
    const auto started = proxy.start();
    EXPECT_TRUE(started) << started.error();
  }
  void inject(std::string_view rule) { proxy.clusters()[0]->faults().set({*dispatch::parse_fault(rule)}); }
  TestClient connect() { return TestClient(proxy.clusters()[0]->settings().listen.port); }

  std::atomic<int> handled = 0;
  client::FakeServer broker;
  Proxy proxy{{.clusters = {{.bootstrap_servers = {broker.address()}, .listen = {"127.0.0.1", 0}}},
               .idle_timeout_ms = 1000}};
};

TEST_F(InjectedFaultsTest, ThrottleIsNamedInTheResponseAndHoldsTheNextRequestBack) {
  inject("Heartbeat throttle=150 count=1");
  TestClient client = connect();
  const auto begin = std::chrono::steady_clock::now();
  client.send(heartbeat(1));
  EXPECT_EQ(read_answer(client), (Answer{1, 150}));
  client.send(heartbeat(2));
  EXPECT_EQ(read_answer(client), (Answer{2, 0}));
  EXPECT_GE(std::chrono::steady_clock::now() - begin, std::chrono::milliseconds(150));
}

TEST_F(InjectedFaultsTest, AThrottledConnectionDoesNotDelayTheStop) {
  inject("throttle=60000");
  TestClient client = connect();
  client.send(heartbeat(1));
  EXPECT_EQ(read_answer(client), (Answer{1, 60'000}));
  const auto begin = std::chrono::steady_clock::now();
  proxy.stop(kTestTimeout);
  EXPECT_LT(std::chrono::steady_clock::now() - begin, kTestTimeout / 2);
}

TEST_F(InjectedFaultsTest, DropLeavesTheConnectionOpenWithoutAnswers) {
  TestClient client = connect();
  client.send(heartbeat(1));
  EXPECT_EQ(read_answer(client), (Answer{1, 0}));
  inject("drop count=1");
  client.send(heartbeat(2) + heartbeat(3));
  EXPECT_FALSE(client.closed_within(kMoment));
  TestClient other = connect();
  other.send(heartbeat(4));
  EXPECT_EQ(read_answer(other), (Answer{4, 0}));
  EXPECT_EQ(handled, 2);
  EXPECT_TRUE(client.closed_within(kTestTimeout)) << "after the idle timeout";
}

}  // namespace
}  // namespace barnabas::proxy
