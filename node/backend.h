// The backend of a node's HTTP endpoint.
#pragma once

#include <memory>

#include "admin/backend.h"
#include "api/open_connections.h"
#include "common/metrics.h"
#include "network/blocking_pool.h"
#include "node/node.h"

namespace barnabas::client {
class RegistryClient;
}

namespace barnabas::node {

// Call its methods after the broker has started. The arguments outlive the result and its answers.
std::unique_ptr<admin::BrokerBackend> make_node_backend(
    const Node& node, MetricsRegistry& metrics, const api::OpenConnections& connections,
    network::BlockingPool& waiting, std::shared_ptr<client::RegistryClient> schemas = nullptr);

}  // namespace barnabas::node
