// Asks the brokers for the sizes of their logs, and keeps the answers for a few minutes.
#pragma once

#include <map>
#include <optional>

#include "controller/balance/changes.h"
#include "controller/managers/cluster_view.h"
#include "controller/node_commands.h"
#include "controller/quorum/quorum_description.h"

namespace barnabas::controller::balance {

// The question is a note, whose offset is its id. A voter that has copied it has shown that it runs. Times
// are monotonic. Used on the controller's thread.
class Survey {
 public:
  // Whether no survey is open, and the last one is older. Large clusters are asked less often.
  bool is_older_than(std::int64_t age_ms, const MetadataImage& image, std::int64_t now_ms) const;
  void open(std::int64_t id, std::int64_t now_ms);
  bool is_open() const { return opened_ms_.has_value(); }
  void take(std::int32_t broker, const DiskUsage& usage);
  // Closes it if all running brokers and voters have answered, or if its time is over.
  void try_close(const ClusterView& view, const std::vector<ReplicaProgress>& running_voters,
                 std::int64_t now_ms);
  // -1 before the first survey has closed.
  std::int64_t closed_id() const { return closed_id_; }
  // Whether the last closed survey began at this time or later.
  bool is_since(std::int64_t time_ms) const { return closed_ms_ && began_ms_ >= time_ms; }
  // Drops old answers, and returns when to call it again.
  std::optional<std::int64_t> expire(std::int64_t now_ms);

  // Null if the broker has not answered.
  const DiskUsage* usage_of(std::int32_t broker) const;
  std::int64_t bytes_on(std::int32_t broker, const TopicPartition& name) const;
  // The size of the leader's log, or else of the largest one that is known.
  std::int64_t bytes_of(const TopicPartition& name, const PartitionImage& partition) const;
  std::int64_t bytes_left_on(std::int32_t receiver, const Move& move, const PartitionImage& partition) const;
  std::int64_t bytes_left(const Move& move, const PartitionImage& partition) const;

 private:
  std::int64_t id_ = -1;
  std::int64_t closed_id_ = -1;
  std::int64_t began_ms_ = 0;  // of the last closed survey
  std::optional<std::int64_t> opened_ms_;
  std::optional<std::int64_t> closed_ms_;
  std::map<std::int32_t, DiskUsage> answers_;
};

}  // namespace barnabas::controller::balance
