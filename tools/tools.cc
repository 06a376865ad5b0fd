#include "tools/tools.h"

#include <algorithm>
#include <array>
#include <cstdlib>

#include "common/logging.h"
#include "serde/schema.h"
#include "tools/commands/commands.h"
#include "tools/framework/failure.h"
#include "tools/framework/print.h"
#include "tools/framework/stop_signal.h"

namespace barnabas::tools {
namespace {

int run_class(Arguments arguments);

// Confluent's tools for schemas are Kafka's console tools with another class for their lines.
template <serde::Format kFormat, bool kProduces>
int run_with_schemas(Arguments arguments) {
  constexpr const char* kClasses[] = {"Avro", "Protobuf", "JsonSchema"};
  std::vector<std::string> all(arguments.begin(), arguments.end());
  if (!all.empty())
    all.insert(all.begin(),
               concat(kProduces ? "--line-reader=" : "--formatter=", kClasses[static_cast<int>(kFormat)],
                      kProduces ? "MessageReader" : "MessageFormatter"));
  return kProduces ? run_console_producer(all) : run_console_consumer(all);
}

constexpr std::array kTools{
    Tool{"topics", "TopicCommand", "create, describe, change and delete topics", run_topics},
    Tool{"console-producer", "ConsoleProducer", "write lines of text to a topic", run_console_producer},
    Tool{"console-consumer", "ConsoleConsumer", "print the records of topics", run_console_consumer},
    Tool{"configs", "ConfigCommand", "show and change configurations", run_configs},
    Tool{"consumer-groups", "ConsumerGroupCommand", "list, describe, reset and delete consumer groups",
         run_consumer_groups},
    Tool{"get-offsets", "GetOffsetShell", "print the offsets of partitions", run_get_offsets},
    Tool{"broker-api-versions", "BrokerApiVersionsCommand", "print the requests that brokers support",
         run_broker_api_versions},
    Tool{"groups", "GroupsCommand", "list groups of all kinds", run_groups},
    Tool{"acls", "AclCommand", "list, add and remove access rules", run_acls},
    Tool{"delete-records", "DeleteRecordsCommand", "delete the first records of partitions",
         run_delete_records},
    Tool{"leader-election", "LeaderElectionCommand", "elect leaders of partitions", run_leader_election},
    Tool{"log-dirs", "LogDirsCommand", "print the sizes of partitions in log directories", run_log_dirs},
    Tool{"metadata-quorum", "MetadataQuorumCommand", "describe, add and remove controllers",
         run_metadata_quorum},
    Tool{"features", "FeatureCommand", "show and change the levels of the cluster's features", run_features},
    Tool{"transactions", "TransactionsCommand", "list, describe and abort transactions", run_transactions},
    Tool{"producer-perf-test", "ProducerPerformance", "measure how fast records can be written",
         run_producer_perf_test},
    Tool{"consumer-perf-test", "ConsumerPerformance", "measure how fast records can be read",
         run_consumer_perf_test},
    Tool{"console-share-consumer", "ConsoleShareConsumer", "print the records of a topic as a share group",
         run_console_share_consumer},
    Tool{"share-groups", "ShareGroupCommand", "list, describe, reset and delete share groups",
         run_share_groups},
    Tool{"streams-groups", "StreamsGroupCommand", "list, describe, reset and delete streams groups",
         run_streams_groups},
    Tool{"streams-application-reset", "StreamsResetter", "let an application of Kafka Streams begin again",
         run_streams_application_reset},
    Tool{"client-metrics", "ClientMetricsCommand", "choose the metrics that clients send",
         run_client_metrics},
    Tool{"delegation-tokens", "DelegationTokenCommand",
         "create, renew, expire and describe delegation tokens", run_delegation_tokens},
    Tool{"verifiable-producer", "VerifiableProducer", "write numbers and print what is acknowledged",
         run_verifiable_producer},
    Tool{"verifiable-consumer", "VerifiableConsumer", "read as a member of a group and print the events",
         run_verifiable_consumer},
    Tool{"e2e-latency", "EndToEndLatency", "measure the time from writing a record to reading it",
         run_e2e_latency},
    Tool{"dump-log", "DumpLogSegments", "print the content of files in a log directory", run_dump_log},
    Tool{"reassign-partitions", "ReassignPartitionsCommand", "move replicas to other brokers",
         run_reassign_partitions},
    Tool{"cluster", "ClusterTool", "print the cluster's id and endpoints, unregister brokers", run_cluster},
    Tool{"avro-console-producer",
         {},
         "write lines of JSON as records with Avro",
         run_with_schemas<serde::Format::kAvro, true>},
    Tool{"avro-console-consumer",
         {},
         "print records with Avro as JSON",
         run_with_schemas<serde::Format::kAvro, false>},
    Tool{"protobuf-console-producer",
         {},
         "write lines of JSON as records with Protobuf",
         run_with_schemas<serde::Format::kProtobuf, true>},
    Tool{"protobuf-console-consumer",
         {},
         "print records with Protobuf as JSON",
         run_with_schemas<serde::Format::kProtobuf, false>},
    Tool{"json-schema-console-producer",
         {},
         "write lines of JSON as records with JSON Schema",
         run_with_schemas<serde::Format::kJson, true>},
    Tool{"json-schema-console-consumer",
         {},
         "print records with JSON Schema as JSON",
         run_with_schemas<serde::Format::kJson, false>},
    Tool{"run-class", {}, "run the tool that belongs to one of Kafka's Java classes", run_class},
};

constexpr std::string_view kPrefix = "kafka-";
constexpr std::string_view kSuffix = ".sh";

// kafka-run-class [-daemon] [-name NAME] [-loggc] CLASS [ARGUMENT...]
int run_class(Arguments arguments) {
  while (!arguments.empty() && arguments.front().starts_with('-'))
    arguments =
        arguments.subspan(std::min<std::size_t>(arguments.front() == "-name" ? 2 : 1, arguments.size()));
  if (arguments.empty()) {
    print_error_line("USAGE: kafka-run-class [-daemon] [-name servicename] [-loggc] classname [opts]");
    return EXIT_FAILURE;
  }
  const std::string& name = arguments.front();
  const auto found =
      std::ranges::find(kTools, std::string_view(name).substr(name.rfind('.') + 1), &Tool::java_class);
  if (found != kTools.end()) return found->run(arguments.subspan(1));
  print_error_line("Error: Could not find or load main class ", name, ": this program has no Java");
  return EXIT_FAILURE;
}

}  // namespace

std::span<const Tool> all_tools() {
  return kTools;
}

const Tool* find_tool(std::string_view name) {
  if (const auto slash = name.rfind('/'); slash != std::string_view::npos) name.remove_prefix(slash + 1);
  if (name.starts_with(kPrefix)) {
    name.remove_prefix(kPrefix.size());
    if (name.ends_with(kSuffix)) name.remove_suffix(kSuffix.size());
  }
  const auto found = std::ranges::find(kTools, name, &Tool::name);
  return found == kTools.end() ? nullptr : &*found;
}

Invocation find_invocation(std::span<char* const> words) {
  for (std::size_t i = 0; i < std::min<std::size_t>(words.size(), 2); ++i)
    if (const Tool* tool = find_tool(words[i])) return {tool, {words.begin() + i + 1, words.end()}};
  return {};
}

int run(const Invocation& invocation) {
  end_at_stop_signals();
  set_log_level(LogLevel::kWarn);
  set_log_sink([](std::string_view line) { print_error_line(line); });
  int code = EXIT_FAILURE;
  try {
    code = invocation.tool->run(invocation.arguments);
  } catch (const Exit& exit) {
    code = exit.code;
  } catch (const Failure& failure) {
    print_error_line(failure.wrapped_message());
  } catch (const std::exception& error) {  // such as a response without an element that it must have
    print_error_line("Unexpected answer of the cluster: ", error.what());
  }
  std::fflush(stdout);
  return code;
}

}  // namespace barnabas::tools
