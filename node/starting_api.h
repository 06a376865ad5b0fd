// The admin API while its node starts.
#pragma once

#include <atomic>

#include "network/http/router.h"

namespace barnabas::node {

// The 503 for this path.
http::Response starting_refusal(std::string_view path);

// Until `serves` is true, the routes that need the broker answer 503. `serves` outlives the router.
http::Router with_start(const http::Router& api, const std::atomic<bool>& serves);

}  // namespace barnabas::node
