// Appends the batches of produce requests that need no further verification, and responds to the producer.
#pragma once

#include <cstdint>
#include <vector>

#include "broker/access.h"
#include "broker/handlers/produce.h"
#include "broker/handlers/transactional_produce.h"
#include "dispatch/requests_behind.h"

namespace barnabas::broker {

using ProduceCall = dispatch::Call<protocol::ProduceRequest, protocol::ProduceResponse>;

// Where requests come from.
struct ProduceSource {
  std::int16_t version = 0;
  std::shared_ptr<const dispatch::ClientConnection> client;
  Access access;
};

// Why the client may not write to the topic; NONE if it may.
protocol::ErrorCode write_refusal(const ProduceService& service, const Access& access,
                                  const protocol::ProduceRequest::TopicProduceData& topic,
                                  Audit audit = Audit::kAll);

// Appends all permitted batches and responds. All calls must be from one connection, in request order, with
// the same version and acks. Batches of several calls for the same partition are written together.
// `transactional` contains the verdicts for the only call if it has transactional batches; null if there are
// none. Slow work runs on the pool. If a later request of the connection has already been taken from its
// queue (`taken_behind`), it runs on the calling thread instead, to keep the order of responses.
void run_produces(ProduceService& service, ProduceSource from, std::vector<ProduceCall>&& calls,
                  const TransactionalWrites* transactional, bool taken_behind = false);

// A response with the same error for every partition of the request.
protocol::ProduceResponse refuse_produce(const protocol::ProduceRequest& request, protocol::ErrorCode error);

}  // namespace barnabas::broker
