#include "apps/container/redpanda/config.h"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <stdexcept>

#include "common/encoding/yaml.h"
#include "common/host_port.h"
#include "common/strings/joined.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "tools/rpk/properties.h"

namespace barnabas::apps::redpanda {
namespace {

constexpr std::size_t kMaxEntries = 100;

struct Flag {
  std::string_view name;
  std::string_view variable;
  std::string_view key;
};
constexpr Flag kFlags[] = {
    {"--kafka-addr", "REDPANDA_KAFKA_ADDRESS", "kafka_api"},
    {"--advertise-kafka-addr", "REDPANDA_ADVERTISE_KAFKA_ADDRESS", "advertised_kafka_api"},
    {"--rpc-addr", "REDPANDA_RPC_ADDRESS", "rpc_server"},
    {"--advertise-rpc-addr", "REDPANDA_ADVERTISE_RPC_ADDRESS", "advertised_rpc_api"},
    {"--seeds", "REDPANDA_SEEDS", "seed_servers"},
    {"-s", "", "seed_servers"},
    {"--node-id", "", "node_id"},
    {"--schema-registry-addr", "REDPANDA_SCHEMA_REGISTRY_ADDRESS", kRegistryKey},
    {"--pandaproxy-addr", "REDPANDA_PANDAPROXY_ADDRESS", kRestProxyKey},
};

bool is_list(std::string_view key) {
  if (key == "admin" || key == "admin_api_tls") return true;
  if (key.ends_with("_tls")) key.remove_suffix(4);
  return std::ranges::count(kFlags, key, &Flag::key) > 0 && key != "node_id";
}

// Deeper levels only show that they exist.
std::string flat_text(const YAML::Node& node) {
  if (!node.IsSequence()) return node.IsMap() ? "..." : node.Scalar();
  std::vector<std::string> items;
  for (const YAML::Node& item : node) items.push_back(item.IsScalar() ? item.Scalar() : "...");
  return joined(items, "\n");
}

// "internal://0.0.0.0:9092|sasl,host"
void add_entries(const std::string& list, Entries& entries) {
  for (std::string item : split(list, ',')) {
    if (item.empty()) continue;
    Values& entry = entries.emplace_back();
    if (const auto bar = item.find('|'); bar != std::string::npos) {
      entry[kMethod] = item.substr(bar + 1);
      item.erase(bar);
    }
    if (const auto slashes = item.find("://"); slashes != std::string::npos) {
      entry["name"] = item.substr(0, slashes);
      item.erase(0, slashes + 3);
    }
    const auto address = parse_host_port(item);
    entry["address"] = address ? address->host : item;
    if (address) entry["port"] = concat(address->port);
  }
}

Entries entries_of(const YAML::Node& node) {
  Entries entries;
  const auto add = [&entries](const YAML::Node& given) {
    const YAML::Node item = given.IsMap() && given["host"] ? given["host"] : given;
    if (!item.IsMap()) return add_entries(flat_text(item), entries);
    entries.emplace_back();
    for (const auto& one : item) entries.back()[one.first.Scalar()] = flat_text(one.second);
  };
  if (node.IsSequence())
    for (const YAML::Node& item : node) add(item);
  else
    add(node);
  return entries;
}

// New addresses keep the logins of those with the same names.
void replace_list(Config& config, const std::string& key, Entries entries) {
  for (const Values& old : config.lists[key]) {
    if (field(old, kMethod).empty()) continue;
    const auto same = std::ranges::find(entries, listener_name(old), listener_name);
    if (same != entries.end())
      same->try_emplace(kMethod, field(old, kMethod));
    else if (is_on(field(old, kMethod)))
      throw std::runtime_error(concat("The listener '", field(old, "name"), "' of ", key,
                                      " restricts access, but a flag replaces it with listeners of other "
                                      "names. Use the same listener name in the flag"));
  }
  config.lists[key] = std::move(entries);
}

// Sets "LIST[1].FIELD", "LIST.1.FIELD", "LIST.FIELD" or "LIST[1]". Returns false for other keys.
bool set_in_list(Config& config, const std::string& key, const YAML::Node& value) {
  std::size_t end = key.find_first_of(".[");
  while (end != std::string::npos && !is_list(key.substr(0, end))) end = key.find_first_of(".[", end + 1);
  const std::string list = key.substr(0, end);
  // These would turn the data of a single node into that of a cluster.
  if (end == std::string::npos || list == "rpc_server" || list == "advertised_rpc_api" ||
      list == "seed_servers")
    return false;
  const std::string rest = key.substr(end + 1);
  const auto index = parse_number<std::size_t>(rest.substr(0, rest.find_first_of("]."))).value_or(0);
  if (index >= kMaxEntries) throw std::runtime_error(concat("The index of ", key, " is too large"));
  Entries& entries = config.lists[list];
  entries.resize(std::max(entries.size(), index + 1));
  if (const auto name = rest.find_first_not_of("0123456789]."); name != std::string::npos)
    entries[index][rest.substr(name)] = flat_text(value);
  else
    for (const Values& given : entries_of(value))
      for (const auto& [own, text] : given) entries[index][own] = text;
  return true;
}

void set_key(Config& config, std::string key, const YAML::Node& value) {
  if (key.starts_with("redpanda.")) key.erase(0, key.find('.') + 1);
  if (is_list(key))
    replace_list(config, key, entries_of(value));
  else if (!set_in_list(config, key, value))
    config.values[key] = flat_text(value);
}

// Returns false if it is none that matters here. A service runs if it has a section.
bool set_section(Config& config, const std::string& name, const YAML::Node& section) {
  if (!section.IsMap() || (name != "redpanda" && name != "schema_registry" && name != "pandaproxy"))
    return false;
  if (name != "redpanda") config.lists.try_emplace(concat(name, ".", name, "_api"), 1);
  for (const auto& one : section) set_key(config, concat(name, ".", one.first.Scalar()), one.second);
  return true;
}

YAML::Node parse_yaml(const std::string& source, const std::string& text) {
  try {
    return yaml::load(text, {.is_foreign = true});
  } catch (const YAML::Exception& error) {
    throw std::runtime_error(concat(source, ": ", error.what()));
  }
}

void add_files(Config& config, const std::string& file, const ContainerFacts& facts) {
  const auto load = [&facts](const std::string& path) {
    const auto text = facts.exists(path) ? facts.read(path) : std::string();
    if (!text) throw std::runtime_error(text.error());
    const YAML::Node all = parse_yaml(path, *text);
    if (!all.IsMap() && !all.IsNull()) throw std::runtime_error(path + " must be a mapping of settings");
    return all;
  };
  if (facts.exists(file)) {
    config.is_of_testcontainers = facts.read(file).value_or("").starts_with("# Injected by testcontainers");
  } else {  // what the file of Redpanda's image has
    config.lists = {{kRegistryKey, Entries(1)}, {kRestProxyKey, Entries(1)}};
    config.values["developer_mode"] = "true";
  }
  for (const auto& one : load(file)) set_section(config, one.first.Scalar(), one.second);
  for (const auto& one : load("/etc/redpanda/.bootstrap.yaml")) {
    const std::string key = one.first.Scalar(), before = field(config.values, key);
    const bool keeps_guard =
        is_on(before) && (key == "admin_api_require_auth" || tools::restricts_access(key, before));
    if (!keeps_guard) set_key(config, key, one.second);
  }
}

}  // namespace

Config read_config(std::span<const std::string> words, const Variables& variables,
                   const ContainerFacts& facts) {
  Config config;
  std::string file = "/etc/redpanda/redpanda.yaml";
  Values flags;
  std::vector<std::pair<std::string, YAML::Node>> assigned;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const auto equals = words[i].find('=');
    const std::string name = words[i].substr(0, equals);
    std::string value = equals == std::string::npos ? "" : words[i].substr(equals + 1);
    if (equals == std::string::npos && i + 1 < words.size() && !words[i + 1].starts_with('-'))
      value = words[++i];
    if (name == "--set" && !value.contains('=') && i + 1 < words.size() && !words[i + 1].starts_with("--"))
      value += "=" + words[++i];
    if (const auto* flag = std::ranges::find(kFlags, name, &Flag::name); flag != std::end(kFlags)) {
      std::erase(value, '"');  // rpk reads its lists as CSV
      std::string& list = flags[std::string(flag->key)];
      list += concat(list.empty() ? "" : ",", value);
    } else if (const auto inner = value.find('='); name == "--set" && inner != std::string::npos) {
      // The command was split at each blank, also within a list or a mapping.
      const bool is_nested = value[inner + 1] == '[' || value[inner + 1] == '{';
      while (is_nested && i + 1 < words.size() && !words[i + 1].starts_with('-')) value += " " + words[++i];
      assigned.emplace_back(value.substr(0, inner), parse_yaml(name, value.substr(inner + 1)));
    } else if (name == "--config") {
      file = value;
    } else if (name == "--mode") {
      config.is_dev_container = value == "dev-container";
      assigned.emplace(assigned.begin(), "developer_mode", YAML::Node(concat(config.is_dev_container)));
    } else if (name == kBypassFlag) {
      config.values[name] = value.empty() ? "true" : value;
    } else {
      config.unused_flags.push_back(name);
    }
  }
  add_files(config, file, facts);
  for (const Flag& flag : kFlags)
    if (const auto found = variables.find(flag.variable); found != variables.end())
      set_key(config, std::string(flag.key), YAML::Node(found->second));
  // The flags win. They also come first, so that an index in --set means one of their listeners.
  for (const auto& [key, value] : flags) set_key(config, key, YAML::Node(value));
  for (const auto& [key, value] : assigned)
    if (!set_section(config, key, value)) set_key(config, key, value);
  for (const auto& [key, value] : flags) set_key(config, key, YAML::Node(value));
  return config;
}

std::string field(const Values& values, std::string_view key) {
  const auto found = values.find(key);
  return found == values.end() ? std::string() : found->second;
}

std::string take(Values& values, const std::string& key) {
  const auto taken = values.extract(key);
  return taken ? taken.mapped() : std::string();
}

bool is_on(std::string_view value) {
  constexpr std::string_view kOff[] = {"", "false", "no", "off", "0", "none", "null"};
  return std::ranges::count(kOff, lower_case(value)) == 0;
}

std::string listener_name(const Values& entry) {
  return field(entry, "name").empty() ? "PLAINTEXT" : upper_case(field(entry, "name"));
}

}  // namespace barnabas::apps::redpanda
