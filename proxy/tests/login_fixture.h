// Test helper: a proxy at which clients log in.
#pragma once

#include <gtest/gtest.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "client/cluster.h"
#include "client/tests/support.h"
#include "common/strings/text.h"
#include "dispatch/tests/support/call.h"
#include "network/tests/support.h"
#include "protocol/error_code.h"
#include "protocol/messages/list_groups_request.h"
#include "protocol/messages/sasl_authenticate_request.h"
#include "protocol/messages/sasl_authenticate_response.h"
#include "protocol/messages/sasl_handshake_request.h"
#include "protocol/messages/sasl_handshake_response.h"
#include "proxy/login/properties_file.h"
#include "proxy/proxy.h"
#include "proxy/tests/secured_broker.h"
#include "security/settings.h"
#include "security/tests/support/certificates.h"

namespace barnabas::proxy {

using dispatch::testing::Caller;
using network::TestClient;
using protocol::ErrorCode;
using std::chrono::milliseconds;
using namespace std::string_view_literals;

constexpr std::string_view kPlain = "org.apache.kafka.common.security.plain.PlainLoginModule required ";

// Sends a request and returns the response; fails if the proxy closes the connection.
template <class Response, class Request>
Response ask(TestClient& client, const Request& request, std::int16_t version) {
  client.send_frame(as_text(Caller::frame(request, version)));
  const auto frame = client.read_frame();
  dispatch::testing::Outcome outcome;
  if (frame) outcome.response.emplace(frame->begin(), frame->end());
  return Caller::decode<Response>(outcome, version);
}

// A proxy with the users alice and bob, in front of a SecuredBroker that knows it as proxy.
class LoginProxyTest : public ::testing::Test {
 protected:
  LoginProxyTest() { std::filesystem::create_directories(folder_); }
  ~LoginProxyTest() override { std::filesystem::remove_all(folder_); }

  std::string write(const std::string& name, const std::string& text) {
    std::ofstream(concat(folder_, "/", name)) << text;
    return concat(folder_, "/", name);
  }
  // The settings of a user of the broker, whose password is NAME-secret.
  std::string upstream_file(std::string_view name = "proxy") {
    return write(concat(name, ".properties"),
                 concat("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=", kPlain,
                        "username=\"", name, "\" password=\"", name, "-secret\";\n"));
  }
  // Clients alice and bob may log in.
  std::string client_file(std::string_view more = "") {
    return write("clients.properties",
                 concat("sasl.enabled.mechanisms=PLAIN\nplain.sasl.jaas.config=", kPlain,
                        "user_alice=\"alice-secret\" user_bob=\"bob-secret\";\n", more));
  }
  // Settings of TLS with a certificate for this name.
  std::string tls_settings(const std::string& name) {
    static const security::testing::TestAuthority authority;
    const auto issued = authority.issue(name);
    return concat("ssl.keystore.type=PEM\nssl.keystore.location=",
                  write(concat(name, ".pem"), concat(issued.key, issued.certificate)),
                  "\nssl.truststore.type=PEM\nssl.truststore.location=",
                  write("ca.pem", authority.certificate()), "\n");
  }
  std::shared_ptr<const security::ClientSecurity> with_certificate(const std::string& name) {
    return *security::read_client_security(security::Protocol::kSsl, "",
                                           SettingsReader(parse_properties(tls_settings(name))), {}, {});
  }
  ClusterSettings settings(const SecuredBroker& broker) {
    ClusterSettings cluster;
    cluster.bootstrap_servers = {broker.address()};
    cluster.listen = {"127.0.0.1", 0};
    cluster.client_security = client_file();
    cluster.upstream_security = upstream_file();
    return cluster;
  }
  void start(ClusterSettings cluster) {
    proxy_.emplace(ProxySettings{.clusters = {std::move(cluster)}, .threads = 2});
    const auto started = proxy_->start();
    ASSERT_TRUE(started) << started.error();
  }
  std::uint16_t port() { return proxy_->clusters().front()->settings().listen.port; }

  static std::shared_ptr<const security::ClientSecurity> user(const std::string& name,
                                                              const std::string& password) {
    security::ClientSecurity security;
    security.mechanism = "PLAIN";
    security.begin_login = [=](const std::string&, security::LoginBegun done) {
      done(security::plain_client(name, password));
    };
    return std::make_shared<const security::ClientSecurity>(std::move(security));
  }
  // The principal by which the broker knows a client of the proxy, or the error.
  std::string principal_upstream(std::shared_ptr<const security::ClientSecurity> security) {
    client::ClientThread thread;
    client::Cluster cluster(thread.threads(), thread.loop(),
                            {.bootstrap_servers = {{"127.0.0.1", port()}}, .security = std::move(security)});
    client::Waiter<protocol::ListGroupsResponse> waiter;
    cluster.send_to_node<protocol::ListGroupsResponse>(1, protocol::ListGroupsRequest(),
                                                       {.timeout = milliseconds(5'000)}, waiter.callback());
    const auto response = waiter.wait();
    cluster.stop();
    return response ? response->groups.at(0).group_id : response.error().to_string();
  }
  static ErrorCode log_in(TestClient& client, std::string_view token = "\0alice\0alice-secret"sv) {
    protocol::SaslHandshakeRequest handshake;
    handshake.mechanism = "PLAIN";
    const auto chosen = ask<protocol::SaslHandshakeResponse>(client, handshake, 1);
    if (chosen.error_code != 0) return protocol::error_from_wire(chosen.error_code);
    protocol::SaslAuthenticateRequest request;
    request.auth_bytes.assign(token.begin(), token.end());
    return protocol::error_from_wire(ask<protocol::SaslAuthenticateResponse>(client, request, 1).error_code);
  }
  static std::string ask_principal(TestClient& client) {
    const auto response = ask<protocol::ListGroupsResponse>(client, protocol::ListGroupsRequest(), 4);
    return response.groups.empty() ? "no response" : response.groups[0].group_id;
  }

  const std::string folder_ = concat(::testing::TempDir(), "login-proxy-", ::getpid());
  std::optional<Proxy> proxy_;
};

}  // namespace barnabas::proxy
