// TxnOffsetCommit (28): stores a group's offsets as part of a transaction (KIP-98, KIP-447, KIP-890).
#pragma once

#include "broker/metadata_cache.h"
#include "broker/partition/partition_manager.h"
#include "broker/partition/transaction_verifier.h"
#include "coordinators/groups/group_coordinator.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/txn_offset_commit_request.h"
#include "protocol/messages/txn_offset_commit_response.h"

namespace barnabas::broker {

// Dependencies of the handler. All outlive the requests.
struct TxnOffsetCommitService {
  groups::GroupCoordinator& groups;
  const MetadataCache& metadata;
  const PartitionManager& partitions;
  TransactionVerifier& verifier;
};

// The group's partition of __consumer_offsets must be part of the transaction. From version 5, the broker
// adds it (KIP-890). For older versions, the client must have added it before.
void handle_txn_offset_commit(const dispatch::RequestContext& context, TxnOffsetCommitService& service,
                              protocol::TxnOffsetCommitRequest&& request,
                              dispatch::Reply<protocol::TxnOffsetCommitResponse> reply);

}  // namespace barnabas::broker
