// Builds the settings of threads and listeners from the options.
#pragma once

#include <cstdint>
#include <string>

#include "broker/configs/config_layers.h"
#include "broker/configs/listeners.h"
#include "network/connection_limits.h"
#include "network/io_threads.h"
#include "network/listener.h"

namespace barnabas::node {

network::IoThreads::Options io_thread_options(const broker::ConfigLayers& layers);
// `most`: the descriptors for all connections, including guests.
network::ConnectionLimits::Limits connection_limits(const broker::ConfigLayers& layers,
                                                    std::int64_t most = INT64_MAX);
network::ListenerOptions listener_options(const broker::ConfigLayers& layers,
                                          const broker::ListenerEndpoint& endpoint);
network::MemoryBudget::Limits request_memory(const broker::ConfigLayers& layers);
// node.id, else the older broker.id.
std::int64_t node_id(const broker::ConfigLayers& layers);
// barnabas.cluster.id; empty if it is not set.
std::string wanted_cluster_id(const broker::ConfigLayers& layers);

// Adds to the error of a port how to change its address, which the setting `key` has.
std::string with_setting(std::string_view error, std::string_view key);

}  // namespace barnabas::node
