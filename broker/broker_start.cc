// Broker: start and stop.
#include <algorithm>

#include "broker/broker.h"
#include "broker/cluster/local_membership.h"
#include "broker/cluster/own_client.h"
#include "broker/configs/build_topic_rules.h"
#include "broker/configs/cluster_settings.h"
#include "broker/configs/component_settings.h"
#include "broker/held_replicas.h"
#include "broker/replication/replica_comparisons.h"
#include "broker/tiering/tiered_storage.h"
#include "common/assert.h"
#include "common/logging.h"
#include "common/text.h"
#include "controller/features.h"
#include "controller/managers/tiered_topics.h"
#include "controller/managers/topic_name.h"

namespace barnabas::broker {
namespace {

const Logger start_logger("kafka.server.BrokerServer");

// The addresses of a dynamic change of advertised.listeners, which Kafka allowed before version 4.
AdvertisedAddresses::ByListener changed_addresses(const ConfigLayers& layers) {
  AdvertisedAddresses::ByListener addresses;
  if (!layers.own().contains("advertised.listeners")) return addresses;
  const auto listeners = parse_listeners(layers);
  if (!listeners) {  // a change that was sent straight to the controller, or a later one of another key
    start_logger.error("The dynamic setting advertised.listeners has no effect: ", listeners.error());
    return addresses;
  }
  for (const ListenerEndpoint& endpoint : listeners->advertised)
    if (!endpoint.host.empty() && endpoint.port != 0)
      addresses[endpoint.name] = {endpoint.host, endpoint.port};
  return addresses;
}

}  // namespace

void Broker::connect(controller::Controller& own, std::size_t least_brokers) {
  own_controller_ = &own;
  make_cleaner();
  set_rates(*configs_.layers(), quotas_);
  configs_.observe([this](const ConfigLayers&, const ConfigLayers& now) {
    logs_.set_producer_expiration_ms(now.integer("producer.id.expiration.ms"));
    cordon(now);
    set_rates(now, quotas_);
    shared_.addresses.change(changed_addresses(now));
  });
  topic_creator_ = std::make_unique<AutoTopicCreator>(
      controller(), configs_,
      AutoTopicCreator::Cluster{.has_other_nodes = remote_ != nullptr, .least_brokers = least_brokers});
  if (environment_.object_store) {
    tiering_ = std::make_unique<TieredStorage>(shared_, partitions_, *own_client_, *topic_creator_);
    logs_.set_remote_tier(&tiering_->reads());
  }
  make_replication();
  make_moves();
  make_repairs();
  make_comparisons();
  make_membership();
  cordon(*configs_.layers());
  logs_.log_dirs().set_on_offline([this](const Uuid&, const std::string& path) { directory_failed(path); });
  logs_.log_dirs().set_on_full([this] { reporter_.wake(); });
}

Result<void, std::string> Broker::start() {
  const auto image = publisher_.newest();
  if (auto loaded = load_logs(image); !loaded) return loaded;
  repairs_->recall_losses();
  if (auto entered = enter_cluster(*image); !entered) return entered;
  add_apis();
  const QuorumSources quorum{environment_.clock, *own_controller_, shared_.quorum_traffic,
                             remote_ ? remote_->follower() : nullptr};
  state_metrics_ = std::make_unique<StateMetrics>(
      environment_.metrics,
      StateMetrics::Sources{node_id_, metadata_, quorum, logs_, partitions_, coordinators_.groups,
                            coordinators_.transactions, fetch_sessions_, share_sessions_,
                            coordinators_.share_partitions, coordinators_.share_states,
                            coordinators_.persister, shared_.client_software, cleaner_.get(), *replication_,
                            *repairs_, *comparisons_, shared_.client_metrics, own_client_});
  maintenance_ = std::make_unique<storage::LogMaintenance>(logs_, environment_.scheduler,
                                                           maintenance_intervals(*configs_.layers()));
  if (cleaner_) cleaner_->start();
  if (shared_.is_broker()) comparisons_->start();
  if (tiering_)
    tiering_->start([this] { return broker_epoch(); },
                    [this, follower = remote_ ? remote_->follower() : nullptr] {
                      return follower != nullptr ? follower->published() : metadata_.get()->offset();
                    });
  reopen_partitions();
  return {};
}

void Broker::cordon(const ConfigLayers& layers) {
  const std::vector<std::string> paths = cordoned_directories(layers);
  logs_.log_dirs().set_cordoned(paths);
  std::vector<Uuid> ids;
  if (!paths.empty()) {
    for (const storage::DirectoryDescription& directory : logs_.log_dirs().describe())
      if (directory.cordoned) ids.push_back(directory.id);
  }
  if (membership_) membership_->cordon(ids);
}

void Broker::make_membership() {
  if (!shared_.is_broker()) return;
  if (remote_ == nullptr) {
    membership_ = std::make_unique<LocalMembership>(*own_controller_, node_id_);
    return;
  }
  RemoteMembership::Settings settings = membership_settings(*configs_.layers());
  settings.broker_id = node_id_;
  settings.cluster_id = shared_.identity.cluster_id;
  settings.incarnation_id = Uuid::random(environment_.random);
  membership_ = remote_->membership(std::move(settings));
}

void Broker::publish(const std::shared_ptr<const controller::MetadataImage>& image,
                     const controller::ImageChanges& changes) {
  if (!changes.quotas.empty()) shared_.client_quotas.set(image->quotas());
  publisher_.publish(image, changes);
  coordinators_.share_partitions.drop_outdated();
  if (tiering_ && !(changes.topics.empty() && changes.configs.empty())) tiering_->metadata_changed();
  if (broker_epoch() < 0) return;
  assign_directories(changes);
  if (!changes.brokers.empty()) membership_->brokers_changed();
}

void Broker::make_replication() {
  const auto layers = configs_.layers();
  replication_ = std::make_unique<Replication>(
      Replication::Environment{
          environment_.scheduler,
          environment_.clock,
          metadata_,
          partitions_,
          controller(),
          {shared_.listeners.inter_broker_name, environment_.broker_security},
          [this] { return broker_epoch(); },
          quotas_.follower,
          tiering_ ? std::bind_front(&TieredStorage::skip_remote_part, tiering_.get()) : SkipRemotePart()},
      fetcher_settings(*layers, node_id_), static_cast<std::size_t>(layers->integer("num.replica.fetchers")));
  partitions_.set_on_role([this](const auto& partition) {
    replication_->role_changed(partition);
    reporter_.role_changed(*partition);
    if (partition->log().damage()) repairs_->add(partition->name());
    if (partition->watermark().awaits_follower()) follower_hurry_.begin();
  });
  partitions_.watch_logs(environment_.scheduler,
                         [this](const auto& partition) { replication_->log_changed(partition); });
}

Result<void, std::string> Broker::load_logs(const std::shared_ptr<const controller::MetadataImage>& image) {
  std::string tiered;
  if (!tiering_ && shared_.is_broker())
    image->for_each_topic([&](const auto& topic) {
      if (controller::is_tiered(*image->configs({controller::ConfigResourceType::kTopic, topic->name})))
        tiered = topic->name;
    });
  if (!tiered.empty())
    return unexpected(
        concat("You have to delete all topics with the property remote.storage.enable=true before disabling "
               "tiered storage cluster-wide. Topic ",
               tiered, " needs remote.log.storage.system.enable=true."));
  storage::LoadPlan plan;
  plan.default_config = build_topic_rules(*configs_.layers(), {})->log;
  plan.config_of = [this](const std::string& topic) { return publisher_.rules_of(topic)->log; };
  plan.is_stray = [&image, id = node_id_](const TopicPartition& name, const Uuid& topic_id) {
    const auto topic = image->topic(name.topic);
    const auto* partition = topic ? topic->partition(name.partition) : nullptr;
    return partition == nullptr || !partition->has_replica(id) ||
           (!topic_id.is_zero() && topic->id != topic_id);
  };
  plan.directory_of = [&image, id = node_id_](const TopicPartition& name) {
    const auto topic = image->topic(name.topic);
    const auto* partition = topic ? topic->partition(name.partition) : nullptr;
    return partition == nullptr ? Uuid::zero() : partition->directory_of(id);
  };
  const auto report = logs_.load(plan);
  if (!report) return unexpected(report.error().message);
  start_logger.info("Loaded ", report->logs, " logs in ", report->elapsed_ms, " ms, ", report->recovered,
                    " of them recovered");
  return {};
}

// The partitions open after the registration, because only then the metadata names no leaders from before the
// restart.
Result<void, std::string> Broker::enter_cluster(const controller::MetadataImage& loaded) {
  if (!shared_.is_broker()) {
    publisher_.go_live(loaded);
    return {};
  }
  controller::BrokerDescription description;
  description.id = node_id_;
  for (const auto& endpoint : shared_.listeners.advertised)
    description.endpoints.push_back(shared_.registered(endpoint));
  description.rack = rack(*configs_.layers());
  description.directories = logs_.log_dirs().online_ids();
  description.features = controller::supported_features();
  for (const storage::DirectoryDescription& directory : logs_.log_dirs().describe())
    if (storage::exists(shared_.environment.files, storage::join_path(directory.path, "META.PROPERTIES")))
      description.features[std::string(controller::kIgnoresLetterCase)] = {0, 1};
  const auto layers = configs_.layers();
  const ConfigLayers of_file(layers->registry(), std::make_shared<const ConfigTexts>(layers->fixed()),
                             nullptr, nullptr);
  description.min_isr =
      static_cast<std::int16_t>(std::min<std::int64_t>(of_file.integer("min.insync.replicas"), INT16_MAX));
  if (has_complete_replicas(*publisher_.newest(), node_id_, logs_))
    description.previous_broker_epoch = logs_.log_dirs().previous_broker_epoch().value_or(-1);
  if (auto joined = membership_->join(description); !joined) return joined;
  publisher_.go_live(loaded);
  assign_directories(controller::all_of(*publisher_.newest()));
  moves_->resume();
  if (auto served = membership_->serve(); !served) return served;
  reporter_.wake();
  publisher_.enter_cluster();
  return {};
}

void Broker::leave() {
  const auto image = metadata_.get();
  const bool is_alone = std::ranges::none_of(
      image->brokers(), [this](const auto& one) { return one.first != node_id_ && one.second->active(); });
  if (membership_ && !is_alone && !left_.exchange(true)) membership_->leave();
}

void Broker::stop() {
  if (stopped_.exchange(true)) return;
  own_client_->stop();
  if (tiering_) tiering_->stop();
  // A waiting fetch and its partitions own each other, and its timer will not fire any more. Woken, it finds
  // its client gone. The process may go on to start another broker.
  for (const auto& partition : partitions_.all()) partition->wake_all();
  state_metrics_.reset();
  if (maintenance_) maintenance_->stop();
  if (membership_ && !left_.exchange(true)) membership_->leave();
  coordinators_.shut_down();
  reporter_.stop();
  if (replication_) replication_->stop();
  if (moves_) moves_->stop();
  if (comparisons_) comparisons_->stop();
  if (comparison_answers_) comparison_answers_->stop();
  if (repairs_) repairs_->stop();
  if (remote_) remote_->stop();
  coordinators_.disconnect();
  if (cleaner_) cleaner_->stop();
  logs_.shutdown(broker_epoch(), true);
}

}  // namespace barnabas::broker
