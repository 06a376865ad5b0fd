// The part of Proxy that holds writes and switches a cluster.
#include <algorithm>
#include <thread>
#include <utility>

#include "common/logging.h"
#include "common/strings/text.h"
#include "proxy/proxy.h"
#include "proxy/switch/comparison.h"

namespace barnabas::proxy {
namespace {

const Logger switching_logger("proxy.Switch");

}  // namespace

// The settings with which the cluster runs, after its switches.
Result<ClusterSettings, std::string> Proxy::with_switch_state(const ClusterSettings& settings) {
  SwitchState switch_state;
  {
    const MutexLock lock(mutex_);
    SwitchState& known = switch_states_[settings.name];
    if (!known.gate) known.gate = std::make_shared<WriteGate>();
    switch_state = known;
  }
  if (settings.targets.empty() && !switch_state.is_lasting()) return settings;
  if (state_file_.empty()) return unexpected(std::string("targets needs state_file"));
  if (!settings.compare_with.empty() || settings.newer_requests == NewerRequests::kTransparent)
    return unexpected(
        std::string("a cluster that is switched, held or has targets can have neither compare_with nor "
                    "newer_requests: transparent"));
  for (const SwitchTarget& one : settings.targets) {
    if (const auto security = read_upstream_security(leading_to(settings, one)); !security)
      return unexpected(concat("targets: ", one.name, ": ", security.error()));
  }
  const auto target =
      target_at(settings, switch_state.translation ? switch_state.servers : settings.bootstrap_servers);
  if (!target)
    return unexpected(concat(settings.name, " was switched to ", switch_state.servers.front(),
                             ", which must stay in targets or bootstrap_servers; see ", state_file_));
  ClusterSettings running = leading_to(settings, *target);
  running.targets = all_targets(settings);
  running.switch_state = std::move(switch_state);
  running.switch_state.servers = target->servers;
  return running;
}

// Takes effect only if the state file has it. Returns an error or an empty string.
std::string Proxy::record_switch_state(const std::string& cluster, const SwitchState& switch_state,
                                       bool is_held) {
  const MutexLock saving(saving_);
  ProxyState state = current_state();
  SwitchState& written = state.switch_states[cluster] = switch_state;
  written.gate = std::make_shared<WriteGate>();
  written.gate->set_closed(is_held);
  if (std::string error = write_state(state_file_, state); !error.empty()) return error;
  switch_state.gate->set_closed(is_held);
  const MutexLock lock(mutex_);
  switch_states_[cluster] = switch_state;
  return {};
}

Result<std::size_t, std::string> Proxy::index_of(const ClusterPtr& cluster) const {
  const std::vector<ClusterPtr> all = clusters();
  const auto found = std::ranges::find(all, cluster);
  if (found == all.end()) return unexpected(std::string("The cluster was reloaded meanwhile; try again."));
  return static_cast<std::size_t>(found - all.begin());
}

Result<void, std::string> Proxy::hold_writes(const ClusterPtr& cluster, bool on) {
  const ClusterSettings& running = cluster->settings();
  {
    const MutexLock changing(changing_);
    if (const auto index = index_of(cluster); !index) return unexpected(index.error());
    if (std::string error = record_switch_state(running.name, running.switch_state, on); !error.empty())
      return unexpected(std::move(error));
  }
  switching_logger.info(on ? "Holding" : "Releasing", " the writes to ", running.name);
  for (int turn = 0; on && turn < 200 && !running.switch_state.gate->is_held(); ++turn)
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  return {};
}

CutoverCheck Proxy::cutover_check(const VirtualCluster& cluster, const SwitchTarget& target,
                                  CommitCopy copy) {
  ClusterSettings running = cluster.settings();
  running.filters = cluster.filters()->settings();
  // The threads of the relay must not wait for it, and may stop before it ends.
  network::IoThreads threads({.threads = 1, .name = "proxy-switch"});
  std::shared_ptr<Comparison> comparison;
  {
    const MutexLock lock(mutex_);
    comparison = comparisons_.try_emplace(running.name, std::make_shared<Comparison>()).first->second;
  }
  return check_cutover(threads, running, target, *comparison, copy);
}

Result<CutoverCheck, std::string> Proxy::switch_cluster(const ClusterPtr& cluster, const SwitchTarget& target,
                                                        bool is_forced) {
  const ClusterSettings& running = cluster->settings();
  if (running.switch_state.generation() == Translation::kMaxGenerations)
    return unexpected(concat("A cluster can be switched ", Translation::kMaxGenerations, " times."));
  const bool was_held = running.switch_state.gate->is_closed();
  if (!was_held && !is_forced) return unexpected(std::string("Writes are not held."));
  if (const auto held = hold_writes(cluster, true); !held) return unexpected(held.error());
  CutoverCheck found =
      cutover_check(*cluster, target, is_forced ? CommitCopy::kAlways : CommitCopy::kWithoutObstacles);
  if (found.obstacle_count > 0 && !is_forced)
    return unexpected(concat(found.obstacles.front(),
                             found.obstacle_count == 1
                                 ? ""
                                 : concat(" This is the first of ", found.obstacle_count, " obstacles.")));

  const MutexLock changing(changing_);
  const auto index = index_of(cluster);
  if (!index) return unexpected(index.error());
  const ClusterSettings declared = settings_.clusters[*index];
  if (const auto usable = read_security(leading_to(declared, target), clock_, threads_); !usable)
    return unexpected(usable.error());
  if (std::string error = try_open(declared); !error.empty()) return unexpected(std::move(error));
  const SwitchState switch_state{std::make_shared<WriteGate>(),
                                 std::make_shared<Translation>(found.translation), target.servers};
  if (std::string error = record_switch_state(running.name, switch_state, was_held); !error.empty())
    return unexpected(std::move(error));
  cluster->stop(std::chrono::milliseconds(0));
  if (const std::string error = replace(*index, declared); !error.empty())
    return unexpected(concat("The switch is recorded, but needs a restart of the proxy: ", error));
  switching_logger.info("Switched ", running.name, " to ", target.name);
  for (const std::string& obstacle : found.obstacles)
    switching_logger.warn("The switch was forced: ", obstacle);
  for (const std::string& warning : found.warnings) switching_logger.warn(warning);
  const MutexLock lock(mutex_);
  comparisons_.erase(running.name);
  return found;
}

}  // namespace barnabas::proxy
