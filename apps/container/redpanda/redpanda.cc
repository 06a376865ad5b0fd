#include "apps/container/redpanda/redpanda.h"

#include <algorithm>
#include <stdexcept>

#include "apps/container/redpanda/guards.h"
#include "client/admin/redpanda_properties.h"
#include "common/contains.h"
#include "common/hashing/xxhash.h"
#include "common/strings/joined.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "node/zookeeper/role_settings.h"

namespace barnabas::apps {
namespace redpanda {
namespace {

constexpr std::uint16_t kKafkaPort = 9092, kRpcPort = 33145;

struct Service {
  const char* name;  // as in barnabas.NAME.listeners
  const char* key;
  std::uint16_t port;
};
constexpr Service kServices[] = {
    {"registry", kRegistryKey, 8081}, {"rest", kRestProxyKey, 8082}, {"redpanda", "admin", 9644}};

struct Listener {
  std::string name;
  client::Address address;
  std::string to_string() const { return concat(name, "://", address); }
  bool is_anywhere() const { return address.host.empty() || address.host == "0.0.0.0"; }
};

Listener listener_of(const Values& entry, std::uint16_t usual_port) {
  const std::string text = field(entry, "port");
  const auto port = text.empty() ? usual_port : parse_number<std::uint16_t>(text);
  if (!port)
    throw std::runtime_error(
        concat("'", text,
               "' is not a port. Replace it in Redpanda's flags or settings with a number from 0 to 65535"));
  std::string host = field(entry, "address");
  std::erase_if(host, [](char one) { return one == '[' || one == ']'; });
  return {listener_name(entry), {host, *port}};
}

std::vector<Listener> listeners_in(const Entries& entries, std::uint16_t usual_port) {
  std::vector<Listener> listeners;
  for (const Values& entry : entries) listeners.push_back(listener_of(entry, usual_port));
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

// The nodes replicate at their RPC addresses, and all of them become controllers. The first seed, or the node
// without seeds, founds the cluster.
void add_addresses(Config& config, Guards& guards, const ContainerFacts& facts, broker::ConfigTexts& texts) {
  std::vector<Listener> told = listeners_in(config.lists["advertised_kafka_api"], kKafkaPort);
  Entries& entries = config.lists["kafka_api"];
  if (entries.empty()) entries.emplace_back();
  if (!told.empty() && !entries.front().contains("address"))
    entries.front().try_emplace("name", told.front().name);
  std::vector<Listener> bound = listeners_in(entries, kKafkaPort);
  std::vector<std::string> protocols;
  for (const Values& entry : entries)
    protocols.push_back(concat(listener_name(entry), ":", guards.secure_listener(entry)));
  for (const Listener& one : bound) {
    if (std::ranges::count(told, one.name, &Listener::name) > 0) continue;
    told.push_back({one.name, {one.is_anywhere() ? "127.0.0.1" : one.address.host, one.address.port}});
  }
  for (Listener& one : told)
    if (one.is_anywhere()) one.address.host = "127.0.0.1";
  const std::vector<Listener> rpc = listeners_in(config.lists["rpc_server"], kRpcPort);
  const std::vector<Listener> told_rpc = listeners_in(config.lists["advertised_rpc_api"], kRpcPort);
  std::vector<client::Address> seeds;
  for (const Listener& seed : listeners_in(config.lists["seed_servers"], kRpcPort))
    seeds.push_back(seed.address);
  const bool has_rpc = !rpc.empty() || !told_rpc.empty() || !seeds.empty();
  bool is_founder = true;
  if (has_rpc) {
    bound.push_back({"RPC", rpc.empty() ? client::Address{"", kRpcPort} : rpc.front().address});
    told.push_back({"RPC", told_rpc.empty() ? bound.back().address : told_rpc.front().address});
    if (told.back().is_anywhere()) told.back().address.host = facts.host_name;
    is_founder = seeds.empty() || seeds.front() == told.back().address;
    // The first seed may have lost its volume, so it asks the others before it founds a cluster.
    if (!is_founder || seeds.size() == 1) std::erase(seeds, told.back().address);
  } else if (guards.restricts_clients()) {
    bound.push_back({"RPC", {"127.0.0.1", kRpcPort}});
    told.push_back(bound.back());
  }
  const bool has_own_listener = bound.size() > entries.size();
  if (has_own_listener) protocols.push_back("RPC:" + guards.secure_rpc(!is_founder));
  texts["listeners"] = joined(bound);
  texts["advertised.listeners"] = joined(told);
  texts["listener.security.protocol.map"] = joined(protocols);
  texts["inter.broker.listener.name"] = has_own_listener ? "RPC" : bound.front().name;
  std::string id = take(config.values, "node_id");
  if (id.empty()) id = is_founder ? "0" : concat(id_of(told.back().address.host));
  texts["node.id"] = id;
  texts["process.roles"] = "broker,controller";
  if (!has_rpc) return;
  if (const auto made = node::make_founder(texts, facts.host_name); !made)
    throw std::runtime_error(made.error());
  node::share_control(texts, seeds);
}

void add_services(Config& config, Guards& guards, broker::ConfigTexts& texts) {
  const bool has_admin_address = !config.lists["admin"].empty();
  if (!has_admin_address) config.lists["admin"].emplace_back();
  for (const Service& service : kServices) {
    std::vector<std::string> urls;
    for (const Values& entry : config.lists[service.key]) {
      Listener one = listener_of(entry, service.port);
      if (one.is_anywhere()) one.address.host = "0.0.0.0";
      urls.push_back(concat(guards.secure_http(service.name, service.key, entry), "://", one.address));
    }
    if (!urls.empty()) texts[concat("barnabas.", service.name, ".listeners")] = joined(urls);
  }
  if (std::string& own = texts["barnabas.redpanda.listeners"]; !has_admin_address && own.starts_with("http:"))
    own = "auto:9644";
}

// Earlier versions ignored data_directory, so the volume stays in use if it has data.
std::string directory_of(Config& config, const ContainerFacts& facts) {
  const std::string given = take(config.values, "data_directory");
  const bool is_usual = given.empty() || given.starts_with("/var/lib/redpanda/data");
  const std::string directory =
      is_usual || facts.exists(facts.data_directory + "/meta.properties") ? facts.data_directory : given;
  if (facts.exists(directory + "/redpanda/controller"))
    throw std::runtime_error(concat(directory, " has the data of Redpanda, whose format is not Kafka's. ",
                                    "Copy its topics with a client, and start with an empty volume"));
  return directory;
}

// Redpanda syncs each write, except in its mode for development. Where settings disagree, syncing wins.
bool syncs_writes(Config& config) {
  const auto is_true = [](const std::string& value) { return lower_case(value) == "true"; };
  const std::string bypass = take(config.values, kBypassFlag),
                    caching = take(config.values, "write_caching_default");
  const bool is_for_development = is_true(take(config.values, "developer_mode"));
  if (is_true(bypass)) return false;
  return caching.empty() ? !is_for_development || !bypass.empty() : !is_true(caching);
}

// Null keeps the offsets of groups for ever.
void add_offset_retention(Config& config, broker::ConfigTexts& texts) {
  constexpr std::int64_t kCenturyMinutes = 100LL * 365 * 24 * 60;
  const auto given = config.values.extract("group_offset_retention_sec");
  if (!given) return;
  const auto seconds = parse_number<std::int64_t>(given.mapped());
  texts["offsets.retention.minutes"] =
      concat(seconds ? std::min((*seconds - 1) / 60 + 1, kCenturyMinutes) : kCenturyMinutes);
}

// The owner relies on these, and no client would notice that they have no effect.
bool is_protection(const std::string& key, const std::string& value) {
  constexpr std::string_view kRedpandasDefaults[] = {"", "__consumer_offsets", "_redpanda.audit_log",
                                                     "_schemas"};
  if (key == "kafka_nodelete_topics" || key == "kafka_noproduce_topics")
    return std::ranges::any_of(
        split(value, '\n'), [&](const std::string& topic) { return !contains(kRedpandasDefaults, topic); });
  return (key == "cloud_storage_enabled" || key == "audit_enabled") && is_on(value);
}

// The mode dev-container gives up the safety of the data, and Redpanda's quickstart uses it with these
// settings.
void refuse_lost_protections(const Config& config) {
  std::vector<std::string> keys;
  for (const auto& [key, value] : config.values)
    if (is_protection(key, value)) keys.push_back(key);
  if (!keys.empty() && !config.is_dev_container)
    throw std::runtime_error(concat("These settings of Redpanda protect data, but have no effect here: ",
                                    joined(keys, ", "), ". Remove them to start without that"));
}

ContainerSettings settings_from(Config config, const Variables& variables, const ContainerFacts& facts) {
  ContainerSettings settings;
  settings.texts = {{"log.dirs", directory_of(config, facts)},
                    {"barnabas.flush", syncs_writes(config) ? "group" : "never"},
                    {"barnabas.dynamic.topic.defaults", "true"},
                    {"barnabas.new.cluster.id", ""},  // not the fixed id of another image
                    {"group.initial.rebalance.delay.ms", "0"}};
  complete_single_node(settings.texts);
  Guards guards(config, variables, facts, settings);
  add_addresses(config, guards, facts, settings.texts);
  add_services(config, guards, settings.texts);
  guards.finish();
  add_offset_retention(config, settings.texts);
  refuse_lost_protections(config);
  std::vector<std::string> unused = config.unused_flags;
  for (const auto& [key, value] : config.values) {
    const bool is_default = key == "tombstone_retention_ms" && value.empty();
    if (const std::string_view setting = client::setting_of_property(key); !setting.empty() && !is_default)
      settings.texts[std::string(setting)] = joined(split(value, '\n'));
    else
      unused.push_back(key);
  }
  if (!unused.empty()) settings.notes.push_back(concat("Without effect here: ", joined(unused, ", ")));
  return settings;
}

}  // namespace
}  // namespace redpanda

Result<ContainerSettings, std::string> redpanda_settings(std::span<const std::string> words,
                                                         const Variables& variables,
                                                         const ContainerFacts& facts) {
  try {
    return redpanda::settings_from(redpanda::read_config(words, variables, facts), variables, facts);
  } catch (const std::runtime_error& error) {
    return unexpected(std::string(error.what()));
  }
}

}  // namespace barnabas::apps
