// Refuses the batches of an idempotent producer that would overtake the retry of an earlier one.
#pragma once

#include <span>

#include "broker/produce/produce_plan.h"

namespace barnabas::broker {

// Whether an earlier batch may still come: one that this broker has refused, or one that waits at the
// previous leader. The log checks the order itself once it knows the producer.
bool overtakes_retry(const ProduceService& service, const Partition& partition, const PlannedWrite& write,
                     std::span<const PlannedWrite> planned);
// Whether this broker has refused an earlier batch, and still expects its retry.
bool follows_refused_batch(const ProduceService& service, const PlannedWrite& write);
// The same if the log would accept the write, because it does not know the producer. The earlier batch can be
// refused after both were planned.
bool overtakes_refused_batch(const ProduceService& service, const PlannedWrite& write);
// Remembers a refusal if the producer sends the batch again after this error.
void expect_retry(const ProduceService& service, const PlannedWrite& write, protocol::ErrorCode error);
// The refusal that makes a producer send its batches again, in order.
AppendRefusal earlier_batch_first();

}  // namespace barnabas::broker
