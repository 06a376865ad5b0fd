#include "broker/metrics/writers.h"

#include "common/strings/text.h"

namespace barnabas::broker {
namespace {

TEST(DamageMetrics, CountsReplicasInEveryState) {
  using enum ReplicaDamage::State;
  const std::vector<ReplicaDamage> damages{
      {{"a", 0}, {}, kLost}, {{"a", 1}, {}, kCopying}, {{"b", 0}, {}, kLost}};
  MetricsWriter writer;
  write_damage_metrics(writer, damages);
  const std::string text = writer.text();
  for (const std::string_view line : {"waiting\"} 0", "copying\"} 1", "repaired\"} 0", "lost\"} 2"})
    EXPECT_THAT(text, ::testing::HasSubstr(
                          concat("\nkafka_server_replicamanager_damagedreplicas{state=\"", line, "\n")));
}

}  // namespace
}  // namespace barnabas::broker
