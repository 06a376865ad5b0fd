// AddPartitionsToTxn (24): adds partitions to the transaction of a producer (KIP-98) or, for another broker,
// adds or verifies partitions of several transactions (KIP-890).
#pragma once

#include "broker/metadata_cache.h"
#include "coordinators/transactions/transaction_coordinator.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/add_partitions_to_txn_request.h"
#include "protocol/messages/add_partitions_to_txn_response.h"

namespace barnabas::broker {

// If one partition does not exist, none is added: its error is UNKNOWN_TOPIC_OR_PARTITION, that of the others
// OPERATION_NOT_ATTEMPTED.
void handle_add_partitions_to_txn(const dispatch::RequestContext& context,
                                  transactions::TransactionCoordinator& coordinator,
                                  const MetadataCache& metadata,
                                  protocol::AddPartitionsToTxnRequest&& request,
                                  dispatch::Reply<protocol::AddPartitionsToTxnResponse> reply);

}  // namespace barnabas::broker
