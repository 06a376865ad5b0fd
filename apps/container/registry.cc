#include "apps/container/registry.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <functional>
#include <vector>

#include "apps/container/consoles/inputs.h"
#include "apps/container/consoles/products.h"
#include "apps/container/consoles/server.h"
#include "apps/container/consoles/settings.h"
#include "apps/container/settings.h"
#include "apps/container/status.h"
#include "apps/container/user.h"
#include "apps/programs.h"
#include "common/logging.h"
#include "common/settings/file_reader.h"
#include "common/strings/joined.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"

namespace barnabas::apps {

Properties properties_of_variables(const Variables& variables, std::string_view prefix) {
  Properties properties;
  for (const auto& [name, value] : variables) {
    std::string start = upper_case(name.substr(0, prefix.size()));
    std::ranges::replace(start, '.', '_');
    if (start != prefix || value.empty()) continue;
    std::string key;
    for (std::string_view rest = std::string_view(name).substr(prefix.size()); !rest.empty();) {
      const std::size_t lines = std::min({rest.find_first_not_of('_'), rest.size(), std::size_t{3}});
      key += lines == 0 ? rest[0] : "._-"[lines - 1];
      rest.remove_prefix(std::max<std::size_t>(lines, 1));
    }
    properties.emplace_back(lower_case(key), value);
  }
  return properties;
}

namespace {

Properties service_properties(const Variables& variables, std::string_view prefix, std::uint16_t usual_port) {
  Properties properties = properties_of_variables(variables, prefix);
  for (auto& [key, value] : properties) {
    const bool names_file = key.ends_with(".servers.file") || key.ends_with(".password.file") ||
                            key.ends_with(".jaas.config.file") || key.ends_with(".connect.file") ||
                            key.ends_with(".url.file") || key == "kafka.brokers.file";
    if (!names_file) continue;
    const auto content = read_file_text(value);
    if (!content) throw consoles::Refusal(concat(key, ": ", content.error()));
    key.erase(key.rfind('.'));
    value = trim(*content);
  }
  // Kubernetes sets this variable to "tcp://..." for a service of that name.
  const std::string* port = find_property(properties, "port");
  const auto number = port != nullptr ? parse_number<std::uint16_t>(*port) : std::nullopt;
  properties.insert(properties.begin(),
                    {"listeners", concat("http://0.0.0.0:", number.value_or(usual_port))});
  return properties;
}

// Converts the variables of bitnami/schema-registry. Those with Confluent's names take precedence.
void follow_bitnami(Properties& properties, const PathExists& exists) {
  constexpr std::pair<std::string_view, std::string_view> kNames[] = {
      {"kafka.keystore.password", "kafkastore.ssl.keystore.password"},
      {"kafka.key.password", "kafkastore.ssl.key.password"},
      {"kafka.truststore.password", "kafkastore.ssl.truststore.password"},
      {"kafka.sasl.mechanism", "kafkastore.sasl.mechanism"},
      {"ssl.endpoint.identification.algorithm", "kafkastore.ssl.endpoint.identification.algorithm"},
      {"client.authentication", "ssl.client.authentication"},
      {"avro.compatibily.level", "avro.compatibility.level"},
      {"advertised.hostname", "host.name"}};
  constexpr std::pair<std::string_view, std::string_view> kStores[] = {
      {"schema-registry.keystore.jks", "kafkastore.ssl.keystore.location"},
      {"schema-registry.truststore.jks", "kafkastore.ssl.truststore.location"},
      {"ssl.keystore.jks", "ssl.keystore.location"},
      {"ssl.truststore.jks", "ssl.truststore.location"}};
  const auto take = [&properties](std::string_view key) {
    const std::string* found = find_property(properties, key);
    std::string value = found == nullptr ? "" : *found;
    std::erase_if(properties, [key](const auto& one) { return one.first == key; });
    return value;
  };
  // Of a list, as a value in JAAS.
  const auto first_of = [](const std::string& list) {
    std::string text;
    for (const char one : list.substr(0, list.find_first_of(",; ")))
      text += concat(one == '"' || one == '\\' ? "\\" : "", std::string(1, one));
    return concat("\"", text, "\"");
  };
  std::string brokers = take("kafka.brokers");
  std::ranges::replace(brokers, ';', ',');
  if (brokers.ends_with(',')) brokers.pop_back();
  const std::string protocol = brokers.contains("://") ? brokers.substr(0, brokers.find("://")) : "PLAINTEXT";
  Properties converted{{"kafkastore.bootstrap.servers", brokers}, {"kafkastore.security.protocol", protocol}};
  const auto plural_or_singular = [&take](const std::string& key) {
    const std::string several = take(key + "s"), one = take(key);
    return several.empty() ? one : several;
  };
  const std::string users = plural_or_singular("kafka.sasl.user"),
                    passwords = plural_or_singular("kafka.sasl.password");
  if (!users.empty()) {
    const std::string* mechanism = find_property(properties, "kafka.sasl.mechanism");
    const bool is_scram = mechanism != nullptr && mechanism->starts_with("SCRAM");
    converted.emplace_back("kafkastore.sasl.mechanism", "PLAIN");
    converted.emplace_back(
        "kafkastore.sasl.jaas.config",
        concat("org.apache.kafka.common.security.", is_scram ? "scram.Scram" : "plain.Plain",
               "LoginModule required username=", first_of(users), " password=", first_of(passwords), ";"));
  }
  for (const auto& [name, key] : kNames)
    if (std::string value = take(name); !value.empty()) converted.emplace_back(key, std::move(value));
  for (const auto& [file, key] : kStores)
    if (std::string path = concat("/opt/bitnami/schema-registry/certs/", file); exists(path))
      converted.emplace_back(key, std::move(path));
  properties.insert(properties.begin(), converted.begin(), converted.end());
}

// Returns only if it fails.
int start_zookeeper() {
  Status().set_running({});
  ::execlp("zkServer.sh", "zkServer.sh", "start-foreground", nullptr);
  Logger("apps.Container").fatal("cannot run zkServer.sh: ", std::strerror(errno));
  return EXIT_FAILURE;
}

using OnReady = std::function<void(const std::vector<std::string>&)>;

// The variable `options` may name the JAAS file, and `paths` other files that `run` reads.
int start_service(std::string paths, std::string_view options,
                  const std::function<int(const OnReady&)>& run) {
  Status status;
  const Variables variables = process_variables();
  if (const auto given = variables.find(options); given != variables.end())
    ::setenv("KAFKA_OPTS", given->second.c_str(), 1);
  for (const auto& [name, value] : variables) paths += concat(" ", value);
  if (const auto done = become_owner_of({}, paths); !done) {
    Logger("apps.Container").fatal(done.error());
    return EXIT_FAILURE;
  }
  return run([&status](std::vector<std::string> addresses) {
    // The health check has no certificate for a listener that demands one.
    std::erase_if(addresses, [](const std::string& one) { return one.starts_with("https://"); });
    status.set_running(addresses);
  });
}

int start_with_properties(decltype(run_registry)& run, std::span<const std::string> arguments,
                          const Properties& properties, std::string_view options) {
  std::string paths = joined(arguments, " ");
  for (const auto& [key, value] : properties) paths += concat(" ", value);
  return start_service(paths, options,
                       [&](const OnReady& on_ready) { return run(arguments, properties, on_ready); });
}

int start_registry(std::vector<std::string> arguments) {
  for (const std::string_view file : kBitnamiRegistryFiles)
    if (arguments.empty() && path_exists(std::string(file))) arguments = {"--config", std::string(file)};
  return start_with_properties(run_registry, arguments, registry_properties(process_variables()),
                               "SCHEMA_REGISTRY_OPTS");
}

// Relative paths begin at `folder`, the working directory of the product's image, unless the stack sets one.
int start_console(decltype(consoles::of_akhq)& translate, std::span<const std::string> arguments,
                  const char* folder, std::string_view options) {
  std::error_code ignored;
  if (std::filesystem::current_path(ignored) == "/opt/kafka") std::filesystem::current_path(folder, ignored);
  const ContainerFacts facts{.read = [](const std::string& path) { return read_file_text(path); },
                             .exists = path_exists};
  const consoles::Settings settings = translate({process_variables(), arguments, facts});
  std::string paths;
  for (const consoles::Cluster& cluster : settings.clusters)
    for (const Properties& properties : {cluster.client, cluster.registry})
      for (const auto& [key, value] : properties)
        paths += concat(
            " ", key.ends_with(".location") ? std::filesystem::absolute(value, ignored).string() : value);
  return start_service(paths, options, std::bind_front(consoles::serve, std::cref(settings)));
}

}  // namespace

Properties registry_properties(const Variables& variables, const PathExists& exists) {
  Properties properties = service_properties(variables, "SCHEMA_REGISTRY_", 8081);
  const auto has = [&properties](std::string_view key) { return find_property(properties, key) != nullptr; };
  if (has("kafka.brokers") && !has("kafkastore.bootstrap.servers") && !has("kafkastore.connection.url"))
    follow_bitnami(properties, exists);
  return properties;
}

int start_beside_broker(StackService service, std::span<const std::string> arguments) {
  const Logger logger("apps.Container");
  try {
    switch (service) {
      case StackService::kRegistry:
        return start_registry({arguments.begin(), arguments.end()});
      case StackService::kZooKeeper:
        return start_zookeeper();
      case StackService::kRestProxy:
        return start_with_properties(run_rest_proxy, arguments,
                                     service_properties(process_variables(), "KAFKA_REST_", 8082),
                                     "KAFKAREST_OPTS");
      case StackService::kKafkaUi:
        return start_console(consoles::of_kafka_ui, arguments, "/", "JAVA_OPTS");
      case StackService::kKafdrop:
        return start_console(consoles::of_kafdrop, arguments, "/", "JVM_OPTS");
      case StackService::kAkhq:
        return start_console(consoles::of_akhq, arguments, "/app", "JAVA_OPTS");
      case StackService::kRedpandaConsole:
        return start_console(consoles::of_redpanda_console, arguments, "/app", {});
      case StackService::kBroker:
      case StackService::kNeedsJava:
        break;
    }
    logger.fatal(
        "This service needs Java, as Kafka Connect, MirrorMaker and ksqlDB do, and this image has none. "
        "Keep the image that the service had");
  } catch (const consoles::Refusal& refusal) {
    logger.fatal("This image cannot take the place of ", name_of(service), ": ", refusal.what());
  }
  return EXIT_FAILURE;
}

}  // namespace barnabas::apps
