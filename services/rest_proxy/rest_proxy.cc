#include "services/rest_proxy/rest_proxy.h"

#include "services/admin/api.h"
#include "services/rest_proxy/consumers.h"
#include "services/rest_proxy/topics.h"

namespace barnabas::services::rest_proxy {

RestProxy::RestProxy(Parts parts)
    : parts_(std::move(parts)), consumers_(std::make_unique<Consumers>(parts_)) {
  Router all;
  add_resource_routes(all, bound_to(parts_.service));
  for (const Route& route : all.routes())
    if (route.path.starts_with("/v3/")) router_.add(route);
  for (const std::string_view path : {"/", "/livez", "/readyz"})
    add_route(
        router_, "GET", path,
        [](const RequestPtr& request, Responder responder) {
          responder.send(answer_with(*request, Json::object()));
        },
        Audience::kEverybody);
  add_topic_routes(router_, parts_);
  consumers_->add_routes(router_);
}

RestProxy::~RestProxy() {
  stop();
}

void RestProxy::stop() {
  consumers_->stop();
}

}  // namespace barnabas::services::rest_proxy
