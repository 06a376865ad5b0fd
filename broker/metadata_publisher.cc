#include "broker/metadata_publisher.h"

#include <algorithm>

#include "broker/configs/build_topic_rules.h"
#include "broker/configs/config_validation.h"
#include "broker/configs/group_configs.h"
#include "broker/group_cluster_view.h"
#include "common/logging.h"
#include "common/strings/joined.h"
#include "coordinators/internal_topics.h"

namespace barnabas::broker {
namespace {

using controller::ConfigResource;
using controller::ConfigResourceType;
using controller::ImageChanges;
using controller::MetadataImage;

const Logger publisher_logger("broker.MetadataPublisher");
const Logger state_change_logger("state.change.logger");

void log_state_changes(const MetadataImage& image, const ImageChanges& changes) {
  for (const auto& [id, change] : changes.topics) {
    if (change.deleted) state_change_logger.debug("Topic ", change.name, " is deleted");
    const auto topic = change.deleted ? nullptr : image.topic(change.name);
    for (const std::int32_t number : change.partitions)
      if (const auto* partition = topic ? topic->partition(number) : nullptr)
        state_change_logger.debug("Partition ", change.name, "-", number, " has leader ", partition->leader,
                                  " in epoch ", partition->leader_epoch, ", replicas [",
                                  joined(partition->replicas), "] and in-sync replicas [",
                                  joined(partition->isr), "]");
  }
}

// Updates the partitions of its topic that a coordinator leads.
template <class Coordinator>
void apply_leadership(const MetadataImage& image, std::string_view name, std::int32_t broker_id,
                      Coordinator& coordinator) {
  const auto topic = image.topic(name);
  if (!topic) return;
  coordinator.set_partition_count(topic->partition_count());
  for (std::int32_t number = 0; number < topic->partition_count(); ++number) {
    const auto* partition = topic->partition(number);
    if (partition != nullptr && partition->leader == broker_id) {
      coordinator.on_leader(number, partition->leader_epoch);
    } else {
      coordinator.on_resign(number);
    }
  }
}

void explain_unused_dead_letter_topic(const ConfigLayers& layers, const MetadataImage& image,
                                      const std::string& group_id) {
  const ShareGroupConfig config = share_group_config(layers, image, group_id);
  if (config.dead_letter_topic.empty() || config.has_dead_letters) return;
  publisher_logger.warn("Share group ", group_id, " names the dead-letter topic ", config.dead_letter_topic,
                        ", which gets no records while share.version is ", image.feature("share.version"),
                        ". Raise it with: kafka-features --bootstrap-server HOST:PORT upgrade --feature "
                        "share.version=2");
}

}  // namespace

void MetadataPublisher::publish(const std::shared_ptr<const MetadataImage>& image,
                                const ImageChanges& changes) {
  const MutexLock lock(publishing_);
  {
    const MutexLock newest_lock(newest_mutex_);
    newest_ = image;
  }
  parts_.groups.set_creating_topic(image->topic(kGroupMetadataTopic) &&
                                   !parts_.metadata.get()->topic(kGroupMetadataTopic));
  if (state_change_logger.writes(LogLevel::kDebug)) log_state_changes(*image, changes);
  apply_configs(*image, changes);
  apply_features(*image);
  parts_.share_states.set_cluster(image);
  if (live_) apply_to_partitions(*image, changes);
  // Must precede on_topics_deleted, which skips group shards that are loading. Those compare their offsets
  // with this view after the load.
  show_groups(image, changes);
  if (live_) apply_to_coordinators(*image, changes);
  parts_.groups.set_creating_topic(false);
  parts_.metadata.set(image);
}

void MetadataPublisher::go_live(const controller::MetadataImage& loaded) {
  const MutexLock lock(publishing_);
  const auto image = newest();
  parts_.partitions.remove_outdated(loaded, *image);
  parts_.partitions.apply_all(*image);
  live_ = true;
}

void MetadataPublisher::enter_cluster() {
  const MutexLock lock(publishing_);
  const auto image = newest();
  entered_ = true;
  apply_group_topic(*image);
  apply_transaction_topic(*image);
  apply_share_topic(*image);
}

ImageChanges MetadataPublisher::reopen_partitions() {
  const MutexLock lock(publishing_);
  const auto image = newest();
  ImageChanges changes;
  for (const TopicPartition& name : parts_.partitions.without_space()) {
    const auto topic = image->topic(name.topic);
    if (!topic) continue;
    auto& change = changes.topics[topic->id];
    change.name = name.topic;
    change.partitions.insert(name.partition);
  }
  apply_topics(*image, changes);
  apply_to_coordinators(*image, changes);
  return changes;
}

std::shared_ptr<const MetadataImage> MetadataPublisher::newest() const {
  const MutexLock lock(newest_mutex_);
  return newest_;
}

std::shared_ptr<const TopicRules> MetadataPublisher::rules_of(const std::string& topic) const {
  const auto own = newest()->configs(ConfigResource(ConfigResourceType::kTopic, topic));
  if (!is_internal_topic(topic) && topic != kRemoteLogMetadataTopic)
    return build_topic_rules(*parts_.configs.layers(), *own);
  // As in Kafka, these topics are never tiered.
  ConfigTexts untiered = *own;
  untiered.erase("remote.storage.enable");
  return build_topic_rules(*parts_.configs.layers(), untiered);
}

void MetadataPublisher::apply_to_partitions(const MetadataImage& image, const ImageChanges& changes) {
  apply_topics(image, changes);
  for (const auto& resource : changes.configs) {
    if (resource.type == ConfigResourceType::kTopic) parts_.partitions.refresh_rules(resource.name);
    // The broker's own settings are the defaults of every topic.
    if (resource.type == ConfigResourceType::kBroker) parts_.partitions.refresh_all_rules();
  }
}

void MetadataPublisher::apply_configs(const MetadataImage& image, const ImageChanges& changes) {
  bool broker = false, clients = false;
  for (const auto& resource : changes.configs) {
    broker |= resource.type == ConfigResourceType::kBroker;
    clients |= resource.type == ConfigResourceType::kClientMetrics;
    if (resource.type == ConfigResourceType::kGroup)
      explain_unused_dead_letter_topic(*parts_.configs.layers(), image, resource.name);
  }
  if (broker) {
    parts_.configs.set_dynamic(
        image.configs(ConfigResource(ConfigResourceType::kBroker, "")),
        image.configs(ConfigResource(ConfigResourceType::kBroker, std::to_string(parts_.broker_id))));
    for (const std::string& reason : ineffective_settings(*parts_.configs.layers()))
      publisher_logger.warn("A stored dynamic setting has no effect until it is changed or deleted: ",
                            reason);
  }
  if (clients) {
    std::vector<ClientSubscription> subscriptions;
    image.for_each_config([&](const ConfigResource& resource, const controller::ConfigMap& settings) {
      if (resource.type == ConfigResourceType::kClientMetrics) subscriptions.emplace_back(settings);
    });
    parts_.client_metrics.set_subscriptions(std::move(subscriptions));
  }
}

void MetadataPublisher::apply_topics(const MetadataImage& image, const ImageChanges& changes) {
  for (const auto& [id, change] : changes.topics) {
    parts_.partitions.apply_topic(image, change.name);
    if (!change.deleted) continue;
    parts_.topic_metrics.forget(change.name);
    if (change.name == kGroupMetadataTopic) parts_.groups.on_offsets_topic_deleted();
    if (change.name == kTransactionStateTopic) parts_.transactions.on_topic_deleted();
    if (change.name == kShareGroupStateTopic) parts_.share_states.on_topic_deleted();
  }
  parts_.partitions.settle_removals();
}

void MetadataPublisher::apply_to_coordinators(const MetadataImage& image, const ImageChanges& changes) {
  std::vector<groups::DeletedTopic> deleted;
  std::vector<Uuid> deleted_ids;
  bool group_topic = false, transaction_topic = false, share_topic = false;
  for (const auto& [id, change] : changes.topics) {
    if (change.deleted) {
      deleted.push_back({change.name, id});
      deleted_ids.push_back(id);
    }
    group_topic |= change.name == kGroupMetadataTopic;
    transaction_topic |= change.name == kTransactionStateTopic;
    share_topic |= change.name == kShareGroupStateTopic;
  }
  if (entered_ && group_topic) apply_group_topic(image);
  if (entered_ && transaction_topic) apply_transaction_topic(image);
  if (entered_ && share_topic) apply_share_topic(image);
  if (!deleted.empty()) parts_.groups.on_topics_deleted(deleted);
  if (!deleted_ids.empty()) parts_.share_states.on_topics_deleted(deleted_ids);
}

// Passes the image to the group coordinator. Consumer groups resolve their regular expressions again after a
// new topic.
void MetadataPublisher::show_groups(const std::shared_ptr<const MetadataImage>& image,
                                    const ImageChanges& changes) {
  const bool is_new = std::any_of(changes.topics.begin(), changes.topics.end(),
                                  [](const auto& entry) { return entry.second.created; });
  if (is_new || newest_topic_offset_ == -1) newest_topic_offset_ = image->offset();
  parts_.groups.set_cluster(group_cluster_view(image, parts_.configs.layers(), newest_topic_offset_));
}

void MetadataPublisher::apply_features(const MetadataImage& image) {
  const auto level = image.features().find("transaction.version");
  parts_.transactions.set_transaction_version(level == image.features().end() ? std::int16_t{0}
                                                                              : level->second);
}

void MetadataPublisher::apply_group_topic(const MetadataImage& image) {
  apply_leadership(image, kGroupMetadataTopic, parts_.broker_id, parts_.groups);
}

void MetadataPublisher::apply_transaction_topic(const MetadataImage& image) {
  apply_leadership(image, kTransactionStateTopic, parts_.broker_id, parts_.transactions);
}

void MetadataPublisher::apply_share_topic(const MetadataImage& image) {
  apply_leadership(image, kShareGroupStateTopic, parts_.broker_id, parts_.share_states);
}

}  // namespace barnabas::broker
