// Queries on an image that several managers need.
#pragma once

#include <cstdint>
#include <string_view>

#include "controller/image/metadata_image.h"
#include "controller/managers/settings.h"
#include "controller/record.h"

namespace barnabas::controller {

inline constexpr std::string_view kMinIsr = "min.insync.replicas";
// Sets it for the whole cluster, which overrides the brokers' settings files.
protocol::ConfigRecord cluster_min_isr_record(std::int32_t value);

// Holds references to the image and the settings, which must outlive it. Cheap to copy.
class ClusterView {
 public:
  ClusterView(const MetadataImage& image, const ControllerSettings& settings)
      : image_(image), settings_(settings) {}

  const MetadataImage& image() const { return image_; }
  const ControllerSettings& settings() const { return settings_; }
  // False if the replica's log directory is known to be offline or the broker is not registered.
  bool has_directory(std::int32_t broker, const PartitionImage& partition) const;
  // Whether the broker is unfenced, not shutting down, and has_directory().
  bool may_lead(std::int32_t broker, const PartitionImage& partition) const;
  // The log directory of a new replica: the broker's only one, or kDirectoryUnassigned if it has several.
  Uuid default_directory(std::int32_t broker) const;
  // Whether the broker sends a ReplicaReport.
  bool reports(std::int32_t broker) const;
  bool all_report(const std::vector<std::int32_t>& brokers) const;
  // The fewest in-sync replicas with which any leader of the partition commits records.
  std::int32_t min_isr(std::string_view topic, const PartitionImage& partition) const;
  // Whether the partition has min_isr() in-sync replicas without this broker, and one of them may lead.
  bool can_spare(std::int32_t broker, std::string_view topic, const PartitionImage& partition) const;
  bool unclean_election(std::string_view topic) const;

 private:
  std::int32_t min_isr_of(std::int32_t broker) const;

  const MetadataImage& image_;
  const ControllerSettings& settings_;
};

}  // namespace barnabas::controller
