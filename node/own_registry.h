// The schema registry within a broker (barnabas.registry.listeners).
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/configs/config_layers.h"
#include "broker/configs/listeners.h"
#include "node/node.h"
#include "services/admin/server.h"
#include "services/registry/service.h"

namespace barnabas::node {

// Whether the services beside a broker need a login: they must not be more open than its listeners.
bool needs_login(const broker::ConfigLayers& layers, const broker::ListenerSettings& listeners);

// Created, started and stopped by one thread. Stop it before the node.
class OwnRegistry {
 public:
  // Begins to read the topic. The node has started.
  OwnRegistry(const Node& node, const broker::ConfigLayers& layers);

  // `options` has the addresses, and what needs a running server: certificate, users and token.
  Result<void, std::string> listen(admin::ServerOptions options, const broker::ConfigLayers& layers);
  void stop();

  registry::Service& service() { return service_; }
  // With the actual ports.
  const std::vector<std::string>& addresses() const { return addresses_; }

 private:
  const std::shared_ptr<client::Sender> sender_;
  registry::Service service_;
  std::unique_ptr<admin::Server> server_;
  std::vector<std::string> addresses_;
};

}  // namespace barnabas::node
