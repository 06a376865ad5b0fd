// kafka-metadata-quorum
#include <algorithm>
#include <chrono>

#include "client/admin/cluster.h"
#include "tools/admin/client.h"
#include "tools/commands/commands.h"
#include "tools/commands/quorum_voters.h"
#include "tools/framework/print.h"
#include "tools/framework/subcommands.h"

namespace barnabas::tools {
namespace {

using protocol::DescribeQuorumResponse;
using QuorumReplica = DescribeQuorumResponse::ReplicaState;

CommandSyntax quorum_syntax() {
  return {"kafka-metadata-quorum",
          "Describes and changes the controllers of a cluster.",
          {{"--bootstrap-server", 0, "BOOTSTRAP_SERVER", "The brokers to connect to.", false, 1},
           {"--bootstrap-controller", 0, "BOOTSTRAP_CONTROLLER", "The controllers to connect to.", false, 1},
           {"--command-config", 0, "COMMAND_CONFIG", "A properties file with settings of the connection."}},
          {{"describe",
            "Print the state of the metadata log.",
            {{"--status", 0, {}, "A summary."},
             {"--replication", 0, {}, "The progress of each replica."},
             {"--human-readable", 0, {}, "With --replication: times as distances from now."}}},
           {"add-controller",
            "Add the controller that --command-config describes to the voters.",
            {{"--dry-run", 0, {}, "Only print what would be done."}}},
           {"remove-controller",
            "Remove a controller from the voters.",
            {{"--controller-id", 'i', "CONTROLLER_ID", "The node id.", true},
             {"--controller-directory-id", 'd', "CONTROLLER_DIRECTORY_ID",
              "The id of its metadata directory, as describe --replication shows it.", true},
             {"--dry-run", 0, {}, "Only print what would be done."},
             {"--unregister", 0, {}, "Then remove its registration, too."}}}},
          0};
}

const QuorumReplica& leader_of(const DescribeQuorumResponse::PartitionData& partition) {
  const auto found =
      std::ranges::find(partition.current_voters, partition.leader_id, &QuorumReplica::replica_id);
  if (found != partition.current_voters.end()) return *found;
  throw Failure("java.util.NoSuchElementException", "No value present");
}

std::string text_of(std::int64_t timestamp_ms, bool as_distance) {
  if (timestamp_ms < 0) return "-1";
  if (!as_distance) return concat(timestamp_ms);
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return concat(std::chrono::duration_cast<std::chrono::milliseconds>(now).count() - timestamp_ms, " ms ago");
}

void print_replication(AdminClient& admin, bool human_readable) {
  const auto response = admin.call(client::describe_quorum());
  const auto& partition = response.topics[0].partitions[0];
  const QuorumReplica& leader = leader_of(partition);
  std::vector<Row> rows{{"NodeId", "DirectoryId", "LogEndOffset", "Lag", "LastFetchTimestamp",
                         "LastCaughtUpTimestamp", "Status"}};
  const auto add = [&](const QuorumReplica& replica, std::string status) {
    rows.push_back({concat(replica.replica_id), replica.replica_directory_id.to_string(),
                    concat(replica.log_end_offset), concat(leader.log_end_offset - replica.log_end_offset),
                    text_of(replica.last_fetch_timestamp, human_readable),
                    text_of(replica.last_caught_up_timestamp, human_readable), std::move(status)});
  };
  add(leader, "Leader");
  for (const QuorumReplica& voter : partition.current_voters)
    if (&voter != &leader) add(voter, "Follower");
  for (const QuorumReplica& observer : partition.observers) add(observer, "Observer");
  print(tabbed_table(rows));
}

// {"id": 1, "directoryId": "...", "endpoints": ["CONTROLLER://127.0.0.1:9093"]}
std::string text_of(const std::vector<QuorumReplica>& replicas,
                    const std::vector<DescribeQuorumResponse::Node>& nodes) {
  std::vector<std::string> parts;
  for (const QuorumReplica& replica : replicas) {
    std::string text = concat("{\"id\": ", replica.replica_id);
    if (!replica.replica_directory_id.is_zero())
      text += concat(", \"directoryId\": \"", replica.replica_directory_id, "\"");
    const auto node = std::ranges::find(nodes, replica.replica_id, &DescribeQuorumResponse::Node::node_id);
    if (node != nodes.end() && !node->listeners.empty()) {
      std::vector<std::string> endpoints;
      for (const auto& listener : node->listeners) {
        const bool v6 = listener.host.contains(':');
        endpoints.push_back(concat("\"", listener.name, "://", v6 ? "[" : "", listener.host, v6 ? "]" : "",
                                   ":", listener.port, "\""));
      }
      text += concat(", \"endpoints\": [", joined(endpoints, ", "), "]");
    }
    parts.push_back(text + "}");
  }
  return concat("[", joined(parts, ", "), "]");
}

void print_status(AdminClient& admin) {
  const auto response = admin.call(client::describe_quorum());
  const auto& partition = response.topics[0].partitions[0];
  const QuorumReplica& leader = leader_of(partition);
  const QuorumReplica& last =
      *std::ranges::min_element(partition.current_voters, {}, &QuorumReplica::log_end_offset);
  std::int64_t lag_ms = 0;
  if (last.log_end_offset != leader.log_end_offset) {
    const bool known = leader.last_caught_up_timestamp >= 0 && last.last_caught_up_timestamp >= 0;
    lag_ms = known ? leader.last_caught_up_timestamp - last.last_caught_up_timestamp : -1;
  }
  print_line("ClusterId:              ", admin.nodes().cluster_id);
  print_line("LeaderId:               ", partition.leader_id);
  print_line("LeaderEpoch:            ", partition.leader_epoch);
  print_line("HighWatermark:          ", partition.high_watermark);
  print_line("MaxFollowerLag:         ", leader.log_end_offset - last.log_end_offset);
  print_line("MaxFollowerLagTimeMs:   ", lag_ms);
  print_line("CurrentVoters:          ", text_of(partition.current_voters, response.nodes));
  print_line("CurrentObservers:       ", text_of(partition.observers, response.nodes));
}

}  // namespace

int run_metadata_quorum(Arguments arguments) {
  const CommandSyntax accepted = quorum_syntax();
  const CommandLine line(accepted, arguments);
  const Properties properties = read_command_config(line.value("--command-config"));
  AdminClient admin(
      admin_settings(properties, line.value("--bootstrap-server"), line.value("--bootstrap-controller")));
  if (line.command() == "add-controller") return add_controller(admin, line, properties), 0;
  if (line.command() == "remove-controller") return remove_controller(admin, line), 0;
  const auto refuse = [](std::string message) {
    throw Failure("org.apache.kafka.tools.TerseException", std::move(message));
  };
  if (line.has("--status") && line.has("--replication"))
    refuse("Only one of --status or --replication should be specified with describe sub-command");
  if (!line.has("--status") && !line.has("--replication"))
    refuse("One of --status or --replication must be specified with describe sub-command");
  if (line.has("--status") && line.has("--human-readable"))
    refuse("The option --human-readable is only supported along with --replication");
  if (line.has("--status"))
    print_status(admin);
  else
    print_replication(admin, line.has("--human-readable"));
  return 0;
}

}  // namespace barnabas::tools
