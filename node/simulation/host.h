// The machine of one node: its disks, and the process that runs the real server.
#pragma once

#include <deque>
#include <set>
#include <string>

#include "node/simulation/plan.h"
#include "node/simulation/system/disks.h"

namespace barnabas::node {
class Server;
}

namespace barnabas::node::simulation {

class Host {
 public:
  using Observer = std::function<void(const Server&)>;

  // `store` holds the objects of tiered storage, for all hosts. A thread of the node often calls `observer`.
  Host(const Plan& plan, int id, Disk& store, Observer observer);
  Host(const Host&) = delete;

  int id() const { return id_; }
  const Observer& observer() const { return observer_; }
  std::deque<Disk>& disks() { return disks_; }
  Process& process() { return processes_.back(); }  // the last one
  bool runs() const { return !processes_.empty() && processes_.back().state != Process::State::kEnded; }
  // Why the node is not ready; empty if it is.
  std::string trouble() const { return runs() ? trouble_ : "it does not run"; }
  // Whether the last process has learned that the node is removed.
  bool is_removed() const { return is_removed_; }
  Time started_at() const { return started_at_; }

  void start();
  // Begins a clean stop. As the signal does, it ends a start at once.
  void stop();
  void kill();
  void lose_power(storage::CrashLoss loss);
  // Call this when even synced files are lost.
  void note_lost_files();
  bool has_lost_files() const { return has_lost_files_; }
  // When the node has become ready after its last loss of data. By then, the controller must know of the
  // loss.
  Time whole_since() const { return whole_since_; }

  // The node may exit, or take a directory offline, with a message that contains `text`.
  void excuse(std::string text) { excuses_.insert(std::move(text)); }
  // Call this when the cluster is whole again.
  void forget_faults();
  // The node may report damage with this partition or cause.
  void expect_damage(std::string text) { damaged_.insert(std::move(text)); }
  const std::string& last_words() const { return last_words_; }
  bool has_offline_directory() const { return has_offline_directory_; }
  // Judges a line that the node has logged. `lost` gets the partitions whose records no replica could supply.
  void read_log(std::string_view line, std::set<std::string>& lost);

 private:
  void run_server();
  bool is_excused(std::string_view message) const;
  void exit_with_error();

  const int id_;
  const Settings settings_;
  const std::size_t most_descriptors_;
  Disk& store_;
  const Observer observer_;
  std::deque<Disk> disks_;
  std::deque<Process> processes_;
  enum class Phase : std::uint8_t { kStarting, kServing, kStopping } phase_ = Phase::kStarting;
  std::string trouble_, last_words_;
  bool has_offline_directory_ = false, is_removed_ = false, has_lost_files_ = false;
  Time whole_since_{}, started_at_{};
  std::set<std::string> excuses_, damaged_;
};

using Hosts = std::map<int, Host>;

}  // namespace barnabas::node::simulation
