#include "tools/admin/reassignments.h"

#include "common/logging.h"

namespace barnabas::tools {
namespace {

const Logger reassignments_logger("org.apache.kafka.tools.reassign.ReassignPartitionsCommand");

}  // namespace

using protocol::ErrorCode;

std::map<Replica, ReplicaLogDirs> find_log_dirs(AdminClient& admin, const std::set<Replica>& replicas) {
  std::map<std::int32_t, std::set<TopicPartition>> held;  // by broker
  std::map<Replica, ReplicaLogDirs> out;
  for (const Replica& replica : replicas) {
    out[replica];
    held[replica.broker].insert(replica.partition);
  }
  for (const auto& [broker, partitions] : held) {
    auto dirs = admin.attempt_if_live(broker, client::describe_log_dirs(broker, partitions));
    if (!dirs) continue;
    for (const client::LogDir& dir : value_of(std::move(*dirs))) {
      for (const auto& topic : dir.topics) {
        for (const auto& partition : topic.partitions) {
          const auto found = out.find({broker, {topic.name, partition.partition_index}});
          if (found == out.end()) continue;
          (partition.is_future_key ? found->second.future : found->second.current) = dir.log_dir;
          if (!partition.is_future_key) found->second.bytes = partition.partition_size;
        }
      }
    }
  }
  return out;
}

std::set<Replica> move_to_log_dirs(AdminClient& admin, const std::map<Replica, std::string>& log_dirs) {
  std::map<std::int32_t, std::map<TopicPartition, std::string>> moves;  // by broker
  for (const auto& [replica, path] : log_dirs) moves[replica.broker][replica.partition] = path;
  std::set<Replica> accepted;
  for (const auto& [broker, paths] : moves) {
    auto outcomes = admin.attempt_if_live(broker, client::move_to_log_dirs(broker, paths));
    if (!outcomes) continue;
    for (const auto& [partition, outcome] : value_of(std::move(*outcomes))) {
      const Replica replica{broker, partition};
      if (outcome) accepted.insert(replica);
      if (outcome || outcome.error().code == ErrorCode::kReplicaNotAvailable) continue;
      reassignments_logger.error("Broker ", broker, " refuses to move ", partition, " to ",
                                 log_dirs.at(replica), ": ", failure_of(outcome.error()).to_string());
      throw Failure("org.apache.kafka.tools.AdminCommandFailedException",
                    concat("Cannot change the log directory of ", replica));
    }
  }
  return accepted;
}

}  // namespace barnabas::tools
