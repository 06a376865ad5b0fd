#include "apps/command_line.h"

#include <algorithm>
#include <cstdlib>

#include "apps/container/entry.h"
#include "apps/main/version.h"
#include "apps/programs.h"
#include "apps/server_program.h"
#include "apps/storage_tool.h"
#include "broker/options/all_options.h"
#include "common/strings/name_hint.h"
#include "common/strings/url_logins.h"
#include "tools/framework/print.h"
#include "tools/rpk/rpk.h"
#include "tools/tools.h"

namespace barnabas::apps {
namespace {

using tools::Arguments;

int print_usage(Arguments) {
  return print_text(usage());
}

int print_tools(Arguments) {
  for (const tools::Tool& tool : tools::all_tools()) tools::print_line("kafka-", tool.name);
  return EXIT_SUCCESS;
}

constexpr Command kCommands[] = {
    {"server", "[server.properties] [--override KEY=VALUE]...", "a broker, a controller or both",
     run_server_command},
    {"proxy", "(--bootstrap-server HOST:PORT --listen HOST:PORT [OPTION VALUE]... | [--check] proxy.yaml)",
     "a proxy for any Kafka cluster", run_proxy},
    {"registry", "-b HOST:PORT [--listen HOST:PORT]", "a schema registry",
     [](Arguments arguments) { return run_registry(arguments); }},
    {"rest-proxy", "-b HOST:PORT [--listen HOST:PORT]", "a REST Proxy",
     [](Arguments arguments) { return run_rest_proxy(arguments); }},
    {"topic",
     "(list | create | describe | produce | consume | resend | alter-config | add-partitions | set-replicas "
     "| "
     "delete) ...",
     "topics and their records, on localhost or any Kafka cluster",
     [](Arguments words) { return tools::run_own_command("topic", words); }},
    {"produce", "TOPIC [OPTION]...", "short for topic produce",
     [](Arguments words) { return tools::run_own_command("topic", words, {"produce"}); }},
    {"consume", "TOPIC... [OPTION]...", "short for topic consume",
     [](Arguments words) { return tools::run_own_command("topic", words, {"consume"}); }},
    {"tail", "TOPIC... [OPTION]...", "short for topic consume --last 10 --follow",
     [](Arguments words) {
       return tools::run_own_command("topic", words, {"consume", "--last=10", "--follow"});
     }},
    {"group", "(list | describe | seek | delete) ...", "consumer groups and their lag",
     [](Arguments words) { return tools::run_own_command("group", words); }},
    {"schema", "(list | show | register | check) ...", "the schemas of any schema registry",
     [](Arguments words) { return tools::run_own_command("schema", words); }},
    {"wait", "(ready | assigned | caught-up | records) ...", "waits for a cluster, a group or records",
     [](Arguments words) { return tools::run_own_command("wait", words); }},
    {"seed", "FILE [OPTION VALUE]...", "applies a seed file to a running cluster", run_seed},
    {"reset", "[--empty] [--url URL]", "erases a cluster that has the test controls", run_reset},
    {"nodes", "(status | rebalance | remove | safe-to-stop | cancel | throttle) ...",
     "balances a cluster, and removes nodes",
     [](Arguments words) { return tools::run_own_command("nodes", words); }},
    {"cluster", "--nodes N [OPTION VALUE]...", "several brokers in one process", run_cluster},
    {"console", "[-b HOST:PORT] [--listen HOST:PORT]", "the web console, for any Kafka cluster", run_console},
    {"doctor", "[--url URL | -b HOST:PORT]", "finds problems", run_doctor},
    {"clients", "[--group ID] [--topic NAME] [OPTION VALUE]...", "shows what each client has done",
     run_clients},
    {"export", "TOPIC [OPTION VALUE]...", "prints records as JSON lines", run_export},
    {"import", "TOPIC [OPTION]...", "writes the records of such lines to a topic", run_import},
    {"storage", "(random-uuid | format | info | check | restore | points | verify) [OPTION]...",
     "formats log directories, finds damaged files, and restores backups",
     [](Arguments arguments) { return run_storage_tool(arguments); }},
    {"complete", {}, {}, run_complete},
    {"container", {}, {}, run_container},
    {"tools", {}, "the names of the tools, as Apache Kafka calls them", print_tools},
    {"--print-configuration",
     {},
     "every setting with its range, default and meaning",
     [](Arguments) { return print_text(broker::configuration_page(broker::all_options())); }},
    {"--version",
     {},
     "the version and the commit",
     [](Arguments) { return print_text(concat("barnabas ", kVersionAndCommit, "\n")); }},
    {"--help", {}, "this text; after a command or a tool, its options", print_usage},
    {"-h", {}, {}, print_usage},
    {"help", {}, {}, print_usage},
};

}  // namespace

std::span<const Command> all_commands() {
  return kCommands;
}

std::vector<std::string_view> command_names() {
  std::vector<std::string_view> names;
  for (const Command& command : kCommands)
    if (!command.summary.empty()) names.push_back(command.name);
  for (const tools::Tool& tool : tools::all_tools()) names.push_back(tool.name);
  return names;
}

int run_program(std::span<char* const> words) {
  // A link with the name of a tool runs that tool, whatever follows.
  if (!words.empty() && tools::find_tool(words[0]) != nullptr)
    return tools::run(tools::find_invocation(words));
  const std::string_view path = words.empty() ? "" : words[0], name = path.substr(path.rfind('/') + 1);
  if (name == "kafka-storage" || name == "kafka-storage.sh")
    return run_storage_tool(std::vector<std::string>(words.begin() + 1, words.end()));
  if (words.size() < 2) return print_usage({});
  const Command* command = std::ranges::find(kCommands, std::string_view(words[1]), &Command::name);
  if (command != std::end(kCommands))
    return command->run(std::vector<std::string>(words.begin() + 2, words.end()));
  if (const auto invocation = tools::find_invocation(words); invocation.tool != nullptr)
    return tools::run(invocation);
  return refuse_usage("barnabas",
                      concat("unknown command '", without_url_logins(words[1]), "'.",
                             did_you_mean(words[1], command_names())),
                      "barnabas --help lists the commands.\n");
}

std::string usage() {
  std::string text;
  for (const Command& command : kCommands)
    if (!command.summary.empty())
      text += concat(text.empty() ? "usage:" : "      ", " barnabas ", command.name,
                     command.arguments.empty() ? "" : " ", command.arguments, "\n           ",
                     command.summary, "\n");
  text +=
      "\n"
      "Without a file the server listens on localhost:9092 and keeps its data in ./data; the HTTP\n"
      "endpoint is http://127.0.0.1:9080. --override listeners=PLAINTEXT://:9092 lets all machines in,\n"
      "without a login. A directory is formatted when it is first used.\n"
      "\n"
      "barnabas TOOL runs one of these tools, with the options and the output of Apache Kafka's:\n";
  for (const tools::Tool& tool : tools::all_tools())
    text += concat("  ", tools::padded(tool.name, 30), tool.summary, "\n");
  return text;
}

bool asks_for_help(Arguments arguments) {
  return std::ranges::any_of(arguments,
                             [](const std::string& word) { return word == "--help" || word == "-h"; });
}

int print_text(std::string_view text) {
  tools::print(text);
  return EXIT_SUCCESS;
}

int refuse_usage(std::string_view program, std::string_view error, std::string_view usage) {
  tools::print_error(concat(program, ": ", error, "\n", usage));
  return kBadUsage;
}

Result<std::vector<std::pair<std::string, std::string>>, std::string> overrides_of(
    const tools::Options& options) {
  std::vector<std::pair<std::string, std::string>> overrides;
  for (const std::string_view pair : options.values(kOverride.name)) {
    const auto equals = pair.find('=');
    if (equals == std::string_view::npos || equals == 0)
      return unexpected(concat("--override needs KEY=VALUE, not '", pair, "'"));
    overrides.emplace_back(trim(pair.substr(0, equals)), trim(pair.substr(equals + 1)));
  }
  return overrides;
}

}  // namespace barnabas::apps
