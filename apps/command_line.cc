#include "apps/command_line.h"

#include "common/text.h"
#include "tools/tools.h"

namespace barnabas::apps {
namespace {

constexpr std::string_view kOverride = "--override";
constexpr std::string_view kOverrideWithValue = "--override=";

Result<CommandLine, std::string> parse_server(std::span<const char* const> words) {
  CommandLine line;
  line.command = Command::kServer;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string_view word = words[i];
    if (word == "--help" || word == "-h") return CommandLine{Command::kHelp, {}, {}};
    if (word == kOverride || word.starts_with(kOverrideWithValue)) {
      const bool is_joined = word != kOverride;
      if (!is_joined && ++i == words.size()) return unexpected("--override needs KEY=VALUE after it");
      const std::string_view pair = is_joined ? word.substr(kOverrideWithValue.size()) : words[i];
      const auto equals = pair.find('=');
      if (equals == std::string_view::npos || equals == 0) {
        return unexpected(concat("--override needs KEY=VALUE, not '", pair, "'"));
      }
      line.settings.overrides.emplace_back(trim(pair.substr(0, equals)), trim(pair.substr(equals + 1)));
    } else if (word.starts_with("-")) {
      return unexpected(concat("unknown option '", word, "'"));
    } else if (line.settings.properties_file) {
      return unexpected(concat("a second properties file '", word, "'"));
    } else {
      line.settings.properties_file = word;
    }
  }
  return line;
}

}  // namespace

Result<CommandLine, std::string> parse_command_line(std::span<const char* const> words) {
  if (words.empty()) return CommandLine{};
  const std::string_view first = words.front();
  if (first == "--help" || first == "-h" || first == "help") return CommandLine{};
  if (first == "--version") return CommandLine{Command::kVersion, {}, {}};
  if (first == "tools") return CommandLine{Command::kTools, {}, {}};
  if (first == "--print-configuration") return CommandLine{Command::kPrintConfiguration, {}, {}};
  if (first == "server") return parse_server(words.subspan(1));
  if (first == "proxy") {
    for (const std::string_view word : words.subspan(1)) {
      if (word == "--help" || word == "-h") return CommandLine{.command = Command::kProxyHelp};
    }
  }
  for (const auto& [name, command] :
       {std::pair("proxy", Command::kProxy), std::pair("registry", Command::kRegistry),
        std::pair("rest-proxy", Command::kRestProxy), std::pair("storage", Command::kStorage),
        std::pair("cluster", Command::kCluster), std::pair("container", Command::kContainer),
        std::pair("console", Command::kConsole), std::pair("doctor", Command::kDoctor)}) {
    if (first == name) return CommandLine{.command = command, .arguments = {words.begin() + 1, words.end()}};
  }
  return unexpected(concat("unknown command '", first, "'"));
}

std::string usage() {
  std::string text =
      "usage: barnabas server [server.properties] [--override KEY=VALUE]...\n"
      "       barnabas proxy --bootstrap-server HOST:PORT --listen HOST:PORT [OPTION VALUE]...\n"
      "       barnabas proxy [--check] proxy.yaml\n"
      "       barnabas registry --bootstrap-server HOST:PORT [--listen HOST:PORT]     a schema registry\n"
      "       barnabas rest-proxy --bootstrap-server HOST:PORT [--listen HOST:PORT]   a REST Proxy\n"
      "       barnabas cluster --nodes N [OPTION VALUE]...     several brokers in one process\n"
      "       barnabas console --bootstrap-server HOST:PORT    the web console, for any Kafka cluster\n"
      "       barnabas doctor [--url URL | --bootstrap-server HOST:PORT]    finds problems\n"
      "       barnabas storage random-uuid | format --cluster-id ID --config FILE | info --config FILE\n"
      "       barnabas storage check (--config FILE | DIRECTORY...)    finds damaged files of a stopped "
      "node\n"
      "       barnabas TOOL --help\n"
      "       barnabas tools                    the names of the tools, as Apache Kafka calls them\n"
      "       barnabas --version | --help | proxy --help\n"
      "       barnabas --print-configuration    every setting with its range, default and meaning\n"
      "\n"
      "Without a file the server listens on PLAINTEXT://:9092 and keeps its data in ./data; the HTTP\n"
      "endpoint is http://127.0.0.1:9080. A directory is formatted when it is first used.\n"
      "\n"
      "Tools, with the options and the output of Apache Kafka's:\n";
  for (const tools::Tool& tool : tools::all_tools()) {
    const std::string indent(30 - tool.name.size(), ' ');
    text += concat("  ", tool.name, indent, tool.summary, "\n");
  }
  return text;
}

}  // namespace barnabas::apps
