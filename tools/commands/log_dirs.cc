// kafka-log-dirs
#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>

#include "client/admin/replicas.h"
#include "common/encoding/json.h"
#include "tools/admin/client.h"
#include "tools/commands/commands.h"
#include "tools/framework/print.h"

namespace barnabas::tools {
namespace {

using Json = json::Value;

// --broker-list has another meaning than in other tools.
Syntax log_dirs_syntax() {
  return {"Prints the log directories of brokers with the sizes of their partitions, as JSON.",
          {{"bootstrap-server", "host:port,...", "The brokers to connect to."},
           {"command-config", "file", "A properties file with settings of the connection."},
           {"describe", {}, "Required."},
           {"topic-list", "topic,...", "Only these topics."},
           {"broker-list", "id,...", "Only these brokers."}}};
}

Json describe_log_dirs(AdminClient& admin, std::int32_t broker, const std::set<std::string>& topics) {
  Json dirs = Json::array();
  for (const client::LogDir& dir : admin.call(client::describe_log_dirs(broker))) {
    Json partitions = Json::array();
    for (const auto& topic : dir.topics) {
      if (!topics.empty() && !topics.contains(topic.name)) continue;
      for (const auto& partition : topic.partitions) {
        partitions.push_back({{"partition", concat(topic.name, "-", partition.partition_index)},
                              {"size", partition.partition_size},
                              {"offsetLag", partition.offset_lag},
                              {"isFuture", partition.is_future_key}});
      }
    }
    const auto code = protocol::error_from_wire(dir.error_code);
    Json error = nullptr;
    if (code != protocol::ErrorCode::kNone) error = Failure(code).type();
    dirs.push_back(
        {{"partitions", std::move(partitions)}, {"error", std::move(error)}, {"logDir", dir.log_dir}});
  }
  return dirs;
}

}  // namespace

int run_log_dirs(Arguments arguments) {
  const Options options(log_dirs_syntax(), arguments);
  options.require({"bootstrap-server", "describe"});
  std::set<std::int32_t> wanted;
  for (const std::string& text : split(options.value("broker-list"), ',')) {
    const auto id = parse_number<std::int32_t>(text);
    if (!id) throw Failure("java.lang.NumberFormatException", concat("For input string: \"", text, "\""));
    wanted.insert(*id);
  }
  const auto names = split(options.value("topic-list"), ',');
  const Properties properties = read_command_config(options.optional("command-config"));
  AdminClient admin(admin_settings(properties, options.value("bootstrap-server")));
  std::set<std::int32_t> brokers;
  for (const client::Node& broker : admin.nodes().nodes) brokers.insert(broker.id);
  std::set<std::int32_t> unknown;
  std::ranges::set_difference(wanted, brokers, std::inserter(unknown, unknown.end()));
  if (!unknown.empty()) {
    throw Failure("org.apache.kafka.tools.TerseException",
                  concat("ERROR: The given brokers do not exist from --broker-list: ", joined(unknown),
                         ". Current existent brokers: ", joined(brokers)));
  }
  if (wanted.empty()) wanted = brokers;
  print_line("Querying brokers for log directories information");
  Json list = Json::array();
  for (const std::int32_t broker : wanted) {
    list.push_back(
        {{"broker", broker}, {"logDirs", describe_log_dirs(admin, broker, {names.begin(), names.end()})}});
  }
  print_line("Received log directory information from brokers ", joined(wanted));
  print_line(json::print({{"brokers", std::move(list)}, {"version", 1}}));
  return 0;
}

}  // namespace barnabas::tools
