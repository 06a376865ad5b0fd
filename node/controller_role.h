// The controller role of a node: its controller, the link to the other voters, and what the controller
// listeners serve.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "broker/configs/config_schema.h"
#include "broker/controller_apis/liveness.h"
#include "broker/controller_apis/node_service.h"
#include "broker/handlers/admin_service.h"
#include "broker/handlers/configs/config_service.h"
#include "broker/shared_parts.h"
#include "controller/controller.h"
#include "dispatch/dispatcher.h"
#include "node/quorum_search.h"
#include "node/voter_link.h"

namespace barnabas::node {

// Made when the directories are open. One thread starts and stops it; the other methods can be called from
// any thread. On a node that is only a broker it is never started, and its controller refuses everything.
class ControllerRole {
 public:
  using Publish =
      std::function<void(std::shared_ptr<const controller::MetadataImage>, const controller::ImageChanges&)>;
  struct Settings {
    QuorumPlace place;
    controller::Arbiter* arbiter = nullptr;
    // This node has founded a cluster, but is a voter of an older one. Any thread, and repeatedly.
    std::function<void(const std::string& reason)> found_other_cluster;
    // Gets the state after the whole log at the start, and an empty one when the controller has caught up.
    broker::MetadataCache& stored_metadata;
  };

  // The references outlive the object. If the broker role follows the leader, the controller has `metadata`
  // and `authorization` to itself; otherwise they are those of `shared`.
  ControllerRole(broker::SharedParts& shared, broker::MetadataCache& metadata,
                 broker::Authorization& authorization, Settings settings);

  // Replays the metadata log. `to_broker` gets each image, unless the broker role follows the leader.
  Result<void, std::string> start(Publish to_broker);
  // Returns the dispatcher for the controller listeners, with the APIs that Kafka serves there. Call once.
  const dispatch::Dispatcher& serve();
  void stop();

  controller::Controller& controller() { return controller_; }
  // Whether start() has found another address for this controller in the metadata.
  bool has_moved() const { return has_moved_; }

 private:
  // Gets the state after the whole log, before the controller's thread starts.
  void use_stored(const std::shared_ptr<const controller::MetadataImage>& stored);
  void published();
  void end_as_twin() const;
  void addressed_as_voter(const Uuid& directory);

  broker::SharedParts& shared_;
  broker::MetadataCache& metadata_;
  broker::Authorization& authorization_;
  const Settings settings_;
  broker::BrokerConfigSchema schema_;
  controller::Controller controller_;
  std::optional<VoterLink> voter_link_;  // none if no other controllers are possible
  dispatch::ApiTable apis_;
  dispatch::Dispatcher dispatcher_;
  bool has_moved_ = false;
  std::atomic<bool> was_active_ = false;
  // False from a start at a new address until this node has followed a leader. The registered addresses may
  // then be those of another cluster, of which this one is a copy.
  std::atomic<bool> may_check_ports_ = false;
  broker::Liveness liveness_;
  broker::Twins twins_;
  const broker::NodeService nodes_;
  const broker::AdminService admin_;
  const broker::ConfigService configs_;
};

}  // namespace barnabas::node
