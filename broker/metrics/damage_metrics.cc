#include <algorithm>

#include "broker/metrics/writers.h"
#include "broker/replication/replica_comparisons.h"

namespace barnabas::broker {

void write_damage_metrics(MetricsWriter& writer, std::span<const ReplicaDamage> damages) {
  using enum ReplicaDamage::State;
  for (const auto& [state, name] :
       {std::pair(kWaiting, "waiting"), {kCopying, "copying"}, {kRepaired, "repaired"}, {kLost, "lost"}})
    writer.gauge("kafka_server_replicamanager_damagedreplicas",
                 "Replicas that were damaged since the broker's start, by the state of their repair.",
                 {{"state", name}},
                 static_cast<double>(std::ranges::count(damages, state, &ReplicaDamage::state)));
}

void write_comparison_metrics(MetricsWriter& writer, const ReplicaComparisons& comparisons) {
  writer.gauge("kafka_server_replicamanager_differingreplicas",
               "Followers on this broker whose records differed from their leader's at the last comparison.",
               {}, static_cast<double>(comparisons.differences().size()));
  writer.counter("kafka_server_replicamanager_replicacomparisons_total",
                 "Finished comparisons of followers on this broker with their leaders.", {},
                 static_cast<double>(comparisons.count()));
}

}  // namespace barnabas::broker
