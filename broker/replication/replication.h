// Replication between brokers: copies the partitions that others lead, and keeps the followers of its own.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <unordered_map>
#include <unordered_set>

#include "broker/cluster/peers.h"
#include "broker/partition/partition_manager.h"
#include "broker/replication/in_sync_proposals.h"
#include "broker/replication/replica_fetcher.h"
#include "common/monitoring/metric_aliases.h"
#include "common/mutex.h"
#include "network/io_threads.h"

namespace barnabas::broker {

// Thread-safe. Costs nothing while all partitions have one replica.
class Replication {
 public:
  struct Environment {
    network::IoThreads& threads;
    const Clock& clock;
    const MetadataCache& metadata;
    const PartitionManager& partitions;
    controller::MetadataWriter& controller;
    PeerListener listener;  // of the other brokers
    std::function<std::int64_t()> broker_epoch;
    ReplicationQuota& quota;  // for copying to this broker
    SkipRemotePart skip_remote_part = {};
  };
  // All references must outlive the last callback of the threads. `fetchers`: num.replica.fetchers.
  Replication(Environment environment, const FetcherSettings& settings, std::size_t fetchers);
  ~Replication() { stop(); }

  // See PartitionManager::set_on_role.
  void role_changed(const std::shared_ptr<Partition>& partition);
  // See PartitionManager::watch_logs.
  void log_changed(const std::shared_ptr<Partition>& partition);
  // See ReplicaRules::check_soon.
  void check_soon(const TopicPartition& partition);
  void propose(const std::shared_ptr<Partition>& partition, controller::AlterPartition wanted) {
    proposals_->add(partition, std::move(wanted));
  }
  // Call once a second. Returns the unfenced brokers that have stopped answering fetches.
  std::vector<std::int32_t> check_leaders();
  // A broker that is set aside copies only the partitions that need it, because a leader also waits for a
  // follower that is about to be in sync.
  void set_aside(bool is_aside) { is_aside_ = is_aside; }
  // Ends all copying before it returns. Not from an I/O thread. Idempotent.
  void stop();

  const InSyncProposals& proposals() const { return *proposals_; }
  // Of this broker as a follower.
  struct Progress {
    std::map<TopicPartition, std::int64_t> lags;  // see ReplicaFetcher::Lag; only those that are known
    double least_fetch_rate = 0;  // per second, among the fetchers that have partitions; 0 without any
    std::int64_t copied_bytes = 0;
  };
  Progress progress();

 private:
  // The connections to one leader.
  struct Source {
    std::unique_ptr<Peers> peers;
    std::shared_ptr<ReplicaFetcher> fetcher;
    MovingRate fetch_rate{0, 0};
  };
  struct Copying {
    Partition::Following from;
    std::shared_ptr<ReplicaFetcher> fetcher;
    ReplicaFetcher::Lag lag;
    TopicPartition name;
  };

  const std::shared_ptr<ReplicaFetcher>& fetcher_for(const Partition& partition, std::int32_t leader)
      REQUIRES(mutex_);
  void check();
  bool is_spared_by(const Partition& partition) const;

  const Environment environment_;
  const FetcherSettings settings_;
  const std::size_t fetchers_;
  const std::shared_ptr<InSyncProposals> proposals_;
  std::atomic<bool> is_aside_ = false;
  Mutex mutex_;
  bool stopped_ GUARDED_BY(mutex_) = false;
  std::map<std::pair<std::int32_t, std::size_t>, Source> sources_ GUARDED_BY(mutex_);  // by leader and index
  std::unordered_map<const Partition*, Copying> copied_ GUARDED_BY(mutex_);
  Mutex checks_mutex_;  // callers hold the mutex of a Watermark
  std::unordered_set<TopicPartition> to_check_ GUARDED_BY(checks_mutex_);
};

}  // namespace barnabas::broker
