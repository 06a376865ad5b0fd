// Groups of all protocols, and transactions.
#include "apps/tests/conversation.h"
#include "common/strings/text.h"
#include "protocol/error_code.h"
#include "protocol/messages/add_offsets_to_txn_request.h"
#include "protocol/messages/add_offsets_to_txn_response.h"
#include "protocol/messages/add_partitions_to_txn_request.h"
#include "protocol/messages/add_partitions_to_txn_response.h"
#include "protocol/messages/alter_share_group_offsets_request.h"
#include "protocol/messages/alter_share_group_offsets_response.h"
#include "protocol/messages/consumer_group_describe_request.h"
#include "protocol/messages/consumer_group_describe_response.h"
#include "protocol/messages/consumer_group_heartbeat_request.h"
#include "protocol/messages/consumer_group_heartbeat_response.h"
#include "protocol/messages/delete_groups_request.h"
#include "protocol/messages/delete_groups_response.h"
#include "protocol/messages/delete_share_group_offsets_request.h"
#include "protocol/messages/delete_share_group_offsets_response.h"
#include "protocol/messages/describe_configs_request.h"
#include "protocol/messages/describe_configs_response.h"
#include "protocol/messages/describe_groups_request.h"
#include "protocol/messages/describe_groups_response.h"
#include "protocol/messages/describe_producers_request.h"
#include "protocol/messages/describe_producers_response.h"
#include "protocol/messages/describe_share_group_offsets_request.h"
#include "protocol/messages/describe_share_group_offsets_response.h"
#include "protocol/messages/describe_transactions_request.h"
#include "protocol/messages/describe_transactions_response.h"
#include "protocol/messages/end_txn_request.h"
#include "protocol/messages/end_txn_response.h"
#include "protocol/messages/find_coordinator_request.h"
#include "protocol/messages/find_coordinator_response.h"
#include "protocol/messages/heartbeat_request.h"
#include "protocol/messages/heartbeat_response.h"
#include "protocol/messages/incremental_alter_configs_request.h"
#include "protocol/messages/incremental_alter_configs_response.h"
#include "protocol/messages/init_producer_id_request.h"
#include "protocol/messages/init_producer_id_response.h"
#include "protocol/messages/join_group_request.h"
#include "protocol/messages/join_group_response.h"
#include "protocol/messages/leave_group_request.h"
#include "protocol/messages/leave_group_response.h"
#include "protocol/messages/list_groups_request.h"
#include "protocol/messages/list_groups_response.h"
#include "protocol/messages/list_transactions_request.h"
#include "protocol/messages/list_transactions_response.h"
#include "protocol/messages/offset_commit_request.h"
#include "protocol/messages/offset_commit_response.h"
#include "protocol/messages/offset_delete_request.h"
#include "protocol/messages/offset_delete_response.h"
#include "protocol/messages/offset_fetch_request.h"
#include "protocol/messages/offset_fetch_response.h"
#include "protocol/messages/share_acknowledge_request.h"
#include "protocol/messages/share_acknowledge_response.h"
#include "protocol/messages/share_fetch_request.h"
#include "protocol/messages/share_fetch_response.h"
#include "protocol/messages/share_group_describe_request.h"
#include "protocol/messages/share_group_describe_response.h"
#include "protocol/messages/share_group_heartbeat_request.h"
#include "protocol/messages/share_group_heartbeat_response.h"
#include "protocol/messages/streams_group_describe_request.h"
#include "protocol/messages/streams_group_describe_response.h"
#include "protocol/messages/streams_group_heartbeat_request.h"
#include "protocol/messages/streams_group_heartbeat_response.h"
#include "protocol/messages/streams_group_topology_description_update_request.h"
#include "protocol/messages/streams_group_topology_description_update_response.h"
#include "protocol/messages/sync_group_request.h"
#include "protocol/messages/sync_group_response.h"
#include "protocol/messages/txn_offset_commit_request.h"
#include "protocol/messages/txn_offset_commit_response.h"
#include "protocol/messages/write_txn_markers_request.h"
#include "protocol/messages/write_txn_markers_response.h"
#include "protocol/wire/optional.h"

