// A server whose listeners have TLS and SASL, with the project's own client.
#include <gtest/gtest.h>

#include <fstream>
#include <thread>

#include "client/cluster.h"
#include "client/tests/support.h"
#include "common/strings/text.h"
#include "node/tests/running_server.h"
#include "protocol/messages/list_groups_request.h"
#include "protocol/messages/list_groups_response.h"
#include "security/oauth/document.h"
#include "security/settings.h"
#include "security/tests/support/certificates.h"

namespace barnabas::node {
namespace {

using namespace std::chrono_literals;
using security::testing::TestAuthority;

class SecureServerTest : public ::testing::Test {
 protected:
  SecureServerTest() {
    const auto certificate = authority_.issue("broker");
    std::ofstream(folder_ / "broker.pem") << certificate.key << certificate.certificate;
    std::ofstream(folder_ / "ca.pem") << authority_.certificate();
  }
  ~SecureServerTest() override { std::filesystem::remove_all(folder_); }

  broker::ConfigTexts settings() const {
    return {{"listeners", "SASL_SSL://127.0.0.1:0,CONTROLLER://127.0.0.1:0"},
            {"listener.security.protocol.map", "SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT"},
            {"inter.broker.listener.name", "SASL_SSL"},
            {"admin.listeners", "https://127.0.0.1:0"},
            {"ssl.keystore.type", "PEM"},
            {"ssl.keystore.location", (folder_ / "broker.pem").string()},
            {"ssl.truststore.type", "PEM"},
            {"ssl.truststore.location", (folder_ / "ca.pem").string()},
            {"sasl.enabled.mechanisms", "SCRAM-SHA-512"},
            {"sasl.mechanism.inter.broker.protocol", "SCRAM-SHA-512"},
            {"listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config", entry("alice-secret")},
            {"barnabas.initial.scram.users", "SCRAM-SHA-512=[name=alice,password=alice-secret]"},
            {"connections.max.reauth.ms", "2000"}};
  }
  static std::string entry(std::string_view password) {
    return concat("x.ScramLoginModule required username=\"alice\" password=\"", password, "\";");
  }
  std::shared_ptr<const security::ClientSecurity> login(std::string_view password) const {
    const std::map<std::string, std::string, std::less<>> texts = {
        {"security.protocol", "SASL_SSL"},
        {"sasl.mechanism", "SCRAM-SHA-512"},
        {"sasl.jaas.config", entry(password)},
        {"ssl.truststore.type", "PEM"},
        {"ssl.truststore.location", folder_ / "ca.pem"}};
    const auto found =
        security::read_client_security([texts](std::string_view name) -> std::optional<std::string> {
          const auto text = texts.find(name);
          return text == texts.end() ? std::nullopt : std::optional(text->second);
        });
    EXPECT_TRUE(found) << found.error();
    return found.value_or(nullptr);
  }
  static std::uint16_t port_of(const RunningServer& running, std::string_view start) {
    for (const std::string& address : running.server().addresses())
      if (address.starts_with(start))
        return parse_number<std::uint16_t>(address.substr(address.rfind(':') + 1)).value_or(0);
    return 0;
  }

  const std::filesystem::path folder_ = fresh_directory();
  const TestAuthority authority_;
};

Result<protocol::ListGroupsResponse, client::Error> ask(client::Cluster& cluster) {
  client::Waiter<protocol::ListGroupsResponse> waiter;
  cluster.send_to_any<protocol::ListGroupsResponse>(protocol::ListGroupsRequest(), {.timeout = 10s},
                                                    waiter.callback());
  return waiter.wait();
}

// The session ends after two seconds unless the client renews it.
TEST_F(SecureServerTest, ClientsRenewTheirLoginWhileTheyAreConnected) {
  const RunningServer running(settings());
  client::ClientThread thread;
  client::Cluster cluster(thread.threads(), thread.loop(),
                          {.bootstrap_servers = {{"127.0.0.1", port_of(running, "SASL_SSL")}},
                           .security = login("alice-secret")});
  const auto end = std::chrono::steady_clock::now() + 5s;
  while (std::chrono::steady_clock::now() < end) {
    const auto response = ask(cluster);
    ASSERT_TRUE(response.has_value()) << response.error().to_string();
    std::this_thread::sleep_for(50ms);
  }
  cluster.stop();
}

TEST_F(SecureServerTest, AWrongPasswordIsFinal) {
  const RunningServer running(settings());
  client::ClientThread thread;
  client::Cluster cluster(
      thread.threads(), thread.loop(),
      {.bootstrap_servers = {{"127.0.0.1", port_of(running, "SASL_SSL")}}, .security = login("wrong")});
  const auto response = ask(cluster);
  ASSERT_FALSE(response.has_value());
  EXPECT_EQ(response.error().kind, client::Error::Kind::kNotAuthenticated);
  EXPECT_TRUE(response.error().message.contains("invalid credentials with SASL mechanism SCRAM-SHA-512"));
  cluster.stop();
}

TEST_F(SecureServerTest, TheHttpEndpointHasACertificate) {
  const RunningServer running(settings());
  const std::string url = concat("https://127.0.0.1:", port_of(running, "https"), "/livez");
  const auto read = [&url](const security::JaasEntry& entry) {
    const auto request =
        security::request_to_provider(url, [](std::string_view) { return std::nullopt; }, entry);
    return request ? security::read_document(*request) : unexpected(request.error());
  };
  security::JaasEntry trusting;
  trusting.options["ssl.truststore.type"] = "PEM";
  trusting.options["ssl.truststore.location"] = folder_ / "ca.pem";
  const auto answer = read(trusting);
  EXPECT_TRUE(answer.has_value()) << answer.error();
  EXPECT_FALSE(read({}).has_value()) << "its authority is not a known one";
}

}  // namespace
}  // namespace barnabas::node
