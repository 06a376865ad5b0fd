// Writes the metrics that are read at each scrape. Each subject has its own source file.
#pragma once

#include <cstdint>
#include <span>

#include "broker/partition/partition_manager.h"
#include "broker/replication/replica_repairs.h"
#include "broker/replication/replication.h"
#include "broker/share/share_partition_manager.h"
#include "common/monitoring/metrics.h"
#include "controller/image/metadata_image.h"
#include "coordinators/delivery/share_session.h"
#include "coordinators/share/coordinator.h"
#include "coordinators/transactions/transaction_coordinator.h"
#include "storage/directories/log_cleaner.h"
#include "storage/directories/log_manager.h"

namespace barnabas::broker {

class ReplicaComparisons;

// Metrics of brokers, topics and partition leaders, from the metadata image.
// kafka_controller_kafkacontroller_*, kafka_server_kafkaserver_brokerstate, and kafka-exporter's
// kafka_brokers, kafka_broker_info, kafka_topic_partitions, kafka_topic_partition_{leader, replicas, ...}.
void write_cluster_metrics(MetricsWriter& writer, const controller::MetadataImage& image,
                           std::int32_t broker_id);
// The counts of running_moves.h.
void write_move_metrics(MetricsWriter& writer, const controller::MetadataImage& image);

// Metrics of this broker's partitions and their logs.
// kafka_server_replicamanager_*, kafka_cluster_partition_*, kafka_log_log_* and kafka-exporter's
// kafka_topic_partition_current_offset and kafka_topic_partition_oldest_offset.
void write_partition_metrics(MetricsWriter& writer, const PartitionManager& partitions,
                             const InSyncProposals& proposals);
// Of this broker as a follower: kafka_server_replicafetchermanager_*, lags and copied bytes.
void write_follower_metrics(MetricsWriter& writer, const Replication::Progress& progress);

// kafka_server_replicamanager_damagedreplicas, with a series for each state.
void write_damage_metrics(MetricsWriter& writer, std::span<const ReplicaDamage> damages);
void write_comparison_metrics(MetricsWriter& writer, const ReplicaComparisons& comparisons);

// Metrics of log directories and of the process's disk reads and writes.
// kafka_log_logmanager_*, kafka_server_replicamanager_straypartitions* and
// kafka_server_kafkaserver_linux_disk_*.
void write_directory_metrics(MetricsWriter& writer, const storage::LogManager& logs);

// Metrics of the log cleaner, named after Kafka's MBeans.
void write_cleaner_metrics(MetricsWriter& writer, const storage::LogCleanerStatus& status);

// Metrics of the transaction coordinator: ids by state, ended transactions, partitions of its topic.
// Writes kafka_server_transaction_coordinator_metrics_*. Kafka has no such counts for transactions; the names
// follow those of its newer coordinators, such as num-partitions.
void write_transaction_metrics(MetricsWriter& writer, const transactions::TransactionCounts& counts);

// Writes the times of commits and loads and the age of the oldest open transaction, under the names of Kafka
// and Confluent.
void write_transaction_times(MetricsWriter& writer, const transactions::TransactionCoordinator& coordinator,
                             const transactions::TransactionCounts& counts);

// Metrics of share sessions and share partitions, under Kafka's names.
void write_share_metrics(MetricsWriter& writer, const share::ShareSessions& sessions,
                         const share::SharePartitionManager& partitions);

// Metrics of the share coordinator, under Kafka's names.
void write_share_state_metrics(MetricsWriter& writer, const share::ShareStateCoordinator& coordinator);

}  // namespace barnabas::broker
