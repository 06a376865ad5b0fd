// What the connections of one virtual cluster share.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "common/monitoring/histogram.h"
#include "common/monitoring/metrics.h"
#include "proxy/compare/comparison.h"
#include "proxy/filters/current_filters.h"
#include "proxy/login/login_context.h"
#include "proxy/relay/live_connections.h"
#include "proxy/relay/proxy_header.h"
#include "proxy/rewrite/old_conversion.h"
#include "proxy/rewrite/responses.h"
#include "security/client_security.h"

namespace barnabas::proxy {

// The time that requests under replaced settings have for their responses.
constexpr std::chrono::milliseconds kRetirement(30'000);

// Totals since the start. Any thread.
struct RelayMetrics {
  struct Api {
    Counter requests;
    LatencyHistogram latency;  // from the request's first bytes to the last byte of its response
  };
  std::array<Api, 128> apis;  // by API key; keys beyond that are counted under 127
  Counter bytes_from_clients;
  Counter bytes_to_clients;
  Counter failed_connects;
  Counter redirected;  // connections whose broker advertises an address of this proxy

  Api& of(std::int16_t key) { return apis[key < 0 || key > 127 ? 127 : static_cast<std::size_t>(key)]; }
};

// Constant while connections use it, apart from the metrics.
struct RelayContext {
  std::string cluster;  // name of the virtual cluster, for logs
  const std::vector<Address>& bootstrap_servers;
  RewriteRules rules;
  std::size_t frame_bytes_max = 100 * 1024 * 1024;
  bool accepts_proxy_header = false;
  ProxyHeaderVersion sends_proxy_header = ProxyHeaderVersion::kNone;
  const Clock& clock;
  RelayMetrics& metrics;
  LiveConnections& connections;
  const CurrentFilters& filters;
  const compare::Comparison* comparison = nullptr;  // null without a second cluster
  // The broker that a client names in TLS, or -1. Empty: each broker has a port. Needs `login`. Any thread.
  std::function<std::int32_t(std::string_view server_name)> broker_of = {};
  const LoginContext* login = nullptr;  // null: the proxy does not identify clients
  // Of connections to the brokers, unless `login` chooses it; null: PLAINTEXT.
  const std::shared_ptr<const security::ClientSecurity> upstream_security = {};
  bool follows_logins = false;  // the filters need the principals of logins at the brokers
  std::int64_t connection_max_age_ms = -1;
  std::unique_ptr<RecordWork> conversions = {};  // null: also long ones run on the connection's thread
};

}  // namespace barnabas::proxy
