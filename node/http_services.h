// The HTTP services of a node: the admin API with its console, the schema registry and the REST Proxy.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "dispatch/open_connections.h"
#include "network/http/router.h"
#include "network/http/server.h"
#include "node/admin_listeners.h"
#include "node/admin_token.h"
#include "node/node.h"
#include "node/starting_api.h"
#include "security/settings.h"

namespace barnabas::services {
class Service;
class Users;
class Workers;
namespace rest_proxy {
class RestProxy;
}
}  // namespace barnabas::services
namespace barnabas::client {
class RegistryClient;
}
namespace barnabas::registry {
class Service;
}

namespace barnabas::node {

class KeptEndpoint;

// Created, started and stopped by one thread. Destroy it after the node's threads have ended.
class HttpServices {
 public:
  // All outlive the object.
  struct Parts {
    const Node& node;
    broker::LiveConfigs& configs;
    const broker::ListenerSettings& listeners;
    const dispatch::OpenConnections& connections;
    network::IoThreads& threads;
    KeptEndpoint* kept_endpoint;  // in place of a server of its own; null without controls for tests
    std::size_t descriptors;      // for the connections of all ports
  };
  using Logins = std::vector<std::shared_ptr<const security::ListenerLogin>>;

  explicit HttpServices(Parts parts);
  ~HttpServices();
  HttpServices(const HttpServices&) = delete;

  // The steps of a start, in their order. Errors are sentences for the operator.

  // Before the node touches its data: opens the admin port. Requests that need the broker get 503.
  Result<void, std::string> open_admin();
  // After the node has started: the registry begins to read its topic. `logins` are those of the listeners.
  void start(Logins logins, const security::LoginEnvironment& scram_users);
  // Opens the ports of the metrics, the registry and the REST Proxy.
  Result<void, std::string> open_others();
  // Before the first client of the broker, which may ask HTTP next.
  void serve();
  // Until serve(), requests get this reason for their 503. Null: the usual one.
  void explain_start(std::shared_ptr<const std::string> wait) { start_.wait = std::move(wait); }

  // The steps of a stop: while the node still serves, after it has left the cluster, and after it has
  // stopped.
  void stop_others();
  void stop_admin();
  void stop_workers();

  // With the actual ports; none for a service that is off.
  const std::vector<std::string>& admin_addresses() const { return admin_addresses_; }
  std::vector<std::string> registry_addresses() const;
  std::vector<std::string> rest_proxy_addresses() const;
  std::string console_url() const;  // empty without the admin API
  std::string token() const;        // which changes need
  // Of the registry in this broker, or of admin.schema.registry.url; null without both.
  client::RegistryClient* schemas() const { return schemas_.get(); }

 private:
  void limit_connections(http::ServerOptions& options) const;
  Result<void, std::string> choose_schemas();
  Result<std::vector<std::string>, std::string> listen_for_admin(const http::ServerOptions& options);
  Result<void, std::string> add_certificate(http::ServerOptions& options, std::string_view service = {});
  // `access` and `api` are those of the admin port, before the Protection is added.
  Result<void, std::string> open_redpanda(const http::Access& access, const http::Router& api);
  // `name` is "registry" or "rest", as in the names of their settings.
  Result<void, std::string> open_other(std::unique_ptr<http::Server>& server, std::string_view name,
                                       http::ServerOptions options, std::string methods,
                                       const http::Router& router);
  void open_metrics();
  void check_stranger(std::string authorization, http::UserAnswer answer);
  void check_user(std::string authorization, http::UserAnswer answer);

  const Parts parts_;
  const std::shared_ptr<std::atomic<Protection>> protection_;  // follows the stored settings
  StartState start_;                                           // read by the servers' threads
  const std::unique_ptr<services::Workers> workers_;
  std::shared_ptr<client::RegistryClient> schemas_;
  std::shared_ptr<services::Service> service_;
  http::Router router_, metrics_router_, redpanda_router_;
  std::optional<AdminToken> own_token_;  // none if admin.token is set
  std::shared_ptr<services::Users> users_;
  decltype(security::LoginEnvironment::find_scram_keys) scram_keys_;
  std::unique_ptr<registry::Service> registry_;
  std::unique_ptr<services::rest_proxy::RestProxy> rest_proxy_;
  std::unique_ptr<http::Server> admin_server_, metrics_server_, registry_server_, rest_server_,
      redpanda_server_;
  std::vector<std::string> admin_addresses_;
};

}  // namespace barnabas::node
