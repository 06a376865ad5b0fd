// Metrics of the transaction coordinator: ids by state, ended transactions, partitions of its topic.
#pragma once

#include "common/monitoring/metrics.h"
#include "coordinators/transactions/transaction_coordinator.h"

namespace barnabas::broker {

// Writes kafka_server_transaction_coordinator_metrics_*. Kafka has no such counts for transactions; the names
// follow those of its newer coordinators, such as num-partitions.
void write_transaction_metrics(MetricsWriter& writer, const transactions::TransactionCounts& counts);

// Writes the times of commits and loads and the age of the oldest open transaction, under the names of Kafka
// and Confluent.
void write_transaction_times(MetricsWriter& writer, const transactions::TransactionCoordinator& coordinator,
                             const transactions::TransactionCounts& counts);

}  // namespace barnabas::broker
