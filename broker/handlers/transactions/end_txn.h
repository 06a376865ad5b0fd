// EndTxn (26): commits or aborts a transaction (KIP-98, KIP-890).
#pragma once

#include "coordinators/transactions/transaction_coordinator.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/end_txn_request.h"
#include "protocol/messages/end_txn_response.h"

namespace barnabas::broker {

// From version 5 on the response contains the producer id and epoch of the next transaction.
void handle_end_txn(const dispatch::RequestContext& context,
                    transactions::TransactionCoordinator& coordinator, protocol::EndTxnRequest&& request,
                    dispatch::Reply<protocol::EndTxnResponse> reply);

}  // namespace barnabas::broker
