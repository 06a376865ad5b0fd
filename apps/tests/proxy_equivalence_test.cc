#include <gtest/gtest.h>

#include <cstdlib>
#include <set>

#include "apps/tests/conversation.h"
#include "common/random.h"
#include "common/strings/text.h"
#include "node/tests/kafka_client.h"
#include "node/tests/running_server.h"
#include "protocol/header.h"
#include "protocol/messages/metadata_request.h"
#include "protocol/messages/metadata_response.h"
#include "protocol/messages/request_header.h"
#include "protocol/testing/any_message.h"
#include "proxy/proxy.h"
#include "proxy/rewrite/versions.h"

namespace barnabas::apps {

using namespace node;
namespace {

using protocol::ApiKey;

// Sends the same requests to a broker directly and through a proxy that advertises the broker's own host.
// With PROXY_TEST_UPSTREAM=PORT, the broker is one that listens on that port of 127.0.0.1, such as Apache
// Kafka.
class ProxyEquivalenceTest : public ::testing::Test {
 protected:
  ProxyEquivalenceTest() {
    if (const char* port = std::getenv("PROXY_TEST_UPSTREAM")) {
      broker_port = parse_number<std::uint16_t>(port).value_or(0);
    } else {
      broker.emplace(broker::ConfigTexts{
          {"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
          {"super.users", "User:ANONYMOUS"},
          {"group.initial.rebalance.delay.ms", "0"},
          {"group.streams.topology.description.plugin.class",
           "org.apache.kafka.server.streams.InMemoryTopologyDescriptionPlugin"},
          {"transaction.state.log.num.partitions", "2"},
          {"share.coordinator.state.topic.num.partitions", "2"}});
      broker_port = broker->kafka_port();
    }
    const auto metadata =
        KafkaClient(broker_port).call<protocol::MetadataResponse>(protocol::MetadataRequest(), 12);
    proxy.emplace(proxy::ProxySettings{.clusters = {{.bootstrap_servers = {{"127.0.0.1", broker_port}},
                                                     .listen = {"127.0.0.1", 0},
                                                     .advertised_host = metadata.brokers.at(0).host}}});
    const auto started = proxy->start();
    EXPECT_TRUE(started) << started.error();
    proxy_port = proxy->clusters()[0]->settings().listen.port;
  }

  std::optional<RunningServer> broker;
  std::optional<proxy::Proxy> proxy;
  std::uint16_t broker_port = 0;
  std::uint16_t proxy_port = 0;
};

bool is_forwarded(const protocol::ApiInfo& api, std::int16_t version) {
  return proxy::is_forwarded(static_cast<std::int16_t>(api.key), version, proxy::NewerRequests::kStrict);
}

// For the output of a failure: letters, digits and the codes of all other bytes.
std::string printable(std::string_view bytes) {
  std::string text;
  for (const char each : bytes) {
    if (std::isalnum(static_cast<unsigned char>(each)) != 0)
      text += each;
    else
      text += concat('<', int{static_cast<unsigned char>(each)}, '>');
  }
  return text;
}

TEST_F(ProxyEquivalenceTest, RequestsWithContentAreAnsweredAsByTheBroker) {
  std::set<std::pair<ApiKey, std::int16_t>> compared;
  for (std::int16_t step = 0; step < Conversation::kSteps; ++step) {
    const std::vector<Exchange> direct = Conversation(broker_port, Way::kDirect, step).run();
    const std::vector<Exchange> proxied = Conversation(proxy_port, Way::kProxied, step).run();
    ASSERT_EQ(proxied.size(), direct.size());
    for (std::size_t i = 0; i < direct.size(); ++i) {
      ASSERT_EQ(proxied[i].api, direct[i].api);
      EXPECT_EQ(printable(proxied[i].response), printable(direct[i].response))
          << direct[i].api->name << ", version " << direct[i].version;
      compared.emplace(direct[i].api->key, direct[i].version);
    }
  }
  for (const protocol::ApiInfo& api : protocol::kApis) {
    for (std::int16_t version = api.kafka_min_version; version <= api.kafka_max_version; ++version) {
      EXPECT_TRUE(!api.on_broker || !is_forwarded(api, version) || compared.contains({api.key, version}))
          << api.name << ", version " << version << " is not compared";
    }
  }
}

// The response with the port of the connection replaced, or "closed".
std::string ask(std::uint16_t port, ByteView request) {
  std::string response;
  try {
    response = std::string(as_text(KafkaClient(port).ask(request)));
  } catch (const std::exception&) {
    return "closed";
  }
  std::string number(4, '\0');
  store_be(reinterpret_cast<std::uint8_t*>(number.data()), std::int32_t{port});
  for (auto at = response.find(number); at != std::string::npos; at = response.find(number, at))
    response.replace(at, number.size(), "PORT");
  return response;
}

// Brokers refuse many of these.
TEST_F(ProxyEquivalenceTest, EmptyRequestsAreAnsweredAsByTheBroker) {
  // Without acks, Produce has no response. The proxy's own rules decide what ApiVersions offers.
  const std::set<ApiKey> others{ApiKey::kProduce, ApiKey::kApiVersions};
  // New ids or the free space of the disk: only the size of these responses is compared.
  const std::set<ApiKey> varying{ApiKey::kInitProducerId, ApiKey::kGetTelemetrySubscriptions,
                                 ApiKey::kDescribeLogDirs, ApiKey::kDescribeQuorum};
  const std::unique_ptr<Random> random = seeded_random(1);
  protocol::testing::Filler filler(*random, protocol::testing::Shape::kEmpty);
  for (const protocol::ApiInfo& api : protocol::kApis) {
    if (!api.on_broker || others.contains(api.key)) continue;
    for (std::int16_t version = api.kafka_min_version; version <= api.kafka_max_version; ++version) {
      if (!is_forwarded(api, version)) continue;
      const auto request = protocol::testing::find_message(concat(api.name, "Request"))->make();
      request->fill(filler, version);
      protocol::Writer writer;
      protocol::RequestHeader header;
      header.request_api_key = static_cast<std::int16_t>(api.key);
      header.request_api_version = version;
      header.encode(writer, protocol::request_header_version(api, version));
      request->encode(writer, version);
      const Buffer frame = writer.finish().to_buffer();
      const std::string direct = ask(broker_port, frame), proxied = ask(proxy_port, frame);
      if (varying.contains(api.key))
        EXPECT_EQ(proxied.size(), direct.size()) << api.name << ", version " << version;
      else
        EXPECT_EQ(printable(proxied), printable(direct)) << api.name << ", version " << version;
    }
  }
}

}  // namespace
}  // namespace barnabas::apps
