// kafka-reassign-partitions: the limits for copying replicas
#include "tools/commands/reassign_throttles.h"

#include "tools/framework/print.h"

namespace barnabas::tools {
namespace {

constexpr std::string_view kLeaderRate = "leader.replication.throttled.rate";
constexpr std::string_view kFollowerRate = "follower.replication.throttled.rate";
constexpr std::string_view kLogDirRate = "replica.alter.log.dirs.io.max.bytes.per.second";
constexpr std::string_view kLeaderReplicas = "leader.replication.throttled.replicas";
constexpr std::string_view kFollowerReplicas = "follower.replication.throttled.replicas";

}  // namespace

void clear_throttles(AdminClient& admin, const Assignment& assignment) {
  std::set<std::int32_t> brokers;
  std::set<std::string> topics;
  for (const client::Node& broker : admin.nodes().nodes) brokers.insert(broker.id);
  for (const auto& [partition, replicas] : assignment) {
    brokers.insert(replicas.begin(), replicas.end());
    topics.insert(partition.topic);
  }
  print_line("Clearing broker-level throttles on broker", brokers.size() == 1 ? " " : "s ", joined(brokers));
  const ConfigChanges rates{
      .set = {}, .removed = {std::string(kLeaderRate), std::string(kFollowerRate), std::string(kLogDirRate)}};
  for (const std::int32_t broker : brokers)
    alter_configs(admin, ConfigType::kBroker, std::to_string(broker), rates);
  print_line("Clearing topic-level throttles on topic", topics.size() == 1 ? " " : "s ", joined(topics));
  const ConfigChanges replicas{.set = {},
                               .removed = {std::string(kLeaderReplicas), std::string(kFollowerReplicas)}};
  for (const std::string& topic : topics) alter_configs(admin, ConfigType::kTopic, topic, replicas);
}

void set_throttles(AdminClient& admin, const PartitionMoves& moves, std::int64_t rate) {
  for (const auto& [topic, replicas] : throttled_replicas(moves)) {
    alter_configs(admin, ConfigType::kTopic, topic,
                  {.set = {{std::string(kLeaderReplicas), replicas.leaders},
                           {std::string(kFollowerReplicas), replicas.followers}},
                   .removed = {}});
  }
  std::set<std::int32_t> brokers;
  for (const auto& [partition, move] : moves) {
    brokers.insert(move.sources.begin(), move.sources.end());
    brokers.insert(move.destinations.begin(), move.destinations.end());
  }
  const std::string text = std::to_string(rate);
  for (const std::int32_t broker : brokers) {
    alter_configs(
        admin, ConfigType::kBroker, std::to_string(broker),
        {.set = {{std::string(kLeaderRate), text}, {std::string(kFollowerRate), text}}, .removed = {}});
  }
  print_line("The inter-broker throttle limit was set to ", rate, " B/s");
}

void set_log_dir_throttle(AdminClient& admin, const std::set<Replica>& replicas, std::int64_t rate) {
  std::set<std::int32_t> brokers;
  for (const Replica& replica : replicas) brokers.insert(replica.broker);
  for (const std::int32_t broker : brokers) {
    alter_configs(admin, ConfigType::kBroker, std::to_string(broker),
                  {.set = {{std::string(kLogDirRate), std::to_string(rate)}}, .removed = {}});
  }
  print_line("The replica-alter-dir throttle limit was set to ", rate, " B/s");
}

}  // namespace barnabas::tools
