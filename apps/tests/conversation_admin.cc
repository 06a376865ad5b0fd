// Settings, access and the cluster itself.
#include "apps/tests/conversation.h"
#include "protocol/messages/add_raft_voter_request.h"
#include "protocol/messages/add_raft_voter_response.h"
#include "protocol/messages/alter_client_quotas_request.h"
#include "protocol/messages/alter_client_quotas_response.h"
#include "protocol/messages/alter_configs_request.h"
#include "protocol/messages/alter_configs_response.h"
#include "protocol/messages/alter_partition_reassignments_request.h"
#include "protocol/messages/alter_partition_reassignments_response.h"
#include "protocol/messages/alter_replica_log_dirs_request.h"
#include "protocol/messages/alter_replica_log_dirs_response.h"
#include "protocol/messages/alter_user_scram_credentials_request.h"
#include "protocol/messages/alter_user_scram_credentials_response.h"
#include "protocol/messages/api_versions_request.h"
#include "protocol/messages/api_versions_response.h"
#include "protocol/messages/create_acls_request.h"
#include "protocol/messages/create_acls_response.h"
#include "protocol/messages/create_delegation_token_request.h"
#include "protocol/messages/create_delegation_token_response.h"
#include "protocol/messages/delete_acls_request.h"
#include "protocol/messages/delete_acls_response.h"
#include "protocol/messages/describe_acls_request.h"
#include "protocol/messages/describe_acls_response.h"
#include "protocol/messages/describe_client_quotas_request.h"
#include "protocol/messages/describe_client_quotas_response.h"
#include "protocol/messages/describe_cluster_request.h"
#include "protocol/messages/describe_cluster_response.h"
#include "protocol/messages/describe_configs_request.h"
#include "protocol/messages/describe_configs_response.h"
#include "protocol/messages/describe_delegation_token_request.h"
#include "protocol/messages/describe_delegation_token_response.h"
#include "protocol/messages/describe_log_dirs_request.h"
#include "protocol/messages/describe_log_dirs_response.h"
#include "protocol/messages/describe_quorum_request.h"
#include "protocol/messages/describe_quorum_response.h"
#include "protocol/messages/describe_user_scram_credentials_request.h"
#include "protocol/messages/describe_user_scram_credentials_response.h"
#include "protocol/messages/elect_leaders_request.h"
#include "protocol/messages/elect_leaders_response.h"
#include "protocol/messages/expire_delegation_token_request.h"
#include "protocol/messages/expire_delegation_token_response.h"
#include "protocol/messages/get_telemetry_subscriptions_request.h"
#include "protocol/messages/get_telemetry_subscriptions_response.h"
#include "protocol/messages/list_config_resources_request.h"
#include "protocol/messages/list_config_resources_response.h"
#include "protocol/messages/list_partition_reassignments_request.h"
#include "protocol/messages/list_partition_reassignments_response.h"
#include "protocol/messages/push_telemetry_request.h"
#include "protocol/messages/push_telemetry_response.h"
#include "protocol/messages/remove_raft_voter_request.h"
#include "protocol/messages/remove_raft_voter_response.h"
#include "protocol/messages/renew_delegation_token_request.h"
#include "protocol/messages/renew_delegation_token_response.h"
#include "protocol/messages/sasl_authenticate_request.h"
#include "protocol/messages/sasl_authenticate_response.h"
#include "protocol/messages/sasl_handshake_request.h"
#include "protocol/messages/sasl_handshake_response.h"
#include "protocol/messages/unregister_broker_request.h"
#include "protocol/messages/unregister_broker_response.h"
#include "protocol/messages/unregister_controller_request.h"
#include "protocol/messages/unregister_controller_response.h"
#include "protocol/messages/update_features_request.h"
#include "protocol/messages/update_features_response.h"
#include "protocol/wire/optional.h"
#include "proxy/rewrite/versions.h"

