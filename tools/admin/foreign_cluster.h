// The HTTP routes for any Kafka cluster, in a process that is neither its broker nor its proxy.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "client/registry/registry_client.h"
#include "network/http/router.h"
#include "services/admin/service.h"
#include "tools/admin/client.h"
#include "tools/admin/own_connection.h"

namespace barnabas::tools {

// Created and destroyed by one thread. Stop a server that uses its router first.
class ForeignCluster {
 public:
  // Uses a registry only if the connection names one. Throws Failure for invalid settings.
  ForeignCluster(const OwnConnection& connection, std::string client_id,
                 std::chrono::milliseconds history_interval = std::chrono::seconds(10));
  // `name` stands for the cluster's id in paths. `registry` may be empty.
  ForeignCluster(const AdminSettings& settings, std::string client_id,
                 std::chrono::milliseconds history_interval, client::RegistryTransport registry,
                 std::string name);
  ~ForeignCluster();
  ForeignCluster(const ForeignCluster&) = delete;

  services::Service& service() { return *service_; }
  const http::Router& router() const { return router_; }
  // Repeats a GET request for up to 30 s while it gets 503, as for a partition without a leader.
  http::Response get_patiently(const std::string& target) const;

 private:
  AdminClient client_;
  services::Workers workers_;
  const std::shared_ptr<services::Service> service_;
  const http::Router router_;
};

// The message of a route's error.
std::string reason_of(const http::Response& response);
std::optional<std::string> header_of(const http::Response& response, std::string_view name);

}  // namespace barnabas::tools
