#include "broker/broker.h"

#include <algorithm>

#include "broker/cluster/own_client.h"
#include "broker/configs/component_settings.h"
#include "broker/replication/replica_comparisons.h"
#include "broker/tiering/tiered_storage.h"
#include "common/logging.h"
#include "common/text.h"
#include "coordinators/internal_topics.h"

namespace barnabas::broker {
namespace {

const Logger broker_logger("kafka.server.BrokerServer");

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
          flushes_in_groups(*configs_.layers()) ? &environment_.scheduler : nullptr, &replica_rules_),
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
      environment_.scheduler.run_blocking([this, changed] { cleaner_->reconfigure(*changed); });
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
        partition.log().health().note_damage(
            {from, lost.to, concat("it lacks records that broker ", holder, " has")});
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
    if (path == logs_.metadata_directory())
      environment_.halt(concat("Shutdown broker because the metadata log dir ", path, " has failed"));
    else if (logs_.log_dirs().online_ids().empty())
      environment_.halt("Shutdown broker because all log dirs have failed");
  }
  environment_.scheduler.run_blocking([this] {
    if (broker_epoch() >= 0) membership_->directories_changed(logs_.log_dirs().online_ids());
  });
}

}  // namespace barnabas::broker
