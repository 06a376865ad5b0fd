// What clients of a proxy send before and after their login. The first byte is the size in which the rest
// arrives. The upstream is not connected, so that nothing may reach it.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>

#include "proxy/relay/request_relay.h"
#include "security/sasl/plain.h"

namespace {

using namespace barnabas;         // NOLINT
using namespace barnabas::proxy;  // NOLINT

class AtOnce final : public Scheduler {
 public:
  TimerId after(std::chrono::milliseconds, Task task) override {
    task();
    return 1;
  }
  bool cancel(TimerId) override { return false; }
  void run_blocking(const Work&, Task task) override { task(); }
};

class NoAddresses final : public AddressMap {
 public:
  std::optional<Address> advertise(std::int32_t, const Address&) override { return std::nullopt; }
  bool is_own_port(std::uint16_t) const override { return false; }
};

ListenerLoginPtr rules_for_alice() {
  const auto users = std::make_shared<const security::Passwords>(security::Passwords{{"alice", "secret"}});
  security::ListenerLogin rules;
  rules.mechanisms = {{"PLAIN", [users] { return security::plain_server(users); }, 1'000}};
  return std::make_shared<const security::ListenerLogin>(std::move(rules));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const SystemClock clock;
  static AtOnce scheduler;
  static NoAddresses addresses;
  static const std::vector<Address> servers;
  static const ListenerLoginPtr rules = rules_for_alice();
  if (size < 2) return 0;
  RelayMetrics metrics;
  LiveConnections connections;
  dispatch::Faults faults;
  const std::atomic<bool> traces = false;
  const CurrentFilters filters(
      std::make_shared<FilterChain>("fuzz", FilterSettings(), faults, traces, clock));
  const RelayContext context{.cluster = "fuzz",
                             .bootstrap_servers = servers,
                             .rules = {.addresses = addresses, .ends_sasl = true},
                             .clock = clock,
                             .metrics = metrics,
                             .connections = connections,
                             .filters = filters};
  Exchange exchange(std::make_shared<network::MemoryBudget>(0));
  exchange.live = connections.add({.id = 1});
  const auto answer = [&exchange](network::ResponseOutcome outcome, bool) {
    exchange.answer({.answer = outcome.payload.to_buffer()});
  };
  const ClientLogin::Environment environment{
      .clock = clock, .scheduler = scheduler, .subject = [] { return std::nullopt; }, .answer = answer};
  exchange.gate = std::make_unique<LoginGate>(std::make_shared<ClientLogin>(rules, environment), true);
  RequestRelay requests(context, exchange);
  FrameSplitter from_client(requests, context.frame_bytes_max);
  const std::size_t step = std::max<std::size_t>(data[0], 1);
  for (std::size_t at = 1; at < size; at += step) {
    const Buffer chunk(data + at,
                       data + std::min(at + step, size));  // so that reads beyond its end are found
    const bool is_valid = from_client.feed(chunk).empty();
    if (!exchange.to_server.empty()) std::abort();
    if (!is_valid) return 0;
  }
  return 0;
}
