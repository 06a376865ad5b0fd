// Serves APIs only to clients that may perform an operation on the cluster.
#pragma once

#include <tuple>
#include <type_traits>
#include <utility>

#include "broker/access.h"
#include "broker/refuse_request.h"
#include "dispatch/reply.h"
#include "protocol/messages/alter_client_quotas_request.h"
#include "protocol/messages/alter_client_quotas_response.h"
#include "protocol/messages/alter_partition_reassignments_request.h"
#include "protocol/messages/alter_partition_reassignments_response.h"
#include "protocol/messages/alter_replica_log_dirs_request.h"
#include "protocol/messages/alter_replica_log_dirs_response.h"
#include "protocol/messages/alter_user_scram_credentials_request.h"
#include "protocol/messages/alter_user_scram_credentials_response.h"
#include "protocol/messages/create_acls_request.h"
#include "protocol/messages/create_acls_response.h"
#include "protocol/messages/delete_acls_request.h"
#include "protocol/messages/delete_acls_response.h"
#include "protocol/messages/describe_client_quotas_request.h"
#include "protocol/messages/describe_client_quotas_response.h"
#include "protocol/messages/describe_user_scram_credentials_request.h"
#include "protocol/messages/describe_user_scram_credentials_response.h"

namespace barnabas::broker {

inline constexpr auto kClusterRefusal = protocol::ErrorCode::kClusterAuthorizationFailed;

// Put CLUSTER_AUTHORIZATION_FAILED wherever Kafka's response to the request has it. Most responses have one
// error for the whole request.
void put_refusal(const protocol::AlterClientQuotasRequest& request,
                 protocol::AlterClientQuotasResponse& response);
void put_refusal(const protocol::AlterPartitionReassignmentsRequest& request,
                 protocol::AlterPartitionReassignmentsResponse& response);
void put_refusal(const protocol::AlterReplicaLogDirsRequest& request,
                 protocol::AlterReplicaLogDirsResponse& response);
void put_refusal(const protocol::AlterUserScramCredentialsRequest& request,
                 protocol::AlterUserScramCredentialsResponse& response);
void put_refusal(const protocol::CreateAclsRequest& request, protocol::CreateAclsResponse& response);
void put_refusal(const protocol::DeleteAclsRequest& request, protocol::DeleteAclsResponse& response);
void put_refusal(const protocol::DescribeClientQuotasRequest& request,
                 protocol::DescribeClientQuotasResponse& response);
void put_refusal(const protocol::DescribeUserScramCredentialsRequest& request,
                 protocol::DescribeUserScramCredentialsResponse& response);

template <class Request, class Response>
void put_refusal(const Request& request, Response& response) {
  if constexpr (requires { response.error_code; }) {
    mark_refused(response, kClusterRefusal);
  } else {  // the state of share groups: an error for each partition
    for (const auto& topic : request.topics) {
      auto& refused = response.results.emplace_back();
      refused.topic_id = topic.topic_id;
      for (const auto& partition : topic.partitions) {
        auto& result = refused.partitions.emplace_back();
        result.partition = partition.partition;
        mark_refused(result, kClusterRefusal);
      }
    }
  }
}

template <Operation kOperation, auto* kHandler>
struct ClusterGuard;
template <Operation kOperation, class... Parameters, void (*kHandler)(Parameters...)>
struct ClusterGuard<kOperation, kHandler> {
  static void handle(Parameters... parameters) {
    const auto all = std::tie(parameters...);
    const dispatch::RequestContext& context = std::get<0>(all);
    if (context.allows(kOperation, ResourceType::kCluster, kClusterResource))
      return kHandler(std::forward<Parameters>(parameters)...);
    auto& reply = std::get<sizeof...(Parameters) - 1>(all);
    typename std::remove_reference_t<decltype(reply)>::Message response;
    put_refusal(std::get<sizeof...(Parameters) - 2>(all), response);
    reply.send(response);
  }
};

// The handler behind a check of the operation, for ApiTable::serve.
template <Operation kOperation, auto* kHandler>
inline constexpr auto* guarded = &ClusterGuard<kOperation, kHandler>::handle;

}  // namespace barnabas::broker
