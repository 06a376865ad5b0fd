#include <algorithm>
#include <cstdlib>
#include <thread>

#include "apps/command_line.h"
#include "apps/programs.h"
#include "apps/rest_settings.h"
#include "apps/service_settings.h"
#include "apps/stop_signals.h"
#include "client/registry/registry_client.h"
#include "common/logging.h"
#include "common/strings/joined.h"
#include "common/strings/letter_case.h"
#include "node/open_files.h"
#include "security/settings.h"
#include "services/admin/service.h"
#include "services/rest_proxy/rest_proxy.h"
#include "tools/admin/client.h"
#include "tools/admin/own_connection.h"
#include "tools/framework/property_options.h"

namespace barnabas::apps {
namespace rest_proxy {
namespace {

using tools::text_property;

const Logger rest_proxy_logger("admin.RestProxy");

constexpr std::chrono::milliseconds kPause(100);

bool names_cluster(const Properties& properties) {
  return find_property(properties, "bootstrap.servers") != nullptr ||
         find_property(properties, "zookeeper.connect") != nullptr;
}

void add_arguments(tools::Arguments arguments, Properties& properties) {
  if (arguments.empty() && names_cluster(properties)) return;
  const tools::Options options =
      tools::own_options("Serves the API of Confluent's REST Proxy, versions 2 and 3, for a Kafka cluster.",
                         {{"listen", "host:port", "The address of the proxy. Default: 127.0.0.1:8082."},
                          tools::kSchemaRegistry,
                          {"config", "file", "A properties file with the settings of Confluent's proxy."},
                          {"property", "key=value", "One of those settings."}},
                         arguments);
  std::ranges::move(tools::property_options(options, {"config"}, {"property"}),
                    std::back_inserter(properties));
  const tools::OwnConnection connection(options);
  for (const auto& [key, value] : connection.file()) properties.emplace_back("client." + key, value);
  if (connection.named_brokers() && (tools::has_brokers_option(options) || !names_cluster(properties)))
    for (const char* key : {"bootstrap.servers", "client.bootstrap.servers"})
      properties.emplace_back(key, *connection.named_brokers());
  if (connection.named_registry() && (options.has(tools::kSchemaRegistry.name) ||
                                      find_property(properties, "schema.registry.url") == nullptr))
    properties.emplace_back("schema.registry.url", *connection.named_registry());
  if (const auto address = options.optional("listen"))
    properties.emplace_back("listeners", address->contains("://") ? *address : "http://" + *address);
  if (!names_cluster(properties)) options.refuse(tools::kNoBrokers);
}

// Of the Kafka client that all requests share, by precedence.
std::vector<std::string> client_prefixes() {
  return {"client.", "consumer.", "producer.", "admin."};
}

services::rest_proxy::Options proxy_options(const SettingsReader& properties) {
  services::rest_proxy::Options options;
  options.instance_timeout =
      tools::time_property(properties, "consumer.instance.timeout.ms", options.instance_timeout, 1);
  options.poll_timeout =
      tools::time_property(properties, "consumer.request.timeout.ms", options.poll_timeout);
  const SettingsReader consumer = properties.below({"consumer.", "client."});
  const auto word = [&consumer](std::string_view name, std::string_view otherwise) {
    return lower_case(trim(text_property(consumer, name, otherwise)));
  };
  options.offset_reset = word("auto.offset.reset", options.offset_reset);
  if (options.offset_reset != "earliest" && options.offset_reset != "latest" &&
      options.offset_reset != "none")
    throw tools::illegal_argument("consumer.auto.offset.reset must be earliest, latest or none");
  const std::string commits = word("enable.auto.commit", word("auto.commit.enable", "true"));
  if (commits != "true" && commits != "false")
    throw tools::illegal_argument("consumer.enable.auto.commit must be true or false");
  options.commits = commits == "true";
  const std::string isolation = word("isolation.level", "read_uncommitted");
  options.committed_only = isolation == "read_committed";
  if (!options.committed_only && isolation != "read_uncommitted")
    throw tools::illegal_argument("consumer.isolation.level must be read_committed or read_uncommitted");
  const std::vector<std::string> advertised =
      split(text_property(properties, "advertised.listeners", ""), ',');
  if (!advertised.empty()) options.advertised_url = advertised.front();
  if (options.advertised_url.ends_with('/')) options.advertised_url.pop_back();
  return options;
}

client::SubjectRules subject_rules(const SettingsReader& properties) {
  const SettingsReader serializer = properties.below({"producer.", "client.", "schema.registry.", ""});
  const auto strategy = [&serializer](std::string_view name) {
    const auto known = client::strategy_of_class(text_property(serializer, name, "TopicNameStrategy"));
    if (!known)
      throw tools::illegal_argument(
          name, " must be TopicNameStrategy, RecordNameStrategy or TopicRecordNameStrategy");
    return *known;
  };
  return {strategy("key.subject.name.strategy"), strategy("value.subject.name.strategy"),
          tools::flag_property(serializer, "auto.register.schemas", true)};
}

client::ProducerOptions producing_options(const SettingsReader& properties) {
  const SettingsReader producer = properties.below({"producer.", "client."});
  client::ProducerOptions options;
  const std::string name = lower_case(trim(text_property(producer, "compression.type", "none")));
  const auto codec = records::codec_by_name(name);
  if (!codec)
    throw tools::illegal_argument("producer.compression.type must be none, gzip, snappy, lz4 or zstd");
  options.codec = *codec;
  if (const std::string level = concat("compression.", name, ".level"); producer.find(level) != nullptr)
    options.level = tools::int_property(producer, level, 0, INT32_MIN);
  options.ignores_keys = tools::flag_property(producer, "partitioner.ignore.keys", false);
  const std::string partitioner(trim(text_property(producer, "partitioner.class", "")));
  if (partitioner == "org.apache.kafka.clients.producer.RoundRobinPartitioner" ||
      partitioner == "org.apache.kafka.clients.producer.UniformStickyPartitioner")
    options.ignores_keys = true;
  else if (!partitioner.empty() &&
           partitioner != "org.apache.kafka.clients.producer.internals.DefaultPartitioner")
    throw tools::illegal_argument("producer.partitioner.class is ", partitioner,
                                  ", a Java class, which cannot be loaded");
  return options;
}

// All requests have one login, which the settings of producers or consumers may give, too.
tools::AdminSettings proxy_client_settings(const SettingsReader& properties) {
  const SettingsReader client = properties.below(client_prefixes());
  auto security = security::read_client_security(client);
  if (!security) throw tools::illegal_argument(properties.resolved().hide(security.error()));
  const std::string servers =
      text_property(client, "bootstrap.servers", text_property(properties, "bootstrap.servers", ""));
  Properties own{{"client.id", "barnabas-rest-proxy"}, {"bootstrap.servers", servers}};
  if (servers.empty()) own.emplace_back("connection.url", text_property(properties, "zookeeper.connect", ""));
  tools::AdminSettings settings = await_cluster_settings(SettingsReader(own), properties);
  settings.security = std::move(*security);
  return settings;
}

std::unique_ptr<client::RegistryClient> open_registry(const SettingsReader& properties) {
  const SettingsReader registry =
      properties.below({"", "schema.registry.", "client.", "producer.", "consumer."});
  if (text_property(registry, "schema.registry.url", "").empty()) return nullptr;
  auto transport = client::registry_transport(security::SettingLookup(registry));
  if (!transport) throw tools::illegal_argument(transport.error());
  return std::make_unique<client::RegistryClient>(services::Workers::stepping_aside(std::move(*transport)));
}

// Stacks take the open port as the sign that the proxy is ready.
void await_brokers(client::Cluster& cluster) {
  while (true) {
    client::Requester requester(cluster, std::chrono::seconds(2));
    if (requester.call(client::find_brokers())) return;
    std::this_thread::sleep_for(kPause);
  }
}

void serve(const SettingsReader& properties, StopSignals& signals,
           const std::function<void(const std::vector<std::string>&)>& on_ready) {
  network::IoThreads threads({.threads = 1, .name = "rest"});
  const services::rest_proxy::Options options = proxy_options(properties);
  auto http = rest_server_options(properties, threads);
  if (!http) throw tools::illegal_argument(http.error());
  http->connections_max = services::rest_proxy::kMaxConnections;
  const auto registry = open_registry(properties);
  const client::SubjectRules subjects = subject_rules(properties);
  const client::ProducerOptions producing = producing_options(properties);
  const tools::AdminSettings settings = proxy_client_settings(properties);
  review_service_settings(properties, client_prefixes(), rest_proxy_logger);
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
  services::Workers workers;
  const auto service = std::make_shared<services::Service>(
      services::ServiceParts{.sender = cluster,
                             .workers = &workers,
                             .schemas = {registry.get(), [](client::RegistryClient*) {}},
                             .subjects = subjects,
                             .producing = producing});
  services::rest_proxy::RestProxy proxy({.service = *service, .connect = connect, .options = options});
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
  if (!server) throw tools::illegal_argument(server.error());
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
    rest_proxy::serve(service_settings(defaults, "client."), signals, on_ready);
    return EXIT_SUCCESS;
  } catch (const tools::Exit& exit) {
    return exit.code;
  } catch (const tools::Failure& failure) {
    rest_proxy::rest_proxy_logger.fatal("The REST Proxy cannot start: ", failure.message());
    return EXIT_FAILURE;
  }
}

}  // namespace barnabas::apps
