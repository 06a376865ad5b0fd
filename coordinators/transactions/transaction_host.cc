#include "coordinators/transactions/transaction_host.h"

#include "coordinators/runtime/shard_host_impl.h"

template class barnabas::coordinators::ShardHost<barnabas::transactions::TransactionShard>;
