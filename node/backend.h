// The backend of a node's HTTP endpoint.
#pragma once

#include <memory>

#include "common/metrics.h"
#include "dispatch/open_connections.h"
#include "network/blocking_pool.h"
#include "node/node.h"
#include "services/admin/backend.h"

namespace barnabas::client {
class RegistryClient;
}

namespace barnabas::node {

// Call its methods after the broker has started. The arguments outlive the result and its answers.
std::unique_ptr<admin::BrokerBackend> make_node_backend(
    const Node& node, MetricsRegistry& metrics, const dispatch::OpenConnections& connections,
    network::BlockingPool& waiting, std::shared_ptr<client::RegistryClient> schemas = nullptr);

}  // namespace barnabas::node
