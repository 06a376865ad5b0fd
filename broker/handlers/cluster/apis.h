// The handlers of the APIs about nodes, log directories, the quorum, features and telemetry.
#pragma once

#include <cstdint>

#include "broker/handlers/admin_service.h"
#include "broker/partition/partition_manager.h"
#include "broker/partition/replica_moves.h"
#include "broker/telemetry/client_metrics.h"
#include "common/scheduler.h"
#include "controller/image/metadata_image.h"
#include "dispatch/api_table.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/add_raft_voter_request.h"
#include "protocol/messages/add_raft_voter_response.h"
#include "protocol/messages/alter_replica_log_dirs_request.h"
#include "protocol/messages/alter_replica_log_dirs_response.h"
#include "protocol/messages/api_versions_request.h"
#include "protocol/messages/api_versions_response.h"
#include "protocol/messages/describe_cluster_request.h"
#include "protocol/messages/describe_cluster_response.h"
#include "protocol/messages/describe_log_dirs_request.h"
#include "protocol/messages/describe_log_dirs_response.h"
#include "protocol/messages/describe_quorum_request.h"
#include "protocol/messages/describe_quorum_response.h"
#include "protocol/messages/get_telemetry_subscriptions_request.h"
#include "protocol/messages/get_telemetry_subscriptions_response.h"
#include "protocol/messages/push_telemetry_request.h"
#include "protocol/messages/push_telemetry_response.h"
#include "protocol/messages/remove_raft_voter_request.h"
#include "protocol/messages/remove_raft_voter_response.h"
#include "protocol/messages/unregister_broker_request.h"
#include "protocol/messages/unregister_broker_response.h"
#include "protocol/messages/unregister_controller_request.h"
#include "protocol/messages/unregister_controller_response.h"
#include "protocol/messages/update_features_request.h"
#include "protocol/messages/update_features_response.h"
#include "storage/directories/log_manager.h"

namespace barnabas::broker {

// Shared by all threads. The referenced objects must outlive the requests.
struct ReplicaMoveService {
  const PartitionManager& partitions;
  storage::LogManager& logs;
  ReplicaMoves& moves;
  Scheduler& scheduler;
};

// AlterReplicaLogDirs (34): moves replicas to other log directories of this broker (KIP-113).
// Answers when the moves have begun; DescribeLogDirs shows their progress.
void handle_alter_replica_log_dirs(const dispatch::RequestContext& context, const ReplicaMoveService& service,
                                   protocol::AlterReplicaLogDirsRequest&& request,
                                   dispatch::Reply<protocol::AlterReplicaLogDirsResponse> reply);

struct AnsweringNode {
  // If true, a request that names another cluster id or node id gets REBOOTSTRAP_REQUIRED.
  bool is_broker = false;
  std::int32_t id = -1;
  // Without a client metrics subscription (KIP-714), the telemetry APIs are not advertised.
  bool has_telemetry = false;
};

// ApiVersions (18): the APIs of this broker and the features of the cluster (KIP-35, 511, 584, 1242).
// The response is built from `apis`, so it contains exactly the served APIs.
void handle_api_versions(const dispatch::RequestContext& context, const dispatch::ApiTable& apis,
                         const controller::MetadataImage& image, const AnsweringNode& node,
                         protocol::ApiVersionsRequest&& request,
                         dispatch::Reply<protocol::ApiVersionsResponse> reply);

// DescribeCluster (60): brokers or, on a controller listener, controllers (KIP-700, KIP-919).
void handle_describe_cluster(const dispatch::RequestContext& context, const AdminService& service,
                             protocol::DescribeClusterRequest&& request,
                             dispatch::Reply<protocol::DescribeClusterResponse> reply);

// DescribeLogDirs (35): log directories, their disk space and their partitions (KIP-113, KIP-827).
void handle_describe_log_dirs(const dispatch::RequestContext& context, const storage::LogManager& logs,
                              protocol::DescribeLogDirsRequest&& request,
                              dispatch::Reply<protocol::DescribeLogDirsResponse> reply);

// DescribeQuorum (55): the quorum of the metadata log (KIP-836).
void handle_describe_quorum(const dispatch::RequestContext& context, const AdminService& service,
                            protocol::DescribeQuorumRequest&& request,
                            dispatch::Reply<protocol::DescribeQuorumResponse> reply);

// AddRaftVoter (80), RemoveRaftVoter (81): the voters of the metadata quorum (KIP-853).
void handle_add_raft_voter(const dispatch::RequestContext& context, const AdminService& service,
                           protocol::AddRaftVoterRequest&& request,
                           dispatch::Reply<protocol::AddRaftVoterResponse> reply);
void handle_remove_raft_voter(const dispatch::RequestContext& context, const AdminService& service,
                              protocol::RemoveRaftVoterRequest&& request,
                              dispatch::Reply<protocol::RemoveRaftVoterResponse> reply);

// GetTelemetrySubscriptions (71) and PushTelemetry (72): metrics that clients push to the broker (KIP-714).
void handle_get_telemetry_subscriptions(const dispatch::RequestContext& context, ClientMetrics& metrics,
                                        protocol::GetTelemetrySubscriptionsRequest&& request,
                                        dispatch::Reply<protocol::GetTelemetrySubscriptionsResponse> reply);
void handle_push_telemetry(const dispatch::RequestContext& context, ClientMetrics& metrics,
                           protocol::PushTelemetryRequest&& request,
                           dispatch::Reply<protocol::PushTelemetryResponse> reply);

// UnregisterBroker (64) and UnregisterController (94): remove a permanently stopped node from the metadata.
void handle_unregister_broker(const dispatch::RequestContext& context, const AdminService& service,
                              protocol::UnregisterBrokerRequest&& request,
                              dispatch::Reply<protocol::UnregisterBrokerResponse> reply);
void handle_unregister_controller(const dispatch::RequestContext& context, const AdminService& service,
                                  protocol::UnregisterControllerRequest&& request,
                                  dispatch::Reply<protocol::UnregisterControllerResponse> reply);

// UpdateFeatures (57): finalized feature levels (KIP-584).
void handle_update_features(const dispatch::RequestContext& context, const AdminService& service,
                            protocol::UpdateFeaturesRequest&& request,
                            dispatch::Reply<protocol::UpdateFeaturesResponse> reply);

}  // namespace barnabas::broker
