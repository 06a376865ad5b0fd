#include "controller/managers/brokers.h"

#include <algorithm>
#include <map>

#include "common/contains.h"
#include "common/strings/text.h"
#include "controller/features.h"
#include "controller/image/image_records.h"
#include "controller/managers/cluster_view.h"
#include "controller/managers/partition_change.h"
#include "controller/managers/restore_marks.h"

namespace barnabas::controller {

using protocol::ErrorCode;

namespace {

constexpr std::int32_t kProducerIdBlockSize = 1000;

protocol::BrokerRegistrationChangeRecord change_record(std::int32_t broker, std::int64_t epoch) {
  protocol::BrokerRegistrationChangeRecord record;
  record.broker_id = broker;
  record.broker_epoch = epoch;
  return record;
}

// Whether the broker has a new directory in place of the one with its replica. A directory that is only
// missing may be repaired.
bool is_emptied(const PartitionImage& partition, const BrokerRegistration& before,
                const BrokerRegistration& now) {
  const Uuid directory = partition.directory_of(now.id);
  const auto is_new = [&before](const Uuid& one) { return std::ranges::count(before.directories, one) == 0; };
  return names_directory(directory) && std::ranges::count(now.directories, directory) == 0 &&
         std::ranges::any_of(now.directories, is_new);
}

// Takes the broker out of the in-sync replicas, and elects another leader if necessary.
PartitionChange change_without(const ClusterView& view, const TopicImage& topic, std::int32_t number,
                               std::int32_t broker) {
  PartitionChange change = change_of(view, topic, number);
  std::erase(change.target_isr, broker);
  change.is_acceptable_leader = [&view, partition = change.partition, broker](std::int32_t candidate) {
    return candidate != broker && view.may_lead(candidate, *partition);
  };
  return change;
}

}  // namespace

ApiError BrokerManager::check_epoch(const MetadataImage& image, std::int32_t broker,
                                    std::int64_t epoch) const {
  const BrokerRegistration* registration = image.broker(broker);
  if (!registration) {
    return {ErrorCode::kStaleBrokerEpoch, concat("The cluster has no registered broker ", broker)};
  }
  if (registration->epoch == epoch) return {};
  return {ErrorCode::kStaleBrokerEpoch,
          concat("Expected broker epoch ", registration->epoch, "; the request has ", epoch)};
}

void BrokerManager::remove_from_isrs(const MetadataImage& image, std::int32_t broker, bool unclean,
                                     MetadataRecords& records, const BrokerRegistration* next) const {
  const ClusterView view(image, settings_);
  image.for_each_topic([&](const std::shared_ptr<const TopicImage>& topic) {
    for (std::int32_t i = 0; i < topic->partition_count(); ++i) {
      const PartitionImage* partition = topic->partition(i);
      if (!partition) continue;
      const bool emptied = next != nullptr && is_emptied(*partition, *image.broker(broker), *next);
      if (!contains(partition->isr, broker) && !((unclean || emptied) && contains(partition->elr, broker)) &&
          !(emptied && contains(partition->last_known_elr, broker)))
        continue;
      PartitionChange change = change_without(view, *topic, i, broker);
      if (unclean || emptied) change.unclean_shutdown_replicas = {broker};
      if (emptied) change.emptied_replica = broker;
      // Where the logs can be compared, LogElections holds the unclean election.
      if (view.unclean_election(topic->name) && !view.all_report(partition->replicas))
        change.election = Election::kUnclean;
      if (next != nullptr && next->features.contains(kMinIsrOfBroker)) {
        change.are_comparable = [&view, broker](std::vector<std::int32_t> brokers) {
          std::erase(brokers, broker);
          return view.all_report(brokers);
        };
      }
      if (auto record = change.build()) records.emplace_back(std::move(*record));
    }
  });
}

// Eligible leader replicas are right only if the controller knows the min.insync.replicas of every broker.
void BrokerManager::prepare_elr(const MetadataImage& image, const BrokerRegistration& next,
                                MetadataRecords& records) const {
  if (!next.features.contains(kMinIsrOfBroker)) {
    if (image.elr_enabled() && settings_.default_min_isr > 1 &&
        !image.config({ConfigResourceType::kBroker, ""}, kMinIsr))
      records.emplace_back(cluster_min_isr_record(settings_.default_min_isr));
    return;
  }
  // A cluster that an earlier version has formatted gets the feature when its last broker is upgraded.
  if (image.elr_enabled() || image.metadata_version() != kFormatMetadataVersion) return;
  std::vector<std::int32_t> earlier;
  for (const auto& [id, broker] : image.brokers())
    if (!broker->features.contains(kMinIsrOfBroker)) earlier.push_back(id);
  if (image.brokers().size() == 1 || earlier != std::vector{next.id}) return;
  auto& feature = records.emplace_back().emplace<protocol::FeatureLevelRecord>();
  feature.name = kElrFeature;
  feature.feature_level = 1;
}

Decision<ApiResult<std::int64_t>> BrokerManager::register_broker(const MetadataImage& image,
                                                                 const BrokerDescription& broker,
                                                                 std::int64_t next_offset) const {
  Decision<ApiResult<std::int64_t>> decision;
  if (image.metadata_version() >= kLevelDirectoryAssignment && broker.directories.empty()) {
    decision.reply = refuse(ErrorCode::kInvalidRegistration, "The broker names no log directory");
    return decision;
  }
  BrokerRegistration registration;
  registration.id = broker.id;
  registration.incarnation_id =
      broker.incarnation_id.is_zero() ? Uuid::random(random_) : broker.incarnation_id;
  registration.endpoints = broker.endpoints;
  registration.features = broker.features.empty() ? supported_features() : broker.features;
  if (broker.min_isr > 0) registration.features[std::string(kMinIsrOfBroker)] = {0, broker.min_isr};
  registration.rack = broker.rack;
  registration.fenced = true;
  if (image.metadata_version() >= kLevelDirectoryAssignment) registration.directories = broker.directories;
  std::sort(registration.directories.begin(), registration.directories.end());
  const BrokerRegistration* old = image.broker(broker.id);
  if (old != nullptr && !broker.incarnation_id.is_zero() && old->incarnation_id == broker.incarnation_id) {
    registration.epoch = old->epoch;
    registration.fenced = old->fenced;
    registration.in_controlled_shutdown = old->in_controlled_shutdown;
    decision.records.emplace_back(to_record(registration));
    decision.reply = registration.epoch;
    return decision;
  }
  if (old != nullptr) {
    // Partitions that the broker's previous process led have no leader until this process is unfenced, unless
    // another replica can lead.
    const bool unclean = old->epoch != broker.previous_broker_epoch;
    remove_from_isrs(image, broker.id, unclean, decision.records, &registration);
  }
  prepare_elr(image, registration, decision.records);
  registration.epoch = next_offset + static_cast<std::int64_t>(decision.records.size());
  decision.records.emplace_back(to_record(registration));
  decision.reply = registration.epoch;
  return decision;
}

Decision<ApiError> BrokerManager::fence(const MetadataImage& image, std::int32_t broker,
                                        std::int64_t epoch) const {
  Decision<ApiError> decision;
  decision.reply = check_epoch(image, broker, epoch);
  if (!decision.reply.ok() || image.broker(broker)->fenced) return decision;
  remove_from_isrs(image, broker, false, decision.records);
  auto fenced = change_record(broker, epoch);
  fenced.fenced = 1;
  decision.records.emplace_back(fenced);
  return decision;
}

Decision<ApiError> BrokerManager::unfence(const MetadataImage& image, std::int32_t broker,
                                          std::int64_t epoch) const {
  Decision<ApiError> decision;
  decision.reply = check_epoch(image, broker, epoch);
  if (!decision.reply.ok() || image.broker_active(broker)) return decision;
  auto unfenced = change_record(broker, epoch);
  unfenced.fenced = -1;
  decision.records.emplace_back(unfenced);

  const ClusterView view(image, settings_);
  image.for_each_topic([&](const std::shared_ptr<const TopicImage>& topic) {
    for (std::int32_t i = 0; i < topic->partition_count(); ++i) {
      const PartitionImage* partition = topic->partition(i);
      if (!partition || partition->has_leader() || !partition->has_replica(broker)) continue;
      PartitionChange change = change_of(view, *topic, i);
      if (view.unclean_election(topic->name) && !awaits_first_leader(*partition))
        change.election = Election::kUnclean;
      change.is_acceptable_leader = [&view, partition, broker](std::int32_t candidate) {
        return candidate == broker ? view.has_directory(broker, *partition)
                                   : view.may_lead(candidate, *partition);
      };
      if (auto record = change.build()) decision.records.emplace_back(std::move(*record));
    }
  });
  return decision;
}

Decision<ApiError> BrokerManager::begin_shutdown(const MetadataImage& image, std::int32_t broker,
                                                 std::int64_t epoch) const {
  Decision<ApiError> decision;
  decision.reply = check_epoch(image, broker, epoch);
  if (!decision.reply.ok() || image.broker(broker)->in_controlled_shutdown) return decision;
  auto stopping = change_record(broker, epoch);
  stopping.in_controlled_shutdown = 1;
  decision.records.emplace_back(stopping);
  remove_from_isrs(image, broker, false, decision.records);
  return decision;
}

Decision<ApiError> BrokerManager::unregister(const MetadataImage& image, std::int32_t broker) const {
  Decision<ApiError> decision;
  const BrokerRegistration* registration = image.broker(broker);
  if (!registration) {
    decision.reply = {ErrorCode::kBrokerIdNotRegistered,
                      concat("Broker ID ", broker, " is not currently registered")};
    return decision;
  }
  remove_from_isrs(image, broker, true, decision.records);
  protocol::UnregisterBrokerRecord record;
  record.broker_id = broker;
  record.broker_epoch = registration->epoch;
  decision.records.emplace_back(record);
  return decision;
}

Decision<ApiError> BrokerManager::change_directories(const MetadataImage& image, std::int32_t broker,
                                                     std::int64_t epoch,
                                                     const std::vector<Uuid>& online) const {
  Decision<ApiError> decision;
  decision.reply = check_epoch(image, broker, epoch);
  auto changed = change_record(broker, epoch);
  changed.log_dirs = online;
  std::sort(changed.log_dirs.begin(), changed.log_dirs.end());
  if (!decision.reply.ok() || online.empty() || changed.log_dirs == image.broker(broker)->directories)
    return decision;
  decision.records.emplace_back(changed);
  // Replicas in a failed directory can neither lead nor be in sync.
  const ClusterView view(image, settings_);
  const auto is_offline = [&](const Uuid& directory) {
    return names_directory(directory) && std::find(online.begin(), online.end(), directory) == online.end();
  };
  image.for_each_topic([&](const std::shared_ptr<const TopicImage>& topic) {
    for (std::int32_t i = 0; i < topic->partition_count(); ++i) {
      const PartitionImage* partition = topic->partition(i);
      if (!partition || !contains(partition->isr, broker) || !is_offline(partition->directory_of(broker)))
        continue;
      PartitionChange change = change_without(view, *topic, i, broker);
      if (auto record = change.build()) decision.records.emplace_back(std::move(*record));
    }
  });
  return decision;
}

MetadataRecords BrokerManager::relieve(const MetadataImage& image, std::int32_t broker,
                                       const std::vector<Uuid>& full) const {
  MetadataRecords records;
  if (full.empty()) return records;
  const ClusterView view(image, settings_);
  image.for_each_topic([&](const std::shared_ptr<const TopicImage>& topic) {
    for (std::int32_t i = 0; i < topic->partition_count(); ++i) {
      const PartitionImage* partition = topic->partition(i);
      if (!partition || partition->isr.size() < 2 || !contains(partition->isr, broker)) continue;
      // Below the minimum, a new leader could not raise its high watermark to the acknowledged records.
      if (partition->leader == broker &&
          std::cmp_less_equal(partition->isr.size(), view.min_isr(topic->name, *partition)))
        continue;
      const Uuid directory = partition->directory_of(broker);
      if (names_directory(directory) && std::ranges::count(full, directory) == 0) continue;
      if (auto record = change_without(view, *topic, i, broker).build())
        records.emplace_back(std::move(*record));
    }
  });
  return records;
}

MetadataRecords BrokerManager::set_aside(const MetadataImage& image, std::int32_t broker) const {
  MetadataRecords records;
  const ClusterView view(image, settings_);
  image.for_each_topic([&](const std::shared_ptr<const TopicImage>& topic) {
    for (std::int32_t i = 0; i < topic->partition_count(); ++i) {
      const PartitionImage* partition = topic->partition(i);
      if (!partition || !contains(partition->isr, broker)) continue;
      const auto may_lead = [&](std::int32_t one) { return one != broker && view.may_lead(one, *partition); };
      // It has dropped its followers, but has committed nothing without the eligible ones.
      const bool has_heir =
          partition->isr.size() == 1 && image.elr_enabled() &&
          std::ranges::any_of(partition->elr, may_lead) &&
          std::ranges::count_if(partition->replicas, may_lead) >= view.min_isr(topic->name, *partition);
      if (!has_heir && !view.can_spare(broker, topic->name, *partition)) continue;
      if (auto record = change_without(view, *topic, i, broker).build())
        records.emplace_back(std::move(*record));
    }
  });
  return records;
}

Decision<ApiError> BrokerManager::assign_directories(const MetadataImage& image, std::int32_t broker,
                                                     std::int64_t epoch,
                                                     const std::vector<ReplicaDirectory>& replicas) const {
  Decision<ApiError> decision;
  decision.reply = check_epoch(image, broker, epoch);
  if (!decision.reply.ok()) return decision;
  const ClusterView view(image, settings_);
  for (const ReplicaDirectory& replica : replicas) {
    const auto topic = image.topic(replica.topic_id);
    const PartitionImage* partition = topic ? topic->partition(replica.partition) : nullptr;
    // Skips replicas that were deleted meanwhile and those already recorded in this directory.
    if (!partition || !partition->has_replica(broker)) continue;
    const bool is_recorded = partition->directory_of(broker) == replica.directory;
    if (is_recorded && replica.directory != kDirectoryLost) continue;
    protocol::PartitionChangeRecord record;
    record.topic_id = replica.topic_id;
    record.partition_id = replica.partition;
    record.directories = partition->directories;
    for (std::size_t i = 0; i < partition->replicas.size(); ++i) {
      if (partition->replicas[i] == broker) (*record.directories)[i] = replica.directory;
    }
    PartitionImage moved = *partition;
    moved.directories = *record.directories;
    if (!is_recorded) decision.records.emplace_back(std::move(record));
    if (replica.directory == kDirectoryLost) {
      // The replica is damaged, and may cut its log.
      PartitionChange change = change_without(view, *topic, replica.partition, broker);
      change.unclean_shutdown_replicas = {broker};
      const auto is_other = [broker](std::int32_t one) { return one != broker; };
      if (std::ranges::any_of(partition->isr, is_other) || std::ranges::any_of(partition->elr, is_other))
        change.emptied_replica = broker;
      if (auto changed = change.build()) decision.records.emplace_back(std::move(*changed));
      continue;
    }
    if (partition->has_leader() && partition->removing_replicas.empty()) continue;
    // The old directory may have kept the replica from leading, or a reassignment from ending.
    PartitionChange change = change_of(view, *topic, replica.partition);
    change.partition = &moved;
    change.is_acceptable_leader = [&](std::int32_t candidate) { return view.may_lead(candidate, moved); };
    if (auto elected = change.build()) decision.records.emplace_back(std::move(*elected));
  }
  return decision;
}

ApiError BrokerManager::elect_one(const MetadataImage& image, ElectionType type, const TopicImage& topic,
                                  std::int32_t number, MetadataRecords& records) const {
  const PartitionImage* partition = topic.partition(number);
  if (!partition) {
    return {ErrorCode::kUnknownTopicOrPartition, concat("No such partition as ", topic.name, '-', number)};
  }
  const bool preferred = type == ElectionType::kPreferred;
  const bool needed = preferred ? partition->leader != partition->replicas.front() : !partition->has_leader();
  if (!needed) return ApiError(ErrorCode::kElectionNotNeeded);
  PartitionChange change = change_of(ClusterView(image, settings_), topic, number);
  change.election = preferred ? Election::kPreferred : Election::kUnclean;
  if (!preferred && logs_ != nullptr && change.are_comparable(partition->replicas))
    change.most_recent = logs_->most_recent(image, topic, number);
  auto record = change.build();
  const bool elected =
      record && record->leader >= 0 && (!preferred || record->leader == partition->replicas.front());
  if (elected) {
    records.emplace_back(std::move(*record));
    return {};
  }
  return preferred ? ApiError(ErrorCode::kPreferredLeaderNotAvailable)
                   : ApiError(ErrorCode::kEligibleLeadersNotAvailable);
}

Decision<std::vector<ElectedPartition>> BrokerManager::elect(const MetadataImage& image,
                                                             const ElectLeadersCommand& command) const {
  Decision<std::vector<ElectedPartition>> decision;
  const auto add = [&](const std::string& topic, std::int32_t number, ApiError error) {
    ElectedPartition& elected = decision.reply.emplace_back();
    elected.topic = topic;
    elected.partition = number;
    elected.error = std::move(error);
  };
  if (!command.topics) {
    image.for_each_topic([&](const std::shared_ptr<const TopicImage>& topic) {
      for (std::int32_t i = 0; i < topic->partition_count(); ++i) {
        ApiError error = elect_one(image, command.type, *topic, i, decision.records);
        if (error.code != ErrorCode::kElectionNotNeeded) add(topic->name, i, std::move(error));
      }
    });
    return decision;
  }
  for (const auto& [name, numbers] : *command.topics) {
    const auto topic = image.topic(name);
    for (const std::int32_t number : numbers) {
      add(name, number,
          topic ? elect_one(image, command.type, *topic, number, decision.records)
                : ApiError(ErrorCode::kUnknownTopicOrPartition, concat("No such topic as ", name)));
    }
  }
  return decision;
}

MetadataRecords BrokerManager::elect_where_unclean(const MetadataImage& image) const {
  MetadataRecords records;
  const ClusterView view(image, settings_);
  image.for_each_topic([&](const std::shared_ptr<const TopicImage>& topic) {
    if (!view.unclean_election(topic->name)) return;
    for (std::int32_t i = 0; i < topic->partition_count(); ++i)
      if (const PartitionImage* partition = topic->partition(i);
          partition && !awaits_first_leader(*partition))
        elect_one(image, ElectionType::kUnclean, *topic, i, records);
  });
  return records;
}

Decision<ApiResult<ProducerIdBlock>> BrokerManager::allocate_producer_ids(const MetadataImage& image,
                                                                          std::int32_t broker,
                                                                          std::int64_t epoch) const {
  Decision<ApiResult<ProducerIdBlock>> decision;
  if (ApiError error = check_epoch(image, broker, epoch); !error.ok()) {
    decision.reply = unexpected(std::move(error));
    return decision;
  }
  std::int64_t first = image.next_producer_id();
  // A restore may bring the records of another cluster, whose producers must not have the same ids.
  if (first == 0 && image.broker(broker)->features.contains(kHasObjectStore)) {
    const Uuid chance = Uuid::random(random_);
    first = (std::int64_t{1} << 40) + (std::int64_t{load_be<std::uint32_t>(&chance.bytes[12])} << 15);
  }
  if (first > INT64_MAX - kProducerIdBlockSize) {
    decision.reply = refuse(ErrorCode::kUnknownServerError, "Exhausted all producerIds");
    return decision;
  }
  protocol::ProducerIdsRecord record;
  record.broker_id = broker;
  record.broker_epoch = epoch;
  record.next_producer_id = first + kProducerIdBlockSize;
  decision.records.emplace_back(record);
  ProducerIdBlock block;
  block.first = first;
  block.count = kProducerIdBlockSize;
  decision.reply = block;
  return decision;
}

Decision<ApiError> controller_removal(const MetadataImage& image, std::int32_t id, std::int32_t active) {
  Decision<ApiError> decision;
  if (id == active) {
    decision.reply = {ErrorCode::kInvalidRequest, "Controller cannot unregister itself while it is active."};
  } else if (image.metadata_version() < kLevelControllerRemoval) {
    decision.reply = {ErrorCode::kUnsupportedVersion,
                      "Unregistering a controller needs a newer metadata.version."};
  } else if (!image.controllers().contains(id)) {
    decision.reply = {ErrorCode::kControllerIdNotRegistered,
                      concat("Controller ID ", id, " is not currently registered.")};
  } else {
    protocol::UnregisterControllerRecord record;
    record.controller_id = id;
    decision.records.emplace_back(record);
  }
  return decision;
}

}  // namespace barnabas::controller
