// What the controller listeners of this node serve.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "api/api_table.h"
#include "api/dispatcher.h"
#include "broker/advertised_addresses.h"
#include "broker/configs/live_configs.h"
#include "broker/handlers/admin_service.h"
#include "broker/handlers/config_service.h"
#include "broker/metadata_cache.h"
#include "broker/nodes/liveness.h"
#include "broker/nodes/node_service.h"
#include "common/scheduler.h"
#include "controller/controller.h"

namespace barnabas::broker {

// The dependencies of the handlers for other nodes and for clients of the controller. The references must
// outlive the object, and the object the last callback of the scheduler.
class ControllerServices {
 public:
  struct Environment {
    controller::Controller& controller;
    const MetadataCache& metadata;  // as this node's controller publishes it
    LiveConfigs& configs;
    const AdvertisedAddresses& addresses;
    const api::Dispatcher& dispatcher;  // of the controller listeners
    Scheduler& scheduler;
    std::int32_t node_id;
    bool is_broker;
    bool has_own_broker;                                  // see NodeService
    std::function<void(const Uuid&)> addressed_as_voter;  // likewise
  };
  explicit ControllerServices(const Environment& environment);

  // Adds all but ApiVersions, which the caller adds to the complete table.
  void add_apis(api::ApiTable& apis) const;
  // Call after each change of the metadata.
  void published();

 private:
  const MetadataCache& metadata_;
  const std::int32_t node_id_;
  std::atomic<bool> was_active_ = false;
  Liveness liveness_;
  const NodeService nodes_;
  const AdminService admin_;
  const ConfigService configs_;
};

}  // namespace barnabas::broker
