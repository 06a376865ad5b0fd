#include "node/starting_api.h"

#include "common/strings/text.h"

namespace barnabas::node {

http::Response starting_refusal(std::string_view path) {
  constexpr std::string_view kReason = "The broker is starting.";
  http::Response response = http::error_response(503, kReason);
  if (path.starts_with("/readyz")) response.body = concat(R"({"ready":false,"reason":")", kReason, R"("})");
  return response;
}

http::Router with_start(const http::Router& api, const std::atomic<bool>& serves) {
  http::Router router;
  for (http::Route route : api.routes()) {
    const bool needs_broker = route.path != "/" && route.path != "/livez" && route.path != "/openapi.json" &&
                              !route.path.starts_with("/console");
    if (needs_broker) {
      route.handler = [&serves, path = route.path, handler = std::move(route.handler)](
                          http::RequestPtr request, http::Responder responder) {
        if (!serves) return responder.send(starting_refusal(path));
        handler(std::move(request), std::move(responder));
      };
    }
    router.add(std::move(route));
  }
  return router;
}

}  // namespace barnabas::node
