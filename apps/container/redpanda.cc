#include "apps/container/redpanda.h"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <map>

#include "common/host_port.h"
#include "common/joined.h"
#include "common/letter_case.h"
#include "common/text.h"
#include "common/xxhash.h"
#include "node/discovery/role_settings.h"
#include "tools/rpk/properties.h"

namespace barnabas::apps {
namespace {

constexpr std::uint16_t kKafkaPort = 9092, kRpcPort = 33145;
constexpr std::string_view kRegistryKey = "schema_registry.schema_registry_api";
constexpr std::string_view kRestProxyKey = "pandaproxy.pandaproxy_api";

// What runs beside the broker, unless the owner's file lacks the section and no flag asks for it.
struct Service {
  const char* section;
  std::string_view key;
  std::uint16_t port;
  const char* setting;
};
constexpr Service kServices[] = {{"schema_registry", kRegistryKey, 8081, "barnabas.registry.listeners"},
                                 {"pandaproxy", kRestProxyKey, 8082, "barnabas.rest.listeners"}};

// By the names in redpanda.yaml. Lists have commas between their items.
using Values = std::map<std::string, std::string, std::less<>>;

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

// Addresses become "name://host:port". Other mappings only keep the keys that are switched on.
std::string text_of(const YAML::Node& node, int depth = 0) {
  constexpr std::size_t kMostItems = 30;  // with the depth, a limit for aliases of aliases
  if (node.IsScalar()) return node.Scalar();
  if (depth > 2 || node.size() > kMostItems) return "...";
  std::vector<std::string> items;
  if (node.IsSequence()) {
    for (const YAML::Node& item : node) items.push_back(text_of(item, depth + 1));
  } else if (node.IsMap() && node["address"]) {
    const auto name = node["name"].as<std::string>("");
    const auto login = node["authentication_method"].as<std::string>("none");
    items.push_back(concat(name, name.empty() ? "" : "://", node["address"].as<std::string>(), ":",
                           node["port"].as<std::string>(""), login == "none" ? "" : " with login"));
  } else if (node.IsMap() && node["host"]) {
    items.push_back(text_of(node["host"], depth + 1));
  } else if (node.IsMap()) {
    items.emplace_back(node["enabled"].as<bool>(false) ? "true" : "false");
  }
  return joined(items);
}

std::string without_section(std::string key) {
  constexpr std::string_view kSection = "redpanda.";
  return key.starts_with(kSection) ? key.erase(0, kSection.size()) : key;
}

// Throws YAML::Exception.
void add_file(const std::string& text, bool has_sections, Values& values) {
  const YAML::Node file = YAML::Load(text);
  for (const Service& service : kServices) {
    const YAML::Node own = has_sections && file.IsMap() ? file[service.section] : YAML::Node();
    if (!own || !own.IsMap()) continue;
    values[std::string(service.key)] = "0.0.0.0";
    for (const auto& entry : own)
      values[concat(service.section, ".", entry.first.as<std::string>())] = text_of(entry.second);
  }
  const YAML::Node section = has_sections && file.IsMap() ? file["redpanda"] : file;
  if (!section || !section.IsMap()) return;
  for (const auto& entry : section)
    values[without_section(entry.first.as<std::string>())] = text_of(entry.second);
}

// Throws YAML::Exception. Returns the flags without an effect.
std::vector<std::string> add_flags(std::span<const std::string> words, Values& values, std::string& file) {
  std::vector<std::string> unused;
  Values given;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const auto equals = words[i].find('=');
    const std::string name = words[i].substr(0, equals);
    std::string value = equals == std::string::npos ? "" : words[i].substr(equals + 1);
    if (equals == std::string::npos && i + 1 < words.size() && !words[i + 1].starts_with('-'))
      value = words[++i];
    if (const auto* flag = std::ranges::find(kFlags, name, &Flag::name); flag != std::end(kFlags)) {
      std::string& list = given[std::string(flag->key)];
      list += concat(list.empty() ? "" : ",", value);
    } else if (const auto inner = value.find('='); name == "--set" && inner != std::string::npos) {
      values[without_section(value.substr(0, inner))] = text_of(YAML::Load(value.substr(inner + 1)));
    } else if (name == "--config") {
      file = value;
    } else {
      unused.push_back(name);
    }
  }
  for (auto& [key, value] : given) values[key] = std::move(value);
  return unused;
}

struct Listener {
  std::string name;
  client::Address address;
  std::string to_string() const { return concat(name, "://", address); }
  bool is_anywhere() const { return address.host.empty() || address.host == "0.0.0.0"; }
};

// "internal://0.0.0.0:9092,host"
std::vector<Listener> listeners_in(std::string_view list, std::uint16_t usual_port) {
  std::vector<Listener> listeners;
  for (const std::string& item : split(list, ',')) {
    const auto slashes = item.find("://");
    const bool has_name = slashes != std::string::npos;
    const std::string rest = has_name ? item.substr(slashes + 3) : item;
    const HostPort address = parse_host_port(rest).value_or(HostPort{rest, usual_port});
    if (!item.empty())
      listeners.push_back(
          {has_name ? upper_case(item.substr(0, slashes)) : "PLAINTEXT", {address.host, address.port}});
  }
  return listeners;
}

// Redpanda assigns ids itself. These are the same at each start: the last number in the host's name.
// The founder has 0.
std::int32_t id_of(const std::string& host) {
  constexpr std::uint64_t kIdsFromHashes = 1'000'000;
  const bool is_address = host.find_first_not_of("0123456789.") == std::string::npos;
  const std::string name = is_address ? host : host.substr(0, host.find('.'));
  const auto number = parse_number<std::int32_t>(name.substr(name.find_last_not_of("0123456789") + 1));
  return number > 0 ? *number : static_cast<std::int32_t>(1000 + xxh3_64(as_bytes(host)) % kIdsFromHashes);
}

std::string take(Values& values, const std::string& key) {
  const auto taken = values.extract(key);
  return taken ? taken.mapped() : std::string();
}

// The nodes replicate at their RPC addresses, and all of them become controllers. The first seed, or the node
// without seeds, founds the cluster.
Result<void, std::string> add_addresses(Values& values, const ContainerFacts& facts,
                                        broker::ConfigTexts& texts) {
  std::vector<Listener> bound = listeners_in(take(values, "kafka_api"), kKafkaPort);
  std::vector<Listener> told = listeners_in(take(values, "advertised_kafka_api"), kKafkaPort);
  if (bound.empty()) bound.push_back({told.empty() ? "PLAINTEXT" : told.front().name, {"", kKafkaPort}});
  for (const Listener& one : bound) {
    if (std::ranges::count(told, one.name, &Listener::name) > 0) continue;
    told.push_back({one.name, {one.is_anywhere() ? "127.0.0.1" : one.address.host, one.address.port}});
  }
  for (Listener& one : told)
    if (one.is_anywhere()) one.address.host = "127.0.0.1";
  const std::vector<Listener> rpc = listeners_in(take(values, "rpc_server"), kRpcPort);
  const std::vector<Listener> told_rpc = listeners_in(take(values, "advertised_rpc_api"), kRpcPort);
  std::vector<client::Address> seeds;
  for (const Listener& seed : listeners_in(take(values, "seed_servers"), kRpcPort))
    seeds.push_back(seed.address);
  const bool has_rpc = !rpc.empty() || !told_rpc.empty() || !seeds.empty();
  if (has_rpc) {
    bound.push_back({"RPC", rpc.empty() ? client::Address{"", kRpcPort} : rpc.front().address});
    told.push_back({"RPC", told_rpc.empty() ? bound.back().address : told_rpc.front().address});
    if (told.back().is_anywhere()) told.back().address.host = facts.host_name;
    if (!seeds.empty() && seeds.front() == told.back().address) seeds.clear();
    std::erase(seeds, told.back().address);
  }
  std::vector<std::string> protocols;
  protocols.reserve(bound.size());
  for (const Listener& one : bound) protocols.push_back(one.name + ":PLAINTEXT");
  texts["listeners"] = joined(bound);
  texts["advertised.listeners"] = joined(told);
  texts["listener.security.protocol.map"] = joined(protocols);
  texts["inter.broker.listener.name"] = has_rpc ? "RPC" : bound.front().name;
  std::string id = take(values, "node_id");
  if (id.empty()) id = seeds.empty() ? "0" : concat(id_of(told.back().address.host));
  texts["node.id"] = id;
  texts["process.roles"] = "broker,controller";
  if (!has_rpc) return {};
  if (const auto made = node::make_founder(texts, facts.host_name); !made) return unexpected(made.error());
  node::share_control(texts, seeds);
  return {};
}

// Returns an error or an empty string.
std::string check_access(const Values& values) {
  for (const auto& [key, value] : values)
    if (tools::restricts_access(key, value) ||
        ((key == "kafka_api" || key == kRegistryKey || key == kRestProxyKey) &&
         value.contains(" with login")))
      return concat("Redpanda's setting ", key, " restricts access, and has no effect here. ",
                    "Start the container with Kafka's variables for TLS and SASL");
  return {};
}

Result<ContainerSettings, std::string> settings_from(Values values, std::vector<std::string> unused,
                                                     const ContainerFacts& facts) {
  if (facts.exists(facts.data_directory + "/redpanda/controller"))
    return unexpected(concat(facts.data_directory, " has the data of Redpanda, whose format is not ",
                             "Kafka's. Copy its topics with a client, and start with an empty volume"));
  if (std::string error = check_access(values); !error.empty()) return unexpected(std::move(error));
  ContainerSettings settings;
  settings.texts = {{"log.dirs", facts.data_directory},
                    {"admin.listeners", "auto,auto:9644"},
                    {"barnabas.dynamic.topic.defaults", "true"},
                    {"group.initial.rebalance.delay.ms", "0"}};
  complete_single_node(settings.texts);
  if (auto added = add_addresses(values, facts, settings.texts); !added) return unexpected(added.error());
  for (const Service& service : kServices) {
    std::vector<std::string> urls;
    for (const Listener& one : listeners_in(take(values, std::string(service.key)), service.port))
      urls.push_back(concat(
          "http://", client::Address{one.is_anywhere() ? "0.0.0.0" : one.address.host, one.address.port}));
    if (!urls.empty()) settings.texts[service.setting] = joined(urls);
  }
  for (const auto& [key, value] : values) {
    if (const std::string_view setting = tools::setting_of_property(key); !setting.empty())
      settings.texts[std::string(setting)] = value;
    else
      unused.push_back(key);
  }
  if (!unused.empty()) settings.notes.push_back(concat("Without effect here: ", joined(unused, ", ")));
  return settings;
}

}  // namespace

