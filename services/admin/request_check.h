// Checks requests against the declaration of their route, so that handlers need not look for unknown fields.
#pragma once

#include <optional>

#include "services/admin/router.h"

namespace barnabas::admin {

// Rejects query parameters that the route does not list, bodies that are not valid JSON, and body fields, at
// any depth, that the schema does not list. Otherwise stores the parsed body in `request.json`. The handler
// checks types and ranges of known fields.
std::optional<Response> check_request(const Route& route, Request& request);

}  // namespace barnabas::admin