namespace barnabas::apps {
namespace {

constexpr std::int8_t kGroupResource = 32;
constexpr std::string_view kMember = "AAAAAAAAAAAAAAAAAAAAzw";

// Whether a group's coordinator has loaded its state; each broker creates it for the first request.
bool is_ready(std::int16_t error) {
  using protocol::ErrorCode;
  const auto code = static_cast<ErrorCode>(error);
  return code != ErrorCode::kCoordinatorLoadInProgress && code != ErrorCode::kCoordinatorNotAvailable &&
         code != ErrorCode::kNotCoordinator;
}

Buffer bytes_of(std::string_view text) {
  return Buffer(text.begin(), text.end());
}

// A list needs all partitions of the coordinator's topic, not only the one that was used before.
constexpr auto kHasLoadedAll = [](const auto& list) {
  return list.error_code != protocol::wire(protocol::ErrorCode::kCoordinatorLoadInProgress);
};

}  // namespace

void Conversation::find_coordinator(const std::string& key, std::int8_t type) {
  using protocol::FindCoordinatorResponse;
  protocol::FindCoordinatorRequest find;
  // Version 0 knows no other type than groups.
  const auto version = std::max<std::int16_t>(version_of(protocol::ApiKey::kFindCoordinator), type);
  if (version >= 4)
    find.coordinator_keys.push_back(key);
  else
    find.key = key;
  find.key_type = type;
  ask_until_in<FindCoordinatorResponse>(
      version, find,
      [](const FindCoordinatorResponse& response) {
        return is_ready(response.error_code) &&
               (response.coordinators.empty() || is_ready(response.coordinators[0].error_code));
      },
      [this](FindCoordinatorResponse& response) {
        hide(response.port);
        for (auto& each : response.coordinators) hide(each.port);
      });
}

void Conversation::use_classic_group() {
  const std::string group = name("classic");
  find_coordinator(group, 0);
  protocol::JoinGroupRequest join;
  join.group_id = group;
  join.session_timeout_ms = join.rebalance_timeout_ms = 10'000;
  join.protocol_type = "test";
  auto& protocol = join.protocols.emplace_back();
  protocol.name = "only";
  protocol.metadata = bytes_of("metadata");
  auto joined = ask_until<protocol::JoinGroupResponse>(
      join, [](const protocol::JoinGroupResponse& response) { return is_ready(response.error_code); });
  if (joined.error_code == wire(protocol::ErrorCode::kMemberIdRequired)) {
    ids_.push_back(joined.member_id);
    join.member_id = joined.member_id;
    joined = ask<protocol::JoinGroupResponse>(join);
  }
  EXPECT_EQ(joined.error_code, 0);
  ids_.push_back(joined.member_id);

  protocol::SyncGroupRequest sync;
  sync.group_id = group;
  sync.generation_id = joined.generation_id;
  sync.member_id = joined.member_id;
  auto& assignment = sync.assignments.emplace_back();
  assignment.member_id = joined.member_id;
  assignment.assignment = bytes_of("assignment");
  ask<protocol::SyncGroupResponse>(sync);

  protocol::HeartbeatRequest heartbeat;
  heartbeat.group_id = group;
  heartbeat.generation_id = joined.generation_id;
  heartbeat.member_id = joined.member_id;
  ask<protocol::HeartbeatResponse>(heartbeat);

  protocol::OffsetCommitRequest commit;
  commit.group_id = group;
  commit.generation_id_or_member_epoch = joined.generation_id;
  commit.member_id = joined.member_id;
  auto& committed = commit.topics.emplace_back();
  committed.name = topic_;
  committed.topic_id = topic_id_;
  auto& offset = committed.partitions.emplace_back();
  offset.committed_offset = 2;
  offset.committed_metadata = "note";
  ask<protocol::OffsetCommitResponse>(commit);
  describe_classic_group(group);
  leave_classic_group(group, joined.member_id);
}

void Conversation::describe_classic_group(const std::string& group) {
  protocol::OffsetFetchRequest fetch;
  if (version_of(protocol::ApiKey::kOffsetFetch) >= 8) {
    auto& each = fetch.groups.emplace_back();
    each.group_id = group;
    auto& topic = each.topics->emplace_back();
    topic.name = topic_;
    topic.topic_id = topic_id_;
    topic.partition_indexes = {0, 1};
  } else {
    fetch.group_id = group;
    auto& topic = fetch.topics->emplace_back();
    topic.name = topic_;
    topic.partition_indexes = {0, 1};
  }
  ask<protocol::OffsetFetchResponse>(fetch);

  protocol::DescribeGroupsRequest describe;
  describe.groups = {group};
  ask<protocol::DescribeGroupsResponse>(describe);
  ask_until<protocol::ListGroupsResponse>(
      protocol::ListGroupsRequest(), kHasLoadedAll, [this](protocol::ListGroupsResponse& response) {
        std::erase_if(response.groups, [this](auto& each) { return !is_own(each.group_id); });
      });
}

void Conversation::leave_classic_group(const std::string& group, const std::string& member) {
  protocol::LeaveGroupRequest leave;
  leave.group_id = group;
  if (version_of(protocol::ApiKey::kLeaveGroup) >= 3)
    leave.members.emplace_back().member_id = member;
  else
    leave.member_id = member;
  ask<protocol::LeaveGroupResponse>(leave);

  protocol::OffsetDeleteRequest forget;
  forget.group_id = group;
  auto& topic = forget.topics.emplace_back();
  topic.name = topic_;
  topic.partitions.emplace_back();
  ask<protocol::OffsetDeleteResponse>(forget);

  protocol::DeleteGroupsRequest removal;
  removal.groups_names = {group};
  ask<protocol::DeleteGroupsResponse>(removal);
}

void Conversation::use_consumer_group() {
  using protocol::ConsumerGroupDescribeResponse, protocol::ConsumerGroupHeartbeatResponse;
  protocol::ConsumerGroupHeartbeatRequest heartbeat;
  heartbeat.group_id = name("consumer");
  heartbeat.member_id = kMember;
  heartbeat.rebalance_timeout_ms = 10'000;
  heartbeat.subscribed_topic_names = {topic_};
  heartbeat.topic_partitions.emplace();
  const auto joined = ask_until<ConsumerGroupHeartbeatResponse>(
      heartbeat,
      [](const ConsumerGroupHeartbeatResponse& response) {
        return response.assignment && !response.assignment->topic_partitions.empty();
      },
      {},
      [](protocol::ConsumerGroupHeartbeatRequest& request, const ConsumerGroupHeartbeatResponse& response) {
        request.member_epoch = response.member_epoch;
      });
  heartbeat.member_epoch = joined.member_epoch;
  auto& owned = heartbeat.topic_partitions->emplace_back();
  owned.topic_id = topic_id_;
  owned.partitions = {0, 1, 2};
  ask<ConsumerGroupHeartbeatResponse>(heartbeat);

  protocol::ConsumerGroupDescribeRequest describe;
  describe.group_ids = {heartbeat.group_id};
  ask_until<ConsumerGroupDescribeResponse>(describe, [](const ConsumerGroupDescribeResponse& response) {
    return response.groups.size() == 1 && response.groups[0].group_state == "Stable";
  });
  heartbeat.member_epoch = -1;
  heartbeat.topic_partitions->clear();
  ask<ConsumerGroupHeartbeatResponse>(heartbeat);
}

void Conversation::read_from_beginning(const std::string& group) {
  protocol::IncrementalAlterConfigsRequest change;
  auto& resource = change.resources.emplace_back();
  resource.resource_type = kGroupResource;
  resource.resource_name = group;
  auto& config = resource.configs.emplace_back();
  config.name = "share.auto.offset.reset";
  config.value = "earliest";
  ask<protocol::IncrementalAlterConfigsResponse>(change);

  protocol::DescribeConfigsRequest describe;
  auto& described = describe.resources.emplace_back();
  described.resource_type = kGroupResource;
  described.resource_name = group;
  described.configuration_keys = {config.name};
  ask_until<protocol::DescribeConfigsResponse>(
      describe, [](const protocol::DescribeConfigsResponse& response) {
        return response.results.size() == 1 && response.results[0].configs.size() == 1 &&
               response.results[0].configs[0].value == "earliest";
      });
}

void Conversation::use_share_group() {
  using protocol::ShareFetchResponse, protocol::ShareGroupHeartbeatResponse;
  const std::string group = name("share");
  read_from_beginning(group);
  protocol::ShareGroupHeartbeatRequest heartbeat;
  heartbeat.group_id = group;
  heartbeat.member_id = kMember;
  heartbeat.subscribed_topic_names = {topic_};
  ask_until<ShareGroupHeartbeatResponse>(
      heartbeat,
      [](const ShareGroupHeartbeatResponse& response) {
        return response.assignment && !response.assignment->topic_partitions.empty();
      },
      {},
      [](protocol::ShareGroupHeartbeatRequest& request, const ShareGroupHeartbeatResponse& response) {
        request.member_epoch = response.member_epoch;
      });

  protocol::ShareFetchRequest fetch;
  fetch.group_id = group;
  fetch.member_id = kMember;
  fetch.max_wait_ms = 500;
  fetch.min_bytes = 1;
  fetch.max_records = fetch.batch_size = 100;
  auto& wanted = fetch.topics.emplace_back();
  wanted.topic_id = topic_id_;
  wanted.partitions.emplace_back();
  std::int32_t session_epoch = 0;
  ask_until<ShareFetchResponse>(
      fetch,
      [](const ShareFetchResponse& response) {
        return response.responses.size() == 1 &&
               !response.responses[0].partitions[0].acquired_records.empty();
      },
      {},
      [&session_epoch](protocol::ShareFetchRequest& request, const ShareFetchResponse& response) {
        if (response.error_code == 0) request.share_session_epoch = ++session_epoch;
      });

  protocol::ShareAcknowledgeRequest acknowledge;
  acknowledge.group_id = group;
  acknowledge.member_id = kMember;
  acknowledge.share_session_epoch = session_epoch + 1;
  auto& topic = acknowledge.topics.emplace_back();
  topic.topic_id = topic_id_;
  auto& batch = topic.partitions.emplace_back().acknowledgement_batches.emplace_back();
  batch.first_offset = batch.last_offset = 1;
  batch.acknowledge_types = {1};  // accepted
  ask<protocol::ShareAcknowledgeResponse>(acknowledge);
  leave_share_group(heartbeat);
}

void Conversation::leave_share_group(protocol::ShareGroupHeartbeatRequest& heartbeat) {
  const std::string group = heartbeat.group_id;
  protocol::ShareGroupDescribeRequest describe;
  describe.group_ids = {group};
  ask<protocol::ShareGroupDescribeResponse>(describe);
  heartbeat.member_epoch = -1;
  ask<protocol::ShareGroupHeartbeatResponse>(heartbeat);

  protocol::DescribeShareGroupOffsetsRequest offsets;
  auto& asked = offsets.groups.emplace_back();
  asked.group_id = group;
  auto& topic = asked.topics->emplace_back();
  topic.topic_name = topic_;
  topic.partitions = {0};
  ask<protocol::DescribeShareGroupOffsetsResponse>(offsets);

  protocol::AlterShareGroupOffsetsRequest change;
  change.group_id = group;
  auto& changed = change.topics.emplace_back();
  changed.topic_name = topic_;
  changed.partitions.emplace_back().start_offset = 1;
  ask<protocol::AlterShareGroupOffsetsResponse>(change);

  protocol::DeleteShareGroupOffsetsRequest removal;
  removal.group_id = group;
  removal.topics.emplace_back().topic_name = topic_;
  ask<protocol::DeleteShareGroupOffsetsResponse>(removal);
}

void Conversation::use_streams_group() {
  protocol::StreamsGroupHeartbeatRequest heartbeat;
  heartbeat.group_id = name("streams");
  heartbeat.member_id = kMember;
  heartbeat.rebalance_timeout_ms = 10'000;
  heartbeat.process_id = "process";
  heartbeat.active_tasks.emplace();
  heartbeat.standby_tasks.emplace();
  heartbeat.warmup_tasks.emplace();
  auto& topology = protocol::fresh(heartbeat.topology).subtopologies.emplace_back();
  topology.subtopology_id = "0";
  topology.source_topics = {topic_};
  ask<protocol::StreamsGroupHeartbeatResponse>(heartbeat);

  protocol::StreamsGroupTopologyDescriptionUpdateRequest update;
  update.group_id = heartbeat.group_id;
  update.member_id = kMember;
  auto& source = update.topology_description.subtopologies.emplace_back().nodes.emplace_back();
  source.node_type = 1;
  source.source_topics = {topic_};
  ask<protocol::StreamsGroupTopologyDescriptionUpdateResponse>(update);

  protocol::StreamsGroupDescribeRequest describe;
  describe.include_topology_description = version_of(protocol::ApiKey::kStreamsGroupDescribe) >= 1;
  describe.group_ids = {heartbeat.group_id};
  ask<protocol::StreamsGroupDescribeResponse>(describe);
  heartbeat.member_epoch = -1;
  heartbeat.topology.reset();
  ask<protocol::StreamsGroupHeartbeatResponse>(heartbeat);
}

void Conversation::use_transaction() {
  using protocol::InitProducerIdResponse;
  const std::string transaction = name("transaction");
  find_coordinator(transaction, 1);
  protocol::InitProducerIdRequest init;
  init.transactional_id = transaction;
  init.transaction_timeout_ms = 60'000;
  const auto is_done = [](const InitProducerIdResponse& response) { return is_ready(response.error_code); };
  const auto hide_id = [](auto& response) {
    response.producer_id = std::min<std::int64_t>(response.producer_id, 0);
  };
  auto producer = ask_until<InitProducerIdResponse>(init, is_done, hide_id);
  // Brokers refuse the newest version without unstable.api.versions.enable.
  if (producer.producer_id < 0) producer = ask_in<InitProducerIdResponse>(5, init, hide_id);
  EXPECT_EQ(producer.error_code, 0);

  protocol::AddPartitionsToTxnRequest add;
  protocol::AddPartitionsToTxnRequest::AddPartitionsToTxnTopic topic;
  topic.name = topic_;
  topic.partitions = {0};
  if (version_of(protocol::ApiKey::kAddPartitionsToTxn) >= 4) {
    auto& each = add.transactions.emplace_back();
    each.transactional_id = transaction;
    each.producer_id = producer.producer_id;
    each.producer_epoch = producer.producer_epoch;
    each.topics = {topic};
  } else {
    add.v3_and_below_transactional_id = transaction;
    add.v3_and_below_producer_id = producer.producer_id;
    add.v3_and_below_producer_epoch = producer.producer_epoch;
    add.v3_and_below_topics = {topic};
  }
  ask<protocol::AddPartitionsToTxnResponse>(add);
  records::BatchOptions options;
  options.producer_id = producer.producer_id;
  options.producer_epoch = producer.producer_epoch;
  options.base_sequence = 0;
  options.transactional = true;
  produce(options, transaction);
  commit_offsets(transaction, producer);
  describe_transaction(transaction);

  protocol::EndTxnRequest end;
  end.transactional_id = transaction;
  end.producer_id = producer.producer_id;
  end.producer_epoch = producer.producer_epoch;
  end.committed = true;
  ask<protocol::EndTxnResponse>(end, hide_id);
}

void Conversation::commit_offsets(const std::string& transaction,
                                  const protocol::InitProducerIdResponse& producer) {
  protocol::AddOffsetsToTxnRequest add;
  add.transactional_id = transaction;
  add.producer_id = producer.producer_id;
  add.producer_epoch = producer.producer_epoch;
  add.group_id = name("offsets");
  ask<protocol::AddOffsetsToTxnResponse>(add);

  protocol::TxnOffsetCommitRequest commit;
  commit.transactional_id = transaction;
  commit.group_id = add.group_id;
  commit.producer_id = producer.producer_id;
  commit.producer_epoch = producer.producer_epoch;
  auto& topic = commit.topics.emplace_back();
  topic.name = topic_;
  topic.topic_id = topic_id_;
  topic.partitions.emplace_back().committed_offset = 1;
  ask<protocol::TxnOffsetCommitResponse>(commit);
}

void Conversation::describe_transaction(const std::string& transaction) {
  protocol::DescribeProducersRequest producers;
  auto& topic = producers.topics.emplace_back();
  topic.name = topic_;
  topic.partition_indexes = {0};
  ask<protocol::DescribeProducersResponse>(producers, [](protocol::DescribeProducersResponse& response) {
    for (auto& each : response.topics) {
      for (auto& partition : each.partitions) {
        for (auto& producer : partition.active_producers) producer.producer_id = 0;
      }
    }
  });

  protocol::DescribeTransactionsRequest describe;
  describe.transactional_ids = {transaction};
  ask<protocol::DescribeTransactionsResponse>(
      describe, [this](protocol::DescribeTransactionsResponse& response) {
        for (auto& each : response.transaction_states) {
          each.producer_id = each.transaction_start_time_ms = 0;
          // The group's name decides which partition of __consumer_offsets is part of the transaction.
          std::erase_if(each.topics, [this](auto& one) { return !is_own(one.topic); });
        }
      });
  ask_until<protocol::ListTransactionsResponse>(
      protocol::ListTransactionsRequest(), kHasLoadedAll,
      [this](protocol::ListTransactionsResponse& response) {
        std::erase_if(response.transaction_states,
                      [this](auto& each) { return !is_own(each.transactional_id); });
        for (auto& each : response.transaction_states) each.producer_id = 0;
      });

  protocol::WriteTxnMarkersRequest write;
  auto& marker = write.markers.emplace_back();
  marker.producer_id = 1'000'000;
  auto& marked = marker.topics.emplace_back();
  marked.name = topic_;
  marked.partition_indexes = {1};
  ask<protocol::WriteTxnMarkersResponse>(write);
}

}  // namespace barnabas::apps
