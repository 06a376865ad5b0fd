// A node of the cluster, as broker, controller or both: everything between the network listeners and the file
// system.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/dispatcher.h"
#include "broker/advertised_addresses.h"
#include "broker/authorization.h"
#include "broker/auto_topic_creator.h"
#include "broker/client_quotas.h"
#include "broker/cluster/marker_router.h"
#include "broker/cluster/membership.h"
#include "broker/cluster/persister_router.h"
#include "broker/cluster/remote_cluster.h"
#include "broker/cluster/transaction_router.h"
#include "broker/cluster/voter_link.h"
#include "broker/configs/config_schema.h"
#include "broker/configs/listeners.h"
#include "broker/configs/live_configs.h"
#include "broker/controller_services.h"
#include "broker/fetch/fetch_session.h"
#include "broker/fetch/replica_selector.h"
#include "broker/handlers/admin_service.h"
#include "broker/handlers/alter_replica_log_dirs.h"
#include "broker/handlers/config_service.h"
#include "broker/handlers/fetch.h"
#include "broker/handlers/find_coordinator.h"
#include "broker/handlers/metadata.h"
#include "broker/handlers/produce.h"
#include "broker/handlers/share_group_offsets.h"
#include "broker/handlers/share_service.h"
#include "broker/handlers/streams_groups.h"
#include "broker/handlers/txn_offset_commit.h"
#include "broker/handlers/write_txn_markers.h"
#include "broker/leader_hints.h"
#include "broker/metadata_cache.h"
#include "broker/metadata_publisher.h"
#include "broker/metrics/client_software.h"
#include "broker/metrics/request_metrics.h"
#include "broker/metrics/state_metrics.h"
#include "broker/metrics/topic_metrics.h"
#include "broker/nodes/node_service.h"
#include "broker/partition/marker_writer.h"
#include "broker/partition/partition_log.h"
#include "broker/partition/partition_manager.h"
#include "broker/partition/replica_moves.h"
#include "broker/partition/transaction_verifier.h"
#include "broker/replication/replica_reporter.h"
#include "broker/replication/replication.h"
#include "broker/replication_quota.h"
#include "broker/share/share_partition_manager.h"
#include "broker/streams_topic_creator.h"
#include "broker/telemetry/client_metrics.h"
#include "broker/token_logins.h"
#include "broker/unreached_addresses.h"
#include "client/sender.h"
#include "common/clock.h"
#include "common/metrics.h"
#include "common/random.h"
#include "controller/controller.h"
#include "coordinators/delivery/share_session.h"
#include "coordinators/groups/group_coordinator.h"
#include "coordinators/share/coordinator.h"
#include "coordinators/share/local_persister.h"
#include "coordinators/transactions/producer_ids.h"
#include "coordinators/transactions/transaction_coordinator.h"
#include "network/io_threads.h"
#include "storage/compaction/log_cleaner.h"
#include "storage/log_maintenance.h"
#include "storage/log_manager.h"

namespace barnabas::broker {

class OwnClient;

// Dependencies of a broker. All must outlive the broker and the last callback of its threads.
struct BrokerEnvironment {
  storage::FileSystem& files;
  const Clock& clock;
  Random& random;
  network::IoThreads& scheduler;  // and the connections to other nodes
  MetricsRegistry& metrics;
  // Called once, from start(): the controller listeners must accept connections now. With several
  // controllers, that is before the broker is ready.
  std::function<void()> serve_controllers = {};
  // Of connections to other brokers and to controllers; null: PLAINTEXT.
  std::shared_ptr<const security::ClientSecurity> broker_security = {};
  std::shared_ptr<const security::ClientSecurity> controller_security = {};
  std::size_t log_files_max = 8000;  // maximum number of file descriptors that the logs keep open
  // Ends the process immediately, for the given reason. If empty, the broker continues without the failed
  // directories.
  std::function<void(const std::string& reason)> halt = {};
  // Called from start() if a new controller waits for a cluster: others that do the same need these APIs.
  std::function<void(const api::Dispatcher&)> serve_survey = {};
  // This node has founded a cluster, but is a voter of an older one. Any thread, and repeatedly.
  std::function<void(const std::string& reason)> found_other_cluster = {};
  controller::Arbiter* arbiter = nullptr;
};

struct BrokerIdentity {
  std::int32_t node_id = 1;
  std::string cluster_id;  // empty: read from the log directories, or generated
  std::string host_name;   // registered for listeners without an advertised host
};

// Has no global state, so one process can run several brokers. Construct, start and stop a broker on one
// thread. The other methods can be called from any thread, but only after start() has succeeded.
class Broker {
 public:
  // `configs` contains the static configuration and must outlive the broker. `listeners` contains the actual
  // ports, after binding.
  Broker(const BrokerEnvironment& environment, LiveConfigs& configs, BrokerIdentity identity,
         ListenerSettings listeners);
  ~Broker();
  Broker(const Broker&) = delete;
  Broker& operator=(const Broker&) = delete;

