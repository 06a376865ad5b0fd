// The backend of a node's HTTP endpoint.
#pragma once

#include <memory>

#include "admin/backend.h"
#include "broker/broker.h"
#include "common/metrics.h"
#include "network/blocking_pool.h"

namespace barnabas::apps {

// Call its methods after the broker has started. The arguments outlive the result and its answers.
std::unique_ptr<admin::BrokerBackend> make_node_backend(const broker::Broker& broker,
                                                        MetricsRegistry& metrics,
                                                        network::BlockingPool& waiting);

}  // namespace barnabas::apps
