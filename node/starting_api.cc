#include "node/starting_api.h"

#include "common/text.h"

namespace barnabas::node {
namespace {

constexpr std::string_view kReason = "The broker is starting.";

admin::Response refusal(std::string_view path) {
  admin::Response response = admin::error_response(503, kReason);
  if (path == "/readyz") response.body = concat(R"({"ready":false,"reason":")", kReason, R"("})");
  return response;
}

}  // namespace

admin::Response broker_is_starting() {
  return admin::error_response(503, kReason);
}

admin::Router with_start(const admin::Router& api, const std::atomic<bool>& serves) {
  admin::Router router;
  for (admin::Route route : api.routes()) {
    const bool needs_broker = route.path != "/" && route.path != "/livez" && route.path != "/openapi.json" &&
                              !route.path.starts_with("/console");
    if (needs_broker) {
      route.handler = [&serves, path = route.path, handler = std::move(route.handler)](
                          admin::RequestPtr request, admin::Responder responder) {
        if (!serves) return responder.send(refusal(path));
        handler(std::move(request), std::move(responder));
      };
    }
    router.add(std::move(route));
  }
  return router;
}

}  // namespace barnabas::node
