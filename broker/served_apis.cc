// The handlers of all APIs. A row contains the handler and its dependencies. The request, the response and
// the versions follow from the handler's type. dispatch/facts.h says which handlers are called only if the
// client may perform an operation on the cluster.
#include "broker/served_apis.h"

#include <algorithm>

#include "broker/cluster_refusals.h"
#include "broker/controller_apis/apis.h"
#include "broker/handlers/configs/apis.h"
#include "broker/handlers/security/apis.h"
#include "broker/shared_parts.h"
#include "dispatch/facts.h"

namespace barnabas::broker {
namespace {

template <class... Parameters>
constexpr const dispatch::ApiFacts& facts_of_handler(void (*)(Parameters...)) {
  using Request = std::tuple_element_t<sizeof...(Parameters) - 2, std::tuple<Parameters...>>;
  return dispatch::facts_of(std::remove_cvref_t<Request>::kApiKey);
}

template <auto* kHandler, class... Services>
void serve(dispatch::ApiTable& apis, Services&... services) {
  constexpr dispatch::ApiFacts kFacts = facts_of_handler(kHandler);
  if constexpr (kFacts.has_any(dispatch::kGuarded))
    apis.serve(guarded<kFacts.cluster.value(), kHandler>, services...);
  else
    apis.serve(kHandler, services...);
}

}  // namespace

void add_log_apis(dispatch::ApiTable& apis, const LogServices& services) {
  serve<handle_produce>(apis, services.produce);
  serve<handle_fetch>(apis, services.fetch);
  serve<handle_share_fetch>(apis, services.share);
  serve<handle_share_acknowledge>(apis, services.share);
  serve<dispatch_list_offsets>(apis, services.partitions, services.produce.clock, services.fetch.scheduler);
  serve<handle_offset_for_leader_epoch>(apis, services.partitions);
  serve<handle_delete_records>(apis, services.partitions, services.fetch.scheduler);
  serve<handle_describe_producers>(apis, services.partitions);
  serve<handle_describe_log_dirs>(apis, services.logs);
  serve<handle_alter_replica_log_dirs>(apis, services.moves);
  serve<handle_write_txn_markers>(apis, services.markers);
  serve<handle_txn_offset_commit>(apis, services.offsets);
}

void add_cluster_apis(dispatch::ApiTable& apis, const ClusterServices& services) {
  serve<handle_metadata>(apis, services.metadata);
  add_config_apis(apis, services.configs);
  serve<handle_list_config_resources>(apis, services.cache);
  serve<handle_get_telemetry_subscriptions>(apis, services.telemetry);
  serve<handle_push_telemetry>(apis, services.telemetry);
}

void add_config_apis(dispatch::ApiTable& apis, const ConfigService& service) {
  serve<handle_describe_configs>(apis, service);
  serve<handle_alter_configs>(apis, service);
  serve<handle_incremental_alter_configs>(apis, service);
}

void add_change_apis(dispatch::ApiTable& apis, const AdminService& service) {
  serve<handle_create_topics>(apis, service);
  serve<handle_delete_topics>(apis, service);
  serve<handle_create_partitions>(apis, service);
  serve<handle_elect_leaders>(apis, service);
  serve<handle_alter_partition_reassignments>(apis, service);
  serve<handle_list_partition_reassignments>(apis, service);
  serve<handle_update_features>(apis, service);
  serve<handle_unregister_broker>(apis, service);
  serve<handle_unregister_controller>(apis, service);
  serve<handle_describe_quorum>(apis, service);
  serve<handle_add_raft_voter>(apis, service);
  serve<handle_remove_raft_voter>(apis, service);
  serve<handle_create_acls>(apis, service);
  serve<handle_delete_acls>(apis, service);
  serve<handle_alter_user_scram_credentials>(apis, service);
  serve<handle_alter_client_quotas>(apis, service);
  serve<handle_create_delegation_token>(apis, service);
  serve<handle_renew_delegation_token>(apis, service);
  serve<handle_expire_delegation_token>(apis, service);
}

void add_description_apis(dispatch::ApiTable& apis, const AdminService& service) {
  serve<handle_describe_cluster>(apis, service);
  serve<handle_describe_topic_partitions>(apis, service);
  serve<handle_describe_acls>(apis, service);
  serve<handle_describe_user_scram_credentials>(apis, service);
  serve<handle_describe_client_quotas>(apis, service.metadata);
  serve<handle_describe_delegation_token>(apis, service);
}

void add_node_apis(dispatch::ApiTable& apis, const NodeService& service) {
  // Unlike the Fetch of consumers
  apis.serve(guarded<Operation::kClusterAction, handle_metadata_fetch>, service);
  serve<handle_fetch_snapshot>(apis, service);
  serve<handle_broker_registration>(apis, service);
  serve<handle_broker_heartbeat>(apis, service);
  serve<handle_allocate_producer_ids>(apis, service);
  serve<handle_alter_partition>(apis, service);
  serve<handle_assign_replicas_to_dirs>(apis, service);
  serve<handle_envelope>(apis, service);
  serve<handle_vote>(apis, service);
  serve<handle_begin_quorum_epoch>(apis, service);
  serve<handle_end_quorum_epoch>(apis, service);
  serve<handle_update_raft_voter>(apis, service);
  serve<handle_controller_registration>(apis, service);
}

void add_group_apis(dispatch::ApiTable& apis, groups::GroupCoordinator& groups, const MetadataCache& metadata,
                    CoordinatorLookup& lookup) {
  serve<handle_find_coordinator>(apis, lookup);
  serve<handle_join_group>(apis, groups);
  serve<handle_sync_group>(apis, groups);
  serve<handle_heartbeat>(apis, groups);
  serve<handle_leave_group>(apis, groups);
  serve<handle_list_groups>(apis, groups);
  serve<handle_describe_groups>(apis, groups);
  serve<handle_delete_groups>(apis, groups);
  serve<handle_consumer_group_heartbeat>(apis, groups, metadata);
  serve<handle_consumer_group_describe>(apis, groups, metadata);
  serve<handle_offset_commit>(apis, groups, metadata);
  serve<handle_offset_fetch>(apis, groups, metadata);
  serve<handle_offset_delete>(apis, groups, metadata);
}

void add_streams_group_apis(dispatch::ApiTable& apis, const StreamsGroupService& service) {
  serve<handle_streams_group_heartbeat>(apis, service);
  serve<handle_streams_group_describe>(apis, service);
  serve<handle_streams_group_topology_description_update>(apis, service);
}

void add_share_group_apis(dispatch::ApiTable& apis, const ShareGroupService& service) {
  serve<handle_share_group_heartbeat>(apis, service.groups, service.metadata);
  serve<handle_share_group_describe>(apis, service.groups, service.metadata);
  serve<handle_describe_share_group_offsets>(apis, service);
  serve<handle_alter_share_group_offsets>(apis, service);
  serve<handle_delete_share_group_offsets>(apis, service);
}

void add_share_state_apis(dispatch::ApiTable& apis, share::Persister& coordinator) {
  serve<handle_initialize_share_group_state>(apis, coordinator);
  serve<handle_read_share_group_state>(apis, coordinator);
  serve<handle_write_share_group_state>(apis, coordinator);
  serve<handle_delete_share_group_state>(apis, coordinator);
  serve<handle_read_share_group_state_summary>(apis, coordinator);
}

void add_transaction_apis(dispatch::ApiTable& apis, const TransactionServices& services) {
  serve<handle_init_producer_id>(apis, services.producer_ids, services.transactions);
  serve<handle_add_partitions_to_txn>(apis, services.transactions, services.metadata);
  serve<handle_add_offsets_to_txn>(apis, services.transactions, services.groups);
  serve<handle_end_txn>(apis, services.transactions);
  serve<handle_describe_transactions>(apis, services.transactions);
  serve<handle_list_transactions>(apis, services.transactions);
}

void add_login_apis(dispatch::ApiTable& apis) {
  serve<handle_sasl_handshake>(apis);
  serve<handle_sasl_authenticate>(apis);
}

void add_own_api_versions(dispatch::ApiTable& apis, const MetadataCache& metadata) {
  apis.add<protocol::ApiVersionsRequest, protocol::ApiVersionsResponse>(
      [&](const auto& context, auto&& request, auto reply) {
        handle_api_versions(context, apis, *metadata.get(), {}, std::move(request), std::move(reply));
      });
}

void add_api_versions(dispatch::ApiTable& apis, const MetadataCache& metadata, SharedParts& parts) {
  apis.add<protocol::ApiVersionsRequest, protocol::ApiVersionsResponse>([&](const auto& context,
                                                                            auto&& request, auto reply) {
    const AnsweringNode node{.is_broker = std::ranges::count(parts.listeners.broker, context.client->listener,
                                                             &ListenerEndpoint::name) > 0,
                             .id = parts.identity.node_id,
                             .has_telemetry = parts.client_metrics.has_subscriptions()};
    handle_api_versions(context, apis, *metadata.get(), node, std::move(request), std::move(reply));
    parts.client_software.introduced(context.client);
    parts.unreached.connected(context);
  });
}

}  // namespace barnabas::broker
