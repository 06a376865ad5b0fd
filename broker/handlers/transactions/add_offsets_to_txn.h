// AddOffsetsToTxn (25): adds a group's partition of __consumer_offsets to a transaction.
#pragma once

#include "coordinators/groups/group_coordinator.h"
#include "coordinators/transactions/transaction_coordinator.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/add_offsets_to_txn_request.h"
#include "protocol/messages/add_offsets_to_txn_response.h"

namespace barnabas::broker {

void handle_add_offsets_to_txn(const dispatch::RequestContext& context,
                               transactions::TransactionCoordinator& coordinator,
                               const groups::GroupCoordinator& groups,
                               protocol::AddOffsetsToTxnRequest&& request,
                               dispatch::Reply<protocol::AddOffsetsToTxnResponse> reply);

}  // namespace barnabas::broker
