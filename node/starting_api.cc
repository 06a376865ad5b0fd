#include "node/starting_api.h"

#include <nlohmann/json.hpp>

#include "common/encoding/json.h"
#include "common/strings/text.h"

namespace barnabas::node {

http::Response StartState::refusal(std::string_view path) const {
  const auto why = wait.load();
  std::string reason = why ? *why + "." : outage();
  if (reason.empty()) reason = "The broker is starting.";
  http::Response response = http::error_response(503, reason);
  if (path.starts_with("/readyz"))
    response.body = concat(R"({"ready":false,"reason":)", json::print(reason), "}");
  return response;
}

http::Router with_start(const http::Router& api, const StartState& start) {
  http::Router router;
  for (http::Route route : api.routes()) {
    const bool needs_broker = route.path != "/" && route.path != "/livez" && route.path != "/openapi.json" &&
                              !route.path.starts_with("/console");
    if (needs_broker) {
      route.handler = [&start, path = route.path, handler = std::move(route.handler)](
                          http::RequestPtr request, http::Responder responder) {
        if (!start.serves) return responder.send(start.refusal(path));
        handler(std::move(request), std::move(responder));
      };
    }
    router.add(std::move(route));
  }
  return router;
}

}  // namespace barnabas::node
