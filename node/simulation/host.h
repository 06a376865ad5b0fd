// The machine of one node: its disks, and the process that runs the real server.
#pragma once

#include <deque>
#include <set>
#include <string>

#include "node/simulation/plan.h"
#include "node/simulation/system/disks.h"

namespace barnabas::node::simulation {

class Host {
 public:
  // `store` holds the objects of tiered storage, for all hosts.
  Host(const Plan& plan, int id, Disk& store);
  Host(const Host&) = delete;

  int id() const { return id_; }
  std::deque<Disk>& disks() { return disks_; }
  Process& process() { return processes_.back(); }  // the last one
  bool runs() const { return !processes_.empty() && processes_.back().state != Process::State::kEnded; }
  // Why the node is not ready; empty if it is.
  std::string trouble() const { return runs() ? trouble_ : "it does not run"; }

  void start();
  // Begins a clean stop. As the signal does, it ends a start at once.
  void stop();
  void kill();
  void lose_power(storage::CrashLoss loss);

  // The node may exit, or take a directory offline, with a message that contains `text`.
  void excuse(std::string text) { excuses_.insert(std::move(text)); }
  void forget_excuses() { excuses_.clear(); }
  // The node may report damage with this partition or cause.
  void expect_damage(std::string text) { damaged_.insert(std::move(text)); }
  const std::string& last_words() const { return last_words_; }
  bool has_offline_directory() const { return has_offline_directory_; }
  // Whether the node has reported that no replica could supply some records of this partition.
  bool has_lost(const std::string& partition) const { return lost_.contains(partition); }
  // Judges a line that the node has logged.
  void read_log(std::string_view line);

 private:
  void run_server();
  bool is_excused(std::string_view message) const;
  void exit_with_error();

  const int id_;
  const Settings settings_;
  Disk& store_;
  std::deque<Disk> disks_;
  std::deque<Process> processes_;
  enum class Phase : std::uint8_t { kStarting, kServing, kStopping } phase_ = Phase::kStarting;
  std::string trouble_, last_words_;
  bool has_offline_directory_ = false;
  std::set<std::string> excuses_, damaged_, lost_;
};

using Hosts = std::map<int, Host>;

}  // namespace barnabas::node::simulation
