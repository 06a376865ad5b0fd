// Finds the brokers for a tool that was given only --zookeeper.
#pragma once

#include <string>

namespace barnabas::tools {

// A value for --bootstrap-server. `servers` is as in zookeeper.connect. Waits up to a minute until a broker
// that is registered there accepts connections, or one at localhost:9092, which is also the last resort.
std::string find_brokers(const std::string& servers);

}  // namespace barnabas::tools
