#include "node/controller_role.h"

#include <utility>

#include "broker/configs/component_settings.h"
#include "broker/served_apis.h"

namespace barnabas::node {
namespace {

controller::ControllerConfig config_of(const broker::SharedParts& shared,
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
  config.other_entries = shared.other_entries;
  config.arbiter = settings.arbiter;
  config.keeps_joining = layers->flag("controller.quorum.auto.join.enable");
  for (const auto& endpoint : shared.listeners.advertised_controller)
    config.controller_endpoints.push_back(shared.registered(endpoint));
  return config;
}

}  // namespace

ControllerRole::ControllerRole(broker::SharedParts& shared, broker::MetadataCache& metadata,
                               broker::Authorization& authorization, Settings settings)
    : shared_(shared),
      metadata_(metadata),
      authorization_(authorization),
      settings_(std::move(settings)),
      schema_(shared.configs, [&shared] { return shared.logs.takes_new_partitions(); }),
      controller_(shared.logs.environment(), shared.environment.clock, shared.environment.random, schema_,
                  config_of(shared, settings_)),
      dispatcher_(apis_, shared.environment.clock, &shared.request_metrics, &shared.request_log),
      liveness_(controller_, metadata, shared.environment.scheduler, shared.identity.node_id),
      nodes_{shared.identity.node_id,
             shared.is_broker() && !settings_.place.follows_leader,
             controller_,
             metadata,
             shared.addresses,
             dispatcher_,
             liveness_,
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
    controller_.connect(voter_link_.emplace(shared_.environment.scheduler, shared_.identity.node_id,
                                            shared_.identity.cluster_id,
                                            shared_.environment.controller_security, shared_.quorum_traffic));
  auto started = controller_.start([this, to_broker = std::move(to_broker)](auto image, const auto& changes) {
    if (controller_.has_caught_up()) authorization_.published(*image, changes);
    if (settings_.place.follows_leader)
      metadata_.set(std::move(image));
    else
      to_broker(std::move(image), changes);
    published();
  });
  if (started) authorization_.use_meanwhile(*controller_.take_stored_image());
  return started;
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
  const bool is_active = metadata_.get()->controller_id() == shared_.identity.node_id;
  if (is_active && !was_active_.exchange(true)) liveness_.check_silent_brokers();
  if (!is_active) was_active_ = false;
}

void ControllerRole::addressed_as_voter(const Uuid& directory) {
  if (settings_.place.bootstrap_nodes.empty() || directory.is_zero() ||
      directory == shared_.logs.metadata_directory_id())
    return;
  const auto image = controller_.image();
  if (image->controller_id() == shared_.identity.node_id && image->controllers().size() == 1 &&
      settings_.found_other_cluster)
    settings_.found_other_cluster(
        "This node has founded a cluster, but the others of controller.quorum.bootstrap.servers have an "
        "older one");
}

}  // namespace barnabas::node
