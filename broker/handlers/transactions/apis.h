// The handlers of the APIs for producer ids and transactions.
#pragma once

#include "broker/metadata_cache.h"
#include "broker/partition/partition_manager.h"
#include "broker/partition/transaction_verifier.h"
#include "coordinators/groups/group_coordinator.h"
#include "coordinators/runtime/marker_sink.h"
#include "coordinators/transactions/producer_ids.h"
#include "coordinators/transactions/transaction_coordinator.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/add_offsets_to_txn_request.h"
#include "protocol/messages/add_offsets_to_txn_response.h"
#include "protocol/messages/add_partitions_to_txn_request.h"
#include "protocol/messages/add_partitions_to_txn_response.h"
#include "protocol/messages/describe_producers_request.h"
#include "protocol/messages/describe_producers_response.h"
#include "protocol/messages/describe_transactions_request.h"
#include "protocol/messages/describe_transactions_response.h"
#include "protocol/messages/end_txn_request.h"
#include "protocol/messages/end_txn_response.h"
#include "protocol/messages/init_producer_id_request.h"
#include "protocol/messages/init_producer_id_response.h"
#include "protocol/messages/list_transactions_request.h"
#include "protocol/messages/list_transactions_response.h"
#include "protocol/messages/txn_offset_commit_request.h"
#include "protocol/messages/txn_offset_commit_response.h"
#include "protocol/messages/write_txn_markers_request.h"
#include "protocol/messages/write_txn_markers_response.h"

namespace barnabas::broker {

// AddOffsetsToTxn (25): adds a group's partition of __consumer_offsets to a transaction.
void handle_add_offsets_to_txn(const dispatch::RequestContext& context,
                               transactions::TransactionCoordinator& coordinator,
                               const groups::GroupCoordinator& groups,
                               protocol::AddOffsetsToTxnRequest&& request,
                               dispatch::Reply<protocol::AddOffsetsToTxnResponse> reply);

// AddPartitionsToTxn (24): adds partitions to the transaction of a producer (KIP-98) or, for another broker,
// adds or verifies partitions of several transactions (KIP-890).
// If one partition does not exist, none is added: its error is UNKNOWN_TOPIC_OR_PARTITION, that of the others
// OPERATION_NOT_ATTEMPTED.
void handle_add_partitions_to_txn(const dispatch::RequestContext& context,
                                  transactions::TransactionCoordinator& coordinator,
                                  const MetadataCache& metadata,
                                  protocol::AddPartitionsToTxnRequest&& request,
                                  dispatch::Reply<protocol::AddPartitionsToTxnResponse> reply);

// DescribeProducers (61): the active producers of partitions (KIP-664).
void handle_describe_producers(const dispatch::RequestContext& context, const PartitionManager& partitions,
                               protocol::DescribeProducersRequest&& request,
                               dispatch::Reply<protocol::DescribeProducersResponse> reply);

// DescribeTransactions (65): state and partitions of transactional ids (KIP-664).
void handle_describe_transactions(const dispatch::RequestContext& context,
                                  transactions::TransactionCoordinator& coordinator,
                                  protocol::DescribeTransactionsRequest&& request,
                                  dispatch::Reply<protocol::DescribeTransactionsResponse> reply);

// EndTxn (26): commits or aborts a transaction (KIP-98, KIP-890).
// From version 5 on the response contains the producer id and epoch of the next transaction.
void handle_end_txn(const dispatch::RequestContext& context,
                    transactions::TransactionCoordinator& coordinator, protocol::EndTxnRequest&& request,
                    dispatch::Reply<protocol::EndTxnResponse> reply);

// InitProducerId (22): assigns a producer id and epoch (KIP-98, 360, 939).
// A producer without a transactional id always gets a new id with epoch 0, even if the request contains its
// old id.
void handle_init_producer_id(const dispatch::RequestContext& context, ProducerIds& ids,
                             transactions::TransactionCoordinator& coordinator,
                             protocol::InitProducerIdRequest&& request,
                             dispatch::Reply<protocol::InitProducerIdResponse> reply);

// ListTransactions (66): lists the transactional ids that this broker coordinates and that match the filters
// (KIP-664, 994, 1152).
// INVALID_REGULAR_EXPRESSION for a pattern that RE2 does not support.
void handle_list_transactions(const dispatch::RequestContext& context,
                              transactions::TransactionCoordinator& coordinator,
                              protocol::ListTransactionsRequest&& request,
                              dispatch::Reply<protocol::ListTransactionsResponse> reply);

// Dependencies of the handler. All outlive the requests.
struct TxnOffsetCommitService {
  groups::GroupCoordinator& groups;
  const MetadataCache& metadata;
  const PartitionManager& partitions;
  TransactionVerifier& verifier;
};

// TxnOffsetCommit (28): stores a group's offsets as part of a transaction (KIP-98, KIP-447, KIP-890).
// The group's partition of __consumer_offsets must be part of the transaction. From version 5, the broker
// adds it (KIP-890). For older versions, the client must have added it before.
void handle_txn_offset_commit(const dispatch::RequestContext& context, TxnOffsetCommitService& service,
                              protocol::TxnOffsetCommitRequest&& request,
                              dispatch::Reply<protocol::TxnOffsetCommitResponse> reply);

struct MarkerServices {
  transactions::MarkerSink& markers;
  const PartitionManager& partitions;
  const MetadataCache& metadata;
};

// WriteTxnMarkers (27): writes transaction markers for transaction coordinators and for tools that abort
// hanging transactions (KIP-98, KIP-664, KIP-890).
// Responds after every marker is committed or rejected. These requests write no marker: without a producer id
// or epoch (UNKNOWN_SERVER_ERROR), or with a coordinator epoch that no coordinator has reached yet
// (TRANSACTION_COORDINATOR_FENCED; in a cluster of several brokers NOT_LEADER_OR_FOLLOWER).
void handle_write_txn_markers(const dispatch::RequestContext& context, const MarkerServices& services,
                              protocol::WriteTxnMarkersRequest&& request,
                              dispatch::Reply<protocol::WriteTxnMarkersResponse> reply);

}  // namespace barnabas::broker
