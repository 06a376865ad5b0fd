#include "controller/balance/situation.h"

#include <algorithm>

#include "common/contains.h"
#include "common/strings/text.h"

namespace barnabas::controller::balance {

bool Situation::intends(Change change, std::int32_t node) const {
  return std::ranges::any_of(intents,
                             [&](const Intent& one) { return one.change == change && one.node == node; });
}

bool Situation::is_restarting(std::int32_t broker) const {
  const auto down = down_ms.find(broker);
  return down != down_ms.end() && down->second < kRestartMs && !intends(Change::kRemove, broker);
}

bool Situation::has_failed(std::int32_t broker, const PartitionImage& partition) const {
  // A damaged replica is marked as lost, and repairs itself.
  return image->broker_active(broker) && partition.directory_of(broker) != kDirectoryLost &&
         !view().has_directory(broker, partition);
}

bool Situation::is_full(std::int32_t broker, const Uuid& directory) const {
  const auto found = full.find(broker);
  return found != full.end() && (!names_directory(directory) || contains(found->second.ids, directory));
}

std::size_t Situation::staying_brokers() const {
  const auto stays = [this](const auto& broker) { return !intends(Change::kRemove, broker.first); };
  return static_cast<std::size_t>(std::ranges::count_if(image->brokers(), stays));
}

std::optional<std::string> Situation::dynamic(std::string_view key) const {
  for (const std::string& name : {concat(controller), std::string()})
    if (const auto value = image->config({ConfigResourceType::kBroker, name}, key))
      return std::string(trim(*value));
  return std::nullopt;
}

std::int64_t Situation::dynamic_or(std::string_view key, std::int64_t fixed) const {
  return parse_number<std::int64_t>(dynamic(key).value_or("")).value_or(fixed);
}

const PartitionImage* Situation::partition_of(const Move& move) const {
  const auto topic = image->topic(move.topic_id);
  return topic ? topic->partition(move.name.partition) : nullptr;
}

void Situation::for_each_partition(
    FunctionRef<void(const TopicImage&, std::int32_t, const PartitionImage&)> see) const {
  image->for_each_topic([&](const std::shared_ptr<const TopicImage>& topic) {
    for (std::int32_t number = 0; number < topic->partition_count(); ++number)
      if (const PartitionImage* partition = topic->partition(number)) see(*topic, number, *partition);
  });
}

NodeIds all_but(NodeIds all, const NodeIds& others) {
  std::erase_if(all, [&others](std::int32_t id) { return contains(others, id); });
  return all;
}

bool is_moving(const PartitionImage& partition) {
  return !partition.adding_replicas.empty() || !partition.removing_replicas.empty();
}

Uuid final_directory(const Move& move, const PartitionImage& partition, std::int32_t broker) {
  const auto found = move.directories.find(broker);
  return found != move.directories.end() ? found->second : partition.directory_of(broker);
}

NodeIds receivers_of(const Move& move, const PartitionImage& partition) {
  NodeIds receivers = move.to;
  std::erase_if(receivers, [&](std::int32_t id) {
    if (contains(move.from, id) && !move.directories.contains(id)) return true;
    return contains(partition.isr, id) && partition.directory_of(id) == final_directory(move, partition, id);
  });
  return receivers;
}

NodeIds final_replicas(const PartitionImage& partition) {
  return all_but(partition.replicas, partition.removing_replicas);
}

std::string counted(std::size_t count, std::string_view noun) {
  return concat(count, " ", noun, count == 1 ? "" : "s");
}

}  // namespace barnabas::controller::balance