  // False with process.roles=controller: the node keeps the metadata of other brokers and has no partitions.
  bool is_broker() const { return !listeners_.broker.empty(); }
  // Opens the log directories and the metadata, loads the logs, then registers and unfences the broker.
  // Requests can be served afterwards. The error is a message for the operator.
  Result<void, std::string> start();
  // Lets other brokers take over, if there are any. Call it before the listeners stop, so that the others can
  // copy the last records.
  void leave();
  // Controlled shutdown: calls leave(), closes the coordinators, flushes the logs and marks them as
  // clean. The listeners must have stopped reading before. Idempotent.
  void stop();

  const api::Dispatcher& dispatcher() const { return dispatcher_; }
  // The APIs of controller listeners: the subset that Kafka serves there.
  const api::Dispatcher& controller_dispatcher() const { return controller_dispatcher_; }
  const std::string& cluster_id() const { return identity_.cluster_id; }
  // What is known of a user's password for SCRAM.
  std::optional<controller::ScramCredential> scram_credential(const controller::ScramKey& key) const;
  // The same of a delegation token.
  std::optional<security::TokenKeys> token_keys(security::ScramHash hash, const std::string& id);
  const std::string& metadata_directory() const { return logs_->metadata_directory(); }
  // Of client quotas; for ConnectionLimits.
  std::shared_ptr<network::AddressRates> address_rates() const { return client_quotas_.address_rates(); }

  // Another address of the controllers, beside the configured ones. No effect without controllers elsewhere.
  void add_controller(client::Address address) {
    if (remote_) remote_->add_controller(std::move(address));
  }

  // The ACLs and users of a stack's ZooKeeper; see AclAuthorizer::consult. Call before start().
  void consult(const security::OtherAcls& acls, std::function<bool(const controller::ScramKey&)> has_user);

  // Why the node is not ready, although it has started, as a sentence; empty if nothing is known.
  std::string trouble() const;
  // Adds such a reason; an empty one removes it. Also before start(). Returns whether it has changed.
  bool set_trouble(std::string reason);

  // For requests of the node itself to its cluster; see OwnClient. Also before start(), but not to send.
  std::shared_ptr<client::Sender> own_client() const;
  // Whether the controllers are, or include, other nodes.
  bool has_other_controllers() const { return !follows_own_controller(); }
  std::int32_t node_id() const { return identity_.node_id; }
  const MetadataCache& metadata() const { return metadata_; }
  const PartitionManager& partitions() const { return partitions_; }
  // Null: every user may do everything.
  const security::Authorizer* authorizer() const { return authorization_.authorizer(); }

 private:
  Result<void, std::string> find_cluster();
  Result<std::vector<ControllerLocation::Node>, std::string> own_quorum_node() const;
  Result<void, std::string> find_founder(const std::vector<ControllerLocation::Node>& quorum);
  void answer_surveys();
  void addressed_as_voter(const Uuid& directory);
  Result<void, std::string> open_directories();
  Result<void, std::string> start_metadata();
  controller::ControllerConfig own_controller_config() const;
  void published(std::shared_ptr<const controller::MetadataImage> image,
                 const controller::ImageChanges& changes);
  void make_replication();
  void make_moves();
  void make_membership();
  Result<void, std::string> load_logs();
  Result<void, std::string> enter_cluster();
  void add_apis();
  void add_controller_apis();
  Result<void, std::string> start_own_controller();
  // Whether the metadata comes from the controller in this process. Otherwise it comes from the leader of the
  // quorum over the network, which is the same on all brokers.
  bool follows_own_controller() const { return remote_ == nullptr; }
  // The active controller, in this process or in another one.
  controller::MetadataWriter& controller();
  std::int64_t broker_epoch() const { return membership_ ? membership_->epoch() : -1; }
  bool may_be_in_sync(std::int32_t broker, std::int64_t broker_epoch) const;
  std::vector<controller::Endpoint> registered_endpoints() const;
  controller::Voter own_voter() const;
  void allocate_producer_ids(std::move_only_function<void(ProducerIds::BlockResult)> done);
  void assign_directories(const controller::ImageChanges& changes);
  void reopen_partitions();
  void directory_failed(const std::string& path);
  void make_cleaner();
  share::LocalPersister::Environment persister_environment();
  share::HostEnvironment share_environment();

  const BrokerEnvironment environment_;
  LiveConfigs& configs_;
  BrokerIdentity identity_;
  const ListenerSettings listeners_;
  AdvertisedAddresses addresses_;
  UnreachedAddresses unreached_;

