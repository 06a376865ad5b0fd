#include <algorithm>
#include <cstdlib>

#include "apps/programs.h"
#include "apps/rest_settings.h"
#include "apps/service_settings.h"
#include "apps/stop_signals.h"
#include "common/logging.h"
#include "common/strings/joined.h"
#include "common/strings/letter_case.h"
#include "services/registry/service.h"
#include "tools/admin/client.h"
#include "tools/admin/own_connection.h"
#include "tools/framework/property_options.h"

namespace barnabas::apps {
namespace {

using tools::text_property;

const Logger registry_logger("registry.Main");

bool names_cluster(const Properties& properties) {
  return find_property(properties, "kafkastore.bootstrap.servers") != nullptr ||
         find_property(properties, "kafkastore.connection.url") != nullptr;
}

void add_arguments(tools::Arguments arguments, Properties& properties) {
  if (arguments.empty() && names_cluster(properties)) return;
  const tools::Options options = tools::own_options(
      "Serves the API of Confluent's Schema Registry, with the schemas in a topic of a Kafka cluster.",
      {{"listen", "host:port", "The address of the registry. Default: 127.0.0.1:8081."},
       {"config", "file", "A properties file with the settings of Confluent's registry."},
       {"property", "key=value", "One of those settings."}},
      arguments);
  std::ranges::move(tools::property_options(options, {"config"}, {"property"}),
                    std::back_inserter(properties));
  const tools::OwnConnection connection(options);
  const bool has_own_cluster = names_cluster(properties);
  for (const auto& [key, value] : connection.file()) properties.emplace_back("kafkastore." + key, value);
  if (connection.named_brokers() && (tools::has_brokers_option(options) || !has_own_cluster))
    properties.emplace_back("kafkastore.bootstrap.servers", *connection.named_brokers());
  if (const auto address = options.optional("listen"))
    properties.emplace_back("listeners", address->contains("://") ? *address : "http://" + *address);
  if (!names_cluster(properties)) options.refuse(tools::kNoBrokers);
}

registry::Options registry_options(const SettingsReader& properties) {
  const auto count = [&properties](std::string_view name, std::int16_t otherwise) {
    return static_cast<std::int16_t>(
        std::min(tools::int_property(properties, name, otherwise, 1), INT16_MAX));
  };
  registry::Options options;
  options.topic = text_property(properties, "kafkastore.topic", options.topic);
  options.replication_factor = count("kafkastore.topic.replication.factor", options.replication_factor);
  options.awaited_brokers = count("cub.kafka.min.brokers", options.awaited_brokers);
  options.compatibility =
      upper_case(text_property(properties, "schema.compatibility.level",
                               text_property(properties, "avro.compatibility.level", "BACKWARD")));
  if (std::ranges::count(split(registry::kLevels, ','), options.compatibility) == 0)
    throw tools::illegal_argument("schema.compatibility.level must be one of ", registry::kLevels);
  options.modes_change = tools::flag_property(properties, "mode.mutability", true);
  options.validates_fields = tools::flag_property(properties, "schema.validate.fields", false);
  options.group_id = text_property(properties, "schema.registry.group.id", options.group_id);
  const SettingsReader of_topic = properties.below({"kafkastore.topic.config."});
  for (const auto& [key, value] : of_topic.all())
    options.topic_configs.emplace_back(key, *of_topic.find(key));
  if (trim(text_property(of_topic, "cleanup.policy", "compact")) != "compact")
    throw tools::illegal_argument(
        "kafkastore.topic.config.cleanup.policy must be compact, or schemas would be lost");
  return options;
}

void serve_registry(const SettingsReader& properties, StopSignals& signals,
                    const std::function<void(const std::vector<std::string>&)>& on_ready) {
  const registry::Options options = registry_options(properties);
  network::IoThreads timers({.threads = 1, .name = "tls"});
  auto http = rest_server_options(properties, timers);
  if (!http) throw tools::illegal_argument(http.error());
  if (tools::flag_property(properties, "size.limit.filter.enabled", false))
    http->body_bytes_max = std::min(http->body_bytes_max,
                                    static_cast<std::size_t>(tools::int_property(
                                        properties, "size.limit.filter.max.request.body.size", 1 << 20, 1)));
  if (tools::text_property(properties, "kafkastore.bootstrap.servers", "").empty())
    registry_logger.info(
        "Asking ZooKeeper for the brokers. If its service runs the image of Barnabas, it knows none: set "
        "SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS (kafkastore.bootstrap.servers)");
  const tools::AdminSettings store = await_cluster_settings(properties.below({"kafkastore."}), properties);
  review_service_settings(properties, {"kafkastore."}, registry_logger);
  const tools::AdminClient cluster(store);
  registry::Service service(cluster.sender(), options);
  // Stacks take the open port as the sign that the registry is ready.
  while (!service.wait_until_ready(std::chrono::milliseconds(100))) continue;
  signals.started();
  const auto server = http::Server::start(*http, service.router());
  if (!server) throw tools::illegal_argument(server.error());
  const std::vector<std::string> addresses = (*server)->addresses();
  if (on_ready) on_ready(addresses);
  // Scripts wait for the first words.
  registry_logger.info("Server started, listening for requests on ", joined(addresses, ", "));
  signals.wait();
}

}  // namespace

int run_registry(std::span<const std::string> arguments, Properties defaults,
                 const std::function<void(const std::vector<std::string>&)>& on_ready) {
  StopSignals signals(StopSignals::Start::kStoresNothing);
  try {
    defaults.insert(defaults.begin(), {"listeners", "http://127.0.0.1:8081"});
    defaults.insert(defaults.begin(), {"kafkastore.client.id", "barnabas-registry"});
    add_arguments(arguments, defaults);
    serve_registry(service_settings(defaults, "kafkastore."), signals, on_ready);
    return EXIT_SUCCESS;
  } catch (const tools::Exit& exit) {
    return exit.code;
  } catch (const tools::Failure& failure) {
    registry_logger.fatal("The registry cannot start: ", failure.message());
    return EXIT_FAILURE;
  }
}

}  // namespace barnabas::apps
