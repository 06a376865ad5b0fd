// A proxy with TLS towards clients and brokers.
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "client/cluster.h"
#include "client/tests/support.h"
#include "common/strings/text.h"
#include "protocol/messages/list_groups_request.h"
#include "protocol/messages/list_groups_response.h"
#include "protocol/messages/metadata_request.h"
#include "protocol/messages/metadata_response.h"
#include "proxy/proxy.h"
#include "security/settings.h"
#include "security/tests/support/certificates.h"
#include "security/tls/tls_context.h"

namespace barnabas::proxy {
namespace {

using security::testing::TestAuthority;

class EncryptedProxyTest : public ::testing::Test {
 protected:
  EncryptedProxyTest() {
    std::filesystem::create_directories(folder_);
    const auto certificate = authority_.issue("proxy");
    write("proxy.pem", concat(certificate.key, certificate.certificate));
    write("ca.pem", authority_.certificate());
    write("server.properties",
          concat("ssl.keystore.type=PEM\nssl.keystore.location=", folder_, "/proxy.pem\n"));
    write("client.properties",
          concat("security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location=", folder_,
                 "/ca.pem\n"));
  }
  ~EncryptedProxyTest() override { std::filesystem::remove_all(folder_); }

  void write(const std::string& name, const std::string& text) {
    std::ofstream(concat(folder_, "/", name)) << text;
  }
  std::shared_ptr<const security::ClientSecurity> trusting() {
    ClusterSettings settings;
    settings.upstream_security = concat(folder_, "/client.properties");
    return *read_upstream_security(settings);
  }

  // The tests run side by side, each in a process of its own.
  const std::string folder_ = concat(::testing::TempDir(), "encrypted-proxy-", ::getpid());
  const TestAuthority authority_;
};

// client -TLS-> proxy -TLS-> proxy -> broker
TEST_F(EncryptedProxyTest, RelaysBetweenEncryptedConnections) {
  client::FakeServer broker;
  const std::string many(200'000, 'x');
  broker.answer<protocol::MetadataRequest, protocol::MetadataResponse>([&](const auto&) {
    protocol::MetadataResponse response;
    auto& node = response.brokers.emplace_back();
    node.node_id = 1;
    node.host = "127.0.0.1";
    node.port = broker.port();
    return response;
  });
  broker.answer<protocol::ListGroupsRequest, protocol::ListGroupsResponse>([&](const auto&) {
    protocol::ListGroupsResponse response;
    for (int i = 0; i < 10; ++i) response.groups.emplace_back().group_id = many.substr(0, 30'000);
    return response;
  });
  ClusterSettings inner;
  inner.name = "inner";
  inner.bootstrap_servers = {broker.address()};
  inner.listen = {"127.0.0.1", 0};
  inner.advertised_host = "127.0.0.1";
  inner.client_security = concat(folder_, "/server.properties");
  Proxy first({.clusters = {inner}});
  const auto first_started = first.start();
  ASSERT_TRUE(first_started) << first_started.error();
  ClusterSettings outer = inner;
  outer.name = "outer";
  outer.bootstrap_servers = {{"127.0.0.1", first.clusters().front()->settings().listen.port}};
  outer.upstream_security = concat(folder_, "/client.properties");
  Proxy second({.clusters = {outer}});
  const auto second_started = second.start();
  ASSERT_TRUE(second_started) << second_started.error();

  client::ClientThread thread;
  client::Cluster cluster(
      thread.threads(), thread.loop(),
      {.bootstrap_servers = {{"127.0.0.1", second.clusters().front()->settings().listen.port}},
       .security = trusting()});
  for (int round = 0; round < 3; ++round) {
    client::Waiter<protocol::ListGroupsResponse> waiter;
    cluster.send_to_node<protocol::ListGroupsResponse>(1, protocol::ListGroupsRequest(), {},
                                                       waiter.callback());
    const auto response = waiter.wait();
    ASSERT_TRUE(response.has_value()) << response.error().to_string();
    EXPECT_EQ(response->groups.size(), 10u);
  }
  cluster.stop();
}

TEST_F(EncryptedProxyTest, NamesWhatIsWrong) {
  ClusterSettings settings;
  settings.bootstrap_servers = {{"127.0.0.1", 1}};
  settings.listen = {"127.0.0.1", 0};
  settings.client_security = concat(folder_, "/missing");
  const auto started = Proxy({.clusters = {settings}}).start();
  ASSERT_FALSE(started.has_value());
  EXPECT_TRUE(started.error().contains("client_security: cannot read ")) << started.error();
}

}  // namespace
}  // namespace barnabas::proxy
