// Creates the dependencies of the handlers. The table of APIs is in served_apis.cc.
#include "broker/broker.h"
#include "broker/cluster/forwarding.h"
#include "broker/cluster/own_client.h"
#include "broker/configs/cluster_settings.h"
#include "broker/configs/component_settings.h"
#include "broker/handlers/partition_reassignments.h"
#include "broker/served_apis.h"

namespace barnabas::broker {
namespace {

// The size of Kafka's purgatory: requests whose response is delayed.
std::shared_ptr<Gauge> waiting_requests(MetricsRegistry& metrics, const std::string& operation) {
  return metrics.gauge("kafka_server_delayedoperationpurgatory_purgatorysize", "Number of delayed requests.",
                       {{"delayedOperation", operation}});
}

}  // namespace

void Broker::add_apis() {
  const auto layers = configs_.layers();
  transaction_verifier_ = std::make_unique<TransactionVerifier>(
      transaction_router_, environment_.clock, environment_.scheduler, verifier_settings(configs_));
  produce_service_ = std::make_unique<ProduceService>(ProduceService{
      partitions_, environment_.clock, topic_metrics_, *transaction_verifier_, &environment_.scheduler,
      waiting_requests(environment_.metrics, "Produce"), &leader_hints_, &metadata_});
  txn_offset_commit_service_ = std::make_unique<TxnOffsetCommitService>(
      TxnOffsetCommitService{*groups_, metadata_, partitions_, *transaction_verifier_});
  fetch_service_ = std::make_unique<FetchService>(
      FetchService{partitions_, fetch_sessions_, environment_.scheduler, topic_metrics_,
                   static_cast<std::int32_t>(layers->integer("fetch.max.bytes")),
                   waiting_requests(environment_.metrics, "Fetch"), &leader_hints_,
                   selects_by_rack(*layers) ? &rack_selector_ : nullptr,
                   [this](const auto& partition, controller::AlterPartition wanted) {
                     replication_->propose(partition, std::move(wanted));
                   },
                   &quotas_.leader, &metadata_, &follower_hurry_});
  share_service_ = std::make_unique<ShareService>(
      ShareService{share_partitions_, share_sessions_, metadata_, addresses_, environment_.scheduler,
                   topic_metrics_, static_cast<std::int32_t>(layers->integer("fetch.max.bytes")),
                   waiting_requests(environment_.metrics, "ShareFetch")});
  metadata_service_ = std::make_unique<MetadataService>(
      MetadataService{metadata_, *topic_creator_, addresses_, unreached_,
                      [this] { return configs_.layers()->flag("auto.create.topics.enable"); }});
  config_service_ = std::make_unique<ConfigService>(
      ConfigService{metadata_, configs_, is_broker() ? identity_.node_id : -1,
                    [this](controller::AlterConfigsCommand command, ConfigService::Altered done) {
                      controller().alter_configs(std::move(command), std::move(done));
                    }});
  coordinator_lookup_ =
      std::make_unique<CoordinatorLookup>(CoordinatorLookup{metadata_, *topic_creator_, addresses_});

  marker_services_ = std::make_unique<MarkerServices>(MarkerServices{marker_writer_, partitions_, metadata_});

  replica_move_service_ = std::make_unique<ReplicaMoveService>(
      ReplicaMoveService{partitions_, *logs_, *moves_, environment_.scheduler});
  add_log_apis(apis_, {*produce_service_, *fetch_service_, *share_service_, *txn_offset_commit_service_,
                       *marker_services_, partitions_, *logs_, *replica_move_service_});
  add_cluster_apis(apis_, {*metadata_service_, *config_service_, metadata_, client_metrics_});
  add_group_apis(apis_, *groups_, metadata_, *coordinator_lookup_);
  streams_topic_creator_ = std::make_unique<StreamsTopicCreator>(
      environment_.clock,
      [this](controller::CreateTopicsCommand command, StreamsTopicCreator::Created created) {
        controller().create_topics(std::move(command), std::move(created));
      },
      [this] { return configs_.layers()->flag("barnabas.replication.factor.cap"); });
  streams_group_service_ = std::make_unique<StreamsGroupService>(
      StreamsGroupService{*groups_, metadata_, *streams_topic_creator_});
  add_streams_group_apis(apis_, *streams_group_service_);
  groups_->use_persister(persister_);
  share_group_service_ = std::make_unique<ShareGroupService>(
      ShareGroupService{*groups_, metadata_, partitions_, persister_, own_client_.get()});
  add_share_group_apis(apis_, *share_group_service_);
  add_share_state_apis(apis_, *share_states_);
  add_transaction_apis(apis_, {*transactions_, *groups_, metadata_, producer_ids_});
  admin_service_ = std::make_unique<AdminService>(
      AdminService{*controller_, metadata_, configs_, addresses_, false, other_entries_});
  add_description_apis(apis_, *admin_service_);
  if (!remote_) add_change_apis(apis_, *admin_service_);
  api::ApiTable& own_apis = own_client_->apis() = apis_;
  if (remote_) {
    add_forwarded_apis(apis_, remote_->forwarding());
    add_own_change_apis(own_apis, remote_->forwarding());
    // From this node's metadata, so that topics can be listed without a controller.
    own_apis.serve(handle_list_partition_reassignments, *admin_service_);
  }

  add_login_apis(apis_);
  add_api_versions(apis_, metadata_, client_metrics_, client_software_, unreached_);
  request_metrics_.add(apis_);
  dispatcher_.guard(authorization_.authorizer(), &client_quotas_);
}

void Broker::add_controller_apis() {
  const MetadataCache& metadata = follows_own_controller() ? metadata_ : own_metadata_;
  controller_services_->add_apis(controller_apis_);
  add_login_apis(controller_apis_);
  add_api_versions(controller_apis_, metadata, client_metrics_, client_software_, unreached_);
  request_metrics_.add(controller_apis_);
  const Authorization& authorization = follows_own_controller() ? authorization_ : own_authorization_;
  controller_dispatcher_.guard(authorization.authorizer(), &client_quotas_);
  if (environment_.serve_controllers) environment_.serve_controllers();
}

}  // namespace barnabas::broker
