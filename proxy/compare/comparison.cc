#include "proxy/compare/comparison.h"

#include <future>
#include <utility>

namespace barnabas::proxy::compare {
namespace {

// Of requests and responses that wait for the second cluster.
constexpr std::int64_t kMaxComparedBytes = 128 * 1024 * 1024;

}  // namespace

Comparison::Comparison(ComparisonOptions options, const Clock& clock)
    : options_(std::move(options)),
      log_(options_.cluster, clock),
      threads_({.threads = 1, .name = "compare"}),
      context_(new ShadowContext{.thread = {threads_, threads_.shared_loop(0)},
                                 .servers = options_.servers,
                                 .withholds_credentials = options_.withholds_credentials,
                                 .counters = counters_,
                                 .log = log_,
                                 .budget = std::make_shared<network::MemoryBudget>(kMaxComparedBytes)}),
      nodes_(threads_, threads_.shared_loop(0),
             {.bootstrap_servers = options_.servers,
              .client_id = "barnabas-proxy",
              .on_nodes_changed = [context = context_](const client::ClusterNodes& nodes) {
                context->nodes = nodes;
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
