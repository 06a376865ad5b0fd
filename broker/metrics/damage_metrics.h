// The metric of a broker's damaged replicas.
#pragma once

#include <span>

#include "broker/replication/replica_repairs.h"
#include "common/metrics.h"

namespace barnabas::broker {

// kafka_server_replicamanager_damagedreplicas, with a series for each state.
void write_damage_metrics(MetricsWriter& writer, std::span<const ReplicaDamage> damages);

}  // namespace barnabas::broker
