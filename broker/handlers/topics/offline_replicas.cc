#include "broker/handlers/topics/offline_replicas.h"

#include "common/contains.h"

namespace barnabas::broker {

std::vector<std::int32_t> offline_replicas(const controller::MetadataImage& image,
                                           const controller::PartitionImage& partition) {
  const auto is_online = [&](std::int32_t replica) {
    const controller::BrokerRegistration* broker = image.broker(replica);
    if (broker == nullptr || !broker->active()) return false;
    const Uuid directory = partition.directory_of(replica);
    if (directory == controller::kDirectoryLost) return false;
    // Brokers register no directories below metadata.version 3.7-IV2.
    return !controller::names_directory(directory) || broker->directories.empty() ||
           contains(broker->directories, directory);
  };
  std::vector<std::int32_t> offline;
  for (const std::int32_t replica : partition.replicas)
    if (!is_online(replica)) offline.push_back(replica);
  return offline;
}

}  // namespace barnabas::broker
