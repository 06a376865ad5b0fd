// Computes a change of one partition: in-sync replicas, eligible leader replicas and the leader.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "common/uuid.h"
#include "controller/image/topic_image.h"
#include "controller/managers/cluster_view.h"

namespace barnabas::controller {

enum class Election : std::uint8_t {
  kOnline,     // keep the leader if possible, else elect an in-sync or eligible replica
  kPreferred,  // elect the first replica if it may lead
  kUnclean,    // like kOnline, but elect any live replica before leaving the partition without a leader
};

// The input of a change; build() computes the record by Kafka's rules (KIP-966 for the eligible leader
// replicas, ELR). Used within one call.
struct PartitionChange {
  Uuid topic_id;
  std::int32_t number = 0;
  const PartitionImage* partition = nullptr;
  // Whether a replica may lead: see ClusterView::may_lead.
  std::function<bool(std::int32_t broker)> is_acceptable_leader;
  // The log directory of a new replica: see ClusterView::default_directory.
  std::function<Uuid(std::int32_t broker)> default_directory;
  std::vector<std::int32_t> target_isr;
  std::vector<std::int32_t> unclean_shutdown_replicas;  // may have lost the end of their logs
  std::optional<std::int32_t> emptied_replica;          // is back on a new disk, without its records
  // Whether the logs of these replicas can be compared: see ClusterView::all_report.
  std::function<bool(const std::vector<std::int32_t>&)> are_comparable = [](const auto&) { return false; };
  // Has the most recent log. Leads if no replica is known to be complete.
  std::optional<std::int32_t> most_recent;
  std::int32_t min_isr = 1;
  bool elr_enabled = false;
  Election election = Election::kOnline;
  bool recovers = false;  // the leader has completed the recovery after an unclean election

  // The replicas of a partition, and which of them a reassignment adds and removes. When those to keep are in
  // sync, build() removes the others and ends the reassignment.
  struct Assignment {
    std::vector<std::int32_t> replicas;
    std::vector<std::int32_t> removing;
    std::vector<std::int32_t> adding;
  };
  std::optional<Assignment> assignment = std::nullopt;  // nullopt: that of the partition

  // nullopt if nothing changes.
  std::optional<protocol::PartitionChangeRecord> build() const;
};

// If the partition has no leader and no replica is known to have all committed records: those that had them
// until they crashed. Otherwise nullopt.
std::optional<std::vector<std::int32_t>> crashed_keepers(const PartitionImage& partition);

// Whether the partition was imported with replicas and has had no leader since: it is marked as recovering,
// and has only crashed keepers. The order of their starts must not decide an unclean election.
bool awaits_first_leader(const PartitionImage& partition);

// A replica that lacks its oldest records has yielded (its directory counts as lost), but stays in sync. If
// all of `staying` are such replicas, this returns a member of `isr` that has the records.
std::optional<std::int32_t> last_complete_replica(const PartitionImage& partition,
                                                  const std::vector<std::int32_t>& isr,
                                                  const std::vector<std::int32_t>& staying);

// Whether `broker` is not in sync, and may be the only complete replica when the running reassignment ends.
bool is_awaited_complete(const PartitionImage& partition, std::int32_t broker);

// Whether the partition has a leader, and no election would rely on the broker's log.
bool can_do_without(const PartitionImage& partition, std::int32_t broker);

// The replicas that a reassignment adds, and that no controller takes for complete. They do not count for
// min.insync.replicas, since a partition with fewer replicas than that would refuse writes while they copy.
std::vector<std::int32_t> newcomers_of(const PartitionImage& partition);

// Returns a change that keeps everything; the caller adjusts it. `view` and the topic must outlive it.
PartitionChange change_of(const ClusterView& view, const TopicImage& topic, std::int32_t number);

}  // namespace barnabas::controller
