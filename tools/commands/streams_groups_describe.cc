// kafka-streams-groups --describe

#include "tools/admin/offsets.h"
#include "tools/admin/streams_groups.h"
#include "tools/commands/group_tools.h"
#include "tools/commands/streams_groups.h"
#include "tools/framework/print.h"

namespace barnabas::tools {
namespace {

using Tasks = std::vector<protocol::StreamsGroupDescribeResponse::TaskIds>;

void report_streams_state(const StreamsGroup& group) {
  if (group.group_state == "Dead")
    print_group_error(concat("Streams group '", group.group_id, "' does not exist."));
  if (group.group_state == "Empty")
    print_group_error(concat("Streams group '", group.group_id, "' has no active members."));
}

// Unlike print_table(), without an empty line before the header. Pads the last column if it has a width.
void print_streams_table(const std::vector<Row>& rows, std::vector<std::size_t> least) {
  const std::size_t last = least.back();
  std::vector<std::size_t> widths = column_widths(rows, std::move(least));
  widths.back() = last;
  for (const Row& row : rows) print_line(aligned(row, widths));
}

// The partitions that active tasks of the members read.
Partitions active_partitions(const StreamsGroup& group) {
  std::map<std::string, std::set<std::string>> topics;
  for (const Subtopology& subtopology : *group.topology->subtopologies)
    topics[subtopology.subtopology_id] = source_topics(subtopology, true);
  std::set<TopicPartition> partitions;
  for (const auto& member : group.members) {
    for (const auto& task : member.assignment.active_tasks) {
      const auto found = topics.find(task.subtopology_id);
      if (found == topics.end()) {
        throw illegal_argument("Subtopology ", task.subtopology_id, " not found in group description!");
      }
      for (const std::string& topic : found->second)
        for (const std::int32_t partition : task.partitions) partitions.insert({topic, partition});
    }
  }
  return {partitions.begin(), partitions.end()};
}

void print_streams_offsets(AdminClient& admin, const StreamsGroup& group, bool verbose) {
  const Partitions partitions = active_partitions(group);
  const auto starts = require_offsets(admin, partitions, kEarliest);
  const auto ends = require_offsets(admin, partitions, kLatest);
  const auto committed = wrapping_errors([&] { return source_offsets(admin, group, true); });
  if (group.group_state == "Dead" || group.members.empty()) return;
  report_streams_state(group);
  std::vector<Row> rows{
      {"GROUP", "TOPIC", "PARTITION", "CURRENT-OFFSET", "LEADER-EPOCH", "LOG-END-OFFSET", "OFFSET-LAG"}};
  for (const TopicPartition& partition : partitions) {
    std::optional<std::int64_t> offset;
    std::optional<std::int32_t> epoch;
    if (const auto found = committed.find(partition); found != committed.end()) {
      offset = found->second.offset;
      if (found->second.leader_epoch >= 0) epoch = found->second.leader_epoch;
    }
    const std::int64_t end = ends.at(partition);
    rows.push_back({group.group_id, partition.topic, concat(partition.partition), text_or_missing(offset),
                    text_or_missing(epoch), concat(end),
                    concat(end - offset.value_or(starts.at(partition)))});
  }
  std::vector<std::size_t> widths{15, 15, 10, 15, 15, 15, 15};
  if (!verbose) {
    for (Row& row : rows) row.erase(row.begin() + 3, row.begin() + 6);
    widths = {15, 15, 10, 0};
  }
  print_streams_table(rows, std::move(widths));
}

// "ACTIVE: 0:[0,1]; 1:[0]; ", or nothing without tasks.
std::string tasks_text(const Tasks& tasks, std::string_view kind) {
  std::string out;
  for (const auto& task : tasks)
    out += concat(out.empty() ? concat(kind, ": ") : "", task.subtopology_id, ":[", joined(task.partitions),
                  "]; ");
  return out;
}

void print_streams_members(const StreamsGroup& group, bool verbose) {
  if (group.group_state == "Dead" || group.members.empty()) return;
  report_streams_state(group);
  // Kafka's tool has no space between the epoch of the topology and the member.
  constexpr std::size_t kEpochWidth = 15;
  const auto epoch_and_member = [](std::string_view epoch, std::string_view member) {
    return concat(padded(epoch, kEpochWidth), member);
  };
  std::vector<Row> rows;
  if (verbose) {
    rows = {{"GROUP", "TARGET-ASSIGNMENT-EPOCH", epoch_and_member("TOPOLOGY-EPOCH", "MEMBER"),
             "MEMBER-PROTOCOL", "MEMBER-EPOCH", "PROCESS", "CLIENT-ID", "ASSIGNMENTS"}};
  } else {
    rows = {{"GROUP", "MEMBER", "PROCESS", "CLIENT-ID", "ASSIGNMENTS"}};
  }
  for (const auto& member : group.members) {
    const auto& now = member.assignment;
    const auto& target = member.target_assignment;
    std::string tasks =
        concat(tasks_text(now.active_tasks, "ACTIVE"), tasks_text(now.standby_tasks, "STANDBY"),
               tasks_text(now.warmup_tasks, "WARMUP"));
    if (!verbose) {
      rows.push_back(
          {group.group_id, member.member_id, member.process_id, member.client_id, std::move(tasks)});
      continue;
    }
    tasks += concat(tasks_text(target.active_tasks, "TARGET-ACTIVE"),
                    tasks_text(target.standby_tasks, "TARGET-STANDBY"),
                    tasks_text(target.warmup_tasks, "TARGET-WARMUP"));
    rows.push_back({group.group_id, concat(group.assignment_epoch),
                    epoch_and_member(concat(group.topology->epoch), member.member_id),
                    member.is_classic ? "classic" : "streams", concat(member.member_epoch), member.process_id,
                    member.client_id, std::move(tasks)});
  }
  if (verbose)
    print_streams_table(rows, {15, 25, kEpochWidth + 15, 15, 15, 15, 15, 0});
  else
    print_streams_table(rows, {15, 15, 15, 15, 0});
}

void print_streams_state(AdminClient& admin, const StreamsGroup& group, bool verbose) {
  report_streams_state(group);
  const client::Node node = admin.call(client::find_coordinator({group.group_id}));
  const std::string coordinator = concat(node.address.host, ":", node.address.port, " (", node.id, ")");
  std::vector<Row> rows{
      {"GROUP", "COORDINATOR (ID)", "ASSIGNOR", "STATE", "GROUP-EPOCH", "TARGET-ASSIGNMENT-EPOCH",
       "#MEMBERS"},
      {group.group_id, coordinator, group.assignor_name.value_or(""), group.group_state,
       concat(group.group_epoch), concat(group.assignment_epoch), concat(group.members.size())}};
  std::vector<std::size_t> widths{15, 25, 15, 25, 15, 25, 0};
  if (!verbose) {
    for (Row& row : rows) row.erase(row.begin() + 4, row.begin() + 6);
    widths = {15, 25, 15, 25, 0};
  }
  print_streams_table(rows, std::move(widths));
}

using TopologyNode = protocol::StreamsGroupDescribeResponse::TopologyDescriptionNode;

std::string sorted_names(const std::vector<std::string>& names, std::string_view if_empty) {
  const std::set<std::string> ordered(names.begin(), names.end());
  return names.empty() ? std::string(if_empty) : joined(ordered, ", ");
}

// In the format of Topology.describe() of Kafka Streams.
void print_topology_nodes(const std::vector<TopologyNode>& nodes) {
  constexpr std::int8_t kSource = 1, kSink = 3;
  std::map<std::string, std::vector<std::string>> predecessors;
  for (const TopologyNode& node : nodes)
    for (const std::string& successor : node.successors) predecessors[successor].push_back(node.name);
  for (const TopologyNode& node : nodes) {
    if (node.node_type == kSource)
      print_line("    Source: ", node.name, " (topics: [", sorted_names(node.source_topics, ""), "])");
    else if (node.node_type == kSink)
      print_line("    Sink: ", node.name, " (topic: ", node.sink_topic.value_or("null"), ")");
    else
      print_line("    Processor: ", node.name, " (stores: [", sorted_names(node.stores, ""), "])");
    if (node.node_type != kSink) print_line("      --> ", sorted_names(node.successors, "none"));
    if (node.node_type != kSource) print_line("      <-- ", sorted_names(predecessors[node.name], "none"));
  }
  print_line("");
}

// False if the group has no description.
bool print_streams_topology(const StreamsGroup& group) {
  constexpr std::int8_t kFailed = 2;
  if (!group.topology_description) {
    print_group_error(
        group.topology_description_status == kFailed
            ? concat("The broker failed to fetch the topology description for streams group '",
                     group.group_id, "'. See the broker logs for details.")
            : concat("No topology description is stored for streams group '", group.group_id, "'."));
    return false;
  }
  print_line("Topologies:");
  for (const auto& subtopology : group.topology_description->subtopologies) {
    print_line("   Sub-topology: ", subtopology.subtopology_id);
    print_topology_nodes(subtopology.nodes);
  }
  std::size_t id = group.topology_description->subtopologies.size();
  for (const auto& store : group.topology_description->global_stores) {
    print_line("   Sub-topology: ", id++, " for global store (will not generate tasks)");
    print_topology_nodes({store.source, store.processor});
  }
  print_line("");
  return true;
}

}  // namespace

bool describe_streams_groups(AdminClient& admin, const Options& options) {
  const bool verbose = options.has("verbose");
  bool has_all = true;
  for (const std::string& id : chosen_streams_groups(admin, options)) {
    const StreamsGroup group = describe_streams_group(admin, id, options.has("topology"));
    if (options.has("topology"))
      has_all &= print_streams_topology(group);
    else if (options.has("members"))
      print_streams_members(group, verbose);
    else if (options.has("state"))
      print_streams_state(admin, group, verbose);
    else
      print_streams_offsets(admin, group, verbose);
  }
  return has_all;
}

}  // namespace barnabas::tools
