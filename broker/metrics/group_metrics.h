// Metrics of groups: number by state, committed offsets and lags.
#pragma once

#include <memory>
#include <set>

#include "broker/metadata_cache.h"
#include "broker/metrics/group_collector.h"
#include "broker/metrics/log_ends.h"
#include "broker/partition/partition_manager.h"
#include "common/monitoring/metrics.h"
#include "coordinators/groups/group_coordinator.h"
#include "coordinators/share/persister.h"

namespace barnabas::broker {

// kafka_coordinator_group_groupmetadatamanager_* and kafka-exporter's kafka_consumergroup_*. Not thread-safe.
// The referenced objects must outlive this object and late callbacks, which may run after its destruction.
class GroupMetrics {
 public:
  GroupMetrics(groups::GroupCoordinator& groups, share::Persister& share_states,
               const MetadataCache& metadata, const PartitionManager& partitions,
               std::shared_ptr<client::Sender> brokers)
      : groups_(groups),
        share_states_(share_states),
        metadata_(metadata),
        partitions_(partitions),
        log_ends_(std::make_shared<LogEnds>(std::move(brokers))) {}

  // Writes the groups that this broker coordinates. Waits up to 500 ms for the coordinators, and as long for
  // each of two questions to the leaders of other partitions. Leaves out what is unknown then, also the sums
  // that include it.
  void write(MetricsWriter& writer);

 private:
  void write_counts(MetricsWriter& writer) const;
  static void write_share_counts(MetricsWriter& writer, const groups::GroupCounts& counts);
  static void write_streams_counts(MetricsWriter& writer, const groups::GroupCounts& counts);
  LogEnds::Ends find_ends(const controller::MetadataImage& image, const std::set<TopicPartition>& names,
                          LogEnds::Side side) const;

  groups::GroupCoordinator& groups_;
  share::Persister& share_states_;
  const MetadataCache& metadata_;
  const PartitionManager& partitions_;
  const std::shared_ptr<LogEnds> log_ends_;
};

}  // namespace barnabas::broker
