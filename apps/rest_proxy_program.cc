#include "apps/rest_proxy_program.h"

#include <algorithm>
#include <cstdlib>
#include <thread>

#include "apps/command_line.h"
#include "apps/rest_settings.h"
#include "apps/stop_signals.h"
#include "client/registry/registry_client.h"
#include "common/joined.h"
#include "common/letter_case.h"
#include "common/logging.h"
#include "node/open_files.h"
#include "services/admin/cluster/cluster.h"
#include "services/admin/service.h"
#include "services/rest_proxy/rest_proxy.h"
#include "tools/admin/client.h"
#include "tools/framework/property_options.h"

namespace barnabas::apps {
namespace rest_proxy {
namespace {

using tools::text_property;

const Logger rest_proxy_logger("admin.RestProxy");

constexpr std::chrono::milliseconds kPause(100);

[[noreturn]] void refuse(std::string message) {
  throw tools::Failure(std::string(tools::kIllegalArgument), std::move(message));
}

bool names_cluster(const Properties& properties) {
  return find_property(properties, "bootstrap.servers") != nullptr ||
         find_property(properties, "zookeeper.connect") != nullptr;
}

void add_arguments(tools::Arguments arguments, Properties& properties) {
  if (arguments.empty() && names_cluster(properties)) return;  // otherwise the help is printed
  const tools::Options options = tools::options_or_help(
      tools::connecting("Serves the API of Confluent's REST Proxy, versions 2 and 3, for a Kafka cluster.",
                        {{"listen", "host:port", "The address of the proxy. Default: 127.0.0.1:8082."},
                         kSchemaRegistry,
                         {"config", "file", "A properties file with the settings of Confluent's proxy."},
                         {"property", "key=value", "One of those settings."}}),
      arguments);
  std::ranges::move(tools::property_options(options, {"config"}, {"property"}),
                    std::back_inserter(properties));
  for (const auto& [key, value] : tools::read_command_config(options.optional("command-config")))
    properties.emplace_back("client." + key, value);
  if (const auto servers = tools::bootstrap_servers(options))
    properties.emplace_back("bootstrap.servers", *servers);
  if (const auto url = options.optional(kSchemaRegistry.name))
    properties.emplace_back("schema.registry.url", *url);
  if (const auto address = options.optional("listen"))
    properties.emplace_back("listeners", address->contains("://") ? *address : "http://" + *address);
  if (!names_cluster(properties)) options.require({"bootstrap-server"});
}

admin::rest::Options proxy_options(const Properties& properties) {
  for (const auto& [key, value] : properties)
    if (key.starts_with("api.endpoints.") || (key.starts_with("api.v") && lower_case(value) == "false"))
      refuse(concat(key, " restricts access, and has no effect here"));
  admin::rest::Options options;
  options.instance_timeout =
      tools::time_property(properties, "consumer.instance.timeout.ms", options.instance_timeout, 1);
  options.poll_timeout =
      tools::time_property(properties, "consumer.request.timeout.ms", options.poll_timeout);
  options.offset_reset = text_property(properties, "consumer.auto.offset.reset", options.offset_reset);
  const std::string isolation =
      lower_case(text_property(properties, "consumer.isolation.level", "read_uncommitted"));
  options.committed_only = isolation == "read_committed";
  if (!options.committed_only && isolation != "read_uncommitted")
    refuse("consumer.isolation.level must be read_committed or read_uncommitted");
  const std::vector<std::string> advertised =
      split(text_property(properties, "advertised.listeners", ""), ',');
  if (!advertised.empty()) options.advertised_url = advertised.front();
  if (options.advertised_url.ends_with('/')) options.advertised_url.pop_back();
  return options;
}

// All requests have one login, which the settings of producers or consumers may give, too.
tools::AdminSettings proxy_client_settings(const Properties& properties) {
  Properties own{{"client.id", "barnabas-rest-proxy"},
                 {"bootstrap.servers", text_property(properties, "bootstrap.servers", "")},
                 {"connection.url", text_property(properties, "zookeeper.connect", "")}};
  for (const std::string_view prefix : {"producer.", "consumer.", "client."})
    for (auto& [key, value] : properties_below(properties, prefix))
      if (key == "security.protocol" || key.starts_with("sasl.") || key.starts_with("ssl."))
        own.emplace_back(std::move(key), std::move(value));
  return await_cluster_settings(own, properties);
}

std::unique_ptr<client::RegistryClient> open_registry(const Properties& properties) {
  if (text_property(properties, "schema.registry.url", "").empty()) return nullptr;
  auto transport =
      client::registry_transport([properties](std::string_view name) -> std::optional<std::string> {
        for (const std::string_view prefix : {"", "schema.registry.", "client."})
          if (const std::string* value = find_property(properties, concat(prefix, name))) return *value;
        return std::nullopt;
      });
  if (!transport) refuse(transport.error());
  return std::make_unique<client::RegistryClient>(admin::Workers::stepping_aside(std::move(*transport)));
}

// Stacks take the open port as the sign that the proxy is ready.
void await_brokers(client::Cluster& cluster) {
  while (true) {
    client::Requester requester(cluster, std::chrono::seconds(2));
    if (requester.call(client::find_brokers())) return;
    std::this_thread::sleep_for(kPause);
  }
}

void serve(const Properties& properties, StopSignals& signals,
           const std::function<void(const std::vector<std::string>&)>& on_ready) {
  network::IoThreads threads({.threads = 1, .blocking_threads = 1, .name = "rest"});
  const admin::rest::Options options = proxy_options(properties);
  auto http = rest_server_options(properties, threads);
  if (!http) refuse(http.error());
  http->connections_max = admin::rest::kConnectionsMax;
  const auto registry = open_registry(properties);
  const tools::AdminSettings settings = proxy_client_settings(properties);
  client::ClusterOptions connection = settings.cluster;
  connection.bootstrap_servers = settings.bootstrap_servers;
  connection.client_id = settings.client_id;
  connection.security = settings.security;
  const auto connect = [&] {
    return std::make_shared<client::Cluster>(threads, threads.shared_loop(0), connection);
  };
  const std::shared_ptr<client::Cluster> cluster = connect();
  await_brokers(*cluster);
  signals.started();
  admin::Workers workers;
  const auto service = std::make_shared<admin::Service>(admin::ServiceParts{
      .sender = cluster, .workers = &workers, .schemas = {registry.get(), [](client::RegistryClient*) {}}});
  admin::rest::RestProxy proxy({.service = *service, .connect = connect, .options = options});
  const auto server = http::Server::start(*http, proxy.router());
  if (server) {
    const std::vector<std::string> addresses = (*server)->addresses();
    if (on_ready) on_ready(addresses);
    // Scripts wait for the first words.
    rest_proxy_logger.info("Server started, listening for requests on ", joined(addresses, ", "));
    signals.wait();
    (*server)->stop();
  }
  proxy.stop();
  cluster->stop();
  workers.stop();
  threads.stop();
  if (!server) refuse(server.error());
}

}  // namespace
}  // namespace rest_proxy

int run_rest_proxy(std::span<const std::string> arguments, Properties defaults,
                   const std::function<void(const std::vector<std::string>&)>& on_ready) {
  StopSignals signals(StopSignals::Start::kStoresNothing);
  node::raise_open_files_limit();
  try {
    defaults.insert(defaults.begin(), {"listeners", "http://127.0.0.1:8082"});
    rest_proxy::add_arguments(arguments, defaults);
    rest_proxy::serve(defaults, signals, on_ready);
    return EXIT_SUCCESS;
  } catch (const tools::Exit& exit) {
    return exit.code;
  } catch (const tools::Failure& failure) {
    rest_proxy::rest_proxy_logger.fatal("The REST Proxy cannot start: ", failure.message());
    return EXIT_FAILURE;
  }
}

}  // namespace barnabas::apps
