#include "broker/metrics/running_moves.h"

#include "broker/metrics/writers.h"
#include "common/strings/text.h"

namespace barnabas::broker {
namespace {

// `side` is "leader" or "follower".
std::set<std::string> topics_throttled_as(std::string_view side, const controller::MetadataImage& image) {
  const std::string rate = concat(side, ".replication.throttled.rate");
  const std::string replicas = concat(side, ".replication.throttled.replicas");
  std::set<std::string> topics;
  bool has_rate = false;
  image.for_each_config(
      [&](const controller::ConfigResource& resource, const controller::ConfigMap& configs) {
        has_rate = has_rate || configs.contains(rate);
        const auto listed = configs.find(replicas);
        if (resource.type == controller::ConfigResourceType::kTopic && listed != configs.end() &&
            !listed->second.empty())
          topics.insert(resource.name);
      });
  if (!has_rate) topics.clear();
  return topics;
}

}  // namespace

RunningMoves running_moves_in(const controller::MetadataImage& image) {
  RunningMoves moves;
  image.for_each_topic([&](const auto& topic) {
    for (std::int32_t number = 0; number < topic->partition_count(); ++number) {
      const controller::PartitionImage* partition = topic->partition(number);
      if (partition != nullptr &&
          (!partition->adding_replicas.empty() || !partition->removing_replicas.empty()))
        moves.partitions[{topic->name, number}] = partition->adding_replicas;
    }
  });
  if (moves.partitions.empty())
    for (const char* side : {"leader", "follower"})
      moves.needlessly_throttled.merge(topics_throttled_as(side, image));
  return moves;
}

void write_move_metrics(MetricsWriter& writer, const controller::MetadataImage& image) {
  const RunningMoves moves = running_moves_in(image);
  writer.gauge("barnabas_cluster_moving_partitions", "Partitions that are being reassigned.", {},
               static_cast<double>(moves.partitions.size()));
  writer.gauge("barnabas_cluster_leftover_throttles",
               "Topics whose replication is throttled while no partition moves.", {},
               static_cast<double>(moves.needlessly_throttled.size()));
}

}  // namespace barnabas::broker
