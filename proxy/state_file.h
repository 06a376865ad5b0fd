// Remembers the ports of the brokers across restarts, because clients keep the addresses that they were
// given. Also remembers holds and switches.
#pragma once

#include <map>
#include <string>

#include "common/result.h"
#include "proxy/broker_directory.h"
#include "proxy/switch/switch_record.h"

namespace barnabas::proxy {

// By name of the virtual cluster.
using BrokersByCluster = std::map<std::string, RememberedBrokers, std::less<>>;

struct ProxyState {
  BrokersByCluster brokers = {};
  std::map<std::string, SwitchState> switch_states = {};  // each has a gate; only lasting ones are written
};

// Reads a JSON file written by write_state(). A missing file is an empty state. The error names the file.
Result<ProxyState, std::string> read_state(const std::string& path);
// Replaces the file as a whole, and waits for the disk. Returns an error or an empty string. Blocks.
std::string write_state(const std::string& path, const ProxyState& state);

// The values of the switch topic extend the entries of `switches`. Nullopt for any other text.
std::optional<SwitchRecord> parse_switch_record(std::string_view text);
std::string print_switch_record(const SwitchRecord& record);

}  // namespace barnabas::proxy
