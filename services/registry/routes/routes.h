// The routes of the registry's API: functions of the state and a request, without I/O.
#pragma once

#include <span>

#include "network/http/message.h"
#include "services/registry/options.h"
#include "services/registry/state.h"

namespace barnabas::registry {

class Call;

struct Reply {
  std::string body;
  Records records = {};  // to be written before the body is sent
};

struct Route {
  enum class Kind : std::uint8_t {
    kById,       // its answer does not change, so a late state may give it
    kByVersion,  // likewise for a version with a number, unless it is deleted
    kQuery,
    kChange,  // may return records
  };
  std::string_view method;
  std::string_view path;
  Kind kind;
  Outcome<Reply> (*answer)(Call& call);
  // What the user needs for each subject that the route names or shows.
  security::Operation right = security::Operation::kDescribe;
};

// Each path may also follow "/contexts/{context}".
std::span<const Route> all_routes();

Outcome<Reply> answer(const Route& route, const http::Request& request, const State& state,
                      const Options& options, std::string_view cluster_id);

}  // namespace barnabas::registry
