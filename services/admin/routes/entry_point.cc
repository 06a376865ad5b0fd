#include "common/text.h"
#include "services/admin/routes/call.h"
#include "services/admin/routes/routes.h"
#include "services/console/routes.h"

namespace barnabas::admin {
namespace {

constexpr std::pair<const char*, std::string_view> kLinks[] = {{"openapi", "/openapi.json"},
                                                               {"clusters", "/v3/clusters"},
                                                               {"metrics", "/metrics"},
                                                               {"readiness", "/readyz"},
                                                               {"console", "/console/"}};

void show_entry_point(const RequestPtr& request, Responder responder) {
  if (console::wants_page(*request)) return responder.send(console::redirect());
  Json json{{"kind", "BarnabasEntryPoint"},
            {"metadata", {{"self", request->base_url + "/"}, {"resource_name", nullptr}}}};
  for (const auto& [name, path] : kLinks) json[name] = {{"related", concat(request->base_url, path)}};
  Response response = json_response(200, json);
  response.headers.emplace_back("Vary", "Accept");
  responder.send(std::move(response));
}

}  // namespace

void add_entry_point_route(Router& router) {
  router.add(
      {.method = "GET",
       .path = "/",
       .operation_id = "getEntryPoint",
       .summary =
           "Links to this document, the clusters, metrics and readiness. Leads browsers to the console.",
       .handler = show_entry_point,
       .response_schema = "EntryPoint",
       .ignores_unknown_query = true});
}

}  // namespace barnabas::admin
