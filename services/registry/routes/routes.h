// The routes of the registry's API: functions of the state and a request, without I/O.
#pragma once

#include <span>

#include "services/registry/options.h"
#include "services/registry/routes/route.h"
#include "services/registry/state.h"

namespace barnabas::registry {

struct Reply {
  std::string body;
  Records records = {};  // to be written before the body is sent
};

// Each path may also follow "/contexts/{context}".
std::span<const Route> all_routes();

Outcome<Reply> answer(const Route& route, const http::Request& request, const State& state,
                      const Options& options, std::string_view cluster_id);

}  // namespace barnabas::registry
