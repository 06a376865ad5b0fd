// InitProducerId (22): assigns a producer id and epoch (KIP-98, 360, 939).
#pragma once

#include "coordinators/transactions/producer_ids.h"
#include "coordinators/transactions/transaction_coordinator.h"
#include "dispatch/reply.h"
#include "dispatch/request_context.h"
#include "protocol/messages/init_producer_id_request.h"
#include "protocol/messages/init_producer_id_response.h"

namespace barnabas::broker {

// A producer without a transactional id always gets a new id with epoch 0, even if the request contains its
// old id.
void handle_init_producer_id(const dispatch::RequestContext& context, ProducerIds& ids,
                             transactions::TransactionCoordinator& coordinator,
                             protocol::InitProducerIdRequest&& request,
                             dispatch::Reply<protocol::InitProducerIdResponse> reply);

}  // namespace barnabas::broker
