#include "broker/broker.h"

#include <algorithm>

#include "broker/cluster/forwarding.h"
#include "broker/cluster/local_membership.h"
#include "broker/cluster/own_client.h"
#include "broker/configs/build_topic_rules.h"
#include "broker/configs/cluster_settings.h"
#include "broker/configs/component_settings.h"
#include "broker/fetch/replica_selector.h"
#include "broker/handlers/topics/apis.h"
#include "broker/held_replicas.h"
#include "broker/leader_hints.h"
#include "broker/node_state.h"
#include "broker/observations.h"
#include "broker/partition/planned_moves.h"
#include "broker/replication/replica_comparisons.h"
#include "broker/served_apis.h"
#include "broker/tiering/tiered_storage.h"
#include "common/assert.h"
#include "common/logging.h"
#include "common/strings/text.h"
#include "controller/features.h"
#include "controller/managers/restore_marks.h"
#include "controller/managers/tiered_topics.h"
#include "controller/managers/topic_name.h"
#include "controller/node_notes.h"
#include "coordinators/internal_topics.h"

namespace barnabas::broker {
namespace {

const Logger broker_logger("kafka.server.BrokerServer");

// The size of Kafka's purgatory: requests whose response is delayed.
std::shared_ptr<Gauge> waiting_requests(MetricsRegistry& metrics, const std::string& operation) {
  return metrics.gauge("kafka_server_delayedoperationpurgatory_purgatorysize", "Number of delayed requests.",
                       {{"delayedOperation", operation}});
}

}  // namespace

Broker::Broker(SharedParts& shared)
    : shared_(shared),
      quotas_(environment_.clock, quota_samples(*configs_.layers(), "replication"),
              quota_samples(*configs_.layers(), "alter.log.dirs.replication")),
      replica_rules_{
          environment_.clock, configs_.layers()->integer("replica.lag.time.max.ms"),
          [this](std::int32_t broker, std::int64_t epoch) { return may_be_in_sync(broker, epoch); },
          [this](const TopicPartition& partition) { replication_->check_soon(partition); }},
      partitions_(
          node_id_, logs_, [this](const std::string& topic) { return publisher_.rules_of(topic); },
          {&environment_.scheduler, flushes_in_groups(*configs_.layers())}, &replica_rules_),
      own_client_(std::make_shared<OwnClient>(
          environment_.scheduler, environment_.clock, metadata_,
          PeerListener{shared_.listeners.inter_broker_name, environment_.broker_security}, node_id_)),
      coordinators_(shared, partitions_, controller_of_coordinators(), *own_client_),
      share_sessions_(static_cast<std::size_t>(configs_.layers()->integer("group.share.max.share.sessions")),
                      fetch_session_limits(*configs_.layers()).partitions),
      publisher_({node_id_, metadata_, configs_, partitions_, coordinators_.groups,
                  coordinators_.transactions, coordinators_.share_states, shared_.client_metrics,
                  topic_metrics_}),
      fetch_sessions_(fetch_session_limits(*configs_.layers()), environment_.clock, system_random()),
      topic_metrics_(environment_.metrics),
      dispatcher_(apis_, environment_.clock, &shared_.request_metrics, &shared_.request_log) {
  partitions_.set_emptied_below(environment_.emptied_below);
}

Broker::~Broker() {
  stop();
}

bool Broker::expire_coordinated() {
  // The offsets of an open transaction keep their group.
  return coordinators_.transactions.expire() && coordinators_.groups.expire_offsets();
}

void Broker::expire_records() {
  for (const auto& log : logs_.logs()) {
    if (is_internal_topic(log->partition().topic) || log->size_bytes() == 0) continue;
    if (log->roll() && cleaner_) cleaner_->clean_whole(log);
  }
  if (tiering_)
    for (const auto& partition : partitions_.all()) tiering_->apply_retention(*partition);
  logs_.enforce_retention();
  logs_.expire_producers();
}

std::shared_ptr<client::Sender> Broker::own_client() const {
  return own_client_;
}

// Replacing the cleaner joins its threads. Do not call on the thread that publishes metadata.
void Broker::make_cleaner() {
  const auto config = log_cleaner_config(*configs_.layers());
  if (!config) return;
  const auto has_replica_behind = [this](const storage::Log& log) {
    const auto topic = metadata_.get()->topic(log.partition().topic);
    const auto* state = topic ? topic->partition(log.partition().partition) : nullptr;
    return state == nullptr || state->isr.size() < state->replicas.size();
  };
  cleaner_ = std::make_unique<storage::LogCleaner>(logs_, environment_.clock, environment_.random, *config,
                                                   has_replica_behind);
  configs_.observe([this](const ConfigLayers&, const ConfigLayers& now) {
    if (const auto changed = log_cleaner_config(now))
      environment_.scheduler.run_blocking(work::kMaintenance,
                                          [this, changed] { cleaner_->reconfigure(*changed); });
  });
}

controller::MetadataWriter& Broker::controller() {
  if (remote_) return remote_->controller();
  return *own_controller_;
}

// topic_creator_ is null until connect(), which is after the construction of the coordinators.
HostedCoordinators::Controller Broker::controller_of_coordinators() {
  return {[this](std::string topic, Task done) {
            if (topic_creator_ == nullptr) return done();
            topic_creator_->create({std::move(topic)}, [done = std::move(done)](
                                                           const TopicCreator::Outcome&) mutable { done(); });
          },
          [this](std::move_only_function<void(ProducerIds::BlockResult)> done) {
            const std::int64_t offset = shared_.configs.layers()->integer("barnabas.producer.id.offset");
            controller().allocate_producer_ids(
                node_id_, broker_epoch(),
                [offset,
                 done = std::move(done)](controller::ApiResult<controller::ProducerIdBlock> block) mutable {
                  if (!block) return done(unexpected(block.error().code));
                  done(ProducerIds::Block{block->first + offset, block->count});
                });
          },
          [this](controller::CreateTopicsCommand command, share::DeadLetterQueue::Created created) {
            controller().create_topics(std::move(command), std::move(created));
          }};
}

// The controller checks the same; this keeps most proposals that it would refuse from being sent.
bool Broker::may_be_in_sync(std::int32_t broker, std::int64_t broker_epoch) const {
  const auto image = metadata_.get();
  const auto* registration = image->broker(broker);
  return registration != nullptr && registration->active() &&
         (broker_epoch < 0 || registration->epoch == broker_epoch);
}

// With only one log directory the controller already knows where the replicas are, unless it has replaced
// another one or the replicas were imported. A replica that is noted in the old directory cannot lead.
void Broker::assign_directories(const controller::ImageChanges& changes) {
  if (changes.topics.empty()) return;
  const bool has_several = logs_.log_dirs().online_ids().size() > 1;
  std::vector<controller::ReplicaDirectory> assigned;
  const auto image = publisher_.newest();
  for (const auto& [id, change] : changes.topics) {
    const auto topic = image->topic(id);
    if (!topic) continue;
    for (const std::int32_t number : change.partitions) {
      const auto* known = topic->partition(number);
      if (known == nullptr || !known->has_replica(node_id_)) continue;
      const Uuid directory = known->directory_of(node_id_);
      if (!has_several && directory == controller::kDirectoryMigrating) continue;
      const auto actual = logs_.directory_of({topic->name, number});
      if (!actual || directory == *actual) continue;
      // A damaged replica names its directory when it is repaired.
      if (const auto log = logs_.find({topic->name, number}); log && log->damage()) continue;
      // A move reports its new directory first, and then changes to it.
      if (const auto move = logs_.move_of({topic->name, number}); move && move->to == directory) continue;
      auto& report = assigned.emplace_back();
      report.topic_id = id;
      report.partition = number;
      report.directory = *actual;
    }
  }
  if (assigned.empty()) return;
  controller().assign_directories(
      node_id_, broker_epoch(), std::move(assigned), [](controller::ApiError error) {
        if (!error.ok())
          broker_logger.warn("Failed to report the log directories of replicas to the controller: ",
                             error.message);
      });
}

void Broker::make_moves() {
  moves_ = std::make_shared<ReplicaMoves>(ReplicaMoves::Environment{
      environment_.scheduler, logs_, quotas_.moves,
      [this](const controller::ReplicaDirectory& replica, ReplicaMoves::Reported done) {
        controller().assign_directories(
            node_id_, broker_epoch(), {replica},
            [done = std::move(done)](const controller::ApiError& error) mutable { done(error.ok()); });
      }});
  planned_moves_ = std::make_unique<PlannedDirectoryMoves>(node_id_, logs_, *moves_);
}

void Broker::make_repairs() {
  controller::ControllerSettings settings;
  settings.unclean_leader_election = configs_.layers()->flag("unclean.leader.election.enable");
  repairs_ = std::make_shared<ReplicaRepairs>(ReplicaRepairs::Environment{
      node_id_, settings, environment_.clock, environment_.scheduler, metadata_, partitions_, logs_,
      [this](std::vector<controller::ReplicaDirectory> replicas, Task done) {
        controller().assign_directories(
            node_id_, broker_epoch(), std::move(replicas),
            [done = std::move(done)](const controller::ApiError&) mutable { done(); });
      },
      std::make_shared<Peers>(environment_.scheduler, environment_.scheduler.shared_loop(0), metadata_,
                              PeerListener{shared_.listeners.inter_broker_name, environment_.broker_security},
                              "repairs", node_id_),
      quotas_.follower});
  logs_.set_on_damage([repairs = repairs_](const TopicPartition& partition) { repairs->add(partition); });
}

void Broker::make_comparisons() {
  const ComparisonParts parts{
      node_id_,
      log_manager_config(*configs_.layers()).check,
      environment_.clock,
      environment_.scheduler,
      metadata_,
      partitions_,
      [this](const storage::Log& log) {
        return log.config()->cleanup_compact || logs_.checkpoints().has_cleaner_offset(log.partition());
      },
      [this](Partition& partition, const storage::OffsetRange& lost, std::int32_t holder) {
        const std::int64_t from = std::max(lost.from, partition.log().local_start_offset());
        if (from >= lost.to) return;
        // After a restart before the next inventory, the comparison finds the damage again.
        partition.log().note_damage({from, lost.to, concat("it lacks records that broker ", holder, " has")});
        repairs_->add(partition.name(), holder);
      }};
  comparison_answers_ = std::make_unique<ComparisonAnswers>(parts);
  comparisons_ = std::make_unique<ReplicaComparisons>(
      parts, environment_.scheduler,
      PeerListener{shared_.listeners.inter_broker_name, environment_.broker_security});
}

// Periodically retries the creation of logs that failed because the disk was full.
void Broker::reopen_partitions() {
  constexpr std::chrono::seconds kInterval(5);
  environment_.scheduler.after(kInterval, [this] {
    environment_.scheduler.run_blocking(work::kMaintenance, [this] {
      if (stopped_) return;
      assign_directories(publisher_.reopen_partitions());
      reopen_partitions();
    });
  });
}

// Called on the thread that had the I/O error, possibly during an append, so the controller is notified on
// another thread.
void Broker::directory_failed(const std::string& path) {
  // As in Kafka, the process exits, so that a supervisor can restart it or raise an alarm.
  if (environment_.halt && !stopped_) {
    if (path == logs_.metadata_directory())
      environment_.halt(concat("The broker stops because its metadata directory ", path,
                               " has failed. Fix the error that the log shows earlier, and start again"));
    else if (logs_.log_dirs().online_ids().empty())
      environment_.halt(
          "The broker stops because every log directory has failed. Fix the errors that the log shows "
          "earlier, and start again");
  }
  environment_.scheduler.run_blocking(work::kReplication, [this] {
    if (broker_epoch() >= 0) membership_->directories_changed(logs_.log_dirs().online_ids());
  });
}

// --- Start and stop ---

namespace {

// The addresses of a dynamic change of advertised.listeners, which Kafka allowed before version 4.
AdvertisedAddresses::ByListener changed_addresses(const ConfigLayers& layers) {
  AdvertisedAddresses::ByListener addresses;
  if (!layers.own().contains("advertised.listeners")) return addresses;
  const auto listeners = parse_listeners(layers);
  if (!listeners) {  // a change that was sent straight to the controller, or a later one of another key
    broker_logger.error("The dynamic setting advertised.listeners has no effect: ", listeners.error());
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
  state_metrics_ = std::make_unique<StateMetrics>(environment_.metrics,
                                                  StateMetrics::Sources{node_id_,
                                                                        metadata_,
                                                                        quorum,
                                                                        logs_,
                                                                        partitions_,
                                                                        coordinators_.groups,
                                                                        coordinators_.transactions,
                                                                        fetch_sessions_,
                                                                        share_sessions_,
                                                                        coordinators_.share_partitions,
                                                                        coordinators_.share_states,
                                                                        coordinators_.persister,
                                                                        shared_.client_software,
                                                                        cleaner_.get(),
                                                                        *replication_,
                                                                        *repairs_,
                                                                        *comparisons_,
                                                                        shared_.client_metrics,
                                                                        own_client_,
                                                                        *environment_.certificates});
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
  for (const auto& resource : changes.configs)
    if (const auto restored = controller::RestoredTopic::in(*image->configs(resource)))
      coordinators_.producer_ids.skip_to(restored->next_producer_id);
  publisher_.publish(image, changes);
  coordinators_.share_partitions.drop_outdated();
  if (tiering_ && !(changes.topics.empty() && changes.configs.empty())) tiering_->metadata_changed();
  if (broker_epoch() < 0) return;
  const bool is_surveyed = changes.configs.contains({controller::kNoteType, controller::kSurveyNotes});
  if (is_surveyed)
    if (const auto survey = controller::newest_survey(*image)) reporter_.answer_survey(*survey);
  // The controller surveys regularly while moves run.
  if (is_surveyed || changes.configs.contains({controller::kNoteType, controller::kDirectoryNotes}))
    planned_moves_->follow(*image);
  assign_directories(changes);
  if (!changes.brokers.empty()) membership_->brokers_changed();
}

controller::HealthVerdict Broker::exchange_vitals(controller::Vitals vitals) {
  if (!membership_) return {};
  vitals.silent_leaders = replication_->check_leaders();
  controller::HealthVerdict verdict = membership_->exchange_vitals(std::move(vitals));
  replication_->set_aside(!verdict.set_aside_for.empty());
  return verdict;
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
    return unexpected(concat(
        "Tiered storage must stay on until every topic with remote.storage.enable=true is deleted. Topic ",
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
  plan.topic_id_of = [&image](const std::string& name) {
    const auto topic = image->topic(name);
    return topic ? topic->id : Uuid::zero();
  };
  plan.directory_of = [&image, id = node_id_](const TopicPartition& name) {
    const auto topic = image->topic(name.topic);
    const auto* partition = topic ? topic->partition(name.partition) : nullptr;
    return partition == nullptr ? Uuid::zero() : partition->directory_of(id);
  };
  plan.is_only_copy = [&](const TopicPartition& name) {
    if (plan.is_stray(name, {})) return false;
    const auto rules = publisher_.rules_of(name.topic);
    return image->topic(name.topic)->partition(name.partition)->replicas.size() == 1 && !rules->has_backup &&
           !rules->log->is_tiered;
  };
  const auto report = logs_.load(plan);
  if (!report) return unexpected(report.error().message);
  broker_logger.info("Loaded ", report->logs, " logs in ", report->elapsed_ms, " ms, ", report->recovered,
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
  if (tiering_) description.features[std::string(controller::kHasObjectStore)] = {0, 1};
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
  if (!membership_ || is_alone || left_.exchange(true)) return;
  if (tiering_) tiering_->before_leaving();
  membership_->leave();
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

// --- The dependencies of the handlers; served_apis.cc has the table of APIs ---

template <class Service, class... Arguments>
Service& Broker::keep(Arguments&&... arguments) {
  const std::shared_ptr<Service> service(new Service{std::forward<Arguments>(arguments)...});
  services_.push_back(service);
  return *service;
}

void Broker::add_record_apis() {
  const auto layers = configs_.layers();
  const auto fetch_bytes = static_cast<std::int32_t>(layers->integer("fetch.max.bytes"));
  Scheduler& scheduler = environment_.scheduler;
  MetricsRegistry& metrics = environment_.metrics;
  const auto& hints = keep<LeaderHints>(metadata_, shared_.addresses);
  auto& verifier = keep<TransactionVerifier>(coordinators_.transaction_router, environment_.clock, scheduler,
                                             verifier_settings(configs_));
  auto& produce = keep<ProduceService>(partitions_, environment_.clock, topic_metrics_, verifier, &scheduler,
                                       waiting_requests(metrics, "Produce"), &hints, &metadata_,
                                       layers->integer("barnabas.producer.id.offset"));
  const auto files = std::make_shared<ResponseFiles>(environment_.response_files_max);
  auto& fetch = keep<FetchService>(
      partitions_, fetch_sessions_, scheduler, topic_metrics_, fetch_bytes,
      waiting_requests(metrics, "Fetch"), files, &hints,
      selects_by_rack(*layers) ? &keep<RackSelector>(metadata_, node_id_) : nullptr,
      [this](const auto& partition, controller::AlterPartition wanted) {
        replication_->propose(partition, std::move(wanted));
      },
      &quotas_.leader, &metadata_, &follower_hurry_);
  auto& share = keep<ShareService>(coordinators_.share_partitions, share_sessions_, metadata_,
                                   shared_.addresses, scheduler, topic_metrics_, fetch_bytes,
                                   waiting_requests(metrics, "ShareFetch"), files);
  add_log_apis(apis_, {produce, fetch, share,
                       keep<TxnOffsetCommitService>(coordinators_.groups, metadata_, partitions_, verifier),
                       keep<MarkerServices>(coordinators_.marker_writer, partitions_, metadata_), partitions_,
                       logs_, keep<ReplicaMoveService>(partitions_, logs_, *moves_, scheduler)});
}

void Broker::add_coordinator_apis() {
  groups::GroupCoordinator& groups = coordinators_.groups;
  add_group_apis(apis_, groups, metadata_,
                 keep<CoordinatorLookup>(metadata_, *topic_creator_, shared_.addresses));
  auto& streams_topics = keep<StreamsTopicCreator>(
      environment_.clock,
      [this](controller::CreateTopicsCommand command, StreamsTopicCreator::Created created) {
        controller().create_topics(std::move(command), std::move(created));
      },
      [this] { return configs_.layers()->flag("barnabas.replication.factor.cap"); });
  add_streams_group_apis(apis_, keep<StreamsGroupService>(groups, metadata_, streams_topics));
  if (remote_)
    for (PartitionLog* log :
         {&coordinators_.group_log, &coordinators_.transaction_log, &coordinators_.share_log})
      log->use({environment_.clock, environment_.scheduler,
                [this] { return remote_->follower()->has_lease(); },
                [this] { follower_hurry_.held().wake(); }});
  groups.use_persister(coordinators_.persister);
  add_share_group_apis(apis_, keep<ShareGroupService>(groups, metadata_, partitions_, coordinators_.persister,
                                                      own_client_.get()));
  add_share_state_apis(apis_, coordinators_.share_states);
  add_transaction_apis(apis_, {coordinators_.transactions, groups, metadata_, coordinators_.producer_ids});
}

// The client's next topic is placed with the cordons that this change sets.
void Broker::alter_configs(const dispatch::ClientConnection& client, controller::AlterConfigsCommand command,
                           ConfigService::Altered done) {
  auto answered = [this, done = std::move(done)](std::vector<controller::AlteredResource> altered) mutable {
    if (!membership_) return done(std::move(altered));
    membership_->after_cordon(
        [done = std::move(done), altered = std::move(altered)]() mutable { done(std::move(altered)); });
  };
  const bool is_own_request = client.peer_port == 0;
  if (!remote_ || is_own_request) return controller().alter_configs(std::move(command), std::move(answered));
  remote_->controller().alter_configs_for(&client, std::move(command), std::move(answered));
}

void Broker::add_apis() {
  add_record_apis();
  add_coordinator_apis();
  auto& topics = keep<MetadataService>(
      metadata_, *topic_creator_, shared_.addresses, shared_.unreached,
      [this] { return configs_.layers()->flag("auto.create.topics.enable"); },
      std::bind_front(&SharedParts::note, &shared_));
  auto& settings =
      keep<ConfigService>(metadata_, configs_, node_id_, std::bind_front(&Broker::alter_configs, this),
                          /*alters_every_broker=*/!shared_.is_broker());
  add_cluster_apis(apis_, {topics, settings, metadata_, shared_.client_metrics});
  const auto events = [this] {
    std::vector<ClientEvent> all;
    shared_.client_events.copy_to(all);
    coordinators_.groups.copy_causes_to(all);
    coordinators_.transactions.events().copy_to(all);
    return all;
  };
  const ObservationSources observed{
      environment_.clock,
      events,
      [this] { return repairs_->damages(); },
      [this] { return tiering_ ? tiering_->problems() : std::vector<StoreProblem>(); },
      [this] { return comparisons_->differences(); },
      shared_.client_steps.get(),
      std::bind_front(add_node_state, std::cref(shared_))};
  auto& admin = keep<AdminService>(*own_controller_, metadata_, configs_, shared_.addresses, false,
                                   std::bind_front(add_observations, observed),
                                   std::bind_front(&ComparisonAnswers::answer, comparison_answers_.get()));
  add_description_apis(apis_, admin);
  if (!remote_) add_change_apis(apis_, admin);
  dispatch::ApiTable& own_apis = own_client_->apis() = apis_;
  add_own_api_versions(own_apis, metadata_);
  if (remote_) {
    add_forwarded_apis(apis_, remote_->forwarding(), shared_.quorum_contact);
    add_own_change_apis(own_apis, remote_->forwarding());
    // From this node's metadata, so that topics can be listed without a controller.
    add_own_reassignment_list(
        own_apis, remote_->forwarding(), [&admin](const auto& context, auto request, auto reply) {
          handle_list_partition_reassignments(context, admin, std::move(request), std::move(reply));
        });
  }

  shared_.add_connection_apis(apis_, metadata_);
  shared_.request_metrics.add(apis_);
  dispatcher_.guard(shared_.authorization.authorizer(), &shared_.client_quotas);
}

}  // namespace barnabas::broker
