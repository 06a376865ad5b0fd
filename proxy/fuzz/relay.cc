// Both directions of a relayed connection. The input is a list of chunks: two bytes with the length (15 bits)
// and the direction (the highest bit: from the upstream), then the bytes.
#include <cstddef>
#include <cstdint>
#include <cstdlib>

#include "proxy/relay/request_relay.h"
#include "proxy/relay/response_relay.h"

namespace {

using namespace barnabas;         // NOLINT
using namespace barnabas::proxy;  // NOLINT

// Accepts everything, in odd portions.
class Sink final : public network::Transport {
 public:
  network::IoResult receive(std::span<const iovec>) override { return {}; }
  std::size_t peek(std::span<std::uint8_t>) override { return 0; }
  network::IoResult send(std::span<const iovec> from, bool) override {
    if (++calls_ % 3 == 0) return {network::IoResult::Status::kWantWrite};
    return {network::IoResult::Status::kOk, 1 + from.front().iov_len / 2};
  }
  network::IoResult send_file(int, std::int64_t, std::size_t) override { return {}; }

 private:
  int calls_ = 0;
};

class Addresses final : public AddressMap {
 public:
  std::optional<Address> advertise(std::int32_t id, const Address&) override {
    return id % 2 == 0 ? std::optional(Address{"proxy", 19092}) : std::nullopt;
  }
  bool is_own_port(std::uint16_t) const override { return false; }
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const SystemClock clock;
  static Addresses addresses;
  static const std::vector<Address> servers;
  RelayMetrics metrics;
  LiveConnections connections;
  dispatch::Faults faults;
  const std::atomic<bool> traces = size % 2 == 0;
  FilterSettings settings{.audit = AuditLevel::kNone};
  if (size % 3 == 0) settings.prefix = "tenant.";
  if (size % 5 == 0) {
    settings.access = {*parse_access_rule("deny topic=*a*"), *parse_access_rule("deny cluster")};
    settings.policies = {.topic_names = "[a-m].*", .codecs = {records::Codec::kLz4}};
  }
  const CurrentFilters filters(
      std::make_shared<FilterChain>("fuzz", std::move(settings), faults, traces, clock));
  const RelayContext context{.cluster = "fuzz",
                             .bootstrap_servers = servers,
                             .rules = {.addresses = addresses},
                             .frame_bytes_max = 1 << 20,
                             .clock = clock,
                             .metrics = metrics,
                             .connections = connections,
                             .filters = filters};
  Exchange exchange(std::make_shared<network::MemoryBudget>(0));
  exchange.live = connections.add({.id = 1});
  RequestRelay requests(context, exchange);
  ResponseRelay responses(context, exchange);
  FrameSplitter from_client(requests, context.frame_bytes_max);
  FrameSplitter from_server(responses, context.frame_bytes_max);
  Sink client, server;
  while (size >= 2) {
    const bool upstream = (data[0] & 0x80) != 0;
    const std::size_t length = std::min<std::size_t>(size - 2, (data[0] & 0x7f) << 8 | data[1]);
    Buffer chunk(data + 2, data + 2 + length);  // a copy, so that reads beyond its end are found
    if (!(upstream ? from_server : from_client).feed(chunk).empty()) return 0;
    if (exchange.to_client.flush(client) == Outlet::Progress::kFailed) std::abort();
    if (exchange.to_server.flush(server) == Outlet::Progress::kFailed) std::abort();
    data += 2 + length;
    size -= 2 + length;
  }
  return 0;
}
