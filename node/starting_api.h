// The responses of the HTTP endpoint while the broker starts.
#pragma once

#include <atomic>

#include "services/admin/router.h"

namespace barnabas::node {

// 503.
admin::Response broker_is_starting();

// Returns the routes of `api`. Those that need the broker answer 503 until `serves` is true. `serves` must
// outlive the result.
admin::Router with_start(const admin::Router& api, const std::atomic<bool>& serves);

}  // namespace barnabas::node
