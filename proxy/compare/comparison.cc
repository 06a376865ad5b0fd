#include "proxy/compare/comparison.h"

#include <algorithm>
#include <future>
#include <utility>

#include "network/http/gate.h"

namespace barnabas::proxy::compare {
namespace {

// Of requests and responses that wait for the second cluster.
constexpr std::int64_t kMaxComparedBytes = 128 * 1024 * 1024;

bool may_get_credentials(const ComparisonOptions& options, const client::Address& server) {
  const bool is_local = server.host == "localhost" ||
                        (http::is_ip_address(server.host) && http::is_loopback_address(server.host));
  return !options.clients_use_tls && (!options.upstream_uses_tls || is_local);
}

bool may_get_credentials(const ComparisonOptions& options) {
  return std::ranges::all_of(options.servers,
                             [&](const auto& one) { return may_get_credentials(options, one); });
}

}  // namespace

Comparison::Comparison(ComparisonOptions options, const Clock& clock)
    : options_(std::move(options)),
      log_(options_.cluster, clock),
      threads_({.threads = 1, .name = "compare"}),
      context_(new ShadowContext{.thread = {threads_, threads_.shared_loop(0)},
                                 .servers = options_.servers,
                                 .withholds_credentials = !may_get_credentials(options_),
                                 .counters = counters_,
                                 .log = log_,
                                 .budget = std::make_shared<network::MemoryBudget>(kMaxComparedBytes)}),
      nodes_(threads_, threads_.shared_loop(0),
             {.bootstrap_servers = options_.servers,
              .client_id = "barnabas-proxy",
              .on_nodes_changed = [this](const client::ClusterNodes& nodes) {
                context_->nodes = nodes;
                for (const client::Node& node : nodes.nodes)
                  if (!may_get_credentials(options_, node.address)) context_->withholds_credentials = true;
              }}) {}

Comparison::~Comparison() {
  stop();
}

void Comparison::change(std::unique_ptr<Tap>& tap, const LiveConnection& client) const {
  tap = is_on() ? std::make_unique<Tap>(context_, options_.broker_at(client.names().upstream)) : nullptr;
}

void Comparison::turn(bool on) {
  on_ = on;
  threads_.post(0, [this, on] {
    context_->is_on = on;
    if (!on) close_connections();
  });
}

void Comparison::close_connections() {
  for (const auto& each : std::exchange(context_->connections, {})) {
    if (const auto connection = each.lock()) connection->close();
  }
  context_->waiting.clear();
}

void Comparison::stop() {
  on_ = false;
  nodes_.stop();
  std::promise<void> closed;
  const bool runs = threads_.shared_loop(0)->post([&] {
    close_connections();
    closed.set_value();
  });
  if (runs) closed.get_future().wait();
  threads_.stop();
}

}  // namespace barnabas::proxy::compare
