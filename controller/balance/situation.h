// What the balancer knows about the cluster at one moment.
#pragma once

#include <map>
#include <memory>

#include "common/function_ref.h"
#include "controller/balance/intents.h"
#include "controller/balance/survey.h"

namespace barnabas::controller::balance {

// A broker that is down for a shorter time is expected back.
inline constexpr std::int64_t kRestartMs = 30'000;

struct FullDirectories {
  std::vector<Uuid> ids;
  std::int64_t since_ms = 0;  // monotonic; since then, the broker has always had one
};

// Lives within one call of the balancer. Records that are appended meanwhile do not change it.
struct Situation {
  std::shared_ptr<const MetadataImage> image;
  const ControllerSettings& settings;
  const Survey& survey;
  std::int32_t controller = -1;  // this node
  Intents intents = {};
  NodeIds usable = {};                                // brokers that can take replicas now
  std::map<std::int32_t, std::int64_t> down_ms = {};  // how long each broker has been down, if it is
  std::map<std::int32_t, std::string> set_aside = {};
  NodeIds voters = {};
  NodeIds caught_up = {};  // voters and observers that run and have the metadata
  NodeIds silent = {};     // unfenced brokers that have neither answered nor copied the last survey
  std::map<std::int32_t, FullDirectories> full = {};

  ClusterView view() const { return {*image, settings}; }
  bool intends(Change change, std::int32_t node = -1) const;
  bool is_restarting(std::int32_t broker) const;
  // Whether the broker runs, and has its replica in a directory that has failed.
  bool has_failed(std::int32_t broker, const PartitionImage& partition) const;
  bool is_full(std::int32_t broker, const Uuid& directory) const;
  // The registered brokers that are not being removed.
  std::size_t staying_brokers() const;
  // The dynamic value of a setting for this node, if it has one.
  std::optional<std::string> dynamic(std::string_view key) const;
  std::int64_t dynamic_or(std::string_view key, std::int64_t fixed) const;
  // Null if its topic was deleted.
  const PartitionImage* partition_of(const Move& move) const;
  void for_each_partition(
      FunctionRef<void(const TopicImage&, std::int32_t, const PartitionImage&)> see) const;
};

NodeIds all_but(NodeIds all, const NodeIds& others);
bool is_moving(const PartitionImage& partition);
// The directory in which the broker's replica will be after the move.
Uuid final_directory(const Move& move, const PartitionImage& partition, std::int32_t broker);
// The brokers that still copy for the move.
NodeIds receivers_of(const Move& move, const PartitionImage& partition);
// The replicas after the running reassignment, if there is one.
NodeIds final_replicas(const PartitionImage& partition);
// "1 partition", "2 partitions"
std::string counted(std::size_t count, std::string_view noun);

}  // namespace barnabas::controller::balance
