// The program: reads the command line and runs the command.
#include <cstdio>
#include <cstdlib>
#include <span>
#include <string>
#include <string_view>

#include "apps/cluster_program.h"
#include "apps/command_line.h"
#include "apps/console_program.h"
#include "apps/container/entry.h"
#include "apps/doctor_program.h"
#include "apps/main/version.h"
#include "apps/proxy_program.h"
#include "apps/proxy_settings.h"
#include "apps/registry_program.h"
#include "apps/rest_proxy_program.h"
#include "apps/server_program.h"
#include "apps/storage_tool.h"
#include "broker/options/all_options.h"
#include "broker/options/configuration_page.h"
#include "security/kerberos/environment.h"
#include "tools/tools.h"

namespace {

using namespace barnabas;  // NOLINT: the program is the one user of everything

}  // namespace

int main(int argc, char** argv) {
  security::choose_kerberos_files();
  const std::span words(argv, static_cast<std::size_t>(argc));
  const auto invocation = tools::find_invocation(words);
  // `barnabas cluster` is a program and also Kafka's tool of that name.
  if (argc == 3 && std::string_view(argv[1]) == "cluster" &&
      (std::string_view(argv[2]) == "--help" || std::string_view(argv[2]) == "-h"))
    std::printf("%s\nAs Apache Kafka's tool:\n", apps::cluster_usage().c_str());
  if (invocation.tool != nullptr && !apps::is_cluster_program(words)) return tools::run(invocation);
  const auto line = apps::parse_command_line({argv + 1, static_cast<std::size_t>(argc - 1)});
  if (!line) {
    std::fprintf(stderr, "barnabas: %s\n%s", line.error().c_str(), apps::usage().c_str());
    return apps::kBadUsage;
  }
  switch (line->command) {
    case apps::Command::kServer:
      return apps::run_server(*line);
    case apps::Command::kProxy:
      return apps::run_proxy(line->arguments);
    case apps::Command::kProxyHelp:
      std::fputs(apps::proxy_usage().c_str(), stdout);
      return EXIT_SUCCESS;
    case apps::Command::kRegistry:
      return apps::run_registry(line->arguments);
    case apps::Command::kRestProxy:
      return apps::run_rest_proxy(line->arguments);
    case apps::Command::kCluster:
      return apps::run_cluster(line->arguments);
    case apps::Command::kStorage:
      return apps::run_storage_tool(line->arguments);
    case apps::Command::kContainer:
      return apps::run_container(line->arguments);
    case apps::Command::kConsole:
      return apps::run_console(line->arguments);
    case apps::Command::kDoctor:
      return apps::run_doctor(line->arguments);
    case apps::Command::kTools:
      for (const tools::Tool& tool : tools::all_tools())
        std::printf("kafka-%s\n", std::string(tool.name).c_str());
      return EXIT_SUCCESS;
    case apps::Command::kVersion:
      std::printf("barnabas %s\n", apps::kVersionAndCommit);
      return EXIT_SUCCESS;
    case apps::Command::kPrintConfiguration:
      std::fputs(broker::configuration_page(broker::all_options()).c_str(), stdout);
      return EXIT_SUCCESS;
    case apps::Command::kHelp:
      std::fputs(apps::usage().c_str(), stdout);
      return EXIT_SUCCESS;
  }
}
