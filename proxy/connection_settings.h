// The rows of the settings table for a cluster's listeners and for its connections to the brokers.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "proxy/settings_table.h"

namespace barnabas::proxy {

std::span<const Setting> connection_settings();
// What is missing or wrong in these settings of a whole cluster; empty if nothing is.
std::string check_connections(const ClusterSettings& cluster);
// Whether a port of `right` belongs to `left` already; 0 if there is none.
std::uint16_t shared_port(const ClusterSettings& left, const ClusterSettings& right);

}  // namespace barnabas::proxy
