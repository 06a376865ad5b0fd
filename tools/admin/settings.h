// The settings of the connection to the cluster.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/options.h"
#include "common/settings/properties.h"
#include "common/settings/settings_reader.h"
#include "security/client_security.h"
#include "tools/framework/options.h"
#include "tools/framework/text_file.h"

namespace barnabas::tools {

// Before a bootstrap server: sets AdminSettings::has_one_server.
inline constexpr std::string_view kOnlyServer = "only://";

// Names in comments are those of Kafka's admin client.
struct AdminSettings {
  std::vector<client::Address> bootstrap_servers;
  bool of_controllers = false;  // bootstrap.controllers: those addresses are of controllers (KIP-919)
  bool has_one_server = false;  // all requests go to the first of them, whatever the metadata says
  std::string client_id = "adminclient-1";
  std::chrono::milliseconds api_timeout{60'000};      // default.api.timeout.ms: for all attempts together
  std::chrono::milliseconds request_timeout{30'000};  // request.timeout.ms: for one attempt
  std::chrono::milliseconds retry_backoff{100};       // retry.backoff.ms
  std::shared_ptr<const security::ClientSecurity> security = {};
  bool retries = true;                  // false: one attempt for each request
  client::ClusterOptions cluster = {};  // its times; the members above replace the other options
};

// The options of a tool that connects: --bootstrap-server, --command-config, and --zookeeper and
// --broker-list, which Kafka has removed but old scripts still pass. `options` follow them.
Syntax connecting(std::string_view purpose, std::vector<Option> options);
// Refuses the command line if it names no servers.
void require_servers(const Options& options);

// The value of --bootstrap-server or --broker-list, or broker_instead_of_zookeeper().
std::optional<std::string> bootstrap_servers(const Options& options);
// With --zookeeper, the address in the environment variable BARNABAS_TOOLS_BOOTSTRAP or else that of a broker
// which is registered there. A line on standard error names it.
std::optional<std::string> broker_instead_of_zookeeper(const Options& options);

enum class ClientKind : std::uint8_t { kAdmin, kProducer, kConsumer, kShareConsumer };

// The properties with their references such as ${env:NAME} resolved. Logs a warning for each reference that
// stays as it is, and for each setting of this kind of Kafka's clients that has no effect here. Throws
// Failure if a placeholder would be sent as a password.
Properties client_properties(const Properties& properties, ClientKind kind);
// Logs a warning with the keys that the connection has not used and that no client knows otherwise.
void log_unused_settings(const SettingsReader& connection);
// The part of client_properties() that all kinds have in common. `bootstrap_servers` replaces the property of
// that name. Throws Failure for invalid values, as Kafka's client does when it is created.
AdminSettings connection_settings(const Properties& properties, std::optional<std::string> bootstrap_servers,
                                  ClientKind kind);
// The same for a caller that judges the unused settings itself.
AdminSettings connection_settings(const SettingsReader& properties,
                                  std::optional<std::string> bootstrap_servers, ClientKind kind);
// Both steps, for an admin client. `controllers` replaces the property bootstrap.controllers.
AdminSettings admin_settings(const Properties& properties, std::optional<std::string> bootstrap_servers,
                             std::optional<std::string> controllers = std::nullopt);
// From --command-config and the options for the servers or the controllers.
AdminSettings admin_settings(const Options& options);

}  // namespace barnabas::tools
