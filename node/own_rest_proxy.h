// The REST Proxy within a broker (barnabas.rest.listeners).
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/configs/config_layers.h"
#include "node/node.h"
#include "services/admin/server.h"
#include "services/rest_proxy/rest_proxy.h"

namespace barnabas::node {

// Created, started and stopped by one thread. Stop it before the node, and destroy it after the node's
// threads have ended.
class OwnRestProxy {
 public:
  // The node has started. `registry` may be null. All outlive the object.
  OwnRestProxy(const Node& node, admin::Backend& backend, client::RegistryClient* registry,
               const broker::ConfigLayers& layers);

  // `options` has the addresses, and what needs a running server: certificate, users and token.
  Result<void, std::string> listen(admin::ServerOptions options, const broker::ConfigLayers& layers);
  void stop();

  // With the actual ports.
  const std::vector<std::string>& addresses() const { return addresses_; }

 private:
  const std::shared_ptr<client::Sender> sender_;
  admin::rest::RestProxy proxy_;
  std::unique_ptr<admin::Server> server_;
  std::vector<std::string> addresses_;
};

}  // namespace barnabas::node
