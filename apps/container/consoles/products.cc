#include "apps/container/consoles/products.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <initializer_list>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "apps/container/consoles/inputs.h"
#include "apps/passwords.h"
#include "common/bytes.h"
#include "common/encoding/base64.h"
#include "common/settings/properties.h"
#include "common/strings/joined.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"

namespace barnabas::apps::consoles {
namespace {

constexpr Changes kDailyChanges =
    kCreateTopics | kDeleteTopics | kAlterTopics | kWriteRecords | kAlterGroups | kAddSchemas | kAlterBrokers;

std::string variable(const Container& container, std::string_view name) {
  const auto found = container.variables.find(name);
  return found == container.variables.end() ? "" : found->second;
}

void add_words(Inputs& inputs, std::string text) {
  std::ranges::replace_if(text, [](unsigned char letter) { return std::isspace(letter) != 0; }, ' ');
  std::erase_if(text, [](char letter) { return letter == '"' || letter == '\''; });
  inputs.add_flags(split(text, ' '));
}

// Adds the options in the JVM's order. `of_script` are those that the product's start script passes on.
void add_options(Inputs& inputs, const Container& container, const std::string& of_script) {
  for (const char* const name : {"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS"})
    add_words(inputs, variable(container, name));
  add_words(inputs, of_script);
  inputs.add_flags(container.words);
  add_words(inputs, variable(container, "_JAVA_OPTIONS"));
}

std::string options_of_akhq(const Inputs& inputs, const Container& container) {
  std::string options = variable(container, "JAVA_OPTS"), path = variable(container, "JVM_OPTS_FILE");
  if (path.empty()) path = "/app/jvm.options";
  if (!container.facts.exists(path)) return options;
  for (const std::string& line : split(inputs.read(path), '\n'))
    if (line.starts_with('-')) options += " " + line;
  return options;
}

// Sets the property if the setting has a value.
void take(Inputs& inputs, const std::string& key, Properties& properties, std::string_view property) {
  if (auto value = inputs.find(key)) properties.emplace_back(property, std::move(*value));
}

void append(Properties& properties, const Properties& more) {
  properties.insert(properties.end(), more.begin(), more.end());
}

void take_registry_login(Inputs& inputs, const std::string& user, const std::string& password,
                         Cluster& cluster) {
  if (const auto name = inputs.find(user))
    cluster.registry.emplace_back("basic.auth.user.info", concat(*name, ":", inputs.text(password)));
}

void take_context_path(Inputs& inputs, std::string_view key, Settings& settings) {
  const auto given = inputs.find(key);
  if (!given) return;
  settings.context_path.clear();
  for (const std::string& segment : split(*given, '/')) {
    if (segment.find_first_of("{}?#% \"") != std::string::npos)
      throw Refusal(concat(inputs.name_of(key), " must be a path such as /kafka"));
    if (!segment.empty()) settings.context_path += "/" + segment;
  }
}

Settings finished(Inputs& inputs, Settings settings) {
  settings.allowed_hosts = inputs.list("barnabas.allowed.hosts");
  std::set<std::string> names;
  for (const Cluster& cluster : settings.clusters) {
    if (!names.insert(cluster.name).second)
      throw Refusal(concat("Two clusters have the name ", cluster.name));
    if (find_property(cluster.client, "bootstrap.servers") == nullptr)
      throw Refusal(concat("The cluster ", cluster.name, " has no bootstrap servers"));
  }
  if (settings.clusters.empty())
    settings.warnings.emplace_back("The settings name no cluster, and the console has no page to add one");
  if (const auto unread = inputs.unread(); !unread.empty())
    settings.warnings.push_back(concat("These settings have no effect: ", joined(unread, ", ")));
  return settings;
}

// A location of Spring: a file, or a folder with application.yml and the files of the active profiles. Files
// that are added later count less.
void add_spring_location(Inputs& inputs, const Container& container, std::string path) {
  const auto remove = [&path](std::string_view prefix) {
    return path.starts_with(prefix) && (path.erase(0, prefix.size()), true);
  };
  const bool is_optional = remove("optional:");
  if (remove("classpath:")) return;
  remove("file:");
  if (!path.ends_with('/')) {
    if (!is_optional || container.facts.exists(path)) inputs.add_file(path);
    return;
  }
  const auto add = [&](Inputs& to, const std::string& stem) {
    for (const char* const ending : {".properties", ".yml", ".yaml"})
      if (const std::string file = concat(path, stem, ending); container.facts.exists(file))
        to.add_file(file);
  };
  // application.yml may name the profiles, whose files count more.
  Inputs with_base = inputs;
  add(with_base, "application");
  std::vector<std::string> profiles = with_base.list("spring.profiles.active");
  if (profiles.empty()) profiles.push_back(with_base.text("spring.profiles.default", "default"));
  std::ranges::reverse(profiles);
  for (const std::string& profile : profiles) add(inputs, "application-" + profile);
  add(inputs, "application");
}

void add_spring_files(Inputs& inputs, const Container& container) {
  inputs.add_yaml(inputs.raw("spring.application.json"), "SPRING_APPLICATION_JSON", Rank::kHighest);
  std::vector<std::string> locations = inputs.list("spring.config.location");
  if (locations.empty()) locations = {"/", "/config/", "./", "./config/"};
  for (std::string& location : inputs.list("spring.config.additional-location"))
    locations.push_back(std::move(location));
  std::ranges::reverse(locations);
  for (const std::string& location : locations) add_spring_location(inputs, container, location);
  inputs.refuse({"spring.config.import", "spring.config.activate", "spring.config.name",
                 "spring.profiles.include", "spring.profiles.group"},
                "a way to find settings");
  if (inputs.find("spring.profiles")) inputs.refuse({"spring.profiles"}, "a way to find settings");
}

void take_spring_server(Inputs& inputs, Settings& settings) {
  inputs.refuse({"server.ssl"}, "HTTPS");
  settings.host = inputs.text("server.address", settings.host);
  settings.port = inputs.port("server.port", settings.port);
  settings.health_port = inputs.port("management.server.port", settings.health_port);
  take_context_path(inputs, "spring.webflux.base-path", settings);
  take_context_path(inputs, "server.servlet.context-path", settings);
}

Cluster cluster_of_kafka_ui(Inputs& inputs, const std::string& at) {
  inputs.refuse({at + ".masking"}, "masking");
  inputs.refuse({at + ".consumerProperties.sasl", at + ".producerProperties.sasl",
                 at + ".consumerProperties.ssl.keystore", at + ".producerProperties.ssl.keystore"},
                "a second login to the brokers");
  Cluster cluster{.name = inputs.text(at + ".name", "Default")};
  if (!inputs.flag(at + ".readOnly", false)) cluster.changes = kDailyChanges | kAlterAcls | kAlterQuotas;
  take(inputs, at + ".bootstrapServers", cluster.client, "bootstrap.servers");
  take(inputs, at + ".ssl.truststoreLocation", cluster.client, "ssl.truststore.location");
  take(inputs, at + ".ssl.truststorePassword", cluster.client, "ssl.truststore.password");
  if (!inputs.flag(at + ".ssl.verify", inputs.flag(at + ".ssl.verifySsl", true)))
    cluster.client.emplace_back("ssl.endpoint.identification.algorithm", "");
  for (const auto& [key, value] : cluster.client)
    if (key.starts_with("ssl.")) cluster.registry.emplace_back("schema.registry." + key, value);
  append(cluster.client, inputs.properties(at + ".properties"));
  take(inputs, at + ".schemaRegistry", cluster.registry, "schema.registry.url");
  take_registry_login(inputs, at + ".schemaRegistryAuth.username", at + ".schemaRegistryAuth.password",
                      cluster);
  take(inputs, at + ".schemaRegistrySsl.keystoreLocation", cluster.registry,
       "schema.registry.ssl.keystore.location");
  take(inputs, at + ".schemaRegistrySsl.keystorePassword", cluster.registry,
       "schema.registry.ssl.keystore.password");
  return cluster;
}

void take_login_of_kafka_ui(Inputs& inputs, Settings& settings) {
  inputs.refuse({"auth.enabled"}, "a login with OAuth");
  inputs.refuse({"rbac.roles", "rbac.defaultRole"}, "roles");
  const std::string type = upper_case(inputs.text("auth.type", "DISABLED"));
  if (type == "DISABLED") return;
  if (type != "LOGIN_FORM")
    throw Refusal(concat(inputs.name_of("auth.type"), " is ", type,
                         ", but this console has only LOGIN_FORM. Keep the image of this service"));
  constexpr std::string_view kKey = "spring.security.user.password", kPlain = "{noop}";
  std::string password = inputs.text(kKey);
  if (password.starts_with(kPlain))
    password.erase(0, kPlain.size());
  else if (password.starts_with('{') && password.contains('}'))
    password.clear();
  if (password.empty())
    throw Refusal(concat("LOGIN_FORM needs a password in plain text in ", inputs.name_of(kKey)));
  const std::string user = inputs.text("spring.security.user.name", "user");
  settings.anonymous.reset();
  settings.passwords[user] = {.text = std::move(password)};
  settings.users["User:" + user] = kAllChanges;
}

// Kafdrop's start script decodes such a variable as `base64 --ignore-garbage` does.
std::optional<std::string> decoded_variable(const Container& container, std::string_view name) {
  std::string text = variable(container, name);
  std::erase_if(text, [](unsigned char one) { return std::isalnum(one) == 0 && one != '+' && one != '/'; });
  if (text.empty()) return std::nullopt;
  text.append((4 - text.size() % 4) % 4, '=');
  const auto bytes = base64_decode(text, Base64::kStandard);
  if (!bytes) throw Refusal(concat(name, " is not in base64"));
  return std::string(as_text(*bytes));
}

// The path of a file in memory, since the container's file system may be read-only.
std::string as_file(const std::string& content, std::string_view source) {
  const int file = ::memfd_create("store", MFD_CLOEXEC);
  if (file < 0 || std::cmp_not_equal(::write(file, content.data(), content.size()), content.size()))
    throw Refusal(concat("There is no memory for ", source));
  return concat("/proc/self/fd/", file);
}

// `store` is "truststore" or "keystore".
void take_store_of_kafdrop(Inputs& inputs, const Container& container, std::string_view store,
                           Properties& client) {
  const std::string key = concat("ssl.", store, ".location"), name = "KAFKA_" + upper_case(store);
  const std::string path = inputs.text(concat("kafka.", store, "File"), concat("kafka.", store, ".jks"));
  const std::string* given = find_property(client, key);
  if (given != nullptr && *given != path && *given != "/" + path && *given != "./" + path) return;
  if (const auto content = decoded_variable(container, name))
    client.emplace_back(key, as_file(*content, name));
  else if (container.facts.exists(path))
    client.emplace_back(key, path);
}

// nullopt for a group without roles, which every unknown name is.
std::optional<Changes> changes_of_akhq_group(std::string_view group) {
  if (group == "admin") return kAllChanges;
  return group == "reader" ? std::optional<Changes>(0) : std::nullopt;
}

void take_logins_of_akhq(Inputs& inputs, Settings& settings) {
  inputs.refuse({"micronaut.security.ldap", "akhq.security.ldap"}, "a login with LDAP");
  inputs.refuse({"micronaut.security.oauth2", "akhq.security.oidc", "akhq.security.oauth2",
                 "micronaut.security.token.jwt.signatures.jwks"},
                "a login with OAuth");
  inputs.refuse({"akhq.security.header-auth"}, "a login by header");
  inputs.refuse({"akhq.security.groups", "akhq.security.roles", "akhq.security.default-roles",
                 "akhq.security.rest", "akhq.security.groovy"},
                "roles other than admin and reader");
  inputs.refuse({"micronaut.security.ip-patterns", "micronaut.security.intercept-url-map"}, "access rules");
  inputs.refuse({"akhq.security.data-masking"}, "masking");
  (void)inputs.flag("micronaut.security.enabled", false);  // users and groups apply also without it
  // An empty name is that of no group, so it demands a login.
  const bool is_named = std::ranges::any_of(inputs.keys_below("akhq.security"), [](const std::string& key) {
    return plain_name(key) == "defaultgroup";
  });
  settings.anonymous =
      changes_of_akhq_group(inputs.text("akhq.security.default-group", is_named ? "" : "admin"));
  for (const std::string& at : inputs.items("akhq.security.basic-auth")) {
    if (upper_case(inputs.text(at + ".passwordHash", "SHA256")) != "SHA256")
      throw Refusal(concat(inputs.name_of(at + ".passwordHash"), " must be SHA256 for this console"));
    const std::string user = inputs.text(at + ".username"), hash = inputs.text(at + ".password");
    std::optional<Changes> changes = settings.anonymous;
    for (const std::string& group : inputs.list(at + ".groups"))
      if (const auto more = changes_of_akhq_group(group)) changes = changes.value_or(0) | *more;
    if (!changes || user.empty()) continue;
    settings.passwords[user] = {Password::Form::kSha256, hash};
    settings.users["User:" + user] = *changes;
  }
  if (settings.anonymous == kAllChanges && !settings.users.empty())
    settings.warnings.emplace_back("No login is required, because akhq.security.default-group is admin");
  if (!settings.anonymous && settings.users.empty())
    throw Refusal(concat(inputs.name_of("akhq.security.default-group"),
                         " demands a login, but akhq.security.basic-auth has no admin or reader"));
}

Cluster cluster_of_akhq(Inputs& inputs, std::string name) {
  const std::string at = "akhq.connections." + name;
  std::ranges::replace(name, '.', '-');  // of a variable
  Cluster cluster{.name = std::move(name),
                  .client = inputs.properties("akhq.clients-defaults.admin.properties"),
                  .registry = inputs.properties(at + ".schema-registry.properties"),
                  .changes = kDailyChanges};
  append(cluster.client, inputs.properties(at + ".properties"));
  take(inputs, at + ".schema-registry.url", cluster.registry, "schema.registry.url");
  take_registry_login(inputs, at + ".schema-registry.basic-auth-username",
                      at + ".schema-registry.basic-auth-password", cluster);
  return cluster;
}

// Returns whether TLS is enabled. The names of the properties begin with `prefix`.
bool take_tls_of_redpanda(Inputs& inputs, const std::string& at, const std::string& prefix,
                          Properties& properties, Settings& settings) {
  if (!inputs.flag(at + ".enabled", false)) return false;
  if (const auto authority = inputs.find(at + ".caFilepath")) {
    properties.emplace_back(prefix + "ssl.truststore.type", "PEM");
    properties.emplace_back(prefix + "ssl.truststore.location", *authority);
  }
  if (const auto certificate = inputs.find(at + ".certFilepath")) {
    properties.emplace_back(prefix + "ssl.keystore.type", "PEM");
    properties.emplace_back(prefix + "ssl.keystore.certificate.chain", inputs.read(*certificate));
    properties.emplace_back(prefix + "ssl.keystore.key", inputs.read(inputs.text(at + ".keyFilepath")));
  }
  if (const std::string key = at + ".insecureSkipTlsVerify"; inputs.flag(key, false)) {
    properties.emplace_back(prefix + "ssl.endpoint.identification.algorithm", "");
    settings.warnings.push_back(concat(
        inputs.name_of(key), " skips only the check of the host name; caFilepath names the authority"));
  }
  return true;
}

std::string quoted_for_jaas(std::string_view text) {
  std::string quoted = "\"";
  for (const char letter : text) quoted += concat(letter == '"' || letter == '\\' ? "\\" : "", letter);
  return quoted + '"';
}

// Returns whether SASL is enabled.
bool take_sasl_of_redpanda(Inputs& inputs, Properties& client) {
  if (!inputs.flag("kafka.sasl.enabled", false)) return false;
  inputs.refuse({"kafka.sasl.impersonateUser"}, "a login with the users of the brokers");
  const std::string mechanism = inputs.text("kafka.sasl.mechanism", "PLAIN");
  if (mechanism != "PLAIN" && !mechanism.starts_with("SCRAM-"))
    throw Refusal(concat(inputs.name_of("kafka.sasl.mechanism"), " must be PLAIN or SCRAM for this console"));
  client.emplace_back("sasl.mechanism", mechanism);
  client.emplace_back("sasl.jaas.config",
                      concat("org.apache.kafka.common.security.",
                             mechanism == "PLAIN" ? "plain.PlainLoginModule" : "scram.ScramLoginModule",
                             " required username=", quoted_for_jaas(inputs.text("kafka.sasl.username")),
                             " password=", quoted_for_jaas(inputs.text("kafka.sasl.password")), ";"));
  return true;
}

}  // namespace

Settings of_kafka_ui(const Container& container) {
  Inputs inputs(container.facts, true);
  inputs.add_variables(container.variables, {"kafka.clusters", "auth", "rbac", "server", "management",
                                             "spring.security", "spring.ldap"});
  add_options(inputs, container, variable(container, "JAVA_OPTS"));
  add_spring_files(inputs, container);
  if (lower_case(inputs.text("dynamic.config.enabled")) == "true") {
    const std::string path = inputs.text("dynamic.config.path", "/etc/kafkaui/dynamic_config.yaml");
    if (container.facts.exists(path)) inputs.add_file(path, Rank::kHighest);
  }
  Settings settings;
  take_spring_server(inputs, settings);
  take_login_of_kafka_ui(inputs, settings);
  inputs.refuse({"kafka.config.sanitizer.patterns"}, "masking");
  for (const std::string& at : inputs.items("kafka.clusters"))
    settings.clusters.push_back(cluster_of_kafka_ui(inputs, at));
  return finished(inputs, std::move(settings));
}

Settings of_kafdrop(const Container& container) {
  Inputs inputs(container.facts, true);
  inputs.add_variables(container.variables, {"server", "management", "message", "topic", "protobufdesc",
                                             "cors", "spring.security", "kafka.isSecured"});
  add_options(inputs, container,
              concat(variable(container, "JVM_OPTS"), " ", variable(container, "CMD_ARGS")));
  add_spring_files(inputs, container);
  inputs.refuse({"ssl.enabled"}, "HTTPS");
  inputs.refuse({"sm.config.dir"}, "a way to find settings");
  Settings settings{.port = 9000, .health_port = 9000};
  take_spring_server(inputs, settings);
  Cluster cluster{.name = "Default",
                  .client = {{"bootstrap.servers", inputs.text("kafka.brokerConnect", "localhost:9092")}},
                  .changes = (inputs.flag("topic.createEnabled", true) ? kCreateTopics : 0) |
                             (inputs.flag("topic.deleteEnabled", true) ? kDeleteTopics : 0) |
                             (inputs.flag("message.sendEnabled", false) ? kWriteRecords : 0)};
  if (inputs.text("kafka.securityProtocol") == "SSL") cluster.client.emplace_back("security.protocol", "SSL");
  const std::string path = inputs.text("kafka.propertiesFile", "kafka.properties");
  if (const auto content = decoded_variable(container, "KAFKA_PROPERTIES"))
    append(cluster.client, parse_properties(*content));
  else if (container.facts.exists(path))
    append(cluster.client, parse_properties(inputs.read(path)));
  take_store_of_kafdrop(inputs, container, "truststore", cluster.client);
  take_store_of_kafdrop(inputs, container, "keystore", cluster.client);
  take(inputs, "schemaregistry.connect", cluster.registry, "schema.registry.url");
  take(inputs, "schemaregistry.auth", cluster.registry, "basic.auth.user.info");
  settings.clusters.push_back(std::move(cluster));
  return finished(inputs, std::move(settings));
}

Settings of_akhq(const Container& container) {
  constexpr const char* kOwnFile = "/app/application.yml";
  Inputs inputs(container.facts, true);
  inputs.add_variables(container.variables, {"akhq", "micronaut", "endpoints"});
  add_options(inputs, container, options_of_akhq(inputs, container));
  inputs.add_yaml(inputs.raw("micronaut.application.json"), "MICRONAUT_APPLICATION_JSON");
  std::vector<std::string> files = inputs.list("micronaut.config.files");
  std::erase(files, kOwnFile);
  std::ranges::reverse(files);
  for (const std::string& path : files) inputs.add_file(path.starts_with("file:") ? path.substr(5) : path);
  // AKHQ's start script writes the variable over the file.
  if (const std::string text = inputs.raw("akhq.configuration"); !text.empty())
    inputs.add_yaml(text, "AKHQ_CONFIGURATION");
  else if (container.facts.exists(kOwnFile))
    inputs.add_file(kOwnFile);
  inputs.refuse({"micronaut.ssl", "micronaut.server.ssl"}, "HTTPS");
  Settings settings{.host = inputs.text("micronaut.server.host", "0.0.0.0"),
                    .port = inputs.port("micronaut.server.port", 8080),
                    .health_port = inputs.port("endpoints.all.port", 28081)};
  take_context_path(inputs, "micronaut.server.context-path", settings);
  take_logins_of_akhq(inputs, settings);
  std::set<std::string> known;
  for (const std::string& key : inputs.keys_below("akhq.connections")) {
    const std::size_t end = key.find(".properties.bootstrap.servers");
    if (end != std::string::npos && known.insert(plain_name(key.substr(0, end))).second)
      settings.clusters.push_back(cluster_of_akhq(inputs, key.substr(0, end)));
  }
  return finished(inputs, std::move(settings));
}

Settings of_redpanda_console(const Container& container) {
  Inputs inputs(container.facts, false);
  inputs.add_flags(container.words);
  inputs.add_variables(container.variables, {"server", "connect.clusters", "connect.enabled", "kafkaConnect",
                                             "redpanda.adminApi", "kafka.protobuf", "serde"});
  if (const auto path = inputs.find("config.filepath")) inputs.add_file(*path);
  inputs.refuse({"login.enabled", "authentication.basic", "authentication.oidc",
                 "authentication.jwtSigningKey", "authentication.jwtSigningSecret"},
                "a login of Redpanda's enterprise edition");
  inputs.refuse({"enterprise.rbac", "authorization.roleBindings"}, "roles");
  inputs.refuse({"console.api.enabledProcedures"}, "access rules");
  inputs.refuse({"server.tls"}, "HTTPS");
  Settings settings{.host = inputs.text("server.listenAddress", "0.0.0.0"),
                    .port = inputs.port("server.listenPort", 8080)};
  take_context_path(inputs, "server.basePath", settings);
  Cluster cluster{.name = "Default", .changes = kAllChanges};
  std::vector<std::string> brokers = inputs.list("kafka.brokers");
  if (brokers.empty())
    throw Refusal("KAFKA_BROKERS, or kafka.brokers in the file of CONFIG_FILEPATH, is missing");
  for (std::string& broker : brokers)
    if (!broker.contains(':')) broker += ":9092";
  cluster.client.emplace_back("bootstrap.servers", joined(brokers));
  take(inputs, "kafka.clientId", cluster.client, "client.id");
  const bool has_tls = take_tls_of_redpanda(inputs, "kafka.tls", "", cluster.client, settings);
  const bool has_sasl = take_sasl_of_redpanda(inputs, cluster.client);
  cluster.client.emplace_back("security.protocol",
                              concat(has_sasl ? "SASL_" : "", has_tls ? "SSL" : "PLAINTEXT"));
  for (const std::string at : {"kafka.schemaRegistry", "schemaRegistry"}) {  // before and since version 3
    if (!inputs.flag(at + ".enabled", false)) continue;
    cluster.registry.emplace_back("schema.registry.url", joined(inputs.list(at + ".urls")));
    for (const std::string& login : {at, at + ".authentication.basic"})
      take_registry_login(inputs, login + ".username", login + ".password", cluster);
    for (const std::string& login : {at, at + ".authentication"})
      take(inputs, login + ".bearerToken", cluster.registry, "bearer.auth.token");
    take_tls_of_redpanda(inputs, at + ".tls", "schema.registry.", cluster.registry, settings);
  }
  settings.clusters.push_back(std::move(cluster));
  return finished(inputs, std::move(settings));
}

}  // namespace barnabas::apps::consoles
