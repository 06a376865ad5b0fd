// The requests to one consumer. Include only in .cc files.
#pragma once

#include <memory>
#include <span>
#include <string_view>

#include "services/rest_proxy/formats.h"
#include "services/rest_proxy/instance.h"

namespace barnabas::services::rest_proxy {

struct Consumer {
  const Parts& parts;
  client::Post post;
  std::shared_ptr<Instance> instance;
  Format format;
  std::chrono::milliseconds poll_timeout;
};

// A request that has the consumer's turn. The consumer outlives it, as far as it runs on the consumer's
// thread.
struct ConsumerCall {
  Consumer& consumer;
  Instance& instance;
  RequestPtr request;
  Instance::Time arrived;
  UserRights rights;
  Json body;
  Responder responder;
};
using Serve = void (*)(ConsumerCall);

// The traits are the fields of the body, as for body_of().
using ConsumerRoute = RouteRow<Serve, std::string_view>;
std::span<const ConsumerRoute> consumer_routes();

// Checks the user's right to the group and the body first. On the consumer's thread.
void serve_consumer(const ConsumerRoute& route, Consumer& consumer, const RequestPtr& request,
                    Instance::Time arrived, Responder responder);

}  // namespace barnabas::services::rest_proxy
