// Produces the records that arrive over HTTP.
#pragma once

#include <chrono>
#include <memory>

#include "client/producer/producer.h"
#include "services/admin/backend.h"

namespace barnabas::admin::cluster {

// An idempotent producer with acks=all, for which a record either is written or has an error of its own.
std::shared_ptr<client::Producer> make_producer(client::Sender& sender, std::chrono::milliseconds timeout);

client::OutgoingRecord outgoing(const NewRecord& record);
void produce(client::Producer& producer, const NewRecord& record, Answer<ProducedRecord> answer);

}  // namespace barnabas::admin::cluster
