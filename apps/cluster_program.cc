#include "apps/cluster_program.h"

#include <signal.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string_view>

#include "apps/local_run.h"
#include "apps/stop_signals.h"
#include "broker/configs/static_checks.h"
#include "broker/options/all_options.h"
#include "common/logging.h"
#include "common/text.h"
#include "node/local_cluster.h"
#include "node/open_files.h"

namespace barnabas::apps {
namespace {

const Logger cluster_logger("apps.Cluster");

constexpr int kUsageError = 2;
constexpr std::size_t kNodesMax = 16;

constexpr std::string_view kOptions[] = {"--nodes", "--port", "--http-port", "--directory", "--override"};

// Settings that differ between the nodes.
constexpr std::string_view kOwn[] = {
    "node.id", "broker.id",       "listeners",     "log.dirs",
    "log.dir", "admin.listeners", "process.roles", "controller.listener.names"};

Result<node::LocalCluster::Settings, std::string> parse(const std::vector<std::string>& arguments) {
  node::LocalCluster::Settings settings;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    std::string_view option = arguments[i];
    std::optional<std::string> value;
    if (const auto equals = option.find('='); equals != std::string_view::npos && option != "--override") {
      value = std::string(option.substr(equals + 1));
      option = option.substr(0, equals);
    } else if (++i < arguments.size()) {
      value = arguments[i];
    }
    if (!value) return unexpected(concat(option, " needs a value after it"));
    const auto port = parse_number<std::uint16_t>(*value);
    if (option == "--nodes") {
      const auto nodes = parse_number<std::size_t>(*value);
      if (!nodes || *nodes < 1 || *nodes > kNodesMax)
        return unexpected(concat("--nodes needs a number from 1 to ", kNodesMax, ", not '", *value, "'"));
      settings.nodes = *nodes;
    } else if (option == "--port" || option == "--http-port") {
      if (!port) return unexpected(concat(option, " needs a port, not '", *value, "'"));
      (option == "--port" ? settings.port : settings.http_port) = *port;
    } else if (option == "--directory") {
      settings.directory = *value;
    } else if (option == "--override") {
      const auto equals = value->find('=');
      if (equals == std::string::npos || equals == 0)
        return unexpected(concat("--override needs KEY=VALUE, not '", *value, "'"));
      const std::string key(trim(std::string_view(*value).substr(0, equals)));
      for (const std::string_view own : kOwn)
        if (key == own)
          return unexpected(concat(key, " differs between the nodes and cannot be set for all"));
      settings.more[key] = trim(std::string_view(*value).substr(equals + 1));
    } else {
      return unexpected(concat("unknown option '", option, "'"));
    }
  }
  return settings;
}

// Names what Kafka would refuse before a node is started.
Result<void, std::string> check(const broker::ConfigTexts& more) {
  broker::ConfigTexts texts = more;
  texts["node.id"] = "1";
  texts["process.roles"] = "broker,controller";
  texts["listeners"] = "PLAINTEXT://:9092,CONTROLLER://:9093";
  texts["controller.listener.names"] = "CONTROLLER";
  const auto warnings = broker::check_static_configs(broker::all_options(), texts);
  if (!warnings) return unexpected(warnings.error());
  for (const std::string& warning : *warnings) cluster_logger.warn(warning);
  return {};
}

}  // namespace

bool is_cluster_program(std::span<const char* const> words) {
  if (words.size() < 3 || std::string_view(words[1]) != "cluster") return false;
  const std::string_view first = words[2];
  return std::ranges::any_of(kOptions, [&](std::string_view option) {
    return first.starts_with(option) && (first.size() == option.size() || first[option.size()] == '=');
  });
}

std::string cluster_usage() {
  return "usage: barnabas cluster --nodes N [--port PORT] [--http-port PORT] [--directory DIR]\n"
         "                        [--override KEY=VALUE]...\n"
         "\n"
         "Runs N brokers in one process, for tests on this machine. They replicate as separate servers "
         "do.\n"
         "Node 1 is the controller, too. Its port is PORT (9092), that of node N is PORT + N. Each keeps "
         "its\n"
         "data in DIR/node-N (./data). BARNABAS_SEED may name a file with topics and records.\n"
         "Port 0 takes free ports; --override barnabas.addresses.file=stderr prints them as JSON.\n"
         "--override barnabas.test.controls=true lets tests reset the cluster and stop its nodes over "
         "HTTP.\n";
}

int run_cluster(const std::vector<std::string>& arguments) {
  for (const std::string& word : arguments) {
    if (word != "--help" && word != "-h") continue;
    std::fputs(cluster_usage().c_str(), stdout);
    return EXIT_SUCCESS;
  }
  auto settings = parse(arguments);
  if (!settings) {
    std::fprintf(stderr, "barnabas cluster: %s\n%s", settings.error().c_str(), cluster_usage().c_str());
    return kUsageError;
  }
  if (const auto checked = check(settings->more); !checked) {
    cluster_logger.fatal(checked.error());
    return EXIT_FAILURE;
  }
  auto seed = node::seed_of_environment();
  if (!seed) {
    cluster_logger.fatal(seed.error());
    return EXIT_FAILURE;
  }
  settings->seed = std::move(*seed);
  signal(SIGPIPE, SIG_IGN);
  StopSignals signals;
  node::raise_open_files_limit();
  node::LocalCluster cluster(*settings);
  const auto ran = run_until_signal(cluster, signals, [&cluster] {
    std::string servers;
    for (std::size_t id = 1; id <= cluster.size(); ++id)
      servers += concat(id == 1 ? "" : ",", "127.0.0.1:", cluster.port(id));
    cluster_logger.info("The console is at ", cluster.node(1).console_url());
    cluster_logger.info("The cluster is ready: bootstrap.servers=", servers);
  });
  if (!ran) {
    cluster_logger.fatal("The cluster cannot start: ", ran.error());
    return EXIT_FAILURE;
  }
  return EXIT_SUCCESS;
}

}  // namespace barnabas::apps
