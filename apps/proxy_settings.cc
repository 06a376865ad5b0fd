#include "apps/proxy_settings.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/settings/file_reader.h"
#include "common/strings/edit_distance.h"
#include "common/strings/joined.h"
#include "common/strings/text.h"
#include "proxy/settings_file.h"
#include "proxy/settings_table.h"
#include "tools/framework/options.h"

namespace barnabas::apps {
namespace {

constexpr std::size_t kHelpColumn = 48;

// Without these settings, no client gets further than with them.
constexpr std::string_view kHarmlessKeys[] = {"name",
                                              "bootstrap_servers",
                                              "listen",
                                              "broker_ports",
                                              "advertised",
                                              "advertised_host",
                                              "advertised_port_offset",
                                              "admin_listeners",
                                              "state_file",
                                              "threads",
                                              "idle_timeout_ms",
                                              "memory_bytes",
                                              "trace",
                                              "timeline",
                                              "faults",
                                              "compare_with",
                                              "targets"};

using proxy::Setting;

std::vector<tools::Option> proxy_command_options() {
  std::vector<tools::Option> options{{"check", {}, {}}};
  for (const Setting& setting : proxy::settings())
    options.push_back({.name = setting.flag.substr(2),
                       .value = setting.argument,
                       .help = setting.help,
                       .alias = setting.key == "bootstrap_servers" ? "b" : ""});
  return options;
}

Result<ProxyCommand, std::string> read_file(ProxyCommand command) {
  const auto text = read_file_text(*command.file, FileKind::kAny);
  if (!text) return unexpected(text.error());
  auto settings = proxy::parse_settings(*text, *command.file);
  if (!settings) {
    std::string lines;
    for (const std::string& error : settings.error()) lines += concat(lines.empty() ? "" : "\n", error);
    return unexpected(std::move(lines));
  }
  command.settings = std::move(*settings);
  command.text = *text;
  return command;
}

}  // namespace

Result<ProxyCommand, std::string> read_proxy_command(std::span<const std::string> words,
                                                     const Environment& environment) {
  const auto options = tools::Options::strict(proxy_command_options(), words);
  if (!options) return unexpected(options.error().message);
  ProxyCommand command;
  command.only_check = options->has("check");
  if (const std::vector<std::string>& files = options->operands(); !files.empty()) {
    if (files.size() > 1) return unexpected(concat("a second settings file '", files[1], "'"));
    for (const std::string_view name : options->order())
      if (name != "check") return unexpected(concat("--", name, " and a settings file exclude each other"));
    command.file = files[0];
    return read_file(std::move(command));
  }

  proxy::ClusterSettings cluster;
  for (const Setting& setting : proxy::settings()) {
    const std::string variable = variable_of(setting);
    std::vector<std::string> given = options->values(setting.flag.substr(2));
    if (given.size() > 1 && !setting.is_list) {
      // Scripts append options to override their defaults. Only a guard must not get lost like this.
      if (std::ranges::count(kHarmlessKeys, setting.key) == 0 &&
          std::ranges::count(given, given.back()) != std::ssize(given))
        return unexpected(concat(setting.flag, " is there twice"));
      given.erase(given.begin(), given.end() - 1);
    }
    const auto value = given.empty() ? environment(variable) : std::optional(joined(given));
    if (!value) continue;
    if (const std::string error = apply_setting(setting, command.settings, &cluster, *value); !error.empty())
      return unexpected(concat(given.empty() ? variable : std::string(setting.flag), ": ", error));
  }
  if (cluster.bootstrap_servers.empty())
    return unexpected("--bootstrap-server HOST:PORT is missing: a broker of the cluster behind the proxy");
  if (cluster.listen == proxy::Address())
    return unexpected("--listen HOST:PORT is missing: the address for clients");
  if (std::string error = check(cluster); !error.empty()) return unexpected(std::move(error));
  command.settings.clusters.push_back(std::move(cluster));
  return command;
}

Result<std::vector<std::string>, std::string> review_proxy_variables(const ProxyCommand& command,
                                                                     const char* const* variables) {
  std::vector<std::string> warnings;
  for (; *variables != nullptr; ++variables) {
    const std::string_view item = *variables, name = item.substr(0, item.find('='));
    if (!name.starts_with("BARNABAS_PROXY_") || item.size() <= name.size() + 1) continue;
    const auto distance = [name](const Setting& row) { return edit_distance(name, variable_of(row)); };
    const Setting& closest = *std::ranges::min_element(proxy::settings(), {}, distance);
    const bool is_known = distance(closest) == 0, is_near = distance(closest) <= 2;
    if ((is_known && !command.file) || command.text.contains(concat("${env:", name, "}"))) continue;
    std::string sentence = concat(name, " has no effect");
    if (is_known) sentence += concat(" beside a settings file. Write ", closest.key, " there");
    if (is_near && !is_known) sentence += concat(". Did you mean ", variable_of(closest), "?");
    if (is_near && std::ranges::count(kHarmlessKeys, closest.key) == 0)
      return unexpected(std::move(sentence));
    warnings.push_back(std::move(sentence));
  }
  return warnings;
}

std::string proxy_usage() {
  std::string text =
      "usage: barnabas proxy --bootstrap-server HOST:PORT --listen HOST:PORT [OPTION VALUE]...\n"
      "       barnabas proxy [--check] proxy.yaml\n"
      "       barnabas proxy --scram-user NAME\n"
      "\n"
      "Puts a cluster behind addresses of your choice. Each option is also a variable of the environment\n"
      "(--listen: BARNABAS_PROXY_LISTEN) and a key of the file (listen). --check says what would stop a "
      "start.\n"
      "--scram-user reads a password and prints the user's keys for the file client_security.\n"
      "\n";
  for (const Setting& setting : proxy::settings()) {
    std::string line = concat("  ", setting.flag, " ", setting.argument);
    line.resize(std::max(line.size() + 2, kHelpColumn), ' ');
    text += concat(line, setting.help, "\n");
  }
  return text;
}

}  // namespace barnabas::apps
