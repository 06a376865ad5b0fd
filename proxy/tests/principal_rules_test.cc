// Access rules for clients whose principal the proxy knows.
#include <gtest/gtest.h>

#include "proxy/tests/login_fixture.h"

namespace barnabas::proxy {
namespace {

class PrincipalRulesTest : public LoginProxyTest {
 protected:
  ClusterSettings with_rules(std::initializer_list<std::string_view> rules) {
    ClusterSettings cluster = settings(broker_);
    for (const std::string_view rule : rules) cluster.filters.access.push_back(*parse_access_rule(rule));
    return cluster;
  }
  SecuredBroker broker_{{{"proxy", "proxy-secret"}}};
};

// The broker's only group is hidden from those who may not describe it.
TEST_F(PrincipalRulesTest, ApplyToTheUserWhoHasLoggedIn) {
  start(with_rules({"allow Describe group=* principal=User:alice", "deny"}));
  TestClient alice(port()), bob(port());
  ASSERT_EQ(log_in(alice), ErrorCode::kNone);
  ASSERT_EQ(log_in(bob, "\0bob\0bob-secret"sv), ErrorCode::kNone);
  EXPECT_EQ(ask_principal(alice), "User:proxy");
  EXPECT_EQ(ask_principal(bob), "no response");
}

// Whether the request comes before, within or right behind the login.
TEST_F(PrincipalRulesTest, CannotBeAvoidedByARequestBeforeTheLogin) {
  start(with_rules({"deny principal=User:bob", "deny principal=User:ANONYMOUS"}));
  const std::string request = network::framed(as_text(Caller::frame(protocol::ListGroupsRequest(), 4)));
  protocol::SaslHandshakeRequest plain;
  plain.mechanism = "PLAIN";
  const std::string handshake = network::framed(as_text(Caller::frame(plain, 0)));
  const std::string token = network::framed("\0bob\0bob-secret"sv);
  ASSERT_TRUE(client::wait_until([this] { return broker_.counters().frames_in > 0; }));
  for (const std::string& early : {request + handshake + token, handshake + request + token}) {
    TestClient client(port());
    client.send(early);
    std::string all;
    while (const auto frame = client.read_frame()) all += *frame;
    EXPECT_FALSE(all.contains("User:proxy"));
  }
  TestClient client(port());
  client.send(handshake + token + request);
  client.read_frame();
  EXPECT_EQ(client.read_frame(), "");
  const auto response = client.read_frame();
  ASSERT_TRUE(response);
  EXPECT_FALSE(response->contains("User:proxy"));
}

// Here the broker needs no login, so that only the certificate matters.
TEST_F(PrincipalRulesTest, ApplyToTheNameInACertificate) {
  client::FakeServer broker;
  broker.answer<protocol::MetadataRequest, protocol::MetadataResponse>([&](const auto&) {
    protocol::MetadataResponse response;
    auto& node = response.brokers.emplace_back();
    node.node_id = 1;
    node.host = "127.0.0.1";
    node.port = broker.port();
    return response;
  });
  broker.answer<protocol::ListGroupsRequest, protocol::ListGroupsResponse>([](const auto&) {
    protocol::ListGroupsResponse response;
    response.groups.emplace_back().group_id = "billing";
    response.groups.emplace_back().group_id = "payroll";
    return response;
  });
  ClusterSettings cluster = with_rules({"allow principal=User:CN=alice*", "deny group=billing"});
  cluster.bootstrap_servers = {broker.address()};
  cluster.upstream_security = "";
  cluster.client_security =
      write("tls.properties", concat(tls_settings("server"), "ssl.client.auth=requested\n"));
  start(std::move(cluster));
  EXPECT_EQ(principal_upstream(with_certificate("alice")), "billing");
  EXPECT_EQ(principal_upstream(with_certificate("bob")), "payroll");
}

// The certificate is for the rules, and the password for the broker.
TEST_F(PrincipalRulesTest, LetClientsWithACertificateLogInToTheBroker) {
  ClusterSettings cluster = with_rules({"allow principal=User:CN=alice*", "deny"});
  cluster.client_security =
      write("tls.properties", concat(tls_settings("server"), "ssl.client.auth=required\n"));
  start(std::move(cluster));
  security::ClientSecurity both = *user("proxy", "proxy-secret");
  both.make_transport = with_certificate("alice")->make_transport;
  EXPECT_EQ(principal_upstream(std::make_shared<const security::ClientSecurity>(both)), "User:proxy");
  both.begin_login = user("alice", "alice-secret")->begin_login;
  EXPECT_THAT(principal_upstream(std::make_shared<const security::ClientSecurity>(both)),
              ::testing::HasSubstr("Invalid username"));
}

}  // namespace
}  // namespace barnabas::proxy
