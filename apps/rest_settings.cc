#include "apps/rest_settings.h"

#include <algorithm>
#include <thread>

#include "apps/passwords.h"
#include "common/host_port.h"
#include "common/strings/joined.h"
#include "common/strings/letter_case.h"
#include "network/http/gate.h"
#include "network/socket_address.h"
#include "security/sasl/jaas.h"
#include "security/tls/renewed_tls.h"
#include "tools/admin/zookeeper_brokers.h"
#include "tools/framework/property_options.h"

namespace barnabas::apps {
namespace {

using tools::text_property;

// The users with one of the roles in the file of Jetty's PropertyFileLoginModule: "alice: secret,admin".
Result<Passwords, std::string> read_passwords(const SettingsReader& properties) {
  const std::string realm = text_property(properties, "authentication.realm", "");
  const auto contexts = security::jaas_contexts_of_environment();
  if (!contexts) return unexpected(contexts.error());
  const security::JaasEntries entries = security::find_context(*contexts, {realm});
  if (entries.size() != 1 || !entries[0].module.ends_with(".PropertyFileLoginModule"))
    return unexpected(concat("authentication.method=BASIC needs a JAAS file whose context '", realm,
                             "' has one PropertyFileLoginModule"));
  const auto text = SettingsText::read(entries[0].option("file"));
  if (!text) return unexpected(text.error());
  const std::vector<std::string> roles = split(text_property(properties, "authentication.roles", "*"), ',');
  Passwords passwords;
  for (const auto& [user, line] : text->detected()) {
    const std::vector<std::string> words = split(line, ',');
    const bool is_admitted = std::ranges::any_of(roles, [&words](const std::string& role) {
      return !words.empty() && (role == "**" || (words.size() > 1 && role == "*") ||
                                std::count(words.begin() + 1, words.end(), role) > 0);
    });
    if (is_admitted && (has_reference(words[0]) || !find_placeholder(words[0]).empty()))
      return unexpected(
          concat("The password of the user ", user, " is a placeholder that nothing has replaced"));
    passwords.erase(user);
    if (!is_admitted) continue;
    const auto password = jetty_password(words[0]);
    if (!password)
      return unexpected(
          concat("The password of the user ", user, " must be plain text, or a valid OBF:, MD5: or CRYPT:"));
    passwords[user] = *password;
  }
  return passwords;
}

Result<void, std::string> add_tls(const SettingsReader& properties, Scheduler& scheduler,
                                  http::ServerOptions& options) {
  const auto lookup = [properties](std::string_view name) -> std::optional<std::string> {
    const std::string* value = properties.find(name);
    if (name != "ssl.client.auth") return value != nullptr ? std::optional(*value) : std::nullopt;
    const std::string old = value != nullptr ? lower_case(*value) : "false";
    return lower_case(text_property(properties, "ssl.client.authentication",
                                    old == "true"    ? "required"
                                    : old == "false" ? "none"
                                                     : old));
  };
  auto tls = security::RenewedTls::for_server(
      "https", [lookup] { return security::read_tls_settings(lookup); }, scheduler);
  if (!tls) return unexpected(std::move(tls.error()));
  options.tls = (*tls)->native_contexts();
  return {};
}

// Also those that the settings give the service itself.
void allow_hosts(const SettingsReader& properties, http::ServerOptions& options) {
  http::Access& access = options.access;
  access.allowed_hosts = split(text_property(properties, "admin.allowed.hosts", ""), ',');
  access.hosts_hint = "Add it to the setting admin.allowed.hosts.";
  http::allow_private_hosts(access);
  access.allowed_hosts.push_back(text_property(properties, "host.name", ""));
  for (const auto& urls :
       {options.listeners, split(text_property(properties, "advertised.listeners", ""), ',')})
    for (const std::string_view url : urls) {
      const std::string_view rest = url.contains("://") ? url.substr(url.find("://") + 3) : url;
      access.allowed_hosts.emplace_back(http::host_name_of(rest.substr(0, rest.find('/'))));
    }
}

}  // namespace

Result<http::ServerOptions, std::string> rest_server_options(const SettingsReader& properties,
                                                             Scheduler& scheduler) {
  http::ServerOptions options{.listeners = split(text_property(properties, "listeners", ""), ',')};
  for (std::string& listener : options.listeners) {
    if (const std::size_t host = listener.find("://:"); host != std::string::npos)
      listener.insert(host + 3, "0.0.0.0");
  }
  allow_hosts(properties, options);
  http::CrossOrigin& allowed = options.foreign_api.emplace();
  allowed.origins = split(text_property(properties, "access.control.allow.origin", ""), ',');
  allowed.methods = text_property(properties, "access.control.allow.methods", allowed.methods);
  allowed.headers = text_property(properties, "access.control.allow.headers", allowed.headers);
  if (std::ranges::any_of(options.listeners,
                          [](const std::string& one) { return one.starts_with("https://"); })) {
    if (auto added = add_tls(properties, scheduler, options); !added)
      return unexpected(std::move(added.error()));
  }
  const std::string method = upper_case(text_property(properties, "authentication.method", "NONE"));
  if (method == "NONE") return options;
  if (method != "BASIC") return unexpected("authentication.method must be NONE or BASIC");
  auto passwords = read_passwords(properties);
  if (!passwords) return unexpected(std::move(passwords.error()));
  options.access.check_user = [passwords = std::move(*passwords)](std::string authorization,
                                                                  http::UserAnswer answer) {
    answer(user_of(passwords, authorization));
  };
  return options;
}

tools::AdminSettings await_cluster_settings(const SettingsReader& own, const SettingsReader& properties) {
  constexpr std::chrono::milliseconds kRetryInterval(50);
  std::vector<std::string> servers = split(text_property(own, "bootstrap.servers", ""), ',');
  if (servers.empty()) servers = split(tools::find_brokers(text_property(own, "connection.url", "")), ',');
  for (std::string& server : servers) {
    if (server.contains("://")) server.erase(0, server.find("://") + 3);
  }
  const auto resolves = [](const std::string& server) {
    const auto address = parse_host_port(server);
    return !address || network::resolve_for_connecting(address->host, address->port);
  };
  const auto deadline = std::chrono::steady_clock::now() +
                        std::chrono::seconds(tools::int_property(properties, "cub.kafka.timeout", 40));
  while (std::ranges::none_of(servers, resolves) && std::chrono::steady_clock::now() < deadline)
    std::this_thread::sleep_for(kRetryInterval);
  tools::AdminSettings settings = tools::connection_settings(own, joined(servers), tools::ClientKind::kAdmin);
  // So that the service is ready soon after the broker.
  settings.cluster.refresh = settings.cluster.reconnect = {kRetryInterval, kRetryInterval};
  return settings;
}

}  // namespace barnabas::apps
