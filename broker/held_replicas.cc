#include "broker/held_replicas.h"

#include <algorithm>

#include "common/strings/text.h"
#include "controller/node_notes.h"
#include "storage/damage/log_repair.h"
#include "storage/log/partition_metadata.h"

namespace barnabas::broker {

bool is_of_other_history(const controller::MetadataImage& image, std::int32_t broker,
                         storage::FileSystem& files, const std::vector<std::string>& directories) {
  if (image.broker(broker) != nullptr || controller::was_ever_removed(image, broker)) return false;
  bool has_partitions = false;
  for (const std::string& directory : directories) {
    for (const auto& entry : files.list(directory).value_or(std::vector<storage::DirectoryEntry>())) {
      if (entry.name.starts_with("__cluster_metadata") || entry.name.ends_with("-delete") ||
          entry.name.ends_with("-stray"))
        continue;
      const auto text =
          storage::read_file(files, concat(directory, "/", entry.name, "/", storage::kPartitionMetadataName));
      if (!text) continue;
      const auto id = storage::parse_partition_metadata(as_text(*text));
      if (id && image.topic(*id)) return false;
      has_partitions = true;
    }
  }
  return has_partitions;
}

bool has_complete_replicas(const controller::MetadataImage& image, std::int32_t broker,
                           const storage::LogManager& logs) {
  bool has_all = true;
  image.for_each_topic([&](const std::shared_ptr<const controller::TopicImage>& topic) {
    for (std::int32_t number = 0; number < topic->partition_count(); ++number) {
      const controller::PartitionImage* partition = topic->partition(number);
      if (partition == nullptr) continue;
      if (std::ranges::count(partition->isr, broker) + std::ranges::count(partition->elr, broker) == 0)
        continue;
      const auto log = logs.find({topic->name, number});
      has_all &= log != nullptr &&
                 (!log->damage() || storage::lacks_only_oldest(*log) || partition->replicas.size() == 1);
    }
  });
  return has_all;
}

}  // namespace barnabas::broker
