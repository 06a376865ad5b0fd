// A node of the cluster, as broker, controller or both: everything between the network listeners and the file
// system.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "broker/shared_parts.h"
#include "broker/token_logins.h"
#include "client/metadata.h"
#include "client/sender.h"
#include "common/mutex.h"
#include "controller/vitals.h"
#include "dispatch/dispatcher.h"

namespace barnabas::broker {
class Broker;
class ReplicaRepairs;
class PartitionManager;
}  // namespace barnabas::broker

namespace barnabas::controller {
class Controller;
}

namespace barnabas::groups {
class GroupCoordinator;
}

namespace barnabas::node {

class ControllerRole;
struct QuorumPlace;

// What a node asks of its server. Each may be empty.
struct NodeHooks {
  // Called once, from start(): the controller listeners must serve this dispatcher now. With several
  // controllers, or at a new address, that is before the broker is ready.
  std::function<void(const dispatch::Dispatcher&)> serve_controllers = {};
  // Called from start() if a new controller waits for a cluster: others that do the same need these APIs.
  std::function<void(const dispatch::Dispatcher&)> serve_probe = {};
  // This node has founded a cluster, but is a voter of an older one. Any thread, and repeatedly.
  std::function<void(const std::string& reason)> found_other_cluster = {};
  controller::Arbiter* arbiter = nullptr;
  // A further source of Node::trouble. Any thread.
  std::function<std::string()> sickness = {};
  // As SearchHooks::waits; never empty.
  std::function<void(const std::string& reason)> waits = [](const std::string&) {};
};

// Composes a broker role and a controller role. Has no global state, so one process can run several nodes.
// Construct, start and stop a node on one thread. The other methods can be called from any thread, but only
// after start() has succeeded.
class Node {
 public:
  // See SharedParts.
  Node(const broker::NodeEnvironment& environment, broker::LiveConfigs& configs,
       broker::NodeIdentity identity, broker::ListenerSettings listeners, NodeHooks hooks = {});
  ~Node();
  Node(const Node&) = delete;

  // As AclAuthorizer::consult. Call before start().
  void consult(const security::OtherAcls& acls);
  // Call before start(). `removed` is called on any thread when is_removed() becomes true.
  void on_removal(std::function<void()> removed) { on_removal_ = std::move(removed); }
  // Whether an operator has removed this node from its cluster. It should stop then.
  enum class Directories : std::uint8_t { kAny, kAll };
  bool is_removed(Directories wanted = Directories::kAny) const;
  // Finds the cluster, opens the log directories and the metadata, and starts the roles. Requests can be
  // served afterwards. The error is a message for the operator.
  Result<void, std::string> start();
  // As Broker::leave.
  void leave();
  // Stops the broker role, then the controller role. The listeners must have stopped reading. Idempotent.
  void stop();

  const broker::SharedParts& parts() const { return shared_; }
  void note(ClientEvent event) { shared_.note(std::move(event)); }
  bool is_broker() const { return shared_.is_broker(); }
  std::int32_t node_id() const { return shared_.identity.node_id; }
  const std::string& cluster_id() const { return shared_.identity.cluster_id; }
  const broker::MetadataCache& metadata() const { return shared_.metadata; }
  // Also a state that only this node's controller has, committed or not. Can be called during start(), too.
  std::shared_ptr<const controller::MetadataImage> newest_metadata() const;
  // On a node that is only a broker, it is never active.
  controller::Controller& controller();
  // Whether its controller role still copies the metadata, or has yet to join the voters.
  bool lacks_vote() const;
  // Null: every user may do everything.
  const security::Authorizer* authorizer() const { return shared_.authorization.authorizer(); }

  // These as in Broker.
  const dispatch::Dispatcher& dispatcher() const;
  std::shared_ptr<client::Sender> own_client() const;
  const broker::PartitionManager& partitions() const;
  const broker::ReplicaRepairs& repairs() const;
  const groups::GroupCoordinator& groups() const;
  bool expire_coordinated();
  void expire_records();
  controller::HealthVerdict exchange_vitals(controller::Vitals vitals);

  // What is known of a user's password for SCRAM.
  std::optional<controller::ScramCredential> scram_credential(const controller::ScramKey& key) const;
  // The same of a delegation token.
  std::optional<security::TokenKeys> token_keys(security::ScramHash hash, const std::string& id);

  // Whether the controllers are, or include, other nodes.
  bool has_other_controllers() const;
  // Another address of the controllers, beside the configured ones. No effect without other controllers.
  void add_controller(client::Address address);

  // Why the node is not ready, although it has started, as a sentence; empty if nothing is known.
  std::string trouble() const;
  // Adds such a reason; an empty one removes it. Also before start(). Returns whether it has changed.
  bool set_trouble(std::string reason);

 private:
  void publish(const std::shared_ptr<const controller::MetadataImage>& image,
               const controller::ImageChanges& changes);
  void answer_probes(bool would_found);
  Result<void, std::string> start_metadata(const QuorumPlace& place);
  void serve_controllers();

  const NodeHooks hooks_;
  broker::SharedParts shared_;
  // Of the controller of this node, if it is one of several and the broker role follows the leader.
  broker::MetadataCache own_metadata_;
  broker::Authorization own_authorization_;
  broker::MetadataCache stored_metadata_;  // see ControllerRole::Settings
  broker::TokenLogins token_logins_;
  std::unique_ptr<ControllerRole> controller_;  // null until the directories are open
  const std::unique_ptr<broker::Broker> broker_;
  dispatch::ApiTable probe_apis_;
  dispatch::Dispatcher probe_dispatcher_;
  std::function<void()> on_removal_;
  mutable Mutex trouble_mutex_;
  std::string trouble_ GUARDED_BY(trouble_mutex_);
  bool stopped_ = false;
};

}  // namespace barnabas::node
