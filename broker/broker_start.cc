// Broker: start and stop.
#include <algorithm>

#include "broker/broker.h"
#include "broker/cluster/local_membership.h"
#include "broker/configs/build_topic_rules.h"
#include "broker/configs/cluster_settings.h"
#include "broker/configs/component_settings.h"
#include "broker/configs/initial_users.h"
#include "common/assert.h"
#include "common/logging.h"
#include "common/text.h"
#include "controller/format.h"

namespace barnabas::broker {
namespace {

const Logger logger("kafka.server.BrokerServer");

// The addresses of a dynamic change of advertised.listeners, which Kafka allowed before version 4.
AdvertisedAddresses::ByListener changed_addresses(const ConfigLayers& layers) {
  AdvertisedAddresses::ByListener addresses;
  if (!layers.own().contains("advertised.listeners")) return addresses;
  const auto listeners = parse_listeners(layers);
  if (!listeners) return addresses;  // the change has been validated; a later one of another key can break it
  for (const ListenerEndpoint& endpoint : listeners->advertised)
    if (!endpoint.host.empty()) addresses[endpoint.name] = {endpoint.host, endpoint.port};
  return addresses;
}

std::int16_t protocol_number(const std::string& protocol) {
  if (protocol == "SSL") return 1;
  if (protocol == "SASL_PLAINTEXT") return 2;
  return protocol == "SASL_SSL" ? 3 : 0;
}

controller::Endpoint registered(const ListenerEndpoint& endpoint, const std::string& host_name) {
  return {endpoint.name, endpoint.host.empty() ? host_name : endpoint.host, endpoint.port,
          protocol_number(endpoint.protocol)};
}

}  // namespace

Result<void, std::string> Broker::start() {
  make_cleaner();
  set_rates(*configs_.layers(), quotas_);
  configs_.observe([this](const ConfigLayers&, const ConfigLayers& now) {
    logs_->set_producer_expiration_ms(now.integer("producer.id.expiration.ms"));
    logs_->set_cordoned(cordoned_directories(now));
    set_rates(now, quotas_);
    addresses_.change(changed_addresses(now));
  });
  for (const auto step : {&Broker::find_cluster, &Broker::open_directories, &Broker::start_metadata,
                          &Broker::load_logs, &Broker::enter_cluster})
    if (auto done = (this->*step)(); !done) return done;
  add_apis();
  if (follows_own_controller()) add_controller_apis();
  state_metrics_ = std::make_unique<StateMetrics>(
      environment_.metrics,
      StateMetrics::Sources{identity_.node_id, metadata_, *controller_, *logs_, partitions_, *groups_,
                            *transactions_, fetch_sessions_, share_sessions_, share_partitions_,
                            *share_states_, client_software_, cleaner_.get(), replication_->proposals()});
  maintenance_ = std::make_unique<storage::LogMaintenance>(*logs_, environment_.scheduler,
                                                           maintenance_intervals(*configs_.layers()));
  if (cleaner_) cleaner_->start();
  reopen_partitions();
  return {};
}

// A broker joins the cluster of the quorum that it is configured with, unless its own controller is all of
// it.
Result<void, std::string> Broker::find_cluster() {
  const auto layers = configs_.layers();
  auto voters = static_voters(*layers);
  if (!voters) return unexpected(std::move(voters.error()));
  static_voters_ = std::move(*voters);
  controls_ = is_controller(*layers);
  const bool names_others =
      !static_voters_.empty() || !layers->list("controller.quorum.bootstrap.servers").empty();
  may_have_peers_ =
      static_voters_.size() > 1 || (static_voters_.empty() && layers->flag("barnabas.controllers.may.join"));
  if (controls_ && !names_others && !may_have_peers_) return {};
  auto quorum = names_others ? quorum_nodes(*layers, static_voters_) : own_quorum_node();
  if (!quorum) return unexpected(std::move(quorum.error()));
  if (controls_ && static_voters_.empty())
    if (auto found = find_founder(*quorum); !found) return found;
  if (controls_ && (!may_have_peers_ || !is_broker())) return {};
  if (controls_ && static_voters_.empty())
    if (const auto own = own_quorum_node()) quorum->push_back(own->front());  // it knows the others
  remote_ = std::make_unique<RemoteCluster>(environment_.scheduler, metadata_, std::move(*quorum),
                                            identity_.node_id, environment_.controller_security);
  if (controls_ || !identity_.cluster_id.empty()) return {};
  auto id = remote_->find_cluster_id(membership_settings(*layers).join_timeout);
  if (!id) return unexpected(std::move(id.error()));
  identity_.cluster_id = std::move(*id);
  return {};
}

// The controller of this node knows where the others are.
Result<std::vector<ControllerLocation::Node>, std::string> Broker::own_quorum_node() const {
  if (listeners_.advertised_controller.empty())
    return unexpected(std::string("barnabas.controllers.may.join needs a controller listener"));
  const ListenerEndpoint& own = listeners_.advertised_controller.front();
  return std::vector<ControllerLocation::Node>{
      {identity_.node_id, {own.host.empty() ? identity_.host_name : own.host, own.port}}};
}

// Of several new controllers with the same bootstrap servers, the first one founds the quorum, and the others
// join it. If it comes back with an empty disk, the others have the quorum, and it joins, too.
Result<void, std::string> Broker::find_founder(const std::vector<ControllerLocation::Node>& quorum) {
  bool is_first = false;
  for (const ControllerLocation::Node& node : quorum) {
    if (is_own_listener(node.address, listeners_, identity_.host_name)) {
      is_first |= &node == &quorum.front();
      continue;
    }
    controller::VoterEndpoint endpoint;
    endpoint.host = node.address.host;
    endpoint.port = node.address.port;
    bootstrap_nodes_.emplace_back().endpoints = {endpoint};
  }
  if (bootstrap_nodes_.empty()) return {};
  may_have_peers_ = true;
  const auto formatted = controller::is_formatted(environment_.files, logs_->metadata_directory());
  if (!formatted) return unexpected(formatted.error());
  if (*formatted) return {};
  RemoteCluster others(environment_.scheduler, metadata_, quorum, identity_.node_id,
                       environment_.controller_security);
  std::optional<std::string> id = others.find_existing_cluster();
  if (!id && is_first) return {};
  if (!id) {
    auto found = others.find_cluster_id(membership_settings(*configs_.layers()).join_timeout);
    if (!found) return unexpected(std::move(found.error()));
    id = std::move(*found);
  }
  if (!identity_.cluster_id.empty() && identity_.cluster_id != *id)
    return unexpected(concat("The controllers in controller.quorum.bootstrap.servers belong to cluster ", *id,
                             ", but this node was started for cluster ", identity_.cluster_id));
  identity_.cluster_id = std::move(*id);
  joins_quorum_ = true;
  logger.info("Joining the controllers of cluster ", identity_.cluster_id);
  return {};
}

Result<void, std::string> Broker::open_directories() {
  logs_->environment().flush_times = environment_.metrics.summary(
      "kafka_log_logflushstats_logflushrateandtimems", "Duration of log flushes in milliseconds.", {}, 0.001);
  const auto config = log_manager_config(*configs_.layers());
  std::vector<std::string> directories = config.directories;
  const std::string& metadata = logs_->metadata_directory();
  if (std::find(directories.begin(), directories.end(), metadata) == directories.end())
    directories.push_back(metadata);

  // Controllers that are started with the same new voters agree on the id.
  const auto agreed = seeded_random(controller::fingerprint_of(static_voters_));
  auto cluster_id = controller::choose_cluster_id(environment_.files, directories, identity_.cluster_id,
                                                  static_voters_.size() > 1 ? *agreed : environment_.random);
  if (!cluster_id) return unexpected(std::move(cluster_id.error()));
  identity_.cluster_id = std::move(*cluster_id);
  if (auto opened = logs_->open_directories(identity_.cluster_id, identity_.node_id); !opened) {
    return unexpected(std::move(opened.error().message));
  }
  const auto offline = logs_->offline_directories();
  if (std::find(offline.begin(), offline.end(), metadata) != offline.end())
    return unexpected(concat("The metadata directory ", metadata, " cannot be used"));
  logs_->set_cordoned(cordoned_directories(*configs_.layers()));
  logs_->set_on_offline([this](const Uuid&, const std::string& path) { directory_failed(path); });
  if (!controls_) return {};

  controller::FormatRequest format;
  format.directories = directories;
  format.metadata_directory = metadata;
  if (static_voters_.empty() && !joins_quorum_) format.voters = controller::VoterSet({own_voter()});
  format.follows_others = joins_quorum_;
  format.now_ms = environment_.clock.wall_ms();
  auto users = initial_users(*configs_.layers());
  if (!users) return unexpected(std::move(users.error()));
  format.initial_records = std::move(*users);
  return controller::format_directories(environment_.files, format);
}

controller::Voter Broker::own_voter() const {
  controller::Voter voter;
  voter.key.id = identity_.node_id;
  voter.key.directory_id = logs_->metadata_directory_id();
  for (const auto& endpoint : listeners_.advertised_controller) {
    auto& added = voter.endpoints.emplace_back();
    added.listener = endpoint.name;
    added.host = endpoint.host.empty() ? identity_.host_name : endpoint.host;
    added.port = endpoint.port;
  }
  return voter;
}

controller::ControllerConfig Broker::own_controller_config() const {
  controller::ControllerConfig config = controller_config(*configs_.layers());
  config.metadata_directory = logs_->metadata_directory();
  config.cluster_id = identity_.cluster_id;
  config.node_id = identity_.node_id;
  config.directory_id = logs_->metadata_directory_id();
  config.static_voters = static_voters_;
  config.bootstrap_nodes = bootstrap_nodes_;
  config.joins_voters = joins_quorum_;
  config.keeps_joining = configs_.layers()->flag("controller.quorum.auto.join.enable");
  for (const auto& endpoint : listeners_.advertised_controller) {
    config.controller_endpoints.push_back(registered(endpoint, identity_.host_name));
  }
  return config;
}

Result<void, std::string> Broker::start_metadata() {
  controller_ = std::make_unique<controller::Controller>(
      logs_->environment(), environment_.clock, environment_.random, schema_, own_controller_config());
  controller_services_ = std::make_unique<ControllerServices>(ControllerServices::Environment{
      *controller_, follows_own_controller() ? metadata_ : own_metadata_, configs_, addresses_,
      controller_dispatcher_, environment_.scheduler, identity_.node_id, is_broker(),
      is_broker() && follows_own_controller()});
  if (controls_ && (may_have_peers_ || !is_broker())) {
    voter_link_ = std::make_unique<VoterLink>(environment_.scheduler, identity_.node_id, identity_.cluster_id,
                                              environment_.controller_security);
    controller_->connect(*voter_link_);
  }
  AutoTopicCreator::Cluster cluster{.has_other_nodes = !follows_own_controller()};
  // If this controller is a broker, too, the others are expected to be.
  if (controls_) cluster.least_brokers = std::max(static_voters_.size(), bootstrap_nodes_.size() + 1);
  topic_creator_ = std::make_unique<AutoTopicCreator>(controller(), configs_, cluster);
  make_replication();
  make_moves();
  make_membership();
  auto publish = [this](auto image, const auto& changes) { published(std::move(image), changes); };
  if (follows_own_controller()) return controller_->start(std::move(publish));
  if (controls_)
    if (auto started = start_own_controller(); !started) return started;
  // Without an id on a controller, because fetches of a voter confirm that its log is on disk.
  return remote_->follow(
      {controls_ ? -1 : identity_.node_id, logs_->metadata_directory_id(), identity_.cluster_id},
      std::move(publish));
}

// The other controllers need this one for their elections, before the broker can follow the leader.
Result<void, std::string> Broker::start_own_controller() {
  auto started = controller_->start([this](auto image, const auto& changes) {
    own_authorization_.published(*image, changes);
    own_metadata_.set(std::move(image));
    controller_services_->published();
  });
  if (started) add_controller_apis();
  return started;
}

void Broker::make_membership() {
  if (!is_broker()) return;
  if (follows_own_controller()) {
    membership_ = std::make_unique<LocalMembership>(*controller_, identity_.node_id);
    return;
  }
  RemoteMembership::Settings settings = membership_settings(*configs_.layers());
  settings.broker_id = identity_.node_id;
  settings.cluster_id = identity_.cluster_id;
  settings.incarnation_id = Uuid::random(environment_.random);
  membership_ = remote_->membership(std::move(settings));
}

void Broker::published(std::shared_ptr<const controller::MetadataImage> image,
                       const controller::ImageChanges& changes) {
  authorization_.published(*image, changes);
  if (!changes.quotas.empty()) client_quotas_.set(image->quotas());
  publisher_.publish(std::move(image), changes);
  if (follows_own_controller()) controller_services_->published();
  share_partitions_.drop_outdated();
  if (broker_epoch() < 0) return;
  assign_directories(changes);
  if (!changes.brokers.empty()) membership_->brokers_changed();
}

void Broker::make_replication() {
  const auto layers = configs_.layers();
  const auto peers = [&](std::string_view purpose) {
    return std::make_unique<Peers>(environment_.scheduler, environment_.scheduler.shared_loop(0), metadata_,
                                   PeerListener{listeners_.inter_broker_name, environment_.broker_security},
                                   purpose, identity_.node_id);
  };
  marker_peers_ = peers("markers");
  verification_peers_ = peers("transactions");
  share_peers_ = peers("share-state");
  marker_router_.use(*marker_peers_);
  transaction_router_.use(*verification_peers_);
  persister_router_.use(*share_peers_);
  replication_ = std::make_unique<Replication>(
      Replication::Environment{environment_.scheduler,
                               metadata_,
                               partitions_,
                               controller(),
                               {listeners_.inter_broker_name, environment_.broker_security},
                               [this] { return broker_epoch(); },
                               quotas_.follower},
      fetcher_settings(*layers, identity_.node_id),
      static_cast<std::size_t>(layers->integer("num.replica.fetchers")));
  partitions_.set_on_role([this](const auto& partition) {
    replication_->role_changed(partition);
    if (partition->watermark().awaits_follower()) follower_hurry_.begin();
  });
}

Result<void, std::string> Broker::load_logs() {
  const auto image = publisher_.newest();
  storage::LoadPlan plan;
  plan.default_config = build_topic_rules(*configs_.layers(), {})->log;
  plan.config_of = [this](const std::string& topic) { return publisher_.rules_of(topic)->log; };
  plan.is_stray = [&image, id = identity_.node_id](const TopicPartition& name, const Uuid& topic_id) {
    const auto topic = image->topic(name.topic);
    const auto* partition = topic ? topic->partition(name.partition) : nullptr;
    return partition == nullptr || !partition->has_replica(id) ||
           (!topic_id.is_zero() && topic->id != topic_id);
  };
  plan.directory_of = [&image, id = identity_.node_id](const TopicPartition& name) {
    const auto topic = image->topic(name.topic);
    const auto* partition = topic ? topic->partition(name.partition) : nullptr;
    return partition == nullptr ? Uuid::zero() : partition->directory_of(id);
  };
  const auto report = logs_->load(plan);
  if (!report) return unexpected(report.error().message);
  logger.info("Loaded ", report->logs, " logs in ", report->elapsed_ms, " ms, ", report->recovered,
              " of them recovered");
  return {};
}

std::vector<controller::Endpoint> Broker::registered_endpoints() const {
  std::vector<controller::Endpoint> endpoints;
  for (const auto& endpoint : listeners_.advertised)
    endpoints.push_back(registered(endpoint, identity_.host_name));
  return endpoints;
}

// The partitions open after the registration, because only then the metadata names no leaders from before the
// restart.
Result<void, std::string> Broker::enter_cluster() {
  if (!is_broker()) {
    publisher_.go_live();
    return {};
  }
  controller::BrokerDescription description;
  description.id = identity_.node_id;
  description.endpoints = registered_endpoints();
  description.rack = rack(*configs_.layers());
  description.directories = logs_->online_directory_ids();
  description.previous_broker_epoch = logs_->previous_broker_epoch().value_or(-1);
  if (auto joined = membership_->join(description); !joined) return joined;
  publisher_.go_live();
  assign_directories(controller::all_of(*publisher_.newest()));
  moves_->resume();
  if (auto served = membership_->serve(); !served) return served;
  publisher_.enter_cluster();
  return {};
}

void Broker::leave() {
  const auto image = metadata_.get();
  const bool is_alone = std::ranges::none_of(image->brokers(), [this](const auto& one) {
    return one.first != identity_.node_id && one.second->active();
  });
  if (membership_ && !is_alone && !left_.exchange(true)) membership_->leave();
}

void Broker::stop() {
  if (stopped_.exchange(true)) return;
  state_metrics_.reset();
  if (maintenance_) maintenance_->stop();
  if (membership_ && !left_.exchange(true)) membership_->leave();
  transactions_->shut_down();
  groups_->shut_down();
  share_partitions_.shut_down();
  persister_.shut_down();
  share_states_->shut_down();
  if (replication_) replication_->stop();
  if (moves_) moves_->stop();
  if (remote_) remote_->stop();
  for (const auto& peers : {std::ref(marker_peers_), std::ref(verification_peers_), std::ref(share_peers_)})
    if (peers.get()) peers.get()->stop();
  if (cleaner_) cleaner_->stop();
  // As in Kafka, the metadata log is closed last, after the clean shutdown marker is written.
  logs_->shutdown(broker_epoch(), true);
  if (controller_) controller_->stop();
  if (voter_link_) voter_link_->stop();
  logs_->release_locks();
}

}  // namespace barnabas::broker