  std::vector<controller::Voter> static_voters_;
  // controller.quorum.bootstrap.servers without this node, on a controller without static voters.
  std::vector<controller::Voter> bootstrap_nodes_;
  bool may_have_peers_ = false;  // other controllers, now or later
  bool joins_quorum_ = false;    // a new controller that follows a quorum which exists
  BrokerConfigSchema schema_;
  MetadataCache metadata_;
  // By the metadata of the broker, and by that of its own controller (see own_metadata_).
  controller::OtherEntries other_entries_;
  Authorization authorization_{*configs_.layers()}, own_authorization_{*configs_.layers()};
  TokenLogins token_logins_{*configs_.layers(), environment_.clock};
  api::RequestLog request_log_;  // declared before every member that can hold a reply
  ClientQuotas client_quotas_;   // likewise
  std::unique_ptr<storage::LogManager> logs_;
  std::unique_ptr<controller::Controller> controller_;  // refuses everything unless this node is a controller
  ReplicationQuotas quotas_;
  const ReplicaRules replica_rules_;
  PartitionManager partitions_;
  PartitionLog share_log_;
  std::unique_ptr<share::ShareStateCoordinator> share_states_;
  PersisterRouter persister_router_;
  share::LocalPersister persister_;
  share::SharePartitionManager share_partitions_;
  share::ShareSessions share_sessions_;
  PartitionLog group_log_;
  std::unique_ptr<groups::GroupCoordinator> groups_;
  MarkerWriter marker_writer_;
  MarkerRouter marker_router_;
  PartitionLog transaction_log_;
  ProducerIds producer_ids_;
  std::unique_ptr<transactions::TransactionCoordinator> transactions_;
  TransactionRouter transaction_router_;
  ClientMetrics client_metrics_;
  MetadataPublisher publisher_;
  std::unique_ptr<AutoTopicCreator> topic_creator_;
  std::unique_ptr<StreamsTopicCreator> streams_topic_creator_;
  // What the controller of this node publishes, if it is one of several and the broker follows the leader.
  MetadataCache own_metadata_;
  bool controls_ = true;                   // process.roles contains controller
  std::unique_ptr<VoterLink> voter_link_;  // null if no other controllers are possible
  std::unique_ptr<ControllerServices> controller_services_;
  std::unique_ptr<RemoteCluster> remote_;   // null if this node is the only controller, or no broker
  std::unique_ptr<Membership> membership_;  // null if this node is no broker
  // One connection to each other broker for each kind of request.
  std::unique_ptr<Peers> marker_peers_, verification_peers_, share_peers_;
  std::unique_ptr<Replication> replication_;
  ReplicaReporter reporter_{environment_.scheduler, *logs_, [this](controller::ReplicaReport report) {
                              if (broker_epoch() >= 0) membership_->report(std::move(report));
                            }};
  std::shared_ptr<ReplicaMoves> moves_;
  const LeaderHints leader_hints_;
  const RackSelector rack_selector_;
  std::unique_ptr<storage::LogMaintenance> maintenance_;
  std::unique_ptr<storage::LogCleaner> cleaner_;
  FetchSessionCache fetch_sessions_;
  FollowerHurry follower_hurry_{environment_.clock};
  RequestMetrics request_metrics_;
  TopicMetrics topic_metrics_;
  ClientSoftware client_software_;

  std::unique_ptr<TransactionVerifier> transaction_verifier_;
  std::unique_ptr<ProduceService> produce_service_;
  std::unique_ptr<TxnOffsetCommitService> txn_offset_commit_service_;
  std::unique_ptr<MarkerServices> marker_services_;
  std::unique_ptr<ReplicaMoveService> replica_move_service_;
  std::unique_ptr<ShareGroupService> share_group_service_;
  std::unique_ptr<FetchService> fetch_service_;
  std::unique_ptr<ShareService> share_service_;
  std::unique_ptr<MetadataService> metadata_service_;
  std::unique_ptr<ConfigService> config_service_;
  std::unique_ptr<CoordinatorLookup> coordinator_lookup_;
  std::unique_ptr<StreamsGroupService> streams_group_service_;
  std::unique_ptr<AdminService> admin_service_;
  api::ApiTable apis_;
  api::ApiTable controller_apis_;
  api::Dispatcher dispatcher_;
  api::Dispatcher controller_dispatcher_;
  const std::shared_ptr<OwnClient> own_client_;
  api::ApiTable survey_apis_;
  api::Dispatcher survey_dispatcher_{survey_apis_, environment_.clock, nullptr};
  mutable Mutex trouble_mutex_;
  std::string trouble_ GUARDED_BY(trouble_mutex_);
  std::unique_ptr<StateMetrics> state_metrics_;
  std::atomic<bool> left_ = false;
  std::atomic<bool> stopped_ = false;
};

}  // namespace barnabas::broker
