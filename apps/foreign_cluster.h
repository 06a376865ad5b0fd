// The HTTP routes for any Kafka cluster, in a process that is neither its broker nor its proxy.
#pragma once

#include <chrono>
#include <memory>

#include "network/blocking_pool.h"
#include "services/admin/backend.h"
#include "services/admin/router.h"
#include "tools/admin/client.h"

namespace barnabas::apps {

// Created and destroyed by one thread. Stop a server that uses its router first.
class ForeignCluster {
 public:
  // `options` has --bootstrap-server and --command-config. Throws tools::Failure for invalid ones.
  ForeignCluster(const tools::Options& options, std::string client_id,
                 std::chrono::milliseconds history_interval);
  ~ForeignCluster();
  ForeignCluster(const ForeignCluster&) = delete;

  admin::BrokerBackend& backend() { return *backend_; }
  const admin::Router& router() const { return router_; }

 private:
  tools::AdminClient client_;
  network::BlockingPool waiting_{8, "admin"};
  const std::unique_ptr<admin::BrokerBackend> backend_;
  const admin::Router router_;
};

}  // namespace barnabas::apps
