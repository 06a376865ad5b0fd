#include "node/controller_role.h"

#include <utility>

#include "broker/configs/component_settings.h"
#include "broker/served_apis.h"
#include "common/strings/text.h"
#include "controller/moved_nodes.h"

namespace barnabas::node {
namespace {

// The next step after a failed start. A message of several sentences has its own.
std::string_view controller_start_remedy(const controller::MetadataError& error) {
  if (error.message.contains(". ")) return {};
  switch (error.kind) {
    case controller::ErrorKind::kNoSpace:
      return ". Free some space on the disk of the metadata directory, but delete none of this node's files";
    case controller::ErrorKind::kNoDescriptor:
      return ". Raise the limit of open files";
    case controller::ErrorKind::kIo:
      return ". Check the mount, owner and disk of the metadata directory";
    case controller::ErrorKind::kDamaged:
    case controller::ErrorKind::kInvalidRecord:
      return ". Rename this node's directories to keep their data. The node may then start empty if it has "
             "never had data, or if other controllers run and all partitions have replicas on other nodes. "
             "Otherwise restore a backup, which lacks the later changes";
    case controller::ErrorKind::kUnsupported:
      return ". Run the version that has written the metadata, or a newer one";
    case controller::ErrorKind::kWrongSettings:
    case controller::ErrorKind::kOtherHistory:
    case controller::ErrorKind::kRefused:
      break;
  }
  return {};
}

std::vector<controller::Endpoint> controller_endpoints_of(const broker::SharedParts& shared) {
  std::vector<controller::Endpoint> endpoints;
  for (const auto& endpoint : shared.listeners.advertised_controller)
    endpoints.push_back(shared.registered(endpoint));
  return endpoints;
}

controller::ControllerConfig config_of(broker::SharedParts& shared,
                                       const ControllerRole::Settings& settings) {
  const auto layers = shared.configs.layers();
  controller::ControllerConfig config = broker::controller_config(*layers);
  config.metadata_directory = shared.logs.metadata_directory();
  config.cluster_id = shared.identity.cluster_id;
  config.node_id = shared.identity.node_id;
  config.directory_id = shared.logs.metadata_directory_id();
  config.static_voters = settings.place.static_voters;
  config.bootstrap_nodes = settings.place.bootstrap_nodes;
  config.joins_voters = settings.place.joins;
  config.arbiter = settings.arbiter;
  // The broker ends the process when this directory goes offline.
  config.on_disk_failure = [&logs = shared.logs](const std::string& reason) {
    logs.log_dirs().set_offline(logs.metadata_directory(), reason);
  };
  config.keeps_joining = layers->flag("controller.quorum.auto.join.enable");
  config.controller_endpoints = controller_endpoints_of(shared);
  return config;
}

}  // namespace

ControllerRole::ControllerRole(broker::SharedParts& shared, broker::MetadataCache& metadata,
                               broker::Authorization& authorization, Settings settings)
    : shared_(shared),
      metadata_(metadata),
      authorization_(authorization),
      settings_(std::move(settings)),
      schema_(shared.configs, [&shared] { return shared.logs.log_dirs().takes_new_partitions(); }),
      controller_(shared.logs.environment(), shared.environment.clock, shared.environment.random, schema_,
                  config_of(shared, settings_)),
      dispatcher_(apis_, shared.environment.clock, &shared.request_metrics, &shared.request_log),
      liveness_(controller_, metadata, shared.environment.scheduler, shared.identity.node_id),
      twins_(shared.environment.clock),
      nodes_{shared.identity.node_id,
             shared.is_broker() && !settings_.place.follows_leader,
             controller_,
             metadata,
             shared.addresses,
             dispatcher_,
             liveness_,
             twins_,
             [this](const Uuid& directory) { addressed_as_voter(directory); }},
      admin_{controller_, metadata, shared.configs, shared.addresses, true},
      configs_{metadata, shared.configs, shared.identity.node_id,
               [this](const dispatch::ClientConnection&, controller::AlterConfigsCommand command,
                      broker::ConfigService::Altered done) {
                 controller_.alter_configs(std::move(command), std::move(done));
               },
               /*alters_every_broker=*/true} {}

Result<void, std::string> ControllerRole::start(Publish to_broker) {
  if (settings_.place.may_have_peers || !shared_.is_broker())
    controller_.connect(voter_link_.emplace(
        shared_.environment.scheduler, shared_.identity.node_id, shared_.identity.cluster_id,
        shared_.environment.controller_security, shared_.quorum_traffic,
        shared_.configs.layers()->integer("controller.quorum.fetch.snapshot.max.bytes"),
        [this] { end_as_twin(); }));
  auto started = controller_.start([this, to_broker = std::move(to_broker)](auto image, const auto& changes) {
    if (const auto stored = controller_.take_stored_image()) use_stored(stored);
    if (controller_.has_caught_up()) authorization_.published(*image, changes);
    if (settings_.place.follows_leader)
      metadata_.set(std::move(image));
    else
      to_broker(std::move(image), changes);
    published();
  });
  if (!started) return unexpected(concat(started.error().message, controller_start_remedy(started.error())));
  if (!has_moved_) may_check_ports_ = true;
  published();
  return {};
}

void ControllerRole::use_stored(const std::shared_ptr<const controller::MetadataImage>& stored) {
  const std::int32_t id = shared_.identity.node_id;
  authorization_.use_meanwhile(*stored);
  settings_.stored_metadata.set(stored);
  has_moved_ = controller::controller_has_moved(*stored, id, controller_endpoints_of(shared_));
  const bool was_alone = stored->controllers().size() == 1 && stored->controllers().contains(id);
  // The first leader of several can have imported topics that were never committed, but no broker has started
  // then.
  const bool has_served = std::ranges::any_of(
      stored->brokers(), [](const auto& one) { return !one.second->incarnation_id.is_zero(); });
  if (!voter_link_ || !was_alone || !has_served || stored->topic_count() == 0) return;
  std::vector<controller::Voter> peers = settings_.place.bootstrap_nodes;
  for (const controller::Voter& voter : settings_.place.static_voters)
    if (voter.key.id != id) peers.push_back(voter);
  voter_link_->watch_for_other_history(peers, [this] {
    if (shared_.environment.halt)
      shared_.environment.halt(
          "The metadata log of the other controllers has another history: they have begun a new cluster with "
          "the id of this one. Check the topics of both clusters. If nobody needs the topics of one cluster, "
          "stop its nodes and rename their log directories, so that they start empty "
          "(docs/troubleshooting.md)");
  });
}

// A twin that waited would take the place of its original when that restarts.
void ControllerRole::end_as_twin() const {
  if (!shared_.environment.halt) return;
  shared_.environment.halt(concat("Controller ", shared_.identity.node_id,
                                  " runs already at another address. A new node needs another node.id. ",
                                  "To give copies a cluster of their own, name only them in "
                                  "controller.quorum.bootstrap.servers or ",
                                  "controller.quorum.voters"));
}

const dispatch::Dispatcher& ControllerRole::serve() {
  broker::add_node_apis(apis_, nodes_);
  dispatch::ApiTable all;
  broker::add_change_apis(all, admin_);
  broker::add_description_apis(all, admin_);
  broker::add_config_apis(all, configs_);
  apis_.add_controller_apis_of(all);
  shared_.add_connection_apis(apis_, metadata_);
  shared_.request_metrics.add(apis_);
  dispatcher_.guard(authorization_.authorizer(), &shared_.client_quotas);
  return dispatcher_;
}

void ControllerRole::stop() {
  controller_.stop();
  if (voter_link_) voter_link_->stop();
}

void ControllerRole::published() {
  if (controller_.has_caught_up() && !settings_.stored_metadata.get()->features().empty())
    settings_.stored_metadata.set(std::make_shared<const controller::MetadataImage>());
  const bool is_active = metadata_.get()->controller_id() == shared_.identity.node_id;
  if (!is_active && controller_.has_caught_up()) may_check_ports_ = true;
  if (is_active && may_check_ports_ && !was_active_.exchange(true)) liveness_.check_silent_brokers();
  if (!is_active) was_active_ = false;
}

void ControllerRole::addressed_as_voter(const Uuid& directory) {
  if (!settings_.place.may_have_peers || !settings_.place.static_voters.empty() || directory.is_zero() ||
      directory == shared_.logs.metadata_directory_id())
    return;
  const auto image = controller_.image();
  if (image->controller_id() == shared_.identity.node_id && image->controllers().size() == 1 &&
      settings_.found_other_cluster)
    settings_.found_other_cluster(
        "This node has founded a cluster, but other controllers count it as a voter of an older one");
}

}  // namespace barnabas::node
