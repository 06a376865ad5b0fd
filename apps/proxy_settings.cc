#include "apps/proxy_settings.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/file_reader.h"
#include "common/name_hint.h"
#include "common/text.h"
#include "proxy/settings_file.h"
#include "proxy/settings_table.h"

namespace barnabas::apps {
namespace {

constexpr std::string_view kCheck = "--check";
constexpr std::size_t kHelpColumn = 48;

using proxy::Setting;

std::string unknown_option(std::string_view word) {
  std::vector<std::string_view> known{kCheck};
  for (const Setting& setting : proxy::settings()) known.push_back(setting.flag);
  return concat("unknown option '", word, "'. ", name_hint(word, known, "options"));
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
  return command;
}

}  // namespace

Result<ProxyCommand, std::string> read_proxy_command(std::span<const std::string> words,
                                                     const Environment& environment) {
  ProxyCommand command;
  std::vector<std::pair<const Setting*, std::string>> options;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    const std::string_view flag = std::string_view(word).substr(0, word.find('='));
    const auto setting = std::ranges::find(proxy::settings(), flag, &Setting::flag);
    if (word == kCheck) {
      command.only_check = true;
    } else if (setting != proxy::settings().end()) {
      const bool is_joined = flag.size() < word.size();
      if (!is_joined && ++i == words.size())
        return unexpected(concat(flag, " needs ", setting->argument, " after it"));
      options.emplace_back(&*setting, is_joined ? word.substr(flag.size() + 1) : words[i]);
    } else if (word.starts_with('-')) {
      return unexpected(unknown_option(word));
    } else if (command.file) {
      return unexpected(concat("a second settings file '", word, "'"));
    } else {
      command.file = word;
    }
  }
  if (command.file) {
    if (!options.empty())
      return unexpected(concat(options.front().first->flag, " and a settings file exclude each other"));
    return read_file(std::move(command));
  }

  proxy::ClusterSettings cluster;
  for (const Setting& setting : proxy::settings()) {
    const std::string variable = variable_of(setting);
    const auto option = std::ranges::find(options, &setting, [](const auto& entry) { return entry.first; });
    const auto value = option == options.end() ? environment(variable) : std::optional(option->second);
    if (!value) continue;
    if (const std::string error = setting.set(command.settings, &cluster, *value); !error.empty())
      return unexpected(concat(option == options.end() ? variable : std::string(setting.flag), ": ", error));
  }
  if (cluster.bootstrap_servers.empty())
    return unexpected("--bootstrap-server HOST:PORT is missing: a broker of the cluster behind the proxy");
  if (cluster.listen == proxy::Address())
    return unexpected("--listen HOST:PORT is missing: the address for clients");
  if (std::string error = check(cluster); !error.empty()) return unexpected(std::move(error));
  command.settings.clusters.push_back(std::move(cluster));
  return command;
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
