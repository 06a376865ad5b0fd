// What a seed draws before the round begins: the nodes, their settings and their machines.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/simulation/system/dice.h"

namespace barnabas::node::simulation {

using Ids = std::vector<std::int32_t>;
using Settings = std::map<std::string, std::string>;

inline constexpr int kBrokerPort = 9092, kControllerPort = 9093;
inline constexpr const char* kClusterId = "c2ltdWxhdGVkLW5vZGVzIQ";

std::string address_of(int node);
bool has(const Ids& ids, int id);
std::string text_of(const Ids& ids);

struct Plan {
  explicit Plan(std::uint64_t own_seed);
  bool is_synced() const { return choices.at("barnabas.flush") == "group"; }
  Settings settings_of(int node) const;
  Settings topic_settings(bool may_be_tiered) const;
  std::string to_string() const;

  std::uint64_t seed;
  Ids nodes, brokers, controllers;  // Only a Resizer changes them.
  Ids first_controllers;
  int last_founder = 0;
  std::size_t copies = 0;
  bool resizes = false;
  bool has_changing_voters = false;
  // Every partition keeps three replicas, and a quorum three voters. Only then may a node lose data.
  bool is_redundant = false;
  bool is_tiered = false;
  bool has_backup = false;
  static constexpr std::int64_t kWeekMs = 604'800'000;
  std::int64_t history_ms = 0;
  int disks = 1;  // of each node
  int segment_bytes = 0;
  int interruption_odds = 0;
  Time latency{}, sync_time{}, longest_rest{};
  Time tombstone_time{};              // delete.retention.ms
  std::optional<Time> producer_time;  // Producer ids and transactional ids expire after it.
  std::size_t window_bytes = 0;
  bool is_crowded = false;  // Either max.connections or open_files is low.
  int open_files = 1024;
  Settings choices;
};

}  // namespace barnabas::node::simulation
