// Applies each new metadata image to the parts of the broker.
#pragma once

#include <memory>

#include "broker/configs/live_configs.h"
#include "broker/metadata_cache.h"
#include "broker/metrics/topic_metrics.h"
#include "broker/partition/partition_manager.h"
#include "broker/telemetry/client_metrics.h"
#include "common/mutex.h"
#include "controller/image/image_changes.h"
#include "coordinators/groups/group_coordinator.h"
#include "coordinators/share/coordinator.h"
#include "coordinators/transactions/transaction_coordinator.h"

namespace barnabas::broker {

// Called by the controller, one image at a time. Handlers see an image only after all parts have applied it,
// so the partitions of every visible topic are ready for writes.
class MetadataPublisher {
 public:
  struct Parts {
    std::int32_t broker_id;
    MetadataCache& metadata;
    LiveConfigs& configs;
    PartitionManager& partitions;
    groups::GroupCoordinator& groups;
    transactions::TransactionCoordinator& transactions;
    share::ShareStateCoordinator& share_states;
    ClientMetrics& client_metrics;
    TopicMetrics& topic_metrics;
  };
  explicit MetadataPublisher(const Parts& parts) : parts_(parts) {}

  // Before go_live, an image does not open or close partitions, because the logs are not loaded yet.
  void publish(const std::shared_ptr<const controller::MetadataImage>& image,
               const controller::ImageChanges& changes);
  // Call when the logs are loaded by the image `loaded`. Opens the partitions that the newest image assigns
  // to this broker. Later images then open and close partitions.
  void go_live(const controller::MetadataImage& loaded);
  // Call when the broker is registered and unfenced. The coordinators load the partitions that it leads.
  // Earlier images contain the leaders from before the restart, which the registration replaces.
  void enter_cluster();
  // Retries to open the partitions that had no disk space for their logs. Returns the partitions it tried.
  controller::ImageChanges reopen_partitions();

  // The rules of a topic according to the newest image, which may still be in publication, and the current
  // configuration.
  std::shared_ptr<const TopicRules> rules_of(const std::string& topic) const;
  std::shared_ptr<const controller::MetadataImage> newest() const;

 private:
  // Applies changes of topics and of their configurations to the partitions.
  void apply_to_partitions(const controller::MetadataImage& image, const controller::ImageChanges& changes);
  void apply_configs(const controller::MetadataImage& image, const controller::ImageChanges& changes);
  // Opens and closes partitions.
  void apply_topics(const controller::MetadataImage& image, const controller::ImageChanges& changes);
  // Passes changes of leadership in the coordinators' topics, and deleted topics, to the coordinators.
  void apply_to_coordinators(const controller::MetadataImage& image, const controller::ImageChanges& changes)
      REQUIRES(publishing_);
  void show_groups(const std::shared_ptr<const controller::MetadataImage>& image,
                   const controller::ImageChanges& changes) REQUIRES(publishing_);
  void apply_features(const controller::MetadataImage& image);
  void apply_group_topic(const controller::MetadataImage& image);
  void apply_transaction_topic(const controller::MetadataImage& image);
  void apply_share_topic(const controller::MetadataImage& image);

  const Parts parts_;
  Mutex publishing_;  // publish and go_live are called on different threads
  mutable Mutex newest_mutex_;
  std::shared_ptr<const controller::MetadataImage> newest_ GUARDED_BY(newest_mutex_) =
      std::make_shared<const controller::MetadataImage>();
  bool live_ GUARDED_BY(publishing_) = false;
  bool entered_ GUARDED_BY(publishing_) = false;
  // Offset of the last image with a new topic.
  std::int64_t newest_topic_offset_ GUARDED_BY(publishing_) = -1;
};

}  // namespace barnabas::broker
