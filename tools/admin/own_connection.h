// The options and variables with which all our own commands reach the brokers and the schema registry.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/registry/registry_client.h"
#include "common/settings/properties.h"
#include "tools/admin/settings.h"
#include "tools/framework/options.h"

namespace barnabas::tools {

inline constexpr Option kBrokers{
    .name = "brokers",
    .value = "HOST:PORT,...",
    .help = "The brokers. Default: BARNABAS_BROKERS. Most commands otherwise take localhost:9092.",
    .alias = "b"};
inline constexpr Option kCommandConfig{
    "command-config", "FILE",
    "A client's properties, such as TLS and SASL. Default: BARNABAS_COMMAND_CONFIG."};
inline constexpr Option kSchemaRegistry{
    "schema-registry", "URL,...",
    "A schema registry: http://[user:password@]host:port. Default: BARNABAS_SCHEMA_REGISTRY."};

// For the commands that store something lasting in a cluster, and so have no default.
inline constexpr std::string_view kNoBrokers = "Name the brokers with -b or BARNABAS_BROKERS.";

// The variable of an option, such as BARNABAS_COMMAND_CONFIG for "command-config". An empty one is absent.
std::optional<std::string> own_variable(std::string_view option);

// As options_or_help(), with the options for the brokers before `options`. There may be no arguments.
Options own_options(std::string_view purpose, std::vector<Option> options, Arguments arguments);
bool has_brokers_option(const Options& options);

// Each setting comes from its option, or else from its variable, the file of --command-config, or a default.
// Constant; any thread.
class OwnConnection {
 public:
  struct Given {
    std::optional<std::string> brokers = {}, command_config = {}, schema_registry = {};
  };

  // Both read the file, which may be a pipe. They throw Failure if that fails.
  explicit OwnConnection(const Given& given);
  explicit OwnConnection(const Options& options);

  // Each with its port; none if only the default applies.
  const std::optional<std::string>& named_brokers() const { return brokers_; }
  const std::optional<std::string>& named_registry() const { return registry_; }
  const Properties& file() const { return file_; }
  bool has_login() const { return !file_.empty() || registry_.value_or("").contains('@'); }

  // The settings of Kafka's clients.
  Properties cluster() const;
  AdminSettings admin() const { return admin_settings(cluster(), std::nullopt); }
  // The settings of Confluent's serializers. The default is port 8081 on the hosts of the brokers.
  Properties registry() const;
  // Whether a registry is named, or a default address accepts connections. Blocks.
  bool finds_registry() const;
  // Throws Failure for invalid settings.
  client::RegistryTransport registry_transport() const;
  // The same, but a request is repeated for default.api.timeout.ms while the registry is down or starts.
  client::RegistryTransport patient_registry_transport() const;

 private:
  std::vector<client::Address> default_registries() const;

  Properties file_;
  std::optional<std::string> brokers_, registry_;
};

}  // namespace barnabas::tools
