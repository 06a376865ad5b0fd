// Parses the command line.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "common/result.h"
#include "node/server_config.h"

namespace barnabas::apps {

inline constexpr int kBadUsage = 2;  // the exit code for a wrong command line

// kPrintConfiguration writes docs/configuration.md to standard output.
enum class Command {
  kServer,
  kProxy,
  kProxyHelp,
  kRegistry,
  kRestProxy,
  kStorage,
  kCluster,
  kContainer,
  kConsole,
  kDoctor,
  kTools,  // prints the names of the tools
  kHelp,
  kVersion,
  kPrintConfiguration
};

struct CommandLine {
  Command command = Command::kHelp;
  node::ConfigSources settings = {};
  std::vector<std::string> arguments = {};  // all after the command, unless that is "server"
};

// Accepts the arguments of Kafka's start script: `server [server.properties] [--override KEY=VALUE]...`. The
// error is a sentence for the user.
Result<CommandLine, std::string> parse_command_line(std::span<const char* const> words);

std::string usage();

}  // namespace barnabas::apps
