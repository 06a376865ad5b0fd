// The handlers of the APIs that describe and change topics and their partitions.
#pragma once

#include <functional>

#include "broker/advertised_addresses.h"
#include "broker/handlers/admin_service.h"
#include "broker/metadata_cache.h"
#include "broker/topic_creator.h"
#include "broker/unreached_addresses.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/alter_partition_reassignments_request.h"
#include "protocol/messages/alter_partition_reassignments_response.h"
#include "protocol/messages/create_partitions_request.h"
#include "protocol/messages/create_partitions_response.h"
#include "protocol/messages/create_topics_request.h"
#include "protocol/messages/create_topics_response.h"
#include "protocol/messages/delete_topics_request.h"
#include "protocol/messages/delete_topics_response.h"
#include "protocol/messages/describe_topic_partitions_request.h"
#include "protocol/messages/describe_topic_partitions_response.h"
#include "protocol/messages/elect_leaders_request.h"
#include "protocol/messages/elect_leaders_response.h"
#include "protocol/messages/list_partition_reassignments_request.h"
#include "protocol/messages/list_partition_reassignments_response.h"
#include "protocol/messages/metadata_request.h"
#include "protocol/messages/metadata_response.h"

namespace barnabas::broker {

// CreatePartitions (37): adds partitions to existing topics.
void handle_create_partitions(const dispatch::RequestContext& context, const AdminService& service,
                              protocol::CreatePartitionsRequest&& request,
                              dispatch::Reply<protocol::CreatePartitionsResponse> reply);

// CreateTopics (19): creates topics with a number of partitions or a manual replica assignment, and with
// their settings.
// Responds after the topics are committed and this broker serves them. From version 5 on the response
// contains their effective settings.
void handle_create_topics(const dispatch::RequestContext& context, const AdminService& service,
                          protocol::CreateTopicsRequest&& request,
                          dispatch::Reply<protocol::CreateTopicsResponse> reply);

// DeleteTopics (20): deletes topics by name and, from version 6 on, by id.
void handle_delete_topics(const dispatch::RequestContext& context, const AdminService& service,
                          protocol::DeleteTopicsRequest&& request,
                          dispatch::Reply<protocol::DeleteTopicsResponse> reply);

// DescribeTopicPartitions (75): partitions page by page, with eligible leaders (KIP-966).
void handle_describe_topic_partitions(const dispatch::RequestContext& context, const AdminService& service,
                                      protocol::DescribeTopicPartitionsRequest&& request,
                                      dispatch::Reply<protocol::DescribeTopicPartitionsResponse> reply);

// ElectLeaders (43): preferred and unclean leader elections (KIP-460).
void handle_elect_leaders(const dispatch::RequestContext& context, const AdminService& service,
                          protocol::ElectLeadersRequest&& request,
                          dispatch::Reply<protocol::ElectLeadersResponse> reply);

// The referenced objects must outlive the requests.
struct MetadataService {
  const MetadataCache& metadata;
  TopicCreator& creator;
  const AdvertisedAddresses& addresses;
  UnreachedAddresses& unreached;
  std::function<bool()> auto_create_topics;    // auto.create.topics.enable
  std::function<void(ClientEvent)> note = {};  // gets the topics that clients create by asking for them
};

// Metadata (3): brokers, and topics with their partitions and leaders; creates missing topics if allowed.
// If topics are created, the response is sent after that, so that the client need not retry.
void handle_metadata(const dispatch::RequestContext& context, MetadataService& service,
                     protocol::MetadataRequest&& request, dispatch::Reply<protocol::MetadataResponse> reply);

// AlterPartitionReassignments (45) and ListPartitionReassignments (46): moves of partitions to other brokers
// (KIP-455).
void handle_alter_partition_reassignments(
    const dispatch::RequestContext& context, const AdminService& service,
    protocol::AlterPartitionReassignmentsRequest&& request,
    dispatch::Reply<protocol::AlterPartitionReassignmentsResponse> reply);

// Lists the partitions whose reassignment is not complete.
void handle_list_partition_reassignments(const dispatch::RequestContext& context, const AdminService& service,
                                         protocol::ListPartitionReassignmentsRequest&& request,
                                         dispatch::Reply<protocol::ListPartitionReassignmentsResponse> reply);

}  // namespace barnabas::broker
