#include "apps/container/variables.h"

#include <unistd.h>

#include <algorithm>

#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "node/zookeeper/settings.h"

namespace barnabas::apps {
namespace {

using Kind = VariableMeaning::Kind;

constexpr std::string_view kKafka = "KAFKA_";
constexpr std::string_view kBitnami = "KAFKA_CFG_";

struct Row {
  std::string_view variable;
  Kind kind;
  std::string_view target;
};

constexpr std::string_view kJvm = "there is no JVM";
constexpr std::string_view kJmx = "there is no JMX; metrics are at /metrics of the HTTP endpoint";
constexpr std::string_view kOfZooKeeper = "only its address, time-outs and security matter";
constexpr std::string_view kOnlyBroker = "this image has only the broker";
constexpr std::string_view kOfConsole = "it is of a console";
constexpr std::string_view kOfImage = "it is of the other image's scripts";

// Names that do not follow the rule for all others.
constexpr Row kRows[] = {
    // apache/kafka, confluentinc/cp-kafka
    {"CLUSTER_ID", Kind::kContainer, "cluster id"},
    {"KAFKA_LOG4J_ROOT_LOGLEVEL", Kind::kContainer, "log level"},
    {"KAFKA_LOG4J_LOGGERS", Kind::kIgnored, "loggers have other names"},
    {"KAFKA_TOOLS_LOG4J_LOGLEVEL", Kind::kIgnored, "the tools log nothing"},
    {"KAFKA_HEAP_OPTS", Kind::kIgnored, kJvm},
    {"KAFKA_JVM_PERFORMANCE_OPTS", Kind::kIgnored, kJvm},
    {"KAFKA_GC_LOG_OPTS", Kind::kIgnored, kJvm},
    {"KAFKA_OPTS", Kind::kContainer, "JAAS file and krb5.conf"},
    {"KAFKA_SSL_KEYSTORE_FILENAME", Kind::kContainer, "key store"},
    {"KAFKA_SSL_KEYSTORE_CREDENTIALS", Kind::kContainer, "key store password"},
    {"KAFKA_SSL_KEY_CREDENTIALS", Kind::kContainer, "key password"},
    {"KAFKA_SSL_TRUSTSTORE_FILENAME", Kind::kContainer, "trust store"},
    {"KAFKA_SSL_TRUSTSTORE_CREDENTIALS", Kind::kContainer, "trust store password"},
    {"KAFKA_LOG4J_OPTS", Kind::kIgnored, kJvm},
    {"KAFKA_JMX_OPTS", Kind::kIgnored, kJmx},
    {"KAFKA_JMX_PORT", Kind::kIgnored, kJmx},
    {"KAFKA_JMX_HOSTNAME", Kind::kIgnored, kJmx},
    {"JMX_PORT", Kind::kIgnored, kJmx},
    {"KAFKA_VERSION", Kind::kIgnored, kOfImage},
    {"KAFKA_HOME", Kind::kNotForKafka, kOfImage},
    {"KAFKA_DEBUG", Kind::kIgnored, kOfImage},
    {"KAFKA_METRIC_REPORTERS", Kind::kIgnored, "reporters are Java classes"},
    {"KAFKA_ZOOKEEPER_CONNECT", Kind::kZooKeeper, "zookeeper.connect"},
    {"KAFKA_ZOOKEEPER_CONNECTION_TIMEOUT_MS", Kind::kZooKeeper, "zookeeper.connection.timeout.ms"},
    {"KAFKA_ZOOKEEPER_SESSION_TIMEOUT_MS", Kind::kZooKeeper, "zookeeper.session.timeout.ms"},
    // Both old names of a host and port for clients
    {"KAFKA_ADVERTISED_HOST_NAME", Kind::kContainer, "advertised host"},
    {"KAFKA_ADVERTISED_HOST", Kind::kContainer, "advertised host"},
    {"KAFKA_ADVERTISED_PORT", Kind::kContainer, "advertised port"},
    {"KAFKA_HOST_NAME", Kind::kContainer, "host"},
    {"KAFKA_PORT", Kind::kContainer, "port"},
    // bitnami/kafka
    {"KAFKA_CFG_ZOOKEEPER_CONNECT", Kind::kZooKeeper, "zookeeper.connect"},
    {"KAFKA_CFG_ZOOKEEPER_CONNECTION_TIMEOUT_MS", Kind::kZooKeeper, "zookeeper.connection.timeout.ms"},
    {"KAFKA_CFG_ZOOKEEPER_SESSION_TIMEOUT_MS", Kind::kZooKeeper, "zookeeper.session.timeout.ms"},
    {"KAFKA_CLUSTER_ID", Kind::kContainer, "cluster id"},
    {"KAFKA_KRAFT_CLUSTER_ID", Kind::kContainer, "cluster id"},
    {"KAFKA_NODE_ID_COMMAND", Kind::kContainer, "command for the node id"},
    {"KAFKA_BROKER_ID_COMMAND", Kind::kContainer, "command for the broker id"},
    {"KAFKA_CONTROLLER_QUORUM_VOTERS_COMMAND", Kind::kContainer, "command for the voters"},
    {"KAFKA_INITIAL_CONTROLLERS", Kind::kContainer, "initial controllers"},
    {"KAFKA_KRAFT_BOOTSTRAP_SCRAM_USERS", Kind::kIgnored, "a new cluster always gets the users"},
    {"KAFKA_ENABLE_KRAFT", Kind::kIgnored, kOfImage},
    {"KAFKA_LOGS_DIRS", Kind::kSetting, "log.dirs"},
    {"KAFKA_SEGMENT_BYTES", Kind::kSetting, "log.segment.bytes"},
    {"KAFKA_MAX_MESSAGE_BYTES", Kind::kSetting, "message.max.bytes"},
    {"KAFKA_CLIENT_USERS", Kind::kContainer, "users"},
    {"KAFKA_CLIENT_PASSWORDS", Kind::kContainer, "passwords"},
    {"KAFKA_CLIENT_USER", Kind::kContainer, "single user"},
    {"KAFKA_CLIENT_PASSWORD", Kind::kContainer, "single password"},
    {"KAFKA_CLIENT_LISTENER_NAME", Kind::kContainer, "client listener"},
    {"KAFKA_CLIENT_SASL_MECHANISM", Kind::kContainer, "client mechanism"},
    {"KAFKA_INTER_BROKER_USER", Kind::kContainer, "broker user"},
    {"KAFKA_INTER_BROKER_PASSWORD", Kind::kContainer, "broker password"},
    {"KAFKA_CONTROLLER_USER", Kind::kContainer, "controller user"},
    {"KAFKA_CONTROLLER_PASSWORD", Kind::kContainer, "controller password"},
    {"KAFKA_TLS_TYPE", Kind::kContainer, "store type"},
    {"KAFKA_CERTIFICATE_PASSWORD", Kind::kContainer, "store password"},
    {"KAFKA_TLS_CLIENT_AUTH", Kind::kContainer, "client authentication"},
    {"KAFKA_TLS_TRUSTSTORE_FILE", Kind::kContainer, "trust store file"},
    {"KAFKA_TLS_INTER_BROKER_AUTH", Kind::kContainer, "client authentication of brokers"},
    {"KAFKA_ZOOKEEPER_PROTOCOL", Kind::kContainer, "ZooKeeper protocol"},
    {"KAFKA_ZOOKEEPER_USER", Kind::kContainer, "ZooKeeper user"},
    {"KAFKA_ZOOKEEPER_PASSWORD", Kind::kContainer, "ZooKeeper password"},
    {"KAFKA_ZOOKEEPER_TLS_TYPE", Kind::kContainer, "ZooKeeper store type"},
    {"KAFKA_ZOOKEEPER_TLS_TRUSTSTORE_FILE", Kind::kZooKeeper, "zookeeper.ssl.truststore.location"},
    {"KAFKA_ZOOKEEPER_TLS_TRUSTSTORE_PASSWORD", Kind::kZooKeeper, "zookeeper.ssl.truststore.password"},
    {"KAFKA_ZOOKEEPER_TLS_KEYSTORE_PASSWORD", Kind::kZooKeeper, "zookeeper.ssl.keystore.password"},
    {"KAFKA_ZOOKEEPER_TLS_VERIFY_HOSTNAME", Kind::kContainer, "ZooKeeper host check"},
    {"ALLOW_PLAINTEXT_LISTENER", Kind::kIgnored, kOfImage},
    {"ALLOW_ANONYMOUS_LOGIN", Kind::kIgnored, kOfImage},
    {"BITNAMI_DEBUG", Kind::kIgnored, kOfImage},
    // wurstmeister/kafka
    {"KAFKA_CREATE_TOPICS", Kind::kContainer, "topics"},
    {"KAFKA_CREATE_TOPICS_SEPARATOR", Kind::kContainer, "separator of topics"},
    {"HOSTNAME_COMMAND", Kind::kContainer, "command for the host"},
    {"PORT_COMMAND", Kind::kContainer, "command for the port"},
    {"BROKER_ID_COMMAND", Kind::kContainer, "command for the broker id"},
    {"RACK_COMMAND", Kind::kContainer, "command for the rack"},
    {"CUSTOM_INIT_SCRIPT", Kind::kContainer, "command before the start"},
    {"LOG4J_LOGGER_KAFKA", Kind::kIgnored, "loggers have other names"},
    // debezium/kafka
    {"BROKER_ID", Kind::kSetting, "broker.id"},
    {"NODE_ID", Kind::kSetting, "node.id"},
    {"NODE_ROLE", Kind::kContainer, "role"},
    {"HOST_NAME", Kind::kContainer, "host"},
    {"PORT", Kind::kContainer, "port"},
    {"ADVERTISED_HOST_NAME", Kind::kContainer, "advertised host"},
    {"ADVERTISED_PORT", Kind::kContainer, "advertised port"},
    {"CREATE_TOPICS", Kind::kContainer, "topics"},
    {"KAFKA_BROKER", Kind::kNotForKafka, kOfImage},  // for the commands of its entry script
    {"HEAP_OPTS", Kind::kIgnored, kJvm},
    {"LOG_LEVEL", Kind::kContainer, "log level"},
    {"ZOOKEEPER_CONNECT", Kind::kZooKeeper, "zookeeper.connect"},
    // ubuntu/kafka
    {"ZOOKEEPER_HOST", Kind::kIgnored, "the settings of this image apply"},
    {"ZOOKEEPER_PORT", Kind::kIgnored, "the settings of this image apply"},
    // spotify/kafka, lensesio/fast-data-dev
    {"ADVERTISED_HOST", Kind::kContainer, "advertised host"},
    {"ADV_HOST", Kind::kContainer, "advertised host"},
    {"BROKER_PORT", Kind::kContainer, "port"},
    {"ZK_PORT", Kind::kIgnored, kOfZooKeeper},
    {"REGISTRY_PORT", Kind::kIgnored, kOnlyBroker},
    {"REST_PORT", Kind::kIgnored, kOnlyBroker},
    {"CONNECT_PORT", Kind::kIgnored, kOnlyBroker},
    {"WEB_PORT", Kind::kIgnored, kOnlyBroker},
    {"CONNECTORS", Kind::kIgnored, kOnlyBroker},
    {"RUNTESTS", Kind::kIgnored, kOfImage},
    {"SAMPLEDATA", Kind::kIgnored, kOfImage},
    {"FORWARDLOGS", Kind::kIgnored, kOfImage},
    {"NUM_PARTITIONS", Kind::kSetting, "num.partitions"},
    {"LOG_RETENTION_HOURS", Kind::kSetting, "log.retention.hours"},
    {"LOG_RETENTION_BYTES", Kind::kSetting, "log.retention.bytes"},
    {"AUTO_CREATE_TOPICS", Kind::kSetting, "auto.create.topics.enable"},
};

struct Prefix {
  std::string_view start;
  std::string_view reason;
};
constexpr Prefix kIgnoredPrefixes[] = {
    {"KAFKA_ZOOKEEPER_", kOfZooKeeper},
    {"KAFKA_CFG_ZOOKEEPER_", kOfZooKeeper},
    {"KAFKA_CONFLUENT_", "it is of Confluent Server"},
    {"CONFLUENT_", "it is of Confluent Server"},
    {"KAFKA_REST_", "a broker's REST Proxy needs barnabas.rest.listeners"},
    {"KAFKA_CLUSTERS_", kOfConsole},
    {"KAFKA_BROKERCONNECT", kOfConsole},
    {"KAFKA_BROKERS", kOfConsole},
    {"KAFKA_PORT_", "Docker sets it for links"},
};

// "_" is a dot, "__" an underscore, "___" a dash.
std::string key_of(std::string_view name) {
  std::string key;
  for (std::size_t i = 0; i < name.size();) {
    std::size_t run = 0;
    while (i + run < name.size() && name[i + run] == '_' && run < 3) ++run;
    if (run == 0) {
      key += name[i++];
    } else {
      key += run == 1 ? '.' : run == 2 ? '_' : '-';
      i += run;
    }
  }
  return lower_case(key);
}

// Names of listeners and mechanisms have underscores of their own.
std::string bitnami_key_of(std::string_view name) {
  std::string key = lower_case(name);
  std::ranges::replace(key, '_', '.');
  for (const std::string_view protocol : {"sasl.ssl", "sasl.plaintext"}) {
    if (const auto at = key.find(protocol); at != std::string::npos) key[at + 4] = '_';
  }
  return key;
}

}  // namespace

Variables process_variables() {
  Variables variables;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text = *entry;
    const auto equals = text.find('=');
    if (equals != std::string_view::npos) variables.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  return variables;
}

std::string default_cluster_id(const Variables& variables) {
  const auto has = [&variables](const char* name) { return variables.contains(name); };
  if (has("NODE_ID") || has("NODE_ROLE") || has("BROKER_ID"))
    return "ldlg5yhkQeWtnUrZrC6edg";  // debezium/kafka
  // Only confluent-local starts with listeners but without roles.
  if (has("KAFKA_ADVERTISED_LISTENERS") && !has("KAFKA_PROCESS_ROLES")) return "4L6g3nShT-eMCtK--X86sw";
  return "5L6g3nShT-eMCtK--X86sw";  // apache/kafka
}

VariableMeaning meaning_of(std::string_view variable) {
  const auto row = std::ranges::find(kRows, variable, &Row::variable);
  if (row != std::end(kRows)) return {row->kind, std::string(row->target)};
  constexpr std::string_view kTls = "KAFKA_TLS_", kAuth = "_CLIENT_AUTH";
  if (variable.starts_with(kTls) && variable.substr(kTls.size()).ends_with(kAuth))
    return {Kind::kContainer,
            concat("client authentication of ",
                   variable.substr(kTls.size(), variable.size() - kTls.size() - kAuth.size()))};
  if (variable.starts_with(kKafka) && !variable.ends_with("_FILE")) {
    std::string key =
        key_of(variable.substr(variable.starts_with(kBitnami) ? kBitnami.size() : kKafka.size()));
    if (node::is_access_to_zookeeper(key)) return {Kind::kZooKeeper, std::move(key)};
  }
  for (const Prefix& prefix : kIgnoredPrefixes) {
    if (variable.starts_with(prefix.start)) return {Kind::kIgnored, std::string(prefix.reason)};
  }
  if (variable.starts_with(kBitnami) && variable.size() > kBitnami.size())
    return {Kind::kSetting, bitnami_key_of(variable.substr(kBitnami.size()))};
  if (variable.starts_with(kKafka) && variable.size() > kKafka.size())
    return {Kind::kSetting, key_of(variable.substr(kKafka.size()))};
  return {};
}

std::string variable_of(std::string_view setting) {
  std::string name(kKafka);
  for (const char letter : setting) {
    if (letter == '.') {
      name += '_';
    } else if (letter == '_') {
      name += "__";
    } else if (letter == '-') {
      name += "___";
    } else {
      name += letter >= 'a' && letter <= 'z' ? static_cast<char>(letter - 'a' + 'A') : letter;
    }
  }
  return name;
}

}  // namespace barnabas::apps
