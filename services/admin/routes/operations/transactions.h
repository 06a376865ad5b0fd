// Transactions as their coordinators and their partitions know them.
#pragma once

#include <map>
#include <vector>

#include "client/admin/transactions.h"
#include "services/admin/cluster/offsets.h"
#include "services/admin/job.h"

namespace barnabas::services::operations {

using client::ActiveProducer;
using client::Transaction;

// Selects the transactions that have not ended.
client::TransactionFilter open_transactions();

// Sorted by id. Fails unless all are known.
std::vector<Transaction> all_transactions(Job& job, const client::TransactionFilter& filter);

using ActiveProducers = std::map<std::pair<TopicPartition, std::int64_t>, ActiveProducer>;  // with its id

ActiveProducers active_producers(Job& job, const cluster::Leaders& leaders);

// An open transaction in one partition.
struct HeldPartition {
  TopicPartition partition;
  ActiveProducer producer;
  std::int64_t end_offset = 0;
  std::optional<Transaction> transaction = {};  // none: it hangs, or it is hidden
  bool is_hanging = false;                      // no coordinator knows it, so it never ends
};
// Those among these partitions, sorted.
std::vector<HeldPartition> held_partitions(Job& job, cluster::Leaders leaders);
Json held_partition_json(const Job& job, const HeldPartition& held);

}  // namespace barnabas::services::operations
