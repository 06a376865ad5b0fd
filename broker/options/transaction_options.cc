#include "broker/options/tables.h"

namespace barnabas::broker {

namespace {

using enum OptionType;
using enum OptionUpdate;
using enum OptionUse;

constexpr Option kTransactionOptions[] = {
    {"add.partitions.to.txn.retry.backoff.max.ms", kInt, "100", at_least(0), kReadOnly, kActs,
     "Maximum wait before the broker repeats the verification of a transaction's partition."},
    {"add.partitions.to.txn.retry.backoff.ms", kInt, "20", at_least(1), kReadOnly, kActs,
     "Initial wait before the broker repeats the verification of a transaction's partition."},
    {"transaction.abort.timed.out.transaction.cleanup.interval.ms", kInt, "10000", at_least(1), kReadOnly,
     kActs, "Time between two checks for transactions that exceed their timeout."},
    {"transaction.max.timeout.ms", kInt, "900000", at_least(1), kReadOnly, kActs,
     "Maximum transaction timeout that a producer can request."},
    {"transaction.partition.verification.enable", kBoolean, "true", any_value(), kClusterWide, kActs,
     "Whether the broker verifies transactional writes with the transaction coordinator."},
    {"transaction.remove.expired.transaction.cleanup.interval.ms", kInt, "3600000", at_least(1), kReadOnly,
     kActs, "Time between two checks for expired transactional ids."},
    {"transaction.state.log.load.buffer.size", kInt, "5242880", at_least(1), kReadOnly, kActs,
     "Bytes read at a time while transactions are loaded."},
    {"transaction.state.log.min.isr", kInt, "2", at_least(1), kReadOnly, kActs,
     "Minimum number of in-sync replicas of __transaction_state."},
    {"transaction.state.log.num.partitions", kInt, "50", at_least(1), kReadOnly, kActs,
     "Number of partitions of __transaction_state."},
    {"transaction.state.log.replication.factor", kShort, "3", at_least(1), kReadOnly, kActs,
     "Replication factor of __transaction_state."},
    {"transaction.state.log.segment.bytes", kInt, "104857600", at_least(1), kReadOnly, kActs,
     "Segment size of __transaction_state."},
    {"transaction.two.phase.commit.enable", kBoolean, "false", any_value(), kReadOnly, kActs,
     "Whether producers may take part in a two-phase commit."},
    {"transactional.id.expiration.ms", kInt, "604800000", at_least(1), kReadOnly, kActs,
     "Time without a transaction after which a transactional id expires."},
};

}  // namespace

OptionTable transaction_options() {
  return kTransactionOptions;
}

}  // namespace barnabas::broker
