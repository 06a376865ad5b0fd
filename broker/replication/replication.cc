#include "broker/replication/replication.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "common/contains.h"
#include "controller/managers/cluster_view.h"

namespace barnabas::broker {
namespace {

// Between two searches for silent followers and late answers.
constexpr std::chrono::milliseconds kCheckInterval(500);

}  // namespace

Replication::Replication(Environment environment, const FetcherSettings& settings, std::size_t fetchers)
    : environment_(std::move(environment)),
      settings_(settings),
      fetchers_(fetchers),
      proposals_(std::make_shared<InSyncProposals>(InSyncProposals::Environment{
          environment_.controller, environment_.threads, settings.broker_id, environment_.broker_epoch})) {}

const std::shared_ptr<ReplicaFetcher>& Replication::fetcher_for(const Partition& partition,
                                                                std::int32_t leader) {
  const std::size_t index = std::hash<TopicPartition>()(partition.name()) % fetchers_;
  Source& source = sources_[{leader, index}];
  if (source.fetcher) return source.fetcher;
  network::IoThreads& threads = environment_.threads;
  // Spreads the leaders over the threads that serve clients, too.
  const auto& loop = threads.shared_loop((static_cast<std::size_t>(leader) + index) % threads.in_use());
  source.peers = std::make_unique<Peers>(threads, loop, environment_.metadata, environment_.listener,
                                         concat("fetcher-", index), settings_.broker_id);
  source.fetch_rate = {0, environment_.clock.monotonic_ns()};
  source.fetcher = std::make_shared<ReplicaFetcher>(
      ReplicaFetcher::Environment{
          *source.peers, loop, threads, environment_.clock, environment_.broker_epoch, environment_.quota,
          is_aside_, std::bind_front(&Replication::is_spared_by, this), environment_.skip_remote_part},
      settings_, leader);
  return source.fetcher;
}

void Replication::role_changed(const std::shared_ptr<Partition>& partition) {
  // A new partition has asked before check() could find it.
  if (partition->is_leader() && partition->watermark().is_replicated()) check_soon(partition->name());
  const auto from = partition->following();
  const MutexLock lock(mutex_);
  if (stopped_) return;
  const auto known = copied_.find(partition.get());
  const bool is_copied = known != copied_.end();
  if (is_copied && from && known->second.from == *from) {
    // An idle replica would stay in the fetch session, and join the in-sync ones again and again.
    if (partition->log().is_damaged() || partition->log().lacks_space())
      known->second.fetcher->refresh(*partition);
    return;
  }
  if (is_copied) {
    known->second.fetcher->remove(partition);
    copied_.erase(known);
  }
  if (!from) return;
  const auto& fetcher = fetcher_for(*partition, from->leader);
  copied_[partition.get()] = {*from, fetcher, fetcher->add(partition, from->leader_epoch), partition->name()};
}

bool Replication::is_spared_by(const Partition& partition) const {
  const auto image = environment_.metadata.get();
  const auto topic = image->topic(partition.topic_id());
  const auto* state = topic ? topic->partition(partition.name().partition) : nullptr;
  const controller::ControllerSettings defaults;
  return state != nullptr && !contains(state->isr, settings_.broker_id) &&
         controller::ClusterView(*image, defaults).can_spare(settings_.broker_id, topic->name, *state);
}

std::vector<std::int32_t> Replication::check_leaders() {
  const auto image = environment_.metadata.get();
  std::set<std::int32_t> silent;
  const MutexLock lock(mutex_);
  for (const auto& [key, source] : sources_)
    if (source.fetcher->check_silence(image->broker_active(key.first))) silent.insert(key.first);
  return {silent.begin(), silent.end()};
}

Replication::Progress Replication::progress() {
  Progress progress;
  std::set<const ReplicaFetcher*> in_use;
  const MutexLock lock(mutex_);
  for (const auto& [partition, copying] : copied_) {
    in_use.insert(copying.fetcher.get());
    if (const std::int64_t lag = *copying.lag; lag >= 0) progress.lags.emplace(copying.name, lag);
  }
  std::vector<double> rates;
  for (auto& [key, source] : sources_) {
    progress.copied_bytes += source.fetcher->copied_bytes();
    const double rate = source.fetch_rate.update(static_cast<double>(source.fetcher->responses()),
                                                 environment_.clock.monotonic_ns());
    if (in_use.contains(source.fetcher.get())) rates.push_back(rate);
  }
  if (!rates.empty()) progress.least_fetch_rate = std::ranges::min(rates);
  return progress;
}

void Replication::log_changed(const std::shared_ptr<Partition>& partition) {
  const MutexLock lock(mutex_);
  if (const auto known = copied_.find(partition.get()); known != copied_.end())
    known->second.fetcher->refresh(*partition);
}

void Replication::check_soon(const TopicPartition& partition) {
  const MutexLock lock(checks_mutex_);
  if (to_check_.empty()) environment_.threads.after(kCheckInterval, [this] { check(); });
  to_check_.insert(partition);
}

void Replication::check() {
  {
    const MutexLock lock(mutex_);
    if (stopped_) return;
  }
  std::unordered_set<TopicPartition> names;
  {
    const MutexLock lock(checks_mutex_);
    names.swap(to_check_);
  }
  for (const TopicPartition& name : names) {
    const auto found = environment_.partitions.find(name.topic, name.partition);
    if (!found) continue;
    if (auto proposal = (*found)->watermark().check()) propose(*found, std::move(*proposal));
  }
}

void Replication::stop() {
  std::map<std::pair<std::int32_t, std::size_t>, Source> sources;
  {
    const MutexLock lock(mutex_);
    if (std::exchange(stopped_, true)) return;
    copied_.clear();
    for (auto& [key, source] : sources_) source.fetcher->stop();
    sources.swap(sources_);
  }
  proposals_->stop();
  for (auto& [key, source] : sources) source.peers->stop();
  // The sources stay alive, because callbacks refer to them until the threads have ended.
  const MutexLock lock(mutex_);
  sources_.swap(sources);
}

}  // namespace barnabas::broker