Result<ContainerSettings, std::string> redpanda_settings(std::span<const std::string> words,
                                                         const Variables& variables,
                                                         const ContainerFacts& facts) {
  std::string source = "--set", file = "/etc/redpanda/redpanda.yaml";
  try {
    Values values;
    for (const Flag& flag : kFlags)
      if (const auto found = variables.find(flag.variable); found != variables.end())
        values[std::string(flag.key)] = found->second;
    std::vector<std::string> unused = add_flags(words, values, file);
    for (const std::string& path : {std::string("/etc/redpanda/.bootstrap.yaml"), file}) {
      if (!facts.exists(path)) continue;
      const auto text = facts.read(source = path);
      if (!text) return unexpected(text.error());
      Values of_file;
      add_file(*text, path == file, of_file);
      if (std::string error = check_access(of_file); !error.empty()) return unexpected(std::move(error));
      values.merge(of_file);
    }
    if (!facts.exists(file))  // that of Redpanda's image has both sections
      for (const Service& service : kServices) values.try_emplace(std::string(service.key), "0.0.0.0");
    return settings_from(std::move(values), std::move(unused), facts);
  } catch (const YAML::Exception& error) {
    return unexpected(concat(source, ": ", error.what()));
  }
}

}  // namespace barnabas::apps
