// Free ports that stay those of a node while it stops and starts.
#pragma once

#include <string>
#include <vector>

#include "broker/configs/config_layers.h"
#include "common/result.h"
#include "network/unique_socket.h"

namespace barnabas::node {

// Binds sockets that do not listen. The system gives their ports to no other program, but a listener can take
// them. Used by one thread.
class ReservedPorts {
 public:
  // Replaces each port 0 in listeners, advertised.listeners and the listeners of built-in services. The error
  // is a sentence.
  Result<void, std::string> choose(broker::ConfigTexts& texts);

 private:
  Result<std::uint16_t, std::string> reserve(const std::string& host);

  std::vector<network::UniqueSocket> sockets_;
};

}  // namespace barnabas::node
