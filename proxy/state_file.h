// Remembers the ports of the brokers across restarts, because clients keep the addresses that they were
// given.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "common/result.h"
#include "proxy/broker_directory.h"

namespace barnabas::proxy {

// By name of the virtual cluster.
using BrokersByCluster = std::map<std::string, RememberedBrokers, std::less<>>;

// Reads a JSON file written by write_state(). A missing file is an empty state. The error names the file.
Result<BrokersByCluster, std::string> read_state(const std::string& path);
// Replaces the file as a whole. Returns an error or an empty string. Blocks.
std::string write_state(const std::string& path, const BrokersByCluster& state);

}  // namespace barnabas::proxy
