// The state that both directions of a relayed connection share.
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "network/memory_budget.h"
#include "proxy/compare/tap.h"
#include "proxy/filters/filter.h"
#include "proxy/login/passed_login.h"
#include "proxy/relay/live_connections.h"
#include "proxy/relay/login_gate.h"
#include "proxy/relay/outlet.h"
#include "proxy/relay/pending_requests.h"

namespace barnabas::proxy {

// Belongs to the connection's thread.
struct Exchange {
  explicit Exchange(const std::shared_ptr<network::MemoryBudget>& budget)
      : to_server(budget), to_client(budget) {}

  // Answers a request without the upstream, after the responses to earlier requests.
  void answer(PendingRequest request) {
    if (pending.empty()) {
      to_client.add_copy(request.answer);
    } else {
      pending.push(std::move(request));
    }
  }

  // Sends a request of the proxy itself to the broker, which logs in.
  void send_for_login(ByteView request) {
    to_server.add_copy(request);
    pending.push({.is_of_proxy = true});
  }

  // Whether the proxy has identified the client, by its own login or by a certificate.
  bool has_own_name() const { return gate && gate->client().principal() != kAnonymous; }
  std::string_view principal() const {
    if (has_own_name()) return gate->client().principal();
    return passed_login && !passed_login->principal().empty() ? passed_login->principal() : kAnonymous;
  }

  void take_delay(FilterContext& filter_context) {
    delay = std::max(delay, std::exchange(filter_context.delay, {}));
  }

  PendingRequests pending;
  Outlet to_server;
  Outlet to_client;
  std::string client_address;                 // IP address
  std::unique_ptr<LoginGate> gate;            // null: clients log in to the brokers, or need not
  std::unique_ptr<PassedLogin> passed_login;  // null unless the filters need the name of a login there
  std::chrono::milliseconds delay{0};  // for which to_server holds requests back, and the client is not read
  std::unique_ptr<compare::Tap> tap;   // while the requests also go to a second cluster
  // Whether the client takes the upstream for another broker; may be empty. A broker that the metadata lacks
  // counts only if the client has named it.
  std::function<bool(bool is_named)> stands_in;
  std::shared_ptr<LiveConnection> live;  // set when the connection opens
  Resume resume;               // continues the direction that has paused for a lookup of the filters
  bool request_waits = false;  // for such a lookup, a limit, or the answer to a passed login

  // The wait of the current request for a limit.
  struct Throttle {
    std::chrono::milliseconds time{0};
    // The memory for reading on, since the end of a connection shows only after all that the client has
    // sent. That end drops the request. 0: the request is sent in any case.
    std::size_t read_ahead_bytes = 0;
    std::function<void()> abandon = {};
    bool has_timer = false;
  };
  std::optional<Throttle> throttle;
};

}  // namespace barnabas::proxy
