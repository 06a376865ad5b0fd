// What the node's HTTP services learn of it besides Kafka's protocol.
#pragma once

#include <memory>

#include "common/monitoring/metrics.h"
#include "dispatch/open_connections.h"
#include "node/node.h"
#include "services/admin/service.h"

namespace barnabas::node {

// Call its methods after the broker has started. The arguments outlive the result.
std::shared_ptr<const services::Node> own_node(const Node& node, MetricsRegistry& metrics,
                                               const dispatch::OpenConnections& connections);

}  // namespace barnabas::node
