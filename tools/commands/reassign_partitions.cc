// kafka-reassign-partitions
#include <algorithm>
#include <thread>

#include "common/random.h"
#include "tools/admin/reassignments.h"
#include "tools/commands/commands.h"
#include "tools/commands/reassign_plan.h"
#include "tools/commands/reassign_throttles.h"
#include "tools/framework/print.h"

namespace barnabas::tools {
namespace {

using std::chrono::steady_clock;

constexpr std::string_view kTerseException = "org.apache.kafka.tools.TerseException";
constexpr std::chrono::milliseconds kMoveRetry{100};

Syntax reassign_syntax() {
  return {
      "Moves the replicas of partitions to other brokers and log directories.",
      {{"bootstrap-server", "host:port,...", "The brokers to connect to."},
       {"command-config", "file", "A properties file with settings of the connection."},
       {"bootstrap-controller", "host:port,...", "With --list or --cancel: the controllers to connect to."},
       {"zookeeper", "host:port", {}},
       {"generate", {}, "Print a proposal that spreads topics over brokers."},
       {"execute", {}, "Start the reassignment in the file."},
       {"verify", {}, "Print whether the reassignment in the file is complete; then remove throttles."},
       {"cancel", {}, "Cancel the reassignment in the file."},
       {"list", {}, "Print all reassignments that are not complete."},
       {"reassignment-json-file", "file",
        "The partitions: {\"version\": 1, \"partitions\": [{\"topic\": \"orders\", \"partition\": 0, "
        "\"replicas\": [1, 2], \"log_dirs\": [\"any\", \"/data/2\"]}]}. log_dirs is optional."},
       {"topics-to-move-json-file", "file",
        "With --generate, the topics: {\"version\": 1, \"topics\": [{\"topic\": \"orders\"}]}."},
       {"broker-list", "id,...", "With --generate, the brokers that get the partitions."},
       {"disable-rack-aware", {}, "With --generate: ignore the racks of the brokers."},
       {"additional", {}, "With --execute: also while other reassignments are not complete."},
       {"disallow-replication-factor-change", {}, "With --execute: refuse other numbers of replicas."},
       {"throttle", "bytes/second", "With --execute: the limit for copying between brokers."},
       {"replica-alter-log-dirs-throttle", "bytes/second",
        "With --execute: the limit for copying between the log directories of a broker."},
       {"timeout", "ms", "How long to wait until moves between log directories begin. Default: 10000."},
       {"preserve-throttles", {}, "With --verify and --cancel: do not remove throttles."}}};
}

struct ReassignAction {
  std::string_view name;
  std::vector<std::string_view> required;
  std::vector<std::string_view> permitted;
};

const std::vector<ReassignAction>& reassign_actions() {
  static const std::vector<ReassignAction> kActions{
      {"generate", {"topics-to-move-json-file", "broker-list"}, {"disable-rack-aware"}},
      {"execute",
       {"reassignment-json-file"},
       {"additional", "throttle", "replica-alter-log-dirs-throttle", "timeout",
        "disallow-replication-factor-change"}},
      {"verify", {"reassignment-json-file"}, {"preserve-throttles"}},
      {"cancel", {"reassignment-json-file"}, {"preserve-throttles", "timeout", "bootstrap-controller"}},
      {"list", {}, {"bootstrap-controller"}}};
  return kActions;
}

// Refuses the command line unless it has exactly one action with its options. Returns the action.
std::string_view check_reassign_options(const Options& options) {
  std::vector<std::string> names;
  const ReassignAction* action = nullptr;
  int count = 0;
  for (const ReassignAction& each : reassign_actions()) {
    names.push_back(concat("--", each.name));
    if (!options.has(each.name)) continue;
    action = &each;
    ++count;
  }
  if (count != 1) options.refuse(concat("Command must include exactly one action: ", joined(names, ", ")));
  if (options.has("bootstrap-server") && options.has("bootstrap-controller"))
    options.refuse("Please don't specify both --bootstrap-server and --bootstrap-controller");
  if (!options.has_any({"bootstrap-server", "bootstrap-controller", "zookeeper"}))
    options.refuse("Please specify either --bootstrap-server or --bootstrap-controller");
  for (const std::string_view name : action->required) options.require({name});
  for (const std::string_view name : options.order()) {
    constexpr std::string_view kCommon[] = {"bootstrap-server", "command-config", "zookeeper"};
    const auto is_in = [name](const auto& list) { return std::ranges::find(list, name) != std::end(list); };
    if (name != action->name && !is_in(action->required) && !is_in(action->permitted) && !is_in(kCommon))
      options.refuse(concat("Option \"[", name, "]\" can't be used with action \"[", action->name, "]\""));
  }
  return action->name;
}

std::string_view plural(std::size_t count) {
  return count == 1 ? "" : "s";
}

std::string read_json_file(const std::string& path) {
  try {
    return read_text_file(path);
  } catch (const Failure&) {
    throw Failure("java.io.IOException", concat("Unable to read file ", path));
  }
}

// The replicas of the partitions that exist.
Assignment current_assignment(AdminClient& admin, const std::set<TopicPartition>& partitions) {
  Assignment current;
  std::optional<Topic> topic;
  for (const TopicPartition& partition : partitions) {
    if (!topic || topic->name != partition.topic) topic = find_topic(admin, partition.topic, false);
    if (!topic) continue;
    const auto found = std::ranges::find(topic->partitions, partition.partition, &Partition::index);
    if (found != topic->partitions.end()) current[partition] = found->replicas;
  }
  return current;
}

// Prints the states and returns whether any reassignment is under way, also of other partitions.
bool verify_partitions(AdminClient& admin, const ReassignmentFile& file) {
  const auto ongoing = admin.call(client::list_reassignments());
  Assignment current = current_assignment(admin, file.names());
  print_line("Status of partition reassignment:");
  for (const auto& [partition, target] : file.assignment()) {
    if (ongoing.contains(partition)) {
      print_line("Reassignment of partition ", partition, " is still in progress.");
    } else if (current[partition] == target) {
      print_line("Reassignment of partition ", partition, " is completed.");
    } else {
      print_line("There is no active reassignment of partition ", partition, ", but replica set is ",
                 joined(current[partition]), " rather than ", joined(target), ".");
    }
  }
  return !ongoing.empty();
}

std::string move_state(const Replica& replica, const ReplicaLogDirs& dirs, const std::string& target) {
  const std::string partition = concat("Partition ", replica.partition);
  if (!dirs.current) {
    return concat(partition, " is not found in any live log dir on broker ", replica.broker,
                  ". There is likely an offline log directory on the broker.");
  }
  if (dirs.future == target) return concat("Reassignment of replica ", replica, " is still in progress.");
  if (dirs.future) {
    return concat(partition, " on broker ", replica.broker, " is being moved to log dir ", *dirs.future,
                  " instead of ", target, ".");
  }
  if (dirs.current == target) return concat("Reassignment of replica ", replica, " completed successfully.");
  return concat(partition, " on broker ", replica.broker, " is not being moved from log dir ", *dirs.current,
                " to ", target, ".");
}

std::set<Replica> replicas_of(const std::map<Replica, std::string>& log_dirs) {
  std::set<Replica> replicas;
  for (const auto& [replica, dir] : log_dirs) replicas.insert(replica);
  return replicas;
}

void verify_reassignment(AdminClient& admin, const ReassignmentFile& file, bool preserves_throttles) {
  const bool moves_partitions = verify_partitions(admin, file);
  bool moves_replicas = false;
  std::vector<std::string> states;
  for (const auto& [replica, dirs] : find_log_dirs(admin, replicas_of(file.log_dirs))) {
    states.push_back(admin.is_live(replica.broker)
                         ? move_state(replica, dirs, file.log_dirs.at(replica))
                         : concat("The log dir of replica ", replica, " is unknown: its broker is down."));
    moves_replicas |= dirs.future.has_value();
  }
  print_line(joined(states, "\n"));
  if (!moves_partitions && !moves_replicas && !preserves_throttles) clear_throttles(admin, file.assignment());
}

std::map<Replica, ReplicaLogDirs> stored_replicas(AdminClient& admin, const Assignment& assignment) {
  std::set<Replica> replicas;
  for (const auto& [partition, brokers] : assignment)
    for (const std::int32_t broker : brokers) replicas.insert({broker, partition});
  return find_log_dirs(admin, replicas);
}

// The assignment as JSON, with the log directories where the replicas are.
std::string described_json(const Assignment& assignment, const std::map<Replica, ReplicaLogDirs>& stored) {
  std::map<Replica, std::string> log_dirs;
  for (const auto& [replica, dirs] : stored)
    if (dirs.current) log_dirs[replica] = *dirs.current;
  return reassignment_json(assignment, log_dirs);
}

void generate_reassignment(AdminClient& admin, const Options& options) {
  std::vector<std::int32_t> wanted;
  for (const std::string& text : split(options.value("broker-list"), ',')) {
    const auto id = parse_number<std::int32_t>(text);
    if (!id) throw Failure("java.lang.NumberFormatException", concat("For input string: \"", text, "\""));
    if (std::ranges::find(wanted, *id) != wanted.end()) {
      throw Failure("org.apache.kafka.tools.AdminCommandFailedException",
                    concat("Broker list contains duplicate entries: [", *id, "]"));
    }
    wanted.push_back(*id);
  }
  Assignment current;
  for (const std::string& name :
       parse_topics_to_move(read_json_file(options.value("topics-to-move-json-file")))) {
    const auto topic = find_topic(admin, name, false);
    if (!topic)
      throw Failure(protocol::ErrorCode::kUnknownTopicOrPartition, concat("Topic ", name, " not found."));
    for (const Partition& partition : topic->partitions)
      current[{name, partition.index}] = partition.replicas;
  }
  const auto stored = stored_replicas(admin, current);
  std::vector<client::Node> brokers;
  std::size_t with_rack = 0;
  for (client::Node broker : admin.nodes().nodes) {
    if (std::ranges::find(wanted, broker.id) == wanted.end()) continue;
    if (options.has("disable-rack-aware")) broker.rack = std::nullopt;
    with_rack += broker.rack ? 1 : 0;
    brokers.push_back(std::move(broker));
  }
  if (with_rack != 0 && with_rack != brokers.size()) {
    throw Failure(
        "org.apache.kafka.tools.AdminOperationException",
        "Only some brokers have a rack. Set broker.rack on all, or ignore racks with --disable-rack-aware.");
  }
  const Assignment proposed = propose_assignment(current, brokers, *system_random(), stored);
  for (const std::int32_t id : wanted) {
    if (!admin.is_live(id))
      print_error_line("Warning: Broker ", id, " is down or unknown, so the proposal leaves it no replicas.");
  }
  print_line("Current partition replica assignment\n", described_json(current, stored), "\n");
  print_line("Proposed partition reassignment configuration\n", reassignment_json(proposed));
}

// Repeats requests for replicas that their brokers do not have yet.
void start_moves(AdminClient& admin, std::map<Replica, std::string> log_dirs, const Options& options) {
  const std::chrono::milliseconds timeout(options.number<std::int64_t>("timeout").value_or(10'000));
  const auto deadline = steady_clock::now() + timeout;
  for (;;) {
    for (const Replica& replica : move_to_log_dirs(admin, log_dirs)) {
      print_line("Successfully started moving log directory to ", log_dirs[replica], " for replica ",
                 replica.partition, " with broker ", replica.broker, " ");
      log_dirs.erase(replica);
    }
    if (log_dirs.empty()) return;
    if (steady_clock::now() >= deadline) {
      throw Failure(std::string(kTerseException),
                    concat("Timed out before log directory move", plural(log_dirs.size()),
                           " could be started for: ", joined(replicas_of(log_dirs))));
    }
    std::this_thread::sleep_for(kMoveRetry);
  }
}

// Throws Failure unless all brokers and partitions exist. Returns the present replicas of the partitions.
Assignment check_targets(AdminClient& admin, const Assignment& proposed,
                         const std::set<TopicPartition>& names) {
  Assignment current = current_assignment(admin, names);
  std::set<std::int32_t> known;
  for (const client::Node& broker : admin.nodes().nodes) known.insert(broker.id);
  for (const auto& [partition, brokers] : proposed) {
    for (const std::int32_t broker : brokers) {
      // A broker that is down may keep its replica.
      const bool stays =
          current.contains(partition) && std::ranges::count(current.at(partition), broker) != 0;
      if (!stays && !known.contains(broker)) {
        throw Failure("org.apache.kafka.tools.AdminCommandFailedException",
                      concat("Unknown broker id ", broker));
      }
    }
  }
  std::vector<TopicPartition> missing;
  for (const TopicPartition& name : names) {
    if (current.contains(name)) continue;
    if (!find_topic(admin, name.topic, false)) {
      throw Failure(protocol::ErrorCode::kUnknownTopicOrPartition,
                    concat("Topic ", name.topic, " not found."));
    }
    missing.push_back(name);
  }
  if (missing.empty()) return current;
  throw Failure(protocol::ErrorCode::kUnknownTopicOrPartition,
                concat("The cluster has no partition ", joined(missing, ", ")));
}

std::string error_lines(const std::map<TopicPartition, Failure>& errors) {
  std::vector<std::string> lines;
  for (const auto& [partition, failure] : errors) lines.push_back(concat(partition, ": ", failure.message()));
  return joined(lines, "\n");
}

void execute_reassignment(AdminClient& admin, const ReassignmentFile& file, const Options& options) {
  file.check();
  const auto ongoing = admin.call(client::list_reassignments());
  if (!options.has("additional") && !ongoing.empty()) {
    throw Failure(
        std::string(kTerseException),
        "Cannot execute because there is an existing partition assignment.  Use --additional to override "
        "this and create a new partition assignment in addition to the existing one. The --additional flag "
        "can also be used to change the throttle by resubmitting the current reassignment.");
  }
  const Assignment proposed = file.assignment();
  const Assignment current = check_targets(admin, proposed, file.names());
  print_line("Current partition replica assignment\n\n",
             described_json(current, stored_replicas(admin, current)),
             "\n\nSave this to use as the --reassignment-json-file option during rollback");
  const auto throttle = options.number<std::int64_t>("throttle").value_or(-1);
  const auto log_dir_throttle = options.number<std::int64_t>("replica-alter-log-dirs-throttle").value_or(-1);
  if (throttle >= 0 || log_dir_throttle >= 0) {
    print_line(
        "Warning: You must run --verify periodically, until the reassignment completes, to ensure the "
        "throttle is removed.");
  }
  if (throttle >= 0) set_throttles(admin, moves_of(ongoing, proposed, current), throttle);
  if (log_dir_throttle >= 0) set_log_dir_throttle(admin, replicas_of(file.log_dirs), log_dir_throttle);
  const auto errors = failures_in(admin.call(client::alter_reassignments(
      {proposed.begin(), proposed.end()}, !options.has("disallow-replication-factor-change"))));
  if (!errors.empty())
    throw Failure(std::string(kTerseException),
                  concat("Error reassigning partition(s):\n", error_lines(errors)));
  print_line("Successfully started partition reassignment", plural(proposed.size()), " for ",
             joined(file.names()));
  if (!file.log_dirs.empty()) start_moves(admin, file.log_dirs, options);
}

void cancel_reassignment(AdminClient& admin, const ReassignmentFile& file, const Options& options) {
  std::map<TopicPartition, std::optional<Brokers>> ongoing;
  std::set<TopicPartition> names;
  for (const auto& [partition, reassignment] : admin.call(client::list_reassignments(file.names()))) {
    ongoing[partition] = std::nullopt;
    names.insert(partition);
  }
  if (ongoing.empty()) {
    print_line("None of the specified partition reassignments are active.");
  } else {
    const auto errors = failures_in(admin.call(client::alter_reassignments(ongoing)));
    if (!errors.empty()) {
      throw Failure(std::string(kTerseException),
                    concat("Error cancelling partition reassignment", plural(errors.size()), " for:\n",
                           error_lines(errors)));
    }
    print_line("Successfully cancelled partition reassignment", plural(names.size()),
               " for: ", joined(names));
  }
  std::map<Replica, std::string> moving;  // with the directories that they were to leave
  for (const auto& [replica, dirs] : find_log_dirs(admin, replicas_of(file.log_dirs)))
    if (dirs.current && dirs.future) moving[replica] = *dirs.current;
  if (moving.empty())
    print("None of the specified partition moves are active.");
  else
    start_moves(admin, moving, options);
  if (!options.has("preserve-throttles")) clear_throttles(admin, file.assignment());
}

void print_reassignments(AdminClient& admin) {
  const auto ongoing = admin.call(client::list_reassignments());
  print_line(ongoing.empty() ? "No partition reassignments found." : "Current partition reassignments:");
  for (const auto& [partition, each] : ongoing) {
    print_line(partition, ": replicas: ", joined(each.replicas), ".",
               each.adding.empty() ? "" : concat(" adding: ", joined(each.adding), "."),
               each.removing.empty() ? "" : concat(" removing: ", joined(each.removing), "."));
  }
}

void run_reassign_action(std::string_view action, const Options& options) {
  Properties properties = read_command_config(options.optional("command-config"));
  if (find_property(properties, "client.id") == nullptr)
    properties.emplace_back("client.id", "reassign-partitions-tool");
  AdminClient admin(admin_settings(properties,
                                   options.has("bootstrap-server") ? options.optional("bootstrap-server")
                                                                   : broker_instead_of_zookeeper(options),
                                   options.optional("bootstrap-controller")));
  if (action == "generate") return generate_reassignment(admin, options);
  if (action == "list") return print_reassignments(admin);
  const ReassignmentFile file = parse_reassignment(read_json_file(options.value("reassignment-json-file")));
  if (action == "execute") return execute_reassignment(admin, file, options);
  if (action == "cancel") return cancel_reassignment(admin, file, options);
  verify_reassignment(admin, file, options.has("preserve-throttles"));
}

}  // namespace

int run_reassign_partitions(Arguments arguments) {
  std::optional<Options> options;
  std::string_view action;
  try {
    options.emplace(reassign_syntax(), arguments);
    action = check_reassign_options(*options);
  } catch (const Failure& failure) {
    return report_uncaught(failure);
  }
  try {
    run_reassign_action(action, *options);
    return 0;
  } catch (const Failure& failure) {
    print_line(failure.type() == kTerseException ? "" : "Error: ", failure.wrapped_message());
    return 1;
  }
}

}  // namespace barnabas::tools
