#include "controller/managers/cluster_view.h"

#include <algorithm>
#include <string>

#include "common/strings/text.h"
#include "controller/features.h"

namespace barnabas::controller {

bool ClusterView::may_lead(std::int32_t broker, const PartitionImage& partition) const {
  const BrokerRegistration* registration = image_.broker(broker);
  return registration && registration->active() && has_directory(broker, partition);
}

bool ClusterView::has_directory(std::int32_t broker, const PartitionImage& partition) const {
  const BrokerRegistration* registration = image_.broker(broker);
  if (!registration) return false;
  const Uuid directory = partition.directory_of(broker);
  if (!names_directory(directory)) return true;
  if (directory == kDirectoryLost) return false;
  const auto& online = registration->directories;
  return online.empty() || std::find(online.begin(), online.end(), directory) != online.end();
}

Uuid ClusterView::default_directory(std::int32_t broker) const {
  const BrokerRegistration* registration = image_.broker(broker);
  if (!registration || registration->directories.empty()) return kDirectoryMigrating;
  return registration->directories.size() == 1 ? registration->directories.front() : kDirectoryUnassigned;
}

bool ClusterView::reports(std::int32_t broker) const {
  const BrokerRegistration* registration = image_.broker(broker);
  return registration != nullptr && registration->features.contains(kMinIsrOfBroker);
}

bool ClusterView::all_report(const std::vector<std::int32_t>& brokers) const {
  return std::ranges::all_of(brokers, [this](std::int32_t broker) { return reports(broker); });
}

std::int32_t ClusterView::min_isr_of(std::int32_t broker) const {
  auto value = image_.config({ConfigResourceType::kBroker, concat(broker)}, kMinIsr);
  if (!value) value = image_.config({ConfigResourceType::kBroker, ""}, kMinIsr);
  if (value) return parse_number<std::int32_t>(trim(*value)).value_or(1);
  return reports(broker) ? image_.broker(broker)->features.find(kMinIsrOfBroker)->second.max
                         : settings_.default_min_isr;
}

std::int32_t ClusterView::min_isr(std::string_view topic, const PartitionImage& partition) const {
  auto fewest = static_cast<std::int32_t>(partition.replicas.size());
  if (const auto value = image_.config({ConfigResourceType::kTopic, std::string(topic)}, kMinIsr))
    return std::min(fewest, parse_number<std::int32_t>(trim(*value)).value_or(1));
  for (const std::int32_t broker : partition.replicas) fewest = std::min(fewest, min_isr_of(broker));
  return fewest;
}

bool ClusterView::can_spare(std::int32_t broker, std::string_view topic,
                            const PartitionImage& partition) const {
  const auto is_successor = [&](std::int32_t one) { return one != broker && may_lead(one, partition); };
  return std::ranges::any_of(partition.isr, is_successor) &&
         std::ssize(partition.isr) - std::ranges::count(partition.isr, broker) >= min_isr(topic, partition);
}

protocol::ConfigRecord cluster_min_isr_record(std::int32_t value) {
  protocol::ConfigRecord record;
  record.resource_type = static_cast<std::int8_t>(ConfigResourceType::kBroker);
  record.resource_name = "";
  record.name = kMinIsr;
  record.value = concat(value);
  return record;
}

bool ClusterView::unclean_election(std::string_view topic) const {
  constexpr std::string_view kName = "unclean.leader.election.enable";
  auto value = image_.config({ConfigResourceType::kTopic, std::string(topic)}, kName);
  if (!value) value = image_.config({ConfigResourceType::kBroker, ""}, kName);
  return value ? trim(*value) == "true" : settings_.unclean_leader_election;
}

}  // namespace barnabas::controller
