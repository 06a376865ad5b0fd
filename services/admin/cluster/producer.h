// Produces the records that arrive over HTTP.
#pragma once

#include <chrono>
#include <memory>

#include "client/producer/producer.h"
#include "services/admin/cluster/errors.h"

namespace barnabas::services::cluster {

// An idempotent producer with acks=all, for which a record either is written or has an error of its own.
// Of `wanted`, it takes the compression and whether keys choose the partition.
std::shared_ptr<client::Producer> make_producer(client::Sender& sender, std::chrono::milliseconds timeout,
                                                const client::ProducerOptions& wanted = {});

client::OutgoingRecord outgoing(const NewRecord& record);
using Produced = std::move_only_function<void(Outcome<ProducedRecord>)>;  // called once, on any thread
void produce(client::Producer& producer, const NewRecord& record, Produced answer);

}  // namespace barnabas::services::cluster