namespace barnabas::apps {
namespace {

constexpr std::int8_t kTopicResource = 2, kBrokerResource = 4;
constexpr std::int32_t kUnknownNode = 99;

}  // namespace

void Conversation::change_configs() {
  protocol::AlterConfigsRequest change;
  auto& resource = change.resources.emplace_back();
  resource.resource_type = kTopicResource;
  resource.resource_name = topic_;
  for (const auto& [key, value] :
       {std::pair("retention.ms", "-1"), std::pair("max.message.bytes", "2000000")}) {
    auto& config = resource.configs.emplace_back();
    config.name = key;
    config.value = value;
  }
  ask<protocol::AlterConfigsResponse>(change);

  protocol::DescribeConfigsRequest describe;
  describe.include_synonyms = true;
  auto& topic = describe.resources.emplace_back();
  topic.resource_type = kTopicResource;
  topic.resource_name = topic_;
  topic.configuration_keys.reset();
  ask_until<protocol::DescribeConfigsResponse>(
      describe, [](const protocol::DescribeConfigsResponse& response) {
        return !response.results.empty() && std::ranges::any_of(response.results[0].configs, [](auto& each) {
          return each.value == "2000000";
        });
      });
  describe.resources[0].resource_type = kBrokerResource;
  describe.resources[0].resource_name = std::to_string(node_);
  ask<protocol::DescribeConfigsResponse>(describe);

  ask<protocol::ListConfigResourcesResponse>(
      protocol::ListConfigResourcesRequest(), [this](protocol::ListConfigResourcesResponse& response) {
        std::erase_if(response.config_resources, [this](auto& each) { return !is_own(each.resource_name); });
      });
}

void Conversation::change_access() {
  protocol::CreateAclsRequest create;
  auto& rule = create.creations.emplace_back();
  rule.resource_type = kTopicResource;
  rule.resource_name = topic_;
  rule.principal = "User:reader";
  rule.host = "*";
  rule.operation = 3;        // read
  rule.permission_type = 3;  // allow
  ask<protocol::CreateAclsResponse>(create);
  protocol::DescribeAclsRequest describe;
  describe.resource_type_filter = kTopicResource;
  describe.resource_name_filter = topic_;
  describe.principal_filter.reset();
  describe.host_filter.reset();
  describe.operation = describe.permission_type = 1;  // any
  ask_until<protocol::DescribeAclsResponse>(describe, [](const protocol::DescribeAclsResponse& response) {
    return response.error_code != 0 || !response.resources.empty();
  });
  protocol::DeleteAclsRequest removal;
  auto& filter = removal.filters.emplace_back();
  filter.resource_type_filter = kTopicResource;
  filter.resource_name_filter = topic_;
  filter.principal_filter.reset();
  filter.host_filter.reset();
  filter.operation = filter.permission_type = 1;
  ask<protocol::DeleteAclsResponse>(removal);
  change_quotas();
  change_passwords();
}

void Conversation::change_quotas() {
  protocol::AlterClientQuotasRequest change;
  auto& entry = change.entries.emplace_back();
  auto& entity = entry.entity.emplace_back();
  entity.entity_type = "client-id";
  entity.entity_name = name("client");
  auto& limit = entry.ops.emplace_back();
  limit.key = "producer_byte_rate";
  limit.value = 1e9;
  const bool changed = !ask<protocol::AlterClientQuotasResponse>(change).entries.empty();
  protocol::DescribeClientQuotasRequest describe;
  auto& component = describe.components.emplace_back();
  component.entity_type = entity.entity_type;
  component.match = entity.entity_name;
  ask_until<protocol::DescribeClientQuotasResponse>(
      describe, [changed](const protocol::DescribeClientQuotasResponse& response) {
        return !changed || (response.entries && !response.entries->empty());
      });
  limit.remove = true;
  ask<protocol::AlterClientQuotasResponse>(change);
}

void Conversation::change_passwords() {
  constexpr std::int8_t kSha256 = 1;
  protocol::AlterUserScramCredentialsRequest change;
  auto& user = change.upsertions.emplace_back();
  user.name = name("user");
  user.mechanism = kSha256;
  user.iterations = 4096;
  user.salt = Buffer(16, 1);
  user.salted_password = Buffer(32, 2);
  ask<protocol::AlterUserScramCredentialsResponse>(change);
  protocol::DescribeUserScramCredentialsRequest describe;
  describe.users->emplace_back().name = user.name;
  ask_until<protocol::DescribeUserScramCredentialsResponse>(
      describe, [](const protocol::DescribeUserScramCredentialsResponse& response) {
        return response.results.size() == 1 && response.results[0].error_code == 0;
      });
  protocol::AlterUserScramCredentialsRequest removal;
  auto& removed = removal.deletions.emplace_back();
  removed.name = user.name;
  removed.mechanism = kSha256;
  ask<protocol::AlterUserScramCredentialsResponse>(removal);
}

// Brokers without a secret for tokens, and listeners without authentication, refuse them.
void Conversation::use_tokens() {
  protocol::CreateDelegationTokenRequest create;
  create.owner_principal_type.reset();
  create.owner_principal_name.reset();
  if (version_of(protocol::ApiKey::kCreateDelegationToken) < 3)
    create.owner_principal_type = create.owner_principal_name = std::string();
  auto& renewer = create.renewers.emplace_back();
  renewer.principal_type = "User";
  renewer.principal_name = "renewer";
  ask<protocol::CreateDelegationTokenResponse>(create);
  protocol::DescribeDelegationTokenRequest describe;
  auto& owner = describe.owners->emplace_back();
  owner.principal_type = "User";
  owner.principal_name = "owner";
  ask<protocol::DescribeDelegationTokenResponse>(describe);
  protocol::RenewDelegationTokenRequest renew;
  renew.hmac = Buffer(32, 3);
  ask<protocol::RenewDelegationTokenResponse>(renew);
  protocol::ExpireDelegationTokenRequest expire;
  expire.hmac = renew.hmac;
  ask<protocol::ExpireDelegationTokenResponse>(expire);
}

void Conversation::move_partitions() {
  protocol::DescribeLogDirsRequest describe;
  auto& topic = describe.topics->emplace_back();
  topic.topic = topic_;
  topic.partitions = {0};
  const auto folders =
      ask<protocol::DescribeLogDirsResponse>(describe, [](protocol::DescribeLogDirsResponse& response) {
        for (auto& each : response.results) {
          each.total_bytes = each.usable_bytes = -1;
          // The marker of the last transaction may still be on its way.
          for (auto& listed : each.topics)
            for (auto& log : listed.partitions) log.partition_size = log.partition_size > 0 ? 1 : 0;
        }
      });
  protocol::AlterReplicaLogDirsRequest move;
  auto& to = move.dirs.emplace_back();
  to.path = folders.results.empty() ? "/" : folders.results[0].log_dir;
  auto& moved = to.topics.emplace_back();
  moved.name = topic_;
  moved.partitions = {0};
  ask<protocol::AlterReplicaLogDirsResponse>(move);

  protocol::ElectLeadersRequest elect;
  auto& elected = elect.topic_partitions->emplace_back();
  elected.topic = topic_;
  elected.partitions = {0};
  ask<protocol::ElectLeadersResponse>(elect);
  protocol::AlterPartitionReassignmentsRequest reassign;
  auto& reassigned = reassign.topics.emplace_back();
  reassigned.name = topic_;
  reassigned.partitions.emplace_back().replicas = {kUnknownNode};
  ask<protocol::AlterPartitionReassignmentsResponse>(reassign);
  protocol::ListPartitionReassignmentsRequest list;
  auto& listed = protocol::fresh(list.topics).emplace_back();
  listed.name = topic_;
  listed.partition_indexes = {0};
  ask<protocol::ListPartitionReassignmentsResponse>(list);
}

void Conversation::describe_cluster() {
  protocol::ApiVersionsRequest versions;
  versions.client_software_name = "conversation";
  versions.client_software_version = "1";
  ask<protocol::ApiVersionsResponse>(versions, [this](protocol::ApiVersionsResponse& response) {
    response.finalized_features_epoch = 0;
    // The proxy's own rules decide what it offers.
    if (way_ == Way::kDirect) proxy::offer_versions(response, proxy::NewerRequests::kStrict);
  });
  const auto cluster = ask<protocol::DescribeClusterResponse>(
      protocol::DescribeClusterRequest(), [this](protocol::DescribeClusterResponse& response) {
        for (auto& broker : response.brokers) hide(broker.port);
      });
  cluster_id_ = cluster.cluster_id;

  protocol::DescribeQuorumRequest quorum;
  auto& topic = quorum.topics.emplace_back();
  topic.topic_name = "__cluster_metadata";
  topic.partitions.emplace_back();
  ask<protocol::DescribeQuorumResponse>(quorum, [](protocol::DescribeQuorumResponse& response) {
    for (auto& each : response.topics) {
      for (auto& partition : each.partitions) {
        partition.high_watermark = 0;
        for (auto& voter : partition.current_voters)
          voter.log_end_offset = voter.last_fetch_timestamp = voter.last_caught_up_timestamp = -1;
      }
    }
  });

  const auto subscription = ask<protocol::GetTelemetrySubscriptionsResponse>(
      protocol::GetTelemetrySubscriptionsRequest(),
      [](protocol::GetTelemetrySubscriptionsResponse& response) {
        response.client_instance_id = {};
        response.subscription_id = 0;
      });
  protocol::PushTelemetryRequest push;
  push.client_instance_id = subscription.client_instance_id;
  push.subscription_id = subscription.subscription_id;
  ask<protocol::PushTelemetryResponse>(push);
}

// Requests that would change the cluster name a node or feature that does not exist.
void Conversation::change_cluster() {
  protocol::UpdateFeaturesRequest update;
  auto& feature = update.feature_updates.emplace_back();
  feature.feature = "unknown.version";
  feature.max_version_level = 1;
  ask<protocol::UpdateFeaturesResponse>(update);
  protocol::UnregisterBrokerRequest unregister;
  unregister.broker_id = kUnknownNode;
  ask<protocol::UnregisterBrokerResponse>(unregister);
  protocol::UnregisterControllerRequest unregister_controller;
  unregister_controller.controller_id = kUnknownNode;
  ask<protocol::UnregisterControllerResponse>(unregister_controller);
  protocol::AddRaftVoterRequest add;
  add.cluster_id = "another-cluster";
  add.timeout_ms = 1000;
  add.voter_id = kUnknownNode;
  add.voter_directory_id.bytes.fill(4);
  auto& listener = add.listeners.emplace_back();
  listener.name = "CONTROLLER";
  listener.host = "127.0.0.1";
  listener.port = 1;
  ask<protocol::AddRaftVoterResponse>(add);
  protocol::RemoveRaftVoterRequest remove;
  remove.cluster_id = cluster_id_;
  remove.voter_id = kUnknownNode;
  remove.voter_directory_id = add.voter_directory_id;
  ask<protocol::RemoveRaftVoterResponse>(remove);
}

// The last requests, because the broker may close the connection.
void Conversation::authenticate() {
  protocol::SaslHandshakeRequest handshake;
  handshake.mechanism = "PLAIN";
  ask<protocol::SaslHandshakeResponse>(handshake);
  protocol::SaslAuthenticateRequest password;
  password.auth_bytes = Buffer{0, 'u', 0, 'p'};
  ask<protocol::SaslAuthenticateResponse>(password);
}

}  // namespace barnabas::apps
