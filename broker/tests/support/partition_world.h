// Test fixture: the partitions of a broker in a temporary directory, with a manual clock and scheduler.
#pragma once

#include <atomic>
#include <filesystem>
#include <set>
#include <string>

#include "broker/partition/partition_manager.h"
#include "controller/image/image_builder.h"
#include "coordinators/tests/support/virtual_scheduler.h"
#include "storage/directories/log_manager.h"
#include "storage/files/posix_file_system.h"

namespace barnabas::broker::testing {

inline constexpr std::int32_t kBrokerId = 1;

class PartitionWorld {
 public:
  PartitionWorld();
  ~PartitionWorld();

  // Creates the topic in the metadata image and opens its partitions with `topic_rules`.
  void create_topic(const std::string& name, std::int32_t partitions, TopicRules topic_rules = {});
  void delete_topic(const std::string& name);
  // Leaves the partition to broker 2.
  void move_away(const std::string& name, std::int32_t partition);
  // Restarts with a clean shutdown or, if `clean` is false, as after kill -9. Invalidates partitions that
  // were found before.
  void restart(bool clean = true);
  std::shared_ptr<const controller::MetadataImage> image() const { return image_; }
  // Only these brokers may join the in-sync replicas.
  std::set<std::int32_t> active_brokers = {1, 2, 3};
  // Calls of ReplicaRules::check_soon.
  std::atomic<int> checks_asked = 0;
  Uuid topic_id(const std::string& name) const { return image_->topic(name)->id; }

  Syncing syncing;  // takes effect with restart()
  ManualClock clock;
  VirtualScheduler scheduler{clock};
  std::unique_ptr<Random> random = seeded_random(11);

 private:
  void open();
  void apply(const std::vector<controller::MetadataRecord>& records);

  std::filesystem::path directory_;
  std::map<std::string, std::shared_ptr<const TopicRules>> rules_;
  std::shared_ptr<const controller::MetadataImage> image_ =
      std::make_shared<const controller::MetadataImage>();
  std::unique_ptr<storage::FileSystem> files_;
  const ReplicaRules replica_rules_{
      clock, 30'000, [this](std::int32_t broker, std::int64_t) { return active_brokers.contains(broker); },
      [this](const TopicPartition&) { ++checks_asked; }};

 public:
  std::unique_ptr<storage::LogManager> logs;
  std::unique_ptr<PartitionManager> partitions;
};

// Builds a producer's batch of records without keys.
Buffer batch_of(const std::vector<std::string>& values, std::int64_t timestamp_ms = 1'700'000'000'000);
// Returns the record values of consecutive batches.
std::vector<std::string> values_in(ByteView batches);

}  // namespace barnabas::broker::testing
