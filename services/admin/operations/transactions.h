// Transactions as their coordinators and their partitions know them.
#pragma once

#include <map>
#include <vector>

#include "protocol/messages/describe_producers_response.h"
#include "protocol/messages/describe_transactions_response.h"
#include "protocol/messages/list_transactions_request.h"
#include "services/admin/cluster/offsets.h"
#include "services/admin/operations/job.h"

namespace barnabas::admin::operations {

struct Transaction {
  std::int32_t coordinator = -1;
  protocol::DescribeTransactionsResponse::TransactionState state = {};

  bool is_open() const { return state.transaction_state == "Ongoing"; }
  bool is_ending() const { return state.transaction_state.starts_with("Prepare"); }
};

// Sorted by id. Fails unless all are known.
std::vector<Transaction> all_transactions(Job& job, const protocol::ListTransactionsRequest& filter);

using ActiveProducer = protocol::DescribeProducersResponse::ProducerState;
using ActiveProducers = std::map<std::pair<TopicPartition, std::int64_t>, ActiveProducer>;  // with its id

ActiveProducers active_producers(Job& job, const cluster::Leaders& leaders);

}  // namespace barnabas::admin::operations
