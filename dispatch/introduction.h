// What a client id says about a client's claim to a connection.
#pragma once

#include <string_view>

#include "network/connection.h"

namespace barnabas::dispatch {

// Libraries number their clients, so ids that differ only in words with digits are of one family. Nodes, our
// commands and Kafka's tools are essential. Long ids are cut.
network::Introduction introduction_of(std::string_view client_id);

}  // namespace barnabas::dispatch
