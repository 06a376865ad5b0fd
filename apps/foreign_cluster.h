// The HTTP routes for any Kafka cluster, in a process that is neither its broker nor its proxy.
#pragma once

#include <chrono>
#include <memory>

#include "client/registry/registry_client.h"
#include "network/http/router.h"
#include "services/admin/service.h"
#include "tools/admin/client.h"

namespace barnabas::apps {

// Created and destroyed by one thread. Stop a server that uses its router first.
class ForeignCluster {
 public:
  // `options` has --bootstrap-server and --command-config. Throws tools::Failure for invalid ones.
  ForeignCluster(const tools::Options& options, std::string client_id,
                 std::chrono::milliseconds history_interval);
  // `name` stands for the cluster's id in paths. `registry` may be empty.
  ForeignCluster(const tools::AdminSettings& settings, std::string client_id,
                 std::chrono::milliseconds history_interval, client::RegistryTransport registry,
                 std::string name);
  ~ForeignCluster();
  ForeignCluster(const ForeignCluster&) = delete;

  services::Service& service() { return *service_; }
  const http::Router& router() const { return router_; }

 private:
  tools::AdminClient client_;
  services::Workers workers_;
  const std::shared_ptr<services::Service> service_;
  const http::Router router_;
};

}  // namespace barnabas::apps
