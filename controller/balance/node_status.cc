#include "controller/balance/node_status.h"

#include <algorithm>
#include <set>

#include "common/contains.h"
#include "common/strings/joined.h"

namespace barnabas::controller::balance {

namespace {

// Counts the partitions that a stop would harm.
struct StopHarm {
  std::size_t offline = 0;
  std::size_t below_minimum = 0;
};

struct NodeTally {
  NodeStatus status;
  StopHarm passing;  // ends when the brokers of `awaited` are in sync
  StopHarm lasting;
  std::set<std::int32_t> awaited;
};

void tally_partition(const Situation& now, const TopicImage& topic, const PartitionImage& partition,
                     std::map<std::int32_t, NodeTally>& nodes) {
  for (const std::int32_t id : partition.replicas) ++nodes[id].status.replicas;
  if (!partition.has_leader()) return;
  ++nodes[partition.leader].status.leaders;
  // A broker that has just failed stays in sync until it is fenced.
  const NodeIds heard = all_but(partition.isr, now.silent);
  const std::int64_t minimum = now.view().min_isr(topic.name, partition);
  for (const std::int32_t id : partition.isr) {
    NodeTally& node = nodes[id];
    ++node.status.in_sync_replicas;
    const std::int64_t others = std::ssize(heard) - std::ranges::count(heard, id);
    const bool is_last = others == 0;
    const std::int64_t needed = is_last ? 1 : minimum;
    if (others >= needed) continue;
    const NodeIds target = final_replicas(partition);
    const bool passes = !contains(target, id) || std::ssize(target) > needed;
    StopHarm& harm = passes ? node.passing : node.lasting;
    ++(is_last ? harm.offline : harm.below_minimum);
    if (passes)
      for (const std::int32_t behind : all_but(target, heard)) node.awaited.insert(behind);
  }
}

void describe_harm(const StopHarm& harm, const std::string& advice, std::vector<std::string>& texts) {
  if (harm.offline > 0)
    texts.push_back(concat(counted(harm.offline, "partition"), " would be offline. ", advice));
  if (harm.below_minimum > 0)
    texts.push_back(
        concat(counted(harm.below_minimum, "partition"), " would fall below min.insync.replicas. ", advice));
}

void describe_vote(const Situation& now, NodeStatus& node) {
  const NodeIds behind = all_but(all_but(now.voters, {node.id}), now.caught_up);
  if (2 * (behind.size() + 1) < now.voters.size()) return;
  const std::string text = "The controllers would have no majority. ";
  if (now.voters.size() < 3)
    node.stop_notes.push_back(text + "Only three or more voters prevent that.");
  else
    node.stop_risks.push_back(
        concat(text, "Wait until these voters have caught up: ", joined(behind, ", "), "."));
}

void describe_node(const Situation& now, NodeStatus& node) {
  const BrokerRegistration* broker = now.image->broker(node.id);
  if (broker != nullptr) node.rack = broker->rack.value_or("");
  node.is_broker = broker != nullptr || node.replicas > 0;
  node.is_voter = contains(now.voters, node.id);
  node.is_active_controller = node.id == now.controller;
  node.is_alive = broker != nullptr ? !broker->fenced : contains(now.caught_up, node.id);
  node.is_leaving = now.intends(Change::kRemove, node.id);
  if (now.set_aside.contains(node.id)) node.set_aside_for = now.set_aside.at(node.id);
  if (const DiskUsage* usage = now.survey.usage_of(node.id)) {
    node.free_bytes = usage->free_bytes;
    node.bytes = 0;
    for (const auto& [name, bytes] : usage->logs) node.bytes += bytes;
  }
  if (node.is_voter) describe_vote(now, node);
}

}  // namespace

std::vector<NodeStatus> describe_nodes(const Situation& now) {
  std::map<std::int32_t, NodeTally> nodes;
  for (const auto& [id, broker] : now.image->brokers()) nodes.try_emplace(id);
  for (const std::int32_t id : now.voters) nodes.try_emplace(id);
  for (const auto& [id, registration] : now.image->controllers())
    if (contains(now.caught_up, id) && !was_removed(*now.image, id, registration->incarnation_id))
      nodes.try_emplace(id);
  now.for_each_partition([&](const TopicImage& topic, std::int32_t, const PartitionImage& partition) {
    tally_partition(now, topic, partition, nodes);
  });
  std::vector<NodeStatus> all;
  for (auto& [id, node] : nodes) {
    node.status.id = id;
    describe_harm(node.passing,
                  concat("Wait until these brokers are in sync: ", joined(node.awaited, ", "), "."),
                  node.status.stop_risks);
    describe_harm(node.lasting, "Only a higher replication factor prevents that.", node.status.stop_notes);
    describe_node(now, node.status);
    all.push_back(std::move(node.status));
  }
  return all;
}

}  // namespace barnabas::controller::balance
