// DescribeTransactions (65): state and partitions of transactional ids (KIP-664).
#pragma once

#include "coordinators/transactions/transaction_coordinator.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/describe_transactions_request.h"
#include "protocol/messages/describe_transactions_response.h"

namespace barnabas::broker {

void handle_describe_transactions(const dispatch::RequestContext& context,
                                  transactions::TransactionCoordinator& coordinator,
                                  protocol::DescribeTransactionsRequest&& request,
                                  dispatch::Reply<protocol::DescribeTransactionsResponse> reply);

}  // namespace barnabas::broker
