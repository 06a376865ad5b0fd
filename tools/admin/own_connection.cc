#include "tools/admin/own_connection.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <thread>

#include "client/listens.h"
#include "common/host_port.h"
#include "common/strings/joined.h"
#include "common/strings/letter_case.h"
#include "tools/framework/property_options.h"
#include "tools/framework/text_file.h"

namespace barnabas::tools {
namespace {

// An empty variable in a script must not choose another cluster.
OwnConnection::Given given_connection(const Options& options) {
  const auto value_of = [&options](std::string_view name) {
    std::optional<std::string> value = options.knows(name) ? options.optional(name) : std::nullopt;
    if (value == "") options.refuse(concat("--", name, " has an empty value."));
    return value;
  };
  for (const char* name : {"bootstrap-server", "broker-list"})
    if (value_of(name)) options.forbid(name, {kBrokers.name});
  return {options.has(kBrokers.name) ? value_of(kBrokers.name) : bootstrap_servers(options),
          value_of(kCommandConfig.name), value_of(kSchemaRegistry.name)};
}

std::optional<std::string> first_named(const std::optional<std::string>& given, const Option& option,
                                       const Properties& file, std::string_view key) {
  if (given) return given;
  if (auto variable = own_variable(option.name)) return variable;
  const std::string value = text_property(file, key, "");
  return value.empty() ? std::nullopt : std::optional(value);
}

}  // namespace

std::optional<std::string> own_variable(std::string_view option) {
  std::string name = "BARNABAS_" + upper_case(option);
  std::ranges::replace(name, '-', '_');
  const char* const text = std::getenv(name.c_str());
  return text == nullptr || *text == '\0' ? std::nullopt : std::optional<std::string>(text);
}

Options own_options(std::string_view purpose, std::vector<Option> options, Arguments arguments) {
  options.insert(options.begin(), {kBrokers,
                                   {"bootstrap-server", kBrokers.value, "Another name for the brokers."},
                                   kCommandConfig,
                                   {"broker-list", kBrokers.value, {}},
                                   {"zookeeper", "HOST:PORT", {}}});
  const std::string no_options[] = {"--"};
  return options_or_help({purpose, std::move(options)}, arguments.empty() ? no_options : arguments);
}

bool has_brokers_option(const Options& options) {
  return options.has_any({kBrokers.name, "bootstrap-server", "broker-list", "zookeeper"});
}

OwnConnection::OwnConnection(const Given& given)
    : file_(read_command_config(given.command_config ? given.command_config
                                                     : own_variable(kCommandConfig.name))),
      brokers_(first_named(given.brokers, kBrokers, file_, "bootstrap.servers")),
      registry_(first_named(given.schema_registry, kSchemaRegistry, file_, "schema.registry.url")) {
  if (!brokers_) return;
  std::vector<std::string> brokers = split(*brokers_, ',');
  std::erase(brokers, "");
  for (std::string& broker : brokers)
    if (!broker.contains(':') || broker.ends_with(']')) broker += ":9092";
  brokers_ = joined(brokers);
}

OwnConnection::OwnConnection(const Options& options) : OwnConnection(given_connection(options)) {}

Properties OwnConnection::cluster() const {
  Properties all = file_;
  std::erase_if(all, [](const auto& one) {
    return one.first.starts_with("schema.registry.") || one.first.starts_with("basic.auth.") ||
           one.first.starts_with("bearer.auth.");
  });
  if (find_property(all, "request.timeout.ms") == nullptr)
    all.emplace_back("request.timeout.ms", text_property(all, "default.api.timeout.ms", "10000"));
  if (find_property(all, "default.api.timeout.ms") == nullptr)
    all.emplace_back("default.api.timeout.ms", text_property(all, "request.timeout.ms", ""));
  all.emplace_back("bootstrap.servers", brokers_.value_or("localhost:9092"));
  return all;
}

std::vector<client::Address> OwnConnection::default_registries() const {
  std::vector<client::Address> all = admin().bootstrap_servers;
  for (client::Address& address : all) address.port = 8081;
  all.erase(std::ranges::unique(all).begin(), all.end());
  return all;
}

Properties OwnConnection::registry() const {
  Properties all = file_;
  std::string urls = registry_.value_or("");
  if (!registry_)
    for (const client::Address& address : default_registries())
      urls += concat(urls.empty() ? "" : ",", "http://", address);
  all.emplace_back("schema.registry.url", urls);
  all = client_properties(all, ClientKind::kAdmin);
  all.emplace_back("plain.json", "true");
  return all;
}

bool OwnConnection::finds_registry() const {
  return registry_ || std::ranges::any_of(default_registries(), client::listens);
}

client::RegistryTransport OwnConnection::registry_transport() const {
  const Properties settings = registry();
  auto transport = client::registry_transport(security::SettingLookup([&settings](std::string_view name) {
    const std::string* found = find_property(settings, name);
    return found == nullptr ? std::nullopt : std::optional(*found);
  }));
  if (!transport) throw illegal_argument(transport.error());
  return std::move(*transport);
}

client::RegistryTransport OwnConnection::patient_registry_transport() const {
  return [send = registry_transport(),
          patience = time_property(file_, "default.api.timeout.ms", std::chrono::seconds(10))](
             const std::string& method, const std::string& target, const std::string& body) {
    const auto end = std::chrono::steady_clock::now() + patience;
    for (;; std::this_thread::sleep_for(std::chrono::milliseconds(100))) {
      auto response = send(method, target, body);
      if ((response && response->status < 500) || std::chrono::steady_clock::now() >= end) return response;
    }
  };
}

}  // namespace barnabas::tools
