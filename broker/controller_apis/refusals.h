// Log lines about refused requests of brokers, which repeat them many times. Thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "common/uuid.h"
#include "controller/api_error.h"

namespace barnabas::broker {

// A process that wants to register as a broker.
struct Registrant {
  std::int32_t id = -1;
  Uuid incarnation_id;
  std::string host;
};

// Logs one line for each process and error code.
void note_refused_registration(const Registrant& registrant, const controller::ApiError& error);

// Call with the outcome of a broker's request. The message of STALE_BROKER_EPOCH names the broker: one that
// the controller does not know any more, or a client that pretends to be one.
void note_stale_epoch(const controller::ApiError& error);

}  // namespace barnabas::broker
