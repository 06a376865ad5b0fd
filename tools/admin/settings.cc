#include "tools/admin/settings.h"

#include <cstdlib>

#include "common/host_port.h"
#include "common/logging.h"
#include "network/socket_address.h"
#include "security/settings.h"
#include "tools/admin/zookeeper_brokers.h"
#include "tools/framework/print.h"
#include "tools/framework/property_options.h"

namespace barnabas::tools {
namespace {

const Logger settings_logger("org.apache.kafka.clients.ClientUtils");

constexpr std::string_view kConfigException = "org.apache.kafka.common.config.ConfigException";

void read_milliseconds(const SettingsReader& properties, std::string_view name,
                       std::chrono::milliseconds& out) {
  const std::string* text = properties.find(name);
  if (text == nullptr) return;
  const auto number = parse_number<std::int32_t>(trim(*text));
  const auto refuse = [&](std::string_view reason) {
    throw Failure(std::string(kConfigException),
                  concat("Invalid value ", *text, " for configuration ", name, ": ", reason));
  };
  if (!number) refuse("Not a number of type INT");
  if (*number < 0) refuse("Value must be at least 0");
  out = std::chrono::milliseconds(*number);
}

// "PLAINTEXT://kafka:9092", "kafka:9092" or "[::1]:9092".
std::optional<client::Address> parse_address(std::string_view text) {
  if (const auto scheme = text.find("://"); scheme != std::string_view::npos) text.remove_prefix(scheme + 3);
  const auto address = parse_host_port(text);
  if (!address || address->host.empty()) return std::nullopt;
  return client::Address{address->host, address->port};
}

[[noreturn]] void refuse_creation(std::string_view client, std::string_view reason) {
  settings_logger.error(reason);
  throw Failure("org.apache.kafka.common.KafkaException", concat("Failed to ", client));
}

// Names that cannot be resolved are skipped, as by Kafka's clients.
std::vector<client::Address> parse_servers(std::string_view list, std::string_view client) {
  std::vector<client::Address> servers;
  for (const std::string& text : split(list, ',')) {
    if (text.empty()) continue;
    auto address = parse_address(text);
    // The errors below would repeat the address with its password.
    if (text.contains('@'))
      refuse_creation(client, "The address of a broker takes no login. Put it into the client's properties.");
    if (!address) refuse_creation(client, concat("Invalid url in bootstrap.servers: ", text));
    if (const auto found = network::resolve_for_connecting(address->host, address->port)) {
      servers.push_back(std::move(*address));
    } else {
      settings_logger.warn("Couldn't resolve server ", text,
                           " from bootstrap.servers as DNS resolution failed for ", address->host, ": ",
                           found.error());
    }
  }
  if (servers.empty()) refuse_creation(client, "No resolvable bootstrap urls given in bootstrap.servers");
  return servers;
}

std::shared_ptr<const security::ClientSecurity> security_of(const SettingsReader& properties,
                                                            std::string_view client) {
  auto security = security::read_client_security(properties);
  if (!security) refuse_creation(client, security.error());
  return std::move(*security);
}

}  // namespace

Syntax connecting(std::string_view purpose, std::vector<Option> options) {
  Syntax syntax{purpose,
                {{"bootstrap-server", "host:port,...", "The brokers to connect to."},
                 {"command-config", "file", "A properties file with settings of the connection."},
                 {"broker-list", "host:port,...", {}},
                 {"zookeeper", "host:port", {}}}};
  syntax.options.insert(syntax.options.end(), options.begin(), options.end());
  return syntax;
}

void require_servers(const Options& options) {
  if (!options.has_any({"broker-list", "zookeeper"})) options.require({"bootstrap-server"});
}

std::optional<std::string> bootstrap_servers(const Options& options) {
  if (options.has("bootstrap-server")) return options.value("bootstrap-server");
  if (options.has("broker-list")) return options.value("broker-list");
  return broker_instead_of_zookeeper(options);
}

std::optional<std::string> broker_instead_of_zookeeper(const Options& options) {
  if (!options.has("zookeeper")) return std::nullopt;
  const char* configured = std::getenv("BARNABAS_TOOLS_BOOTSTRAP");
  std::string servers =
      configured != nullptr && *configured != '\0' ? configured : find_brokers(options.value("zookeeper"));
  print_error_line("--zookeeper ", options.value("zookeeper"), " stands for ", "--bootstrap-server ",
                   servers);
  return servers;
}

AdminSettings connection_settings(const SettingsReader& properties,
                                  std::optional<std::string> bootstrap_servers, ClientKind kind) {
  const std::string_view client = kind == ClientKind::kAdmin      ? "create new KafkaAdminClient"
                                  : kind == ClientKind::kProducer ? "construct kafka producer"
                                                                  : "construct kafka consumer";
  AdminSettings settings;
  read_milliseconds(properties, "default.api.timeout.ms", settings.api_timeout);
  read_milliseconds(properties, "request.timeout.ms", settings.request_timeout);
  read_milliseconds(properties, "retry.backoff.ms", settings.retry_backoff);
  client::ClusterOptions& cluster = settings.cluster;
  cluster.refresh.max = time_property(properties, "retry.backoff.max.ms", cluster.refresh.max);
  cluster.refresh.initial = std::min(settings.retry_backoff, cluster.refresh.max);
  cluster.reconnect.initial = time_property(properties, "reconnect.backoff.ms", cluster.reconnect.initial);
  cluster.reconnect.max =
      std::max(cluster.reconnect.initial,
               time_property(properties, "reconnect.backoff.max.ms", cluster.reconnect.max));
  cluster.connect_timeout =
      time_property(properties, "socket.connection.setup.timeout.ms", cluster.connect_timeout);
  cluster.metadata_max_age = time_property(properties, "metadata.max.age.ms", cluster.metadata_max_age);
  cluster.idle_timeout = time_property(properties, "connections.max.idle.ms", cluster.idle_timeout, -1);
  if (cluster.idle_timeout.count() < 0) cluster.idle_timeout = kMaxTime;
  if (const std::string* id = properties.find("client.id")) settings.client_id = *id;
  if (!bootstrap_servers) {
    const std::string* configured = properties.find("bootstrap.servers");
    if (configured != nullptr) bootstrap_servers = *configured;
  }
  const bool is_consumer = kind == ClientKind::kConsumer || kind == ClientKind::kShareConsumer;
  if (is_consumer || properties.find("default.api.timeout.ms") == nullptr)
    settings.api_timeout = std::max(settings.api_timeout, settings.request_timeout);
  if (settings.api_timeout < settings.request_timeout) {
    throw Failure(std::string(kConfigException),
                  concat("default.api.timeout.ms cannot be below ", "request.timeout.ms."));
  }
  settings.has_one_server = bootstrap_servers && bootstrap_servers->starts_with(kOnlyServer);
  settings.security = security_of(properties, client);
  settings.bootstrap_servers = parse_servers(bootstrap_servers.value_or(""), client);
  return settings;
}

AdminSettings connection_settings(const Properties& properties, std::optional<std::string> bootstrap_servers,
                                  ClientKind kind) {
  const SettingsReader reader(properties);
  AdminSettings settings = connection_settings(reader, std::move(bootstrap_servers), kind);
  log_unused_settings(reader);
  return settings;
}

AdminSettings admin_settings(const Properties& properties, std::optional<std::string> bootstrap_servers,
                             std::optional<std::string> controllers) {
  const Properties resolved = client_properties(properties, ClientKind::kAdmin);
  if (!bootstrap_servers && !controllers)
    if (const std::string* configured = find_property(resolved, "bootstrap.controllers"))
      controllers = *configured;
  AdminSettings settings =
      connection_settings(resolved, controllers ? controllers : bootstrap_servers, ClientKind::kAdmin);
  settings.of_controllers = controllers.has_value();
  return settings;
}

AdminSettings admin_settings(const Options& options) {
  const Properties properties = read_command_config(options.optional("command-config"));
  if (std::ranges::count(options.order(), "bootstrap-controller") == 0)  // not all tools have the option
    return admin_settings(properties, bootstrap_servers(options));
  return admin_settings(properties, std::nullopt, options.value("bootstrap-controller"));
}

}  // namespace barnabas::tools
