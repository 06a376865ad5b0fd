// Writes the records of a seed exactly once, however many nodes do it.
//
// All nodes act as the same idempotent producer. Its id follows from the records, and a record's sequence
// number from its place in the file. The leader of a partition appends each number once.
#pragma once

#include "node/seed/seed.h"
#include "services/admin/cluster/errors.h"

namespace barnabas::node {

// Returns when all records are committed, or at once if the topic has had other records. Repeat the call
// after a retriable error.
services::Outcome<void> write_seed_records(client::Sender& cluster, const SeedTopic& topic);

}  // namespace barnabas::node
