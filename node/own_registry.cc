#include "node/own_registry.h"

#include <algorithm>

#include "common/text.h"

namespace barnabas::node {
namespace {

registry::Options registry_options(const Node& node, const broker::ConfigLayers& layers) {
  registry::Options options;
  options.topic = layers.text("barnabas.registry.topic");
  options.compatibility = layers.text("barnabas.registry.compatibility");
  // The other nodes of a new cluster may still be starting.
  if (node.has_other_controllers() || std::ranges::count(layers.list("process.roles"), "controller") == 0)
    options.awaited_brokers = static_cast<std::int16_t>(std::min<std::int64_t>(
        layers.integer("offsets.topic.replication.factor"), options.replication_factor));
  options.authorizer = node.authorizer();
  return options;
}

}  // namespace

bool needs_login(const broker::ConfigLayers& layers, const broker::ListenerSettings& listeners) {
  return !layers.text("authorizer.class.name").empty() || layers.text("admin.authentication") == "basic" ||
         std::ranges::any_of(listeners.broker, [](const auto& one) { return one.protocol != "PLAINTEXT"; });
}

OwnRegistry::OwnRegistry(const Node& node, const broker::ConfigLayers& layers)
    : sender_(node.own_client()), service_(*sender_, registry_options(node, layers)) {}

Result<void, std::string> OwnRegistry::listen(admin::ServerOptions options,
                                              const broker::ConfigLayers& layers) {
  options.foreign_api = {layers.list("barnabas.registry.allowed.origins"), "GET,POST,PUT,DELETE",
                         "Content-Type,Accept,Authorization"};
  auto started = admin::Server::start(options, service_.router());
  if (!started) return unexpected(started.error() + ". The address is from barnabas.registry.listeners");
  server_ = std::move(*started);
  for (std::size_t at = 0; const std::string& text : options.listeners)
    addresses_.push_back(concat(text.substr(0, text.rfind(':') + 1), server_->ports()[at++]));
  return {};
}

void OwnRegistry::stop() {
  if (server_) server_->stop();
  service_.stop();
}

}  // namespace barnabas::node
