// The metrics of a broker's damaged and differing replicas.
#pragma once

#include <span>

#include "broker/replication/replica_repairs.h"
#include "common/monitoring/metrics.h"

namespace barnabas::broker {

class ReplicaComparisons;

// kafka_server_replicamanager_damagedreplicas, with a series for each state.
void write_damage_metrics(MetricsWriter& writer, std::span<const ReplicaDamage> damages);
void write_comparison_metrics(MetricsWriter& writer, const ReplicaComparisons& comparisons);

}  // namespace barnabas::broker
