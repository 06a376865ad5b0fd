// The admin API while its node starts.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "network/http/router.h"

namespace barnabas::node {

// How far the start of a node is. Thread-safe.
struct StartState {
  std::atomic<bool> serves = false;
  std::atomic<std::shared_ptr<const std::string>> wait;  // why it takes long; may be null
  // As QuorumContact::outage; set before the first request.
  std::function<std::string()> outage = [] { return std::string(); };

  // The 503 for this path.
  http::Response refusal(std::string_view path) const;
};

// Until the node serves, the routes that need the broker answer 503. `start` outlives the router.
http::Router with_start(const http::Router& api, const StartState& start);

}  // namespace barnabas::node
