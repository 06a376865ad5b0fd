// The table of served APIs: served_apis.cc has one row for each, by subject.
#pragma once

#include "broker/controller_apis/node_service.h"
#include "broker/handlers/admin_service.h"
#include "broker/handlers/cluster/apis.h"
#include "broker/handlers/configs/config_service.h"
#include "broker/handlers/groups/apis.h"
#include "broker/handlers/records/apis.h"
#include "broker/handlers/share/apis.h"
#include "broker/handlers/share/share_service.h"
#include "broker/handlers/topics/apis.h"
#include "broker/handlers/transactions/apis.h"
#include "broker/telemetry/client_metrics.h"
#include "coordinators/share/persister.h"
#include "coordinators/transactions/producer_ids.h"
#include "coordinators/transactions/transaction_coordinator.h"
#include "dispatch/api_table.h"
#include "storage/directories/log_manager.h"

namespace barnabas::broker {

struct SharedParts;

// All referenced objects must outlive the table.
struct LogServices {
  ProduceService& produce;
  FetchService& fetch;
  ShareService& share;
  TxnOffsetCommitService& offsets;
  const MarkerServices& markers;
  const PartitionManager& partitions;
  const storage::LogManager& logs;
  const ReplicaMoveService& moves;
};

struct ClusterServices {
  MetadataService& metadata;
  const ConfigService& configs;
  const MetadataCache& cache;
  ClientMetrics& telemetry;
};

struct TransactionServices {
  transactions::TransactionCoordinator& transactions;
  const groups::GroupCoordinator& groups;
  const MetadataCache& metadata;
  ProducerIds& producer_ids;
};

void add_log_apis(dispatch::ApiTable& apis, const LogServices& services);
void add_cluster_apis(dispatch::ApiTable& apis, const ClusterServices& services);
// What every broker answers from its metadata.
void add_description_apis(dispatch::ApiTable& apis, const AdminService& service);
void add_config_apis(dispatch::ApiTable& apis, const ConfigService& service);
// What only the active controller serves.
void add_change_apis(dispatch::ApiTable& apis, const AdminService& service);
void add_group_apis(dispatch::ApiTable& apis, groups::GroupCoordinator& groups, const MetadataCache& metadata,
                    CoordinatorLookup& lookup);
void add_streams_group_apis(dispatch::ApiTable& apis, const StreamsGroupService& service);
void add_share_group_apis(dispatch::ApiTable& apis, const ShareGroupService& service);
// For controller listeners.
void add_node_apis(dispatch::ApiTable& apis, const NodeService& service);
// `coordinator` is the share coordinator of this broker; clients find it with FindCoordinator.
void add_share_state_apis(dispatch::ApiTable& apis, share::Persister& coordinator);
void add_transaction_apis(dispatch::ApiTable& apis, const TransactionServices& services);
// For every listener.
void add_login_apis(dispatch::ApiTable& apis);
// For the node's own requests, which count as no client.
void add_own_api_versions(dispatch::ApiTable& apis, const MetadataCache& metadata);
// ApiVersions describes the same table to which it is added.
void add_api_versions(dispatch::ApiTable& apis, const MetadataCache& metadata, SharedParts& parts);

}  // namespace barnabas::broker
