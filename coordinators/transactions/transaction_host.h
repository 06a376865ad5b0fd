// The hosts of the transaction coordinator's shards.
#pragma once

#include "coordinators/runtime/shard_table.h"
#include "coordinators/transactions/transaction_shard.h"

namespace barnabas::transactions {

using TransactionHost = coordinators::ShardHost<TransactionShard>;
using TransactionShards = coordinators::ShardTable<TransactionShard>;

}  // namespace barnabas::transactions

extern template class barnabas::coordinators::ShardHost<barnabas::transactions::TransactionShard>;
