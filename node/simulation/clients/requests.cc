#include "node/simulation/clients/requests.h"

#include "common/topic_partition.h"
#include "protocol/messages/add_raft_voter_request.h"
#include "protocol/messages/add_raft_voter_response.h"
#include "protocol/messages/create_topics_request.h"
#include "protocol/messages/create_topics_response.h"
#include "protocol/messages/describe_quorum_request.h"
#include "protocol/messages/elect_leaders_request.h"
#include "protocol/messages/elect_leaders_response.h"
#include "protocol/messages/incremental_alter_configs_request.h"
#include "protocol/messages/incremental_alter_configs_response.h"
#include "protocol/messages/list_offsets_request.h"
#include "protocol/messages/list_offsets_response.h"
#include "protocol/messages/offset_commit_request.h"
#include "protocol/messages/offset_commit_response.h"
#include "protocol/messages/offset_fetch_request.h"
#include "protocol/messages/offset_fetch_response.h"
#include "protocol/messages/remove_raft_voter_request.h"
#include "protocol/messages/remove_raft_voter_response.h"

namespace barnabas::node::simulation {

Uuid create_topic(Client& client, const std::string& name, const std::vector<Ids>& replicas,
                  const Settings& settings) {
  protocol::CreateTopicsRequest request;
  request.timeout_ms = kWaitMs;
  auto& topic = request.topics.emplace_back();
  topic.name = name;
  topic.num_partitions = topic.replication_factor = -1;
  for (std::int32_t number = 0; const Ids& ids : replicas) {
    topic.assignments.emplace_back().partition_index = number++;
    topic.assignments.back().broker_ids = ids;
  }
  for (const auto& [key, value] : settings) {
    topic.configs.emplace_back().name = key;
    topic.configs.back().value = value;
  }
  return client.ask<protocol::CreateTopicsResponse>(client.any_broker(), request, 7).topics.at(0).topic_id;
}

void configure(Client& client, Resource kind, const std::string& name, const std::string& key,
               const std::string& value) {
  protocol::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = std::to_underlying(kind);
  resource.resource_name = name;
  resource.configs.emplace_back().name = key;
  resource.configs.back().value = value;
  client.ask<protocol::IncrementalAlterConfigsResponse>(client.any_broker(), request, 1);
}

protocol::DescribeQuorumResponse::PartitionData describe_quorum(Client& client) {
  protocol::DescribeQuorumRequest request;
  request.topics.emplace_back().topic_name = kMetadataTopic;
  request.topics[0].partitions.emplace_back();
  return client.ask<protocol::DescribeQuorumResponse>(client.any_broker(), request, 2)
      .topics.at(0)
      .partitions.at(0);
}

void add_voter(Client& client, const protocol::DescribeQuorumResponse::PartitionData& quorum, int node) {
  for (const auto& observer : quorum.observers) {
    // The list also has the directories of replaced disks, which are behind.
    if (observer.replica_id != node || observer.log_end_offset < quorum.high_watermark ||
        observer.replica_directory_id.is_zero())
      continue;
    // A late request of a disk that is gone may have got the vote.
    for (const auto& voter : quorum.current_voters) {
      if (voter.replica_id != node || voter.log_end_offset >= quorum.high_watermark) continue;
      protocol::RemoveRaftVoterRequest removal;
      removal.cluster_id = kClusterId;
      removal.voter_id = node;
      removal.voter_directory_id = voter.replica_directory_id;
      note_detail(concat("The operator removes voter ", node));
      client.ask<protocol::RemoveRaftVoterResponse>(client.any_broker(), removal, 0);
    }
    protocol::AddRaftVoterRequest request;
    request.cluster_id = kClusterId;
    request.timeout_ms = kWaitMs;
    request.voter_id = node;
    request.voter_directory_id = observer.replica_directory_id;
    auto& listener = request.listeners.emplace_back();
    listener.name = "CONTROLLER";
    listener.host = address_of(node);
    listener.port = kControllerPort;
    note_detail(concat("The operator adds voter ", node));
    client.ask<protocol::AddRaftVoterResponse>(client.any_broker(), request, 0);
    reach("added_voters");
  }
}

void elect_leaders(Client& client, Election kind) {
  protocol::ElectLeadersRequest request;
  request.election_type = std::to_underlying(kind);
  request.topic_partitions.reset();
  request.timeout_ms = kWaitMs;
  client.exchange<protocol::ElectLeadersResponse>(client.any_broker(), request, 2);
}

std::int64_t list_offset(Client& client, const Partition& partition, std::int64_t timestamp) {
  protocol::ListOffsetsRequest request;
  request.replica_id = -1;
  request.topics.emplace_back().name = partition.topic;
  auto& wanted = request.topics[0].partitions.emplace_back();
  wanted.partition_index = partition.number;
  wanted.timestamp = timestamp;
  const auto response = client.ask<protocol::ListOffsetsResponse>(client.leader(partition), request, 8);
  return response.topics.at(0).partitions.at(0).offset;
}

protocol::FetchRequest new_fetch(std::int32_t wait_ms) {
  protocol::FetchRequest request;
  request.max_wait_ms = wait_ms;
  request.min_bytes = request.isolation_level = 1;
  return request;
}

void add_to_fetch(protocol::FetchRequest& request, const Partition& partition, std::int64_t offset,
                  std::int32_t bytes) {
  if (request.topics.empty() || request.topics.back().topic_id != partition.topic_id)
    request.topics.emplace_back().topic_id = partition.topic_id;
  auto& wanted = request.topics.back().partitions.emplace_back();
  wanted.partition = partition.number;
  wanted.fetch_offset = offset;
  wanted.partition_max_bytes = bytes;
}

Ledger::Fetched fetch(Client& client, int node, const Partition& partition, std::int64_t offset,
                      std::int32_t bytes) {
  protocol::FetchRequest request = new_fetch(20);
  add_to_fetch(request, partition, offset, bytes);
  auto response = client.exchange<protocol::FetchResponse>(node, request, kFetchVersion);
  response.for_each_error([&](std::int16_t code) {
    if (code != 0) require_success(code, concat("offset ", offset, " of ", partition, " on node ", node));
  });
  return std::move(response.responses.at(0).partitions.at(0));
}

void commit_offset(Client& client, const std::string& group, std::int64_t offset, const std::string& member,
                   std::int32_t epoch) {
  protocol::OffsetCommitRequest request;
  request.group_id = group;
  request.member_id = member;
  request.generation_id_or_member_epoch = epoch;
  request.topics.emplace_back().name = kPlain;
  request.topics[0].partitions.emplace_back().committed_offset = offset;
  client.ask<protocol::OffsetCommitResponse>(client.coordinator(group), request, 9);
}

std::int64_t committed_offset(Client& client, const std::string& group, std::optional<int> node,
                              const char* topic) {
  protocol::OffsetFetchRequest request;
  request.group_id = group;
  request.require_stable = !node || scheduler().dice().one_in(2);
  auto& wanted = request.topics.emplace().emplace_back();
  wanted.name = topic;
  wanted.partition_indexes = {0};
  const auto response =
      client.ask<protocol::OffsetFetchResponse>(node ? *node : client.coordinator(group), request, 7);
  return response.topics.at(0).partitions.at(0).committed_offset;
}

}  // namespace barnabas::node::simulation
