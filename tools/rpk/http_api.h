// Requests to the schema registry, and those of rpk to the admin API.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "tools/rpk/call.h"

namespace barnabas::tools::rpk {

struct ApiAnswer {
  int status = 0;  // 0: no server has answered
  json::Value body;
  std::string error;

  // Ends the call unless the status is 200.
  json::Value required() const;
};

// Blocks. Paths below /v1/ go to the admin API, and others to the registry.
ApiAnswer ask_api(const Call& call, const std::string& method, const std::string& path,
                  const json::Value& body = {});

}  // namespace barnabas::tools::rpk
