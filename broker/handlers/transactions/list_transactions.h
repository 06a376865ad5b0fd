// ListTransactions (66): lists the transactional ids that this broker coordinates and that match the filters
// (KIP-664, 994, 1152).
#pragma once

#include "coordinators/transactions/transaction_coordinator.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/list_transactions_request.h"
#include "protocol/messages/list_transactions_response.h"

namespace barnabas::broker {

// INVALID_REGULAR_EXPRESSION for a pattern that RE2 does not support.
void handle_list_transactions(const dispatch::RequestContext& context,
                              transactions::TransactionCoordinator& coordinator,
                              protocol::ListTransactionsRequest&& request,
                              dispatch::Reply<protocol::ListTransactionsResponse> reply);

}  // namespace barnabas::broker
