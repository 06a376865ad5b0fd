// A proxy at which clients log in, and which logs in to the brokers.
#include <gtest/gtest.h>

#include <thread>

#include "protocol/messages/api_versions_request.h"
#include "protocol/messages/describe_user_scram_credentials_request.h"
#include "proxy/login/scram_users.h"
#include "proxy/tests/login_fixture.h"

namespace barnabas::proxy {
namespace {

TEST_F(LoginProxyTest, LogsInToTheBrokersInItsOwnName) {
  SecuredBroker broker(security::Passwords{{"proxy", "proxy-secret"}});
  start(settings(broker));
  EXPECT_EQ(principal_upstream(user("alice", "alice-secret")), "User:proxy");
  EXPECT_EQ(principal_upstream(user("bob", "bob-secret")), "User:proxy");
}

TEST_F(LoginProxyTest, RefusesClientsAsABrokerDoes) {
  SecuredBroker broker(security::Passwords{{"proxy", "proxy-secret"}});
  start(settings(broker));
  EXPECT_THAT(principal_upstream(user("alice", "wrong")),
              ::testing::HasSubstr("Authentication failed: Invalid username or password"));
  EXPECT_THAT(principal_upstream(user("proxy", "proxy-secret")), ::testing::HasSubstr("Invalid username"));
  TestClient early(port());
  early.send_frame(as_text(Caller::frame(protocol::ListGroupsRequest(), 4)));
  EXPECT_TRUE(early.closed_within(milliseconds(5'000))) << "a request before the login";
  TestClient other(port());
  protocol::SaslHandshakeRequest handshake;
  handshake.mechanism = "GSSAPI";
  const auto response = ask<protocol::SaslHandshakeResponse>(other, handshake, 1);
  EXPECT_EQ(protocol::error_from_wire(response.error_code), ErrorCode::kUnsupportedSaslMechanism);
  EXPECT_EQ(response.mechanisms, std::vector<std::string>{"PLAIN"});
  EXPECT_TRUE(other.closed_within(milliseconds(5'000)));
}

// All frames of a client arrive together: the login, whose tokens have no header, and the first request.
TEST_F(LoginProxyTest, TakesTokensWithoutAHeaderAndRequestsBehindThem) {
  SecuredBroker broker(security::Passwords{{"proxy", "proxy-secret"}});
  start(settings(broker));
  TestClient client(port());
  protocol::SaslHandshakeRequest handshake;
  handshake.mechanism = "PLAIN";
  client.send(network::framed(as_text(Caller::frame(handshake, 0))) +
              network::framed("\0alice\0alice-secret"sv) +
              network::framed(as_text(Caller::frame(protocol::ListGroupsRequest(), 4))));
  EXPECT_TRUE(client.read_frame());
  EXPECT_EQ(client.read_frame(), "");
  EXPECT_TRUE(client.read_frame().value_or("").contains("User:proxy"));
}

TEST_F(LoginProxyTest, WrongCredentialsOfTheProxyDisconnectClientsWithOneLine) {
  SecuredBroker broker(security::Passwords{{"proxy", "changed"}});
  start(settings(broker));
  const network::LogCapture log;
  for (int i = 0; i < 3; ++i) {
    TestClient client(port());
    EXPECT_EQ(log_in(client), ErrorCode::kNone);
    client.send_frame(as_text(Caller::frame(protocol::ListGroupsRequest(), 4)));
    EXPECT_TRUE(client.closed_within(milliseconds(5'000)));
  }
  const auto lines = log.lines_with("The proxy cannot log in to ");
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_THAT(lines[0], ::testing::HasSubstr("proxy.properties: Authentication failed: Invalid username"));
  EXPECT_EQ(lines[0].find("proxy-secret"), std::string::npos);
}

// Requests wait while the proxy renews its login, and keep their order.
TEST_F(LoginProxyTest, RenewsItsOwnLoginBetweenTheRequestsOfAClient) {
  SecuredBroker broker({{"proxy", "proxy-secret"}}, 1'500);
  start(settings(broker));
  TestClient client(port());
  ASSERT_EQ(log_in(client), ErrorCode::kNone);
  ASSERT_EQ(ask_principal(client), "User:proxy");
  const int before = broker.logins;
  const auto connections = broker.counters().accepted;
  const auto end = std::chrono::steady_clock::now() + milliseconds(4'000);
  std::int32_t sent = 0, answered = 0;
  while (std::chrono::steady_clock::now() < end) {
    std::string frames;
    for (int i = 0; i < 10; ++i)
      frames += network::framed(as_text(Caller::frame(protocol::ListGroupsRequest(), 4, ++sent)));
    client.send(frames);
    for (int i = 0; i < 10; ++i) {
      const auto frame = client.read_frame();
      ASSERT_TRUE(frame);
      ASSERT_EQ(load_be<std::int32_t>(as_bytes(*frame).data()), ++answered);
    }
    std::this_thread::sleep_for(milliseconds(10));
  }
  EXPECT_GE(broker.logins - before, 2);
  EXPECT_LE(broker.counters().accepted - connections, 1) << "besides the proxy's own connection";
}

TEST_F(LoginProxyTest, SessionsOfClientsEndUnlessTheyAreRenewed) {
  SecuredBroker broker(security::Passwords{{"proxy", "proxy-secret"}});
  ClusterSettings cluster = settings(broker);
  cluster.client_security = client_file("connections.max.reauth.ms=1500\n");
  start(std::move(cluster));
  TestClient client(port());
  ASSERT_EQ(log_in(client), ErrorCode::kNone);
  EXPECT_EQ(ask_principal(client), "User:proxy");
  // Sessions run in real time. One session outlasts each of the next two pauses, but not both.
  std::this_thread::sleep_for(milliseconds(1'100));
  EXPECT_EQ(log_in(client), ErrorCode::kNone);
  std::this_thread::sleep_for(milliseconds(1'100));
  EXPECT_EQ(ask_principal(client), "User:proxy") << "after the end of the first session";
  EXPECT_EQ(log_in(client, "\0bob\0bob-secret"sv), ErrorCode::kSaslAuthenticationFailed) << "another user";
  EXPECT_TRUE(client.closed_within(milliseconds(5'000)));
  TestClient late(port());
  ASSERT_EQ(log_in(late), ErrorCode::kNone);
  std::this_thread::sleep_for(milliseconds(1'600));
  late.send_frame(as_text(Caller::frame(protocol::ListGroupsRequest(), 4)));
  EXPECT_TRUE(late.closed_within(milliseconds(5'000)));
}

TEST_F(LoginProxyTest, KeepsClientsAwayFromTheBrokersOwnUsers) {
  SecuredBroker broker(security::Passwords{{"proxy", "proxy-secret"}});
  start(settings(broker));
  TestClient client(port());
  const auto versions = ask<protocol::ApiVersionsResponse>(client, protocol::ApiVersionsRequest(), 3);
  EXPECT_GT(versions.api_keys.size(), 30u);
  for (const auto& api : versions.api_keys) {
    EXPECT_NE(api.api_key, static_cast<std::int16_t>(protocol::ApiKey::kCreateDelegationToken));
    EXPECT_NE(api.api_key, static_cast<std::int16_t>(protocol::ApiKey::kAlterUserScramCredentials));
  }
  ASSERT_EQ(log_in(client), ErrorCode::kNone);
  EXPECT_EQ(ask_principal(client), "User:proxy");
  EXPECT_EQ(log_in(client, "\0proxy\0proxy-secret"sv), ErrorCode::kIllegalSaslState) << "a second login";
  EXPECT_EQ(ask_principal(client), "User:proxy");
  client.send_frame(as_text(Caller::frame(protocol::DescribeUserScramCredentialsRequest(), 0)));
  EXPECT_TRUE(client.closed_within(milliseconds(5'000)));
}

TEST_F(LoginProxyTest, KnowsScramUsersByTheirKeys) {
  SecuredBroker broker(security::Passwords{{"proxy", "proxy-secret"}});
  ClusterSettings cluster = settings(broker);
  const std::string name = "alice = # 1";
  cluster.client_security =
      write("clients.properties",
            concat("sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512\n",
                   scram_user_line(security::ScramHash::kSha512, name, "alice-secret"), "\n"));
  start(std::move(cluster));
  const auto scram = [&](security::ScramHash hash, const std::string& password) {
    security::ClientSecurity security;
    security.mechanism = security::mechanism_of(hash);
    security.begin_login = [=](const std::string&, security::LoginBegun done) {
      done(security::scram_client(hash, name, password));
    };
    return std::make_shared<const security::ClientSecurity>(std::move(security));
  };
  EXPECT_EQ(principal_upstream(scram(security::ScramHash::kSha512, "alice-secret")), "User:proxy");
  EXPECT_THAT(principal_upstream(scram(security::ScramHash::kSha512, "wrong")),
              ::testing::HasSubstr("invalid credentials"));
  EXPECT_THAT(principal_upstream(scram(security::ScramHash::kSha256, "alice-secret")),
              ::testing::HasSubstr("invalid credentials"));
}

TEST_F(LoginProxyTest, TakesNewUsersWithoutARestart) {
  SecuredBroker broker(security::Passwords{{"proxy", "proxy-secret"}});
  start(settings(broker));
  const network::LogCapture log;
  write("clients.properties",
        concat("sasl.enabled.mechanisms=PLAIN\nplain.sasl.jaas.config=", kPlain, "user_carol=\"c\";\n"));
  ASSERT_TRUE(log.wait_for("log in by the new settings"));
  EXPECT_EQ(principal_upstream(user("carol", "c")), "User:proxy");
  EXPECT_THAT(principal_upstream(user("alice", "alice-secret")), ::testing::HasSubstr("Invalid username"));
}

TEST_F(LoginProxyTest, NamesSettingsThatCannotBeUsed) {
  SecuredBroker broker(security::Passwords{{"proxy", "proxy-secret"}});
  const auto error = [&](const std::string& text) {
    ClusterSettings cluster = settings(broker);
    cluster.client_security = write("clients.properties", text);
    const auto started = Proxy({.clusters = {cluster}}).start();
    return started ? "none" : started.error();
  };
  EXPECT_THAT(error("sasl.enabled.mechanisms=PLAIN\n"), ::testing::HasSubstr("sasl.jaas.config"));
  EXPECT_THAT(error("sasl.enabled.mechanisms=DIGEST-MD5\n"),
              ::testing::HasSubstr("DIGEST-MD5 is not supported"));
  const std::string shown =
      error("sasl.enabled.mechanisms=SCRAM-SHA-256\nscram-sha-256.user.alice=alice-secret\n");
  EXPECT_THAT(shown, ::testing::HasSubstr("scram-sha-256.user.alice needs the keys"));
  EXPECT_EQ(shown.find("alice-secret"), std::string::npos);
}

}  // namespace
}  // namespace barnabas::proxy
