#include "broker/handlers/cluster/apis.h"

#include <utility>

#include "controller/api_error.h"

namespace barnabas::broker {
namespace {

template <class Response>
auto sending_outcome(dispatch::Reply<Response> reply) {
  return [reply = std::move(reply)](controller::ApiError error) mutable {
    Response response;
    response.error_code = static_cast<std::int16_t>(error.code);
    response.error_message = error.nullable_message();
    reply.send(response);
  };
}

}  // namespace

void handle_unregister_broker(const dispatch::RequestContext&, const AdminService& service,
                              protocol::UnregisterBrokerRequest&& request,
                              dispatch::Reply<protocol::UnregisterBrokerResponse> reply) {
  service.controller.unregister_broker(request.broker_id, sending_outcome(std::move(reply)));
}

void handle_unregister_controller(const dispatch::RequestContext&, const AdminService& service,
                                  protocol::UnregisterControllerRequest&& request,
                                  dispatch::Reply<protocol::UnregisterControllerResponse> reply) {
  service.controller.unregister_controller(request.controller_id, sending_outcome(std::move(reply)));
}

}  // namespace barnabas::broker
