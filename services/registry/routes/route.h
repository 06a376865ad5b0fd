// A row of the registry's API.
#pragma once

#include "services/registry/failure.h"
#include "services/route_row.h"

namespace barnabas::registry {

class Call;
struct Reply;

enum class RouteKind : std::uint8_t {
  kQuery,
  kById,       // its answer does not change, so a late state may give it
  kByVersion,  // likewise for a version with a number, unless it is deleted
  kChange,     // may return records
};
// The user needs the operation of its right for each subject that the route names or shows.
using Route = services::RouteRow<Outcome<Reply> (*)(Call&), RouteKind>;

}  // namespace barnabas::registry
