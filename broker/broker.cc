#include "broker/broker.h"

#include <algorithm>
#include <set>

#include "broker/cluster/own_client.h"
#include "broker/configs/component_settings.h"
#include "broker/configs/group_configs.h"
#include "common/logging.h"
#include "common/text.h"
#include "coordinators/internal_topics.h"

namespace barnabas::broker {
namespace {

const Logger logger("kafka.server.BrokerServer");

std::set<std::string> listeners_without_host(const ListenerSettings& listeners) {
  std::set<std::string> names;
  for (const auto* endpoints : {&listeners.advertised, &listeners.advertised_controller}) {
    for (const auto& endpoint : *endpoints)
      if (endpoint.host.empty()) names.insert(endpoint.name);
  }
  return names;
}

// Empty for an unknown id.
std::string topic_name(const controller::MetadataImage& image, const Uuid& id) {
  const auto topic = image.topic(id);
  return topic ? topic->name : std::string();
}

}  // namespace

Broker::Broker(const BrokerEnvironment& environment, LiveConfigs& configs, BrokerIdentity identity,
               ListenerSettings listeners)
    : environment_(environment),
      configs_(configs),
      identity_(std::move(identity)),
      listeners_(std::move(listeners)),
      addresses_(identity_.node_id, listeners_without_host(listeners_),
                 configs_.layers()->flag("barnabas.advertise.adaptive")),
      unreached_(environment.scheduler),
      schema_(configs_, [this] { return logs_->takes_new_partitions(); }),
      request_log_(environment.clock, [this](const Uuid& id) { return topic_name(*metadata_.get(), id); }),
      client_quotas_(environment.clock, environment.metrics, client_quota_windows(*configs_.layers())),
      logs_(std::make_unique<storage::LogManager>(
          environment.files, environment.clock, environment.random,
          log_manager_config(*configs_.layers(), environment.log_files_max))),
      quotas_(environment.clock, quota_samples(*configs_.layers(), "replication"),
              quota_samples(*configs_.layers(), "alter.log.dirs.replication")),
      replica_rules_{
          environment.clock, configs_.layers()->integer("replica.lag.time.max.ms"),
          [this](std::int32_t broker, std::int64_t epoch) { return may_be_in_sync(broker, epoch); }},
      partitions_(
          identity_.node_id, *logs_, [this](const std::string& topic) { return publisher_.rules_of(topic); },
          flushes_in_groups(*configs_.layers()) ? &environment.scheduler : nullptr, &replica_rules_),
      share_log_(partitions_, environment.clock, std::string(kShareGroupStateTopic), 0,
                 load_buffer_bytes(*configs_.layers(), "share.coordinator.load.buffer.size"),
                 share_state_codec(*configs_.layers())),
      share_states_(std::make_unique<share::ShareStateCoordinator>(
          share_state_settings(*configs_.layers()), environment.clock, environment.scheduler, share_log_)),
      persister_router_(*share_states_, metadata_, identity_.node_id),
      persister_(persister_environment()),
      share_partitions_(partitions_, share_environment()),
      share_sessions_(static_cast<std::size_t>(configs_.layers()->integer("group.share.max.share.sessions"))),
      group_log_(partitions_, environment.clock, std::string(kGroupMetadataTopic), 0,
                 load_buffer_bytes(*configs_.layers(), "offsets.load.buffer.size")),
      groups_(std::make_unique<groups::GroupCoordinator>(group_settings(*configs_.layers()),
                                                         environment.clock, environment.random,
                                                         environment.scheduler, group_log_)),
      marker_writer_(partitions_, environment.clock,
                     [this](std::int32_t partition, const transactions::Marker& marker, auto ended) {
                       groups_->end_transaction(partition, marker, std::move(ended));
                     }),
      marker_router_(marker_writer_, metadata_, identity_.node_id),
      transaction_log_(partitions_, environment.clock, std::string(kTransactionStateTopic), -1,
                       load_buffer_bytes(*configs_.layers(), "transaction.state.log.load.buffer.size")),
      producer_ids_([this](auto done) { allocate_producer_ids(std::move(done)); }),
      transactions_(std::make_unique<transactions::TransactionCoordinator>(
          transaction_settings(*configs_.layers()),
          transactions::TransactionEnvironment{environment.clock, environment.scheduler, transaction_log_,
                                               producer_ids_, marker_router_})),
      transaction_router_(*transactions_, metadata_, identity_.node_id),
      client_metrics_(client_metrics_limits(*configs_.layers()), environment.clock, system_random()),
      publisher_({identity_.node_id, metadata_, configs_, partitions_, *groups_, *transactions_,
                  *share_states_, client_metrics_, topic_metrics_}),
      leader_hints_(metadata_, addresses_),
      rack_selector_(metadata_, identity_.node_id),
      fetch_sessions_(fetch_session_limits(*configs_.layers()), environment.clock, system_random()),
      request_metrics_(environment.metrics, environment.clock),
      topic_metrics_(environment.metrics),
      dispatcher_(apis_, environment.clock, &request_metrics_, &request_log_),
      controller_dispatcher_(controller_apis_, environment.clock, &request_metrics_, &request_log_),
      own_client_(std::make_shared<OwnClient>(
          environment.scheduler, environment.clock, metadata_,
          PeerListener{listeners_.inter_broker_name, environment.broker_security}, identity_.node_id)) {}

Broker::~Broker() {
  stop();
}

std::string Broker::trouble() const {
  if (const std::string_view own = controller_->trouble(); !own.empty()) return std::string(own);
  if (remote_ && remote_->refuses_leader())
    return "The metadata log of the active controller has another history.";
  const MutexLock lock(trouble_mutex_);
  return trouble_;
}

bool Broker::set_trouble(std::string reason) {
  const MutexLock lock(trouble_mutex_);
  trouble_.swap(reason);
  return trouble_ != reason;
}

std::shared_ptr<client::Sender> Broker::own_client() const {
  return own_client_;
}

void Broker::consult(const security::OtherAcls& acls,
                     std::function<bool(const controller::ScramKey&)> has_user) {
  authorization_.consult(&acls);
  own_authorization_.consult(&acls);
  other_entries_ = {[&acls] { return entries_of(acls); }, std::move(has_user)};
}

// topic_creator_ is null until the controller starts, which is after the construction of the coordinators.
share::LocalPersister::Environment Broker::persister_environment() {
  return {persister_router_, environment_.scheduler, [this] { return share_states_->topic_exists(); },
          [this](Task done) {
            if (topic_creator_ == nullptr) return done();
            topic_creator_->create(
                {std::string(kShareGroupStateTopic)},
                [done = std::move(done)](const TopicCreator::Outcome&) mutable { done(); });
          }};
}

share::HostEnvironment Broker::share_environment() {
  return {persister_, environment_.clock, environment_.scheduler, [this](const std::string& group_id) {
            return share_group_config(*configs_.layers(), *metadata_.get(), group_id);
          }};
}

// Replacing the cleaner joins its threads. Do not call on the thread that publishes metadata.
void Broker::make_cleaner() {
  const auto config = log_cleaner_config(*configs_.layers());
  if (!config) return;
  cleaner_ = std::make_unique<storage::LogCleaner>(*logs_, environment_.clock, environment_.random, *config);
  configs_.observe([this](const ConfigLayers&, const ConfigLayers& now) {
    if (const auto changed = log_cleaner_config(now))
      environment_.scheduler.run_blocking([this, changed] { cleaner_->reconfigure(*changed); });
  });
}

// A controller that is not the active one has its own copy of the metadata, also before the broker has
// started.
std::optional<controller::ScramCredential> Broker::scram_credential(const controller::ScramKey& key) const {
  for (const MetadataCache* cache : {&metadata_, &own_metadata_}) {
    const auto image = cache->get();
    const auto found = image->scram_credentials().find(key);
    if (found != image->scram_credentials().end()) return found->second;
  }
  return std::nullopt;
}

std::optional<security::TokenKeys> Broker::token_keys(security::ScramHash hash, const std::string& id) {
  for (const MetadataCache* cache : {&metadata_, &own_metadata_})
    if (auto found = token_logins_.find(*cache->get(), hash, id)) return found;
  return std::nullopt;
}

controller::MetadataWriter& Broker::controller() {
  if (remote_) return remote_->controller();
  return *controller_;
}

// The controller checks the same; this keeps most proposals that it would refuse from being sent.
bool Broker::may_be_in_sync(std::int32_t broker, std::int64_t broker_epoch) const {
  const auto image = metadata_.get();
  const auto* registration = image->broker(broker);
  return registration != nullptr && registration->active() &&
         (broker_epoch < 0 || registration->epoch == broker_epoch);
}

// With only one log directory the controller already knows where the replicas are, unless it has replaced
// another one. A replica that is noted in the old directory cannot lead.
void Broker::assign_directories(const controller::ImageChanges& changes) {
  if (changes.topics.empty()) return;
  const bool has_several = logs_->online_directory_ids().size() > 1;
  std::vector<controller::ReplicaDirectory> assigned;
  const auto image = publisher_.newest();
  for (const auto& [id, change] : changes.topics) {
    const auto topic = image->topic(id);
    if (!topic) continue;
    for (const std::int32_t number : change.partitions) {
      const auto* known = topic->partition(number);
      if (known == nullptr || !known->has_replica(identity_.node_id)) continue;
      const Uuid directory = known->directory_of(identity_.node_id);
      if (!has_several && !controller::names_directory(directory)) continue;
      const auto actual = logs_->directory_of({topic->name, number});
      if (!actual || directory == *actual) continue;
      // A move reports its new directory first, and then changes to it.
      if (const auto move = logs_->move_of({topic->name, number}); move && move->to == directory) continue;
      auto& report = assigned.emplace_back();
      report.topic_id = id;
      report.partition = number;
      report.directory = *actual;
    }
  }
  if (assigned.empty()) return;
  controller().assign_directories(
      identity_.node_id, broker_epoch(), std::move(assigned), [](controller::ApiError error) {
        if (!error.ok())
          logger.warn("Failed to report the log directories of replicas to the controller: ", error.message);
      });
}

void Broker::make_moves() {
  moves_ = std::make_shared<ReplicaMoves>(ReplicaMoves::Environment{
      environment_.scheduler, *logs_, quotas_.moves,
      [this](const controller::ReplicaDirectory& replica, ReplicaMoves::Reported done) {
        controller().assign_directories(
            identity_.node_id, broker_epoch(), {replica},
            [done = std::move(done)](const controller::ApiError& error) mutable { done(error.ok()); });
      }});
}

// Periodically retries the creation of logs that failed because the disk was full.
void Broker::reopen_partitions() {
  constexpr std::chrono::seconds kInterval(5);
  environment_.scheduler.after(kInterval, [this] {
    environment_.scheduler.run_blocking([this] {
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
    if (path == logs_->metadata_directory())
      environment_.halt(concat("Shutdown broker because the metadata log dir ", path, " has failed"));
    else if (logs_->online_directory_ids().empty())
      environment_.halt("Shutdown broker because all log dirs have failed");
  }
  environment_.scheduler.run_blocking([this] {
    if (broker_epoch() >= 0) membership_->directories_changed(logs_->online_directory_ids());
  });
}

void Broker::allocate_producer_ids(std::move_only_function<void(ProducerIds::BlockResult)> done) {
  controller().allocate_producer_ids(
      identity_.node_id, broker_epoch(),
      [done = std::move(done)](controller::ApiResult<controller::ProducerIdBlock> block) mutable {
        if (!block) return done(unexpected(block.error().code));
        done(ProducerIds::Block{block->first, block->count});
      });
}

}  // namespace barnabas::broker
