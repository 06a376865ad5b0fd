// The broker role of a node: partitions, replication, coordinators and the handlers of clients' requests.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "broker/auto_topic_creator.h"
#include "broker/cluster/membership.h"
#include "broker/cluster/remote_cluster.h"
#include "broker/fetch/fetch_service.h"
#include "broker/fetch/fetch_session.h"
#include "broker/handlers/configs/config_service.h"
#include "broker/hosted_coordinators.h"
#include "broker/metadata_publisher.h"
#include "broker/metrics/state_metrics.h"
#include "broker/metrics/topic_metrics.h"
#include "broker/partition/partition_manager.h"
#include "broker/partition/replica_moves.h"
#include "broker/replication/replica_repairs.h"
#include "broker/replication/replica_reporter.h"
#include "broker/replication/replication.h"
#include "broker/replication_quota.h"
#include "broker/shared_parts.h"
#include "client/sender.h"
#include "coordinators/delivery/share_session.h"
#include "dispatch/dispatcher.h"
#include "storage/directories/log_cleaner.h"
#include "storage/directories/log_maintenance.h"

namespace barnabas::broker {

class ComparisonAnswers;
class OwnClient;
class PlannedDirectoryMoves;
class ReplicaComparisons;
class TieredStorage;

// One thread constructs it, takes the steps of the start in the order below, and stops it. The other methods
// can be called from any thread. On a node that is only a controller it joins no cluster and has no
// partitions, but still applies settings and answers the node's own requests.
class Broker {
 public:
  // `shared` outlives the broker.
  explicit Broker(SharedParts& shared);
  ~Broker();
  Broker(const Broker&) = delete;

  // `remote` leads to the quorum; null: the controller of this node is all of it.
  void use_quorum(std::unique_ptr<RemoteCluster> remote) { remote_ = std::move(remote); }
  // `own` is the controller of this node, and outlives the broker. Internal topics wait for `least_brokers`.
  void connect(controller::Controller& own, std::size_t least_brokers);
  // Applies the next metadata. One thread at a time.
  void publish(const std::shared_ptr<const controller::MetadataImage>& image,
               const controller::ImageChanges& changes);
  // Call after the first metadata. Loads the logs, then registers and unfences the broker. Requests can be
  // served afterwards. The error is a message for the operator.
  Result<void, std::string> start();
  // Lets other brokers take over, if there are any. Call it before the listeners stop, so that the others can
  // copy the last records.
  void leave();
  // Controlled shutdown: leaves the cluster, closes the coordinators, flushes the logs and marks them as
  // clean. The listeners must have stopped reading before. Idempotent.
  void stop();

  const dispatch::Dispatcher& dispatcher() const { return dispatcher_; }
  RemoteCluster* remote() const { return remote_.get(); }
  // For requests of the node itself to its cluster; see OwnClient. Also before start(), but not to send.
  std::shared_ptr<client::Sender> own_client() const;
  const PartitionManager& partitions() const { return partitions_; }
  // After connect().
  const ReplicaRepairs& repairs() const { return *repairs_; }
  const groups::GroupCoordinator& groups() const { return coordinators_.groups; }
  // Call once a second after start(). Adds the silent leaders to the vitals, sends them, and follows the
  // last verdict. Waits for no disk and no I/O thread.
  controller::HealthVerdict exchange_vitals(controller::Vitals vitals);

  // These two do at once what is otherwise done from time to time; for the test controls. The first expires
  // transactions and offsets. Call it again until it returns true.
  bool expire_coordinated();
  // Closes the active segments of users' topics, and applies compaction and retention. Blocks.
  void expire_records();

 private:
  void make_replication();
  void make_moves();
  void make_repairs();
  void make_comparisons();
  void make_membership();
  void cordon(const ConfigLayers& layers);
  void make_cleaner();
  Result<void, std::string> load_logs(const std::shared_ptr<const controller::MetadataImage>& image);
  Result<void, std::string> enter_cluster(const controller::MetadataImage& loaded);
  void add_record_apis();
  void add_coordinator_apis();
  void add_apis();
  void alter_configs(const dispatch::ClientConnection& client, controller::AlterConfigsCommand command,
                     ConfigService::Altered done);
  // Makes a dependency of handlers, which lives as long as the broker.
  template <class Service, class... Arguments>
  Service& keep(Arguments&&... arguments);
  // The active controller, in this process or in another one.
  controller::MetadataWriter& controller();
  HostedCoordinators::Controller controller_of_coordinators();
  std::int64_t broker_epoch() const { return membership_ ? membership_->epoch() : -1; }
  bool may_be_in_sync(std::int32_t broker, std::int64_t broker_epoch) const;
  void assign_directories(const controller::ImageChanges& changes);
  void reopen_partitions();
  void directory_failed(const std::string& path);

  SharedParts& shared_;
  const NodeEnvironment& environment_ = shared_.environment;
  LiveConfigs& configs_ = shared_.configs;
  MetadataCache& metadata_ = shared_.metadata;
  storage::LogManager& logs_ = shared_.logs;
  const std::int32_t node_id_ = shared_.identity.node_id;

  controller::Controller* own_controller_ = nullptr;  // refuses everything unless this node is a controller
  ReplicationQuotas quotas_;
  const ReplicaRules replica_rules_;
  PartitionManager partitions_;
  const std::shared_ptr<OwnClient> own_client_;
  HostedCoordinators coordinators_;
  share::ShareSessions share_sessions_;
  MetadataPublisher publisher_;
  std::unique_ptr<AutoTopicCreator> topic_creator_;
  std::unique_ptr<RemoteCluster> remote_;   // null if this node is the only controller, or no broker
  std::unique_ptr<Membership> membership_;  // null if this node is no broker
  std::unique_ptr<TieredStorage> tiering_;  // null unless it is enabled
  std::unique_ptr<Replication> replication_;
  ReplicaReporter reporter_{environment_.scheduler, logs_, quotas_, [this](controller::ReplicaReport report) {
                              if (broker_epoch() >= 0) membership_->report(std::move(report));
                            }};
  std::shared_ptr<ReplicaMoves> moves_;
  std::unique_ptr<PlannedDirectoryMoves> planned_moves_;
  std::shared_ptr<ReplicaRepairs> repairs_;
  std::unique_ptr<ComparisonAnswers> comparison_answers_;
  std::unique_ptr<ReplicaComparisons> comparisons_;
  std::unique_ptr<storage::LogMaintenance> maintenance_;
  std::unique_ptr<storage::LogCleaner> cleaner_;
  FetchSessionCache fetch_sessions_;
  FollowerHurry follower_hurry_{environment_.clock};
  TopicMetrics topic_metrics_;
  std::vector<std::shared_ptr<const void>> services_;  // see keep()
  dispatch::ApiTable apis_;
  dispatch::Dispatcher dispatcher_;
  std::unique_ptr<StateMetrics> state_metrics_;
  std::atomic<bool> left_ = false;
  std::atomic<bool> stopped_ = false;
};

}  // namespace barnabas::broker
