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

// Only the broker itself accepts its rates. A rate between brokers that stays behind limits nothing, once no
// topic lists throttled replicas.
void change_broker_rates(AdminClient& admin, const std::set<std::int32_t>& brokers,
                         const std::vector<client::ConfigChange>& rates) {
  const auto to = admin.uses_controllers() ? std::optional(kController) : std::nullopt;
  for (const std::int32_t broker : brokers) {
    const auto outcome = admin.attempt_if_live(
        broker, client::alter_configs({ConfigType::kBroker, std::to_string(broker)}, rates, false, to));
    if (outcome)
      value_of(*outcome);
    else
      print_error_line("Warning: Broker ", broker, " is down, so its throttles stay unchanged.");
  }
}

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
  change_broker_rates(admin, brokers,
                      {{std::string(kLeaderRate)}, {std::string(kFollowerRate)}, {std::string(kLogDirRate)}});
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
  change_broker_rates(admin, brokers, {{std::string(kLeaderRate), text}, {std::string(kFollowerRate), text}});
  print_line("The inter-broker throttle limit was set to ", rate, " B/s");
}

void set_log_dir_throttle(AdminClient& admin, const std::set<Replica>& replicas, std::int64_t rate) {
  std::set<std::int32_t> brokers;
  for (const Replica& replica : replicas) brokers.insert(replica.broker);
  change_broker_rates(admin, brokers, {{std::string(kLogDirRate), std::to_string(rate)}});
  print_line("The replica-alter-dir throttle limit was set to ", rate, " B/s");
}

}  // namespace barnabas::tools
