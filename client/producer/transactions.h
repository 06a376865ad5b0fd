// A producer's id and its transactions, with the requests from before KIP-890, which all servers accept.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>

#include "client/admin/admin.h"
#include "common/topic_partition.h"

namespace barnabas::client {

struct ProducerId {
  std::int64_t id = -1;  // -1: none
  std::int16_t epoch = -1;
  bool operator==(const ProducerId&) const = default;
};

// With `transactions`, their coordinator aborts what an earlier producer with that transactional id has
// begun.
void init_producer(const Admin& admin, const std::optional<Coordinator>& transactions,
                   std::chrono::milliseconds timeout, Callback<ProducerId> done);
// Begins a transaction if there is none.
void add_to_transaction(const Admin& admin, const Coordinator& transactions, ProducerId producer,
                        const std::set<TopicPartition>& partitions, Callback<void> done);
void commit_transaction(const Admin& admin, const Coordinator& transactions, ProducerId producer,
                        Callback<void> done);

}  // namespace barnabas::client
