#include "broker/handlers/configs/apis.h"

#include <utility>
#include <vector>

#include "controller/commands.h"

namespace barnabas::broker {

void handle_alter_client_quotas(const dispatch::RequestContext&, const AdminService& service,
                                protocol::AlterClientQuotasRequest&& request,
                                dispatch::Reply<protocol::AlterClientQuotasResponse> reply) {
  controller::AlterQuotasCommand command;
  command.validate_only = request.validate_only;
  protocol::AlterClientQuotasResponse response;
  for (auto& entry : request.entries) {
    auto& wanted = command.entities.emplace_back();
    auto& answered = response.entries.emplace_back();
    for (auto& part : entry.entity) wanted.entity[part.entity_type] = part.entity_name;
    for (const auto& [type, name] : wanted.entity) {
      auto& named = answered.entity.emplace_back();
      named.entity_type = type;
      named.entity_name = name;
    }
    for (auto& operation : entry.ops) {
      auto& change = wanted.changes.emplace_back();
      change.key = std::move(operation.key);
      if (!operation.remove) change.value = operation.value;
    }
  }
  service.controller.alter_client_quotas(
      std::move(command), [response = std::move(response), reply = std::move(reply)](
                              const std::vector<controller::ApiError>& errors) mutable {
        for (std::size_t i = 0; i < errors.size(); ++i) {  // in the order of the request
          response.entries[i].error_code = protocol::wire(errors[i].code);
          response.entries[i].error_message = errors[i].nullable_message();
        }
        reply.send(response);
      });
}

}  // namespace barnabas::broker
