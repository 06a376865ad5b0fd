// Metrics of the broker's current state: partitions, controller, groups, sessions, process.
#pragma once

#include <cstdint>

#include "broker/fetch/fetch_session.h"
#include "broker/metadata_cache.h"
#include "broker/metrics/client_software.h"
#include "broker/metrics/group_metrics.h"
#include "broker/metrics/quorum_metrics.h"
#include "broker/partition/partition_manager.h"
#include "broker/replication/replica_repairs.h"
#include "broker/replication/replication.h"
#include "broker/share/share_partition_manager.h"
#include "broker/telemetry/client_metrics.h"
#include "common/monitoring/metrics.h"
#include "coordinators/delivery/share_session.h"
#include "coordinators/groups/group_coordinator.h"
#include "coordinators/share/coordinator.h"
#include "coordinators/transactions/transaction_coordinator.h"
#include "security/tls/certificate_watch.h"
#include "storage/directories/log_cleaner.h"
#include "storage/directories/log_manager.h"

namespace barnabas::broker {

class ReplicaComparisons;

// Reads the state of the sources at each scrape and updates nothing in between. Owned by the broker, from the
// time it serves requests until it stops.
class StateMetrics {
 public:
  // The referenced objects and the registry must outlive StateMetrics.
  struct Sources {
    std::int32_t broker_id;
    const MetadataCache& metadata;
    QuorumSources quorum;
    const storage::LogManager& logs;
    const PartitionManager& partitions;
    groups::GroupCoordinator& groups;
    const transactions::TransactionCoordinator& transactions;
    const FetchSessionCache& fetch_sessions;
    const share::ShareSessions& share_sessions;
    const share::SharePartitionManager& share_partitions;
    const share::ShareStateCoordinator& share_states;
    share::Persister& persister;  // also reaches the share coordinators of other brokers
    ClientSoftware& clients;
    const storage::LogCleaner* cleaner;  // null if log.cleaner.enable is false
    Replication& replication;
    const ReplicaRepairs& repairs;
    const ReplicaComparisons& comparisons;
    ClientMetrics& telemetry;
    std::shared_ptr<client::Sender> brokers;
    const security::CertificateWatch& certificates;
  };
  StateMetrics(MetricsRegistry& registry, const Sources& sources);

 private:
  void write(MetricsWriter& writer);

  const Sources sources_;
  GroupMetrics groups_;
  MetricsRegistration registration_;  // last: destroyed before the members it reads
};

}  // namespace barnabas::broker
