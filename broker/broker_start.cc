// Broker: start and stop.
#include <algorithm>

#include "broker/broker.h"
#include "broker/cluster/local_membership.h"
#include "broker/cluster/own_client.h"
#include "broker/configs/build_topic_rules.h"
#include "broker/configs/cluster_settings.h"
#include "broker/configs/component_settings.h"
#include "broker/configs/initial_users.h"
#include "broker/held_replicas.h"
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

  if (joins_quorum_)
    if (auto noted = storage::replace_file(environment_.files,
                                           storage::join_path(metadata, controller::kJoiningFile), {});
        !noted)
      return unexpected(noted.error().to_string());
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
  config.other_entries = other_entries_;
  config.arbiter = environment_.arbiter;
  config.keeps_joining = configs_.layers()->flag("controller.quorum.auto.join.enable");
  for (const auto& endpoint : listeners_.advertised_controller) {
    config.controller_endpoints.push_back(registered(endpoint, identity_.host_name));
  }
  return config;
}

Result<void, std::string> Broker::start_metadata() {
  controller_ = std::make_unique<controller::Controller>(
      logs_->environment(), environment_.clock, environment_.random, schema_, own_controller_config());
  controller_services_ = std::make_unique<ControllerServices>(
      ControllerServices::Environment{*controller_, follows_own_controller() ? metadata_ : own_metadata_,
                                      configs_, addresses_, controller_dispatcher_, environment_.scheduler,
                                      identity_.node_id, is_broker(), is_broker() && follows_own_controller(),
                                      [this](const Uuid& directory) { addressed_as_voter(directory); }});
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
  logs_->set_on_full([this] { reporter_.wake(); });
  auto publish = [this](auto image, const auto& changes) { published(std::move(image), changes); };
  if (follows_own_controller()) {
    auto started = controller_->start(std::move(publish));
    if (started) authorization_.use_meanwhile(*controller_->take_stored_image());
    return started;
  }
  if (controls_)
    if (auto started = start_own_controller(); !started) return started;
  // Without an id on a controller, because fetches of a voter confirm that its log is on disk.
  return remote_->follow(
      {controls_ ? -1 : identity_.node_id, logs_->metadata_directory_id(), identity_.cluster_id,
       [this](const controller::MetadataImage& image) {
         return is_of_other_history(image, identity_.node_id, environment_.files, logs_->directories());
       }},
      controller::HistoryFile(environment_.files, logs_->metadata_directory(), !controls_),
      std::move(publish));
}

// The other controllers need this one for their elections, before the broker can follow the leader.
Result<void, std::string> Broker::start_own_controller() {
  auto started = controller_->start([this](auto image, const auto& changes) {
    if (controller_->has_caught_up()) own_authorization_.published(*image, changes);
    own_metadata_.set(std::move(image));
    controller_services_->published();
  });
  if (!started) return started;
  own_authorization_.use_meanwhile(*controller_->take_stored_image());
  add_controller_apis();
  // With a full disk, its own controller does not learn who leads.
  controller_->describe_quorum([this](const controller::QuorumDescription& quorum) {
    for (const controller::Voter& voter : quorum.nodes)
      if (!voter.endpoints.empty())
        add_controller({voter.endpoints.front().host, voter.endpoints.front().port});
  });
  return {};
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
  if (!follows_own_controller() || controller_->has_caught_up()) authorization_.published(*image, changes);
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
    reporter_.role_changed(*partition);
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
  const auto layers = configs_.layers();
  const ConfigLayers of_file(layers->registry(), std::make_shared<const ConfigTexts>(layers->fixed()),
                             nullptr, nullptr);
  description.min_isr =
      static_cast<std::int16_t>(std::min<std::int64_t>(of_file.integer("min.insync.replicas"), INT16_MAX));
  if (has_complete_replicas(*publisher_.newest(), identity_.node_id, *logs_))
    description.previous_broker_epoch = logs_->previous_broker_epoch().value_or(-1);
  if (auto joined = membership_->join(description); !joined) return joined;
  publisher_.go_live();
  assign_directories(controller::all_of(*publisher_.newest()));
  moves_->resume();
  if (auto served = membership_->serve(); !served) return served;
  reporter_.wake();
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
  own_client_->stop();
  state_metrics_.reset();
  if (maintenance_) maintenance_->stop();
  if (membership_ && !left_.exchange(true)) membership_->leave();
  transactions_->shut_down();
  groups_->shut_down();
  share_partitions_.shut_down();
  persister_.shut_down();
  share_states_->shut_down();
  reporter_.stop();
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
