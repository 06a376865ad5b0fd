#include "broker/metrics/damage_metrics.h"

#include <algorithm>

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

}  // namespace barnabas::broker
