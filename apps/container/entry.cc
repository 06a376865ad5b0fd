#include "apps/container/entry.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <optional>
#include <vector>

#include "apps/container/container_name.h"
#include "apps/container/registry.h"
#include "apps/container/sample_file.h"
#include "apps/container/services.h"
#include "apps/container/settings_files.h"
#include "apps/container/start.h"
#include "apps/container/status.h"
#include "apps/container/user.h"
#include "apps/container/variables.h"
#include "apps/programs.h"
#include "apps/proxy_settings.h"
#include "apps/server_program.h"
#include "apps/storage_tool.h"
#include "common/logging.h"
#include "common/settings/file_reader.h"
#include "common/strings/joined.h"
#include "common/strings/text.h"
#include "network/socket_address.h"
#include "node/machine_name.h"
#include "proxy/cluster_security.h"
#include "tools/rpk/rpk.h"

namespace barnabas::apps {
namespace {

using Words = std::vector<std::string>;

constexpr int kCannotRun = 127;  // of a shell, for a program that does not exist
// Probes and scripts look for kafka.Kafka among the processes.
constexpr const char* kNameOfServer = "barnabas-kafka.Kafka";

Words after(const Words& words, std::size_t count) {
  return {words.begin() + static_cast<std::ptrdiff_t>(count), words.end()};
}

Words with_first(Words first, const Words& words) {
  first.insert(first.end(), words.begin(), words.end());
  return first;
}

// Returns only if that fails. `words` begin with the name of the process.
void replace_process(const std::string& program, Words words) {
  std::vector<char*> arguments;
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  ::execvp(program.c_str(), arguments.data());
}

std::string own_program() {
  std::error_code ignored;
  return std::filesystem::read_symlink("/proc/self/exe", ignored);
}

bool has_name_of_server() {
  return std::strcmp(program_invocation_name, kNameOfServer) == 0;
}

// Runs this command again under the name of a server, unless the process has it.
void take_name_of_server(const Words& words) {
  if (!has_name_of_server()) replace_process(own_program(), with_first({kNameOfServer, "container"}, words));
}

// Runs a program of the container, or else the service of another image or a command of this program.
int execute(const Words& words) {
  replace_process(words[0], words);
  const int error = errno;
  if (error == ENOENT) {
    if (const auto service = service_of_command(words)) return start_beside_broker(*service, words);
    if (!words[0].contains('/')) replace_process(own_program(), with_first({"barnabas"}, words));
  }
  std::fprintf(stderr,
               "cannot run %s: %s. Correct the container's command, or keep the earlier image if this one "
               "lacks the program\n",
               words[0].c_str(), std::strerror(error));
  return kCannotRun;
}

Surroundings find_surroundings() {
  const auto has_broker_file = [] {
    const auto files = find_owners_files();
    return !files || !files->empty();
  };
  const auto is_own = [](const std::string& host) {
    const auto addresses = network::resolve_for_connecting(host, 0);
    return addresses && std::ranges::any_of(*addresses, network::is_of_this_machine);
  };
  return {node::machine_name(), path_exists, has_broker_file, is_own, find_container_name};
}

// For a command that any service may have: none, or a step of Confluent's start script. Returns the exit
// code, or nullopt in a broker's container.
std::optional<int> run_unless_broker(const std::string& step) {
  const Logger logger("apps.Container");
  if (step != "configure") (void)Status();  // the health check must fail while names are looked up
  const auto service = choose_service(process_variables(), find_surroundings(), !step.empty());
  if (!service) {
    logger.fatal(service.error());
    return EXIT_FAILURE;
  }
  if (*service == StackService::kBroker) return std::nullopt;
  if (step == "configure") return EXIT_SUCCESS;  // the variables need no file
  if (*service != StackService::kNeedsJava)
    logger.info("This container is ", name_of(*service),
                "; the variable BARNABAS_SERVICE chooses another service");
  return start_beside_broker(*service, {});
}

// server [server.properties] [--override KEY=VALUE]...
int start_server(const Words& words) {
  auto sources = read_server_arguments(after(words, 1));
  if (!sources) return execute(words);
  take_name_of_server(words);
  return start_with_arguments(std::move(*sources));
}

int run_storage_command(const Words& words) {
  broker::ConfigTexts overrides;
  for (const std::string& word : words) overrides.merge(directory_of_sample(word.substr(word.find('=') + 1)));
  return run_storage_tool(words, overrides);
}

// The health check has no certificate for a listener that demands one.
Words addresses_for_health(const proxy::ProxySettings& settings) {
  Words addresses = settings.admin_listeners;
  if (settings.admin_security.empty()) return addresses;
  const auto tls = proxy::read_server_tls(settings.admin_security);
  if (tls && tls->client_auth == security::ClientAuth::kRequired)
    std::erase_if(addresses, [](const std::string& one) { return one.starts_with("https://"); });
  return addresses;
}

int run_proxy_command(const Words& words) {
  const Variables variables = process_variables();
  std::string paths;
  std::error_code ignored;
  for (const std::string& word : words)
    paths += concat(" ", std::filesystem::absolute(word, ignored).string());
  for (const auto& [name, value] : variables) paths += concat(" ", value);
  const auto command = read_proxy_command(words, [&variables](const std::string& name) {
    return variables.contains(name) ? std::optional(variables.at(name)) : std::nullopt;
  });
  if (command && !command->only_check) Status().set_running(addresses_for_health(command->settings));
  if (const auto done = become_owner_of({}, paths); !done) {
    Logger("apps.Container").fatal(done.error());
    return EXIT_FAILURE;
  }
  return command ? run_proxy(words) : execute(with_first({"proxy"}, words));
}

// Redpanda's image passes its command to rpk, and splits words such as "--smp 1" on the way.
bool is_for_rpk(const Words& words) {
  const Words first = split(joined(words, " "), ' ');
  if (first.size() > 1 && first[0] == "cluster")
    return first[1] == "info" || first[1] == "health" || first[1] == "config";
  if (first.size() > 1 && first[0] == "registry") return first[1] == "schema";
  constexpr std::string_view kOfRpk[] = {"redpanda", "topic", "group", "security", "acl", "profile"};
  return !first.empty() && std::ranges::count(kOfRpk, first[0]) > 0;
}

Words split_at_blanks(const Words& words) {
  std::string text = joined(words, " ");
  std::ranges::replace(text, '\n', ' ');
  Words parts = split(text, ' ');
  std::erase(parts, "");
  return parts;
}

int run_rpk_command(const Words& words) {
  if (!words.empty() && words[0] == "redpanda") {
    const Words flags = split_at_blanks(words);
    if (flags.size() > 1 && flags[1] == "start") {
      take_name_of_server(flags);
      return start_as_redpanda(after(flags, 2));
    }
  }
  return tools::run_rpk(words, Status::broker_address());
}

bool is_of_debezium(const std::string& word) {
  return word == "start" || word == "list-topics" || word == "create-topic" || word == "watch-topic";
}

}  // namespace

int run_container(std::span<const std::string> given) {
  while (!given.empty() && given[0].contains('=') && !given[0].starts_with('-') &&
         !given[0].starts_with("redpanda ")) {
    const auto equals = given[0].find('=');
    ::setenv(given[0].substr(0, equals).c_str(), given[0].substr(equals + 1).c_str(), 1);
    given = given.subspan(1);
  }
  const Words words(given.begin(), given.end());
  const std::string first = words.empty() ? "" : words[0];
  if (is_for_rpk(words)) return run_rpk_command(split_at_blanks(words));
  if (first == "registry") return start_beside_broker(StackService::kRegistry, after(words, 1));
  if (first == "rest-proxy") return start_beside_broker(StackService::kRestProxy, after(words, 1));
  // docker/scripts/service.sh passes the path by which it was called.
  if (first == "in-place-of")
    if (const auto service = service_of_command(after(words, 1))) return start_beside_broker(*service, words);
  if ((words.empty() || first == "configure" || first == "launch") && !has_name_of_server())
    if (const auto code = run_unless_broker(first)) return *code;
  if (words.empty() || (words.size() == 2 && first == "launch")) {
    take_name_of_server(words);
    return words.empty() ? start_with_variables() : launch(words[1]);
  }
  if (words.size() == 2 && first == "configure") return configure(words[1]);
  if (first == "server") return start_server(words);
  // Arguments of ubuntu/kafka
  if (first.ends_with(".properties")) return start_server(with_first({"server"}, words));
  if (first == "--override") return start_server(with_first({"server", kOwnFile}, words));
  if (first == "storage") return run_storage_command(after(words, 1));
  if (first == "proxy") return run_proxy_command(after(words, 1));
  if (first == "rpk") return run_rpk_command(after(words, 1));
  return execute(is_of_debezium(first) ? with_first({"/docker-entrypoint.sh"}, words) : words);
}

}  // namespace barnabas::apps
