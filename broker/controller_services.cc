#include "broker/controller_services.h"

#include <utility>

#include "broker/served_apis.h"

namespace barnabas::broker {

ControllerServices::ControllerServices(const Environment& environment)
    : metadata_(environment.metadata),
      node_id_(environment.node_id),
      liveness_(environment.controller, environment.metadata, environment.scheduler, environment.node_id),
      nodes_{environment.node_id,
             environment.has_own_broker,
             environment.controller,
             environment.metadata,
             environment.addresses,
             environment.dispatcher,
             liveness_,
             environment.addressed_as_voter},
      admin_{environment.controller, environment.metadata, environment.configs, environment.addresses, true},
      configs_{environment.metadata, environment.configs, environment.is_broker ? environment.node_id : -1,
               [&controller = environment.controller](controller::AlterConfigsCommand command,
                                                      ConfigService::Altered done) {
                 controller.alter_configs(std::move(command), std::move(done));
               },
               /*alters_every_broker=*/true} {}

void ControllerServices::add_apis(api::ApiTable& apis) const {
  add_node_apis(apis, nodes_);
  api::ApiTable all;
  add_change_apis(all, admin_);
  add_description_apis(all, admin_);
  add_config_apis(all, configs_);
  apis.add_controller_apis_of(all);
}

void ControllerServices::published() {
  const bool is_active = metadata_.get()->controller_id() == node_id_;
  if (is_active && !was_active_.exchange(true)) liveness_.check_silent_brokers();
  if (!is_active) was_active_ = false;
}

}  // namespace barnabas::broker
