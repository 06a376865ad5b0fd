// Test helper: a broker whose clients log in with PLAIN.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "client/tests/support.h"
#include "common/strings/text.h"
#include "dispatch/login.h"
#include "protocol/messages/list_groups_response.h"
#include "protocol/messages/metadata_response.h"
#include "security/sasl/plain.h"

namespace barnabas::proxy {

// Answers Metadata with itself, and ListGroups with one group, whose id is the principal of the connection.
class SecuredBroker final : public network::FrameHandler {
 public:
  // `session_ms`: as connections.max.reauth.ms.
  explicit SecuredBroker(security::Passwords users, std::int64_t session_ms = 0) {
    const auto passwords = std::make_shared<const security::Passwords>(std::move(users));
    security::ListenerLogin rules;
    rules.mechanisms = {{"PLAIN",
                         [this, passwords] {
                           ++logins;
                           return security::plain_server(passwords);
                         },
                         session_ms}};
    rules_ = std::make_shared<const security::ListenerLogin>(std::move(rules));
    network::ListenerOptions options;
    options.host = "127.0.0.1";
    auto listener = network::Listener::open(options, {.threads = &threads_, .clock = &clock_}, *this);
    if (!listener) throw std::runtime_error(listener.error());
    listener_ = std::move(*listener);
    port_ = listener_->port();
    listener_->start();
  }
  ~SecuredBroker() override { listener_.reset(); }

  client::Address address() const { return {"127.0.0.1", port_}; }
  network::ListenerCounters counters() const { return listener_->counters(); }

  std::atomic<int> logins = 0;  // begun, renewals included

  void on_open(network::Connection& connection) override {
    auto state = std::make_shared<State>();
    state->login = std::make_unique<dispatch::Login>(rules_, clock_, threads_);
    connection.session = std::move(state);
  }
  void on_frame(network::Connection& connection, SharedBytes frame, network::ResponseSlot slot) override {
    const auto state = std::static_pointer_cast<State>(connection.session);
    if (state->login->take(connection, state->client, frame, slot)) return;
    const client::Received request(std::move(frame));
    switch (request.api->key) {
      case protocol::ApiKey::kApiVersions:
        return slot.send(request.encode(client::all_versions()));
      case protocol::ApiKey::kMetadata: {
        protocol::MetadataResponse response;
        auto& node = response.brokers.emplace_back();
        node.node_id = 1;
        node.host = "127.0.0.1";
        node.port = port_;  // requests may still arrive while the listener is destroyed
        return slot.send(request.encode(response));
      }
      case protocol::ApiKey::kListGroups: {
        protocol::ListGroupsResponse response;
        response.groups.emplace_back().group_id = state->client.principal;
        return slot.send(request.encode(response));
      }
      default:
        slot.close(concat("unexpected ", request.api->name));
    }
  }

 private:
  struct State {
    std::unique_ptr<dispatch::Login> login;
    dispatch::ClientConnection client;
  };

  SystemClock clock_;
  std::shared_ptr<const security::ListenerLogin> rules_;
  network::IoThreads threads_{{.threads = 1}};
  std::unique_ptr<network::Listener> listener_;
  std::uint16_t port_ = 0;
};

}  // namespace barnabas::proxy
