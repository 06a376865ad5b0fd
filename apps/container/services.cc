#include "apps/container/services.h"

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <map>
#include <ranges>
#include <set>
#include <vector>

#include "apps/container/consoles/inputs.h"
#include "common/strings/joined.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"

namespace barnabas::apps {
namespace {

using enum StackService;
using consoles::plain_name;
using HostNames = std::set<std::string>;

struct ServiceName {
  StackService service;
  std::string_view name;
  std::string_view host_words;  // parts of a host name that suggest the service
};
constexpr ServiceName kServiceNames[] = {{kBroker, "broker", "broker controller"},
                                         {kRegistry, "registry", "registry schemaregistry"},
                                         {kRestProxy, "rest-proxy", "rest restproxy"},
                                         {kKafkaUi, "kafka-ui", "ui kafkaui kafbat"},
                                         {kKafdrop, "kafdrop", "kafdrop"},
                                         {kAkhq, "akhq", "akhq"},
                                         {kRedpandaConsole, "redpanda-console", "console kowl"},
                                         {kZooKeeper, "zookeeper", "zookeeper zoo zk"},
                                         {kNeedsJava, "a service that needs Java", "connect ksql ksqldb"}};

enum class Weight : std::uint8_t {
  kGeneral,  // other programs use it, too
  kSpecific,
  kMounted,  // containers share variables, but hardly such a file
};

struct Sign {
  StackService service;
  std::string_view start;  // of the plain_name() of a variable, or a path
  Weight weight = Weight::kSpecific;
};
constexpr Sign kSigns[] = {{kRegistry, "schemaregistrykafkastorebootstrapservers"},
                           {kRegistry, "schemaregistrykafkastoreconnectionurl"},
                           {kRegistry, "schemaregistrykafkabrokers", Weight::kGeneral},
                           {kRegistry, kBitnamiRegistryFiles[0], Weight::kMounted},
                           {kRegistry, kBitnamiRegistryFiles[1], Weight::kMounted},
                           {kRestProxy, "kafkarestbootstrapservers"},
                           {kRestProxy, "kafkarestzookeeperconnect"},
                           {kKafkaUi, "kafkaclusters0"},
                           {kKafkaUi, "dynamicconfigenabled"},
                           {kKafkaUi, "/etc/kafkaui/dynamic_config.yaml", Weight::kMounted},
                           {kKafkaUi, "springconfigadditionallocation", Weight::kGeneral},
                           {kKafkaUi, "springconfiglocation", Weight::kGeneral},
                           {kKafkaUi, "/application.yml", Weight::kGeneral},
                           {kKafkaUi, "/application.yaml", Weight::kGeneral},
                           {kKafkaUi, "/config/application.yml", Weight::kGeneral},
                           {kKafkaUi, "/config/application.yaml", Weight::kGeneral},
                           {kKafdrop, "kafkabrokerconnect"},
                           {kAkhq, "akhqconfiguration"},
                           {kAkhq, "akhqconnections"},
                           {kAkhq, "/app/application.yml", Weight::kMounted},
                           {kAkhq, "micronautconfigfiles", Weight::kGeneral},
                           {kRedpandaConsole, "configfilepath"},
                           {kRedpandaConsole, "kafkabrokers", Weight::kGeneral},
                           {kNeedsJava, "connectbootstrapservers"},
                           {kNeedsJava, "configstoragetopic"},  // debezium/connect
                           {kNeedsJava, "ksqlbootstrapservers"},
                           {kNeedsJava, "controlcenterbootstrapservers"}};

// Variables whose values have settings.
constexpr std::string_view kWithSettings[] = {"CMD_ARGS",
                                              "JAVA_OPTS",
                                              "JVM_OPTS",
                                              "JAVA_TOOL_OPTIONS",
                                              "JDK_JAVA_OPTIONS",
                                              "_JAVA_OPTIONS",
                                              "SPRING_APPLICATION_JSON"};

bool is_console(StackService service) {
  return service == kKafkaUi || service == kKafdrop || service == kAkhq || service == kRedpandaConsole;
}

bool has_sign(const Sign& sign, const Variables& variables, const Surroundings& surroundings) {
  if (sign.start.starts_with('/')) return surroundings.exists(std::string(sign.start));
  return std::ranges::any_of(variables, [&sign](const auto& one) {
    const std::string name = plain_name(one.first);
    if (sign.weight == Weight::kGeneral)
      return !one.second.empty() && (name == sign.start || name == concat(sign.start, "file"));
    if (std::ranges::count(kWithSettings, one.first) == 0) return name.starts_with(sign.start);
    return plain_name(one.second).contains(sign.service == kKafkaUi ? "kafkaclusters" : sign.start);
  });
}

// The services with the signs of the most weight.
std::set<StackService> candidates_of(const std::map<StackService, Weight>& weights, Weight most) {
  std::set<StackService> services;
  for (const auto& [service, weight] : weights)
    if (weight == most) services.insert(service);
  return services;
}

// Adds the names of containers in a list such as "A://kafka:9092,1@other:9093". Other names and addresses
// may lead to any container through a published port.
void add_container_names(std::string_view list, HostNames& names) {
  for (std::string host : split(list, ',')) {
    if (host.contains("://")) host.erase(0, host.find("://") + 3);
    host = host.substr(host.find('@') + 1);
    host = host.substr(0, host.find_first_of(":/"));
    const auto fits = [](unsigned char one) { return std::isalnum(one) != 0 || one == '-' || one == '_'; };
    if (!host.empty() && host != "localhost" && std::ranges::all_of(host, fits)) names.insert(host);
  }
}

// What the variables say about the broker, and about the names of the containers.
struct Stack {
  bool has_addresses = false;
  bool has_listeners = false;  // or roles, which imply some
  bool has_broker_setting = false;
  HostNames advertised;
  HostNames bootstrap;  // of the other services
  std::map<StackService, HostNames> names;
};

Stack stack_of(const Variables& variables) {
  constexpr std::string_view kOfBroker[] = {"node.id",    "broker.id", "zookeeper.connect", "advertised host",
                                            "cluster id", "topics",    "num.partitions",    "auto.create.",
                                            "log.",       "offsets.",  "transaction.state."};
  Stack stack;
  for (const auto& [variable, value] : variables) {
    const bool is_file = variable.ends_with("_FILE");
    const std::string key = meaning_of(variable.substr(0, variable.size() - (is_file ? 5 : 0))).target;
    const std::string name = plain_name(variable);
    const auto is_key = [&key](std::string_view start) { return key.starts_with(start); };
    stack.has_addresses |= key == "listeners" || key == "advertised.listeners";
    stack.has_listeners |= stack.has_addresses || key == "process.roles";
    stack.has_broker_setting |= stack.has_listeners || std::ranges::any_of(kOfBroker, is_key);
    if (key == "advertised.listeners" || key == "advertised host")
      add_container_names(value, stack.advertised);
    if (key == "listeners" || key == "controller.quorum.voters")
      add_container_names(value, stack.names[kBroker]);
    if (name.ends_with("bootstrapservers") || name == "kafkabrokers" ||
        name == "schemaregistrykafkabrokers" || name == "kafkabrokerconnect")
      add_container_names(value, stack.bootstrap);
    for (const std::string_view end : {"", "url", "urls", "connect", "hostname", "listeners"})
      if (name.ends_with(concat("schemaregistry", end))) add_container_names(value, stack.names[kRegistry]);
    if (name == "kafkaresthostname" || name == "kafkarestlisteners")
      add_container_names(value, stack.names[kRestProxy]);
    if (name == "connectrestadvertisedhostname") add_container_names(value, stack.names[kNeedsJava]);
  }
  return stack;
}

// Whether KAFKA_BROKERS leads into this container. One in the host's network has no id as its name.
bool names_only_itself(const Variables& variables, const std::string& host_name) {
  constexpr std::size_t kIdLength = 12;
  const auto brokers = variables.find("KAFKA_BROKERS");
  return brokers != variables.end() && host_name.size() == kIdLength &&
         host_name.find_first_not_of("0123456789abcdef") == std::string::npos &&
         (brokers->second.starts_with("localhost:") || brokers->second.starts_with("127.0.0.1:"));
}

// The words of a host name, without its domain and numbers.
std::vector<std::string> words_of(const std::string& host_name) {
  std::string text = lower_case(host_name.substr(0, host_name.find('.')));
  std::ranges::replace_if(text, [](unsigned char one) { return std::isalpha(one) == 0; }, ' ');
  std::vector<std::string> words = split(text, ' ');
  std::erase(words, "");
  return words;
}

// The name of a container begins with that of its project, which may have any words.
std::string last_word_of(const std::string& name, std::string_view skipped = "server") {
  std::vector<std::string> words = words_of(name);
  if (words.size() > 1 && (words.back() == "server" || words.back() == skipped)) words.pop_back();
  if (words.size() > 1 && words.back() == "proxy" && words[words.size() - 2] == "rest") words.pop_back();
  return words.empty() ? "" : words.back();
}

// A broker may also advertise the name of a proxy or of the host, which leads to another machine.
bool is_usual_for_brokers(const std::string& name) {
  constexpr std::string_view kLastWords[] = {"kafka", "broker",   "kafkabroker",
                                             "kraft", "redpanda", "barnabas"};
  return std::ranges::count(kLastWords, last_word_of(name)) > 0;
}

bool has_name_of_other_service(const Stack& stack, const Surroundings& surroundings) {
  return std::ranges::any_of(stack.names, [&surroundings](const auto& one) {
    return one.first != kBroker && std::ranges::any_of(one.second, surroundings.is_own);
  });
}

// `weight` is that of the other services' signs. With `is_named`, the container's name suggests one of them.
bool is_broker(Stack& stack, Weight weight, bool is_named, const Variables& variables,
               const Surroundings& surroundings) {
  const bool is_general = weight == Weight::kGeneral;
  if (is_general && names_only_itself(variables, surroundings.host_name)) return true;
  const bool is_configured = stack.has_broker_setting || (is_general && surroundings.has_broker_file());
  if (!is_configured && !is_general) return false;
  // An application's KAFKA_BROKERS may name a host or a proxy that leads here.
  if (stack.has_listeners && is_general) return true;
  // In Kubernetes, a name leads to the address of a service, not to that of the pod.
  if (stack.has_listeners && variables.contains("KUBERNETES_SERVICE_HOST")) return true;
  if (stack.has_addresses && stack.advertised.empty() && !is_named) return true;
  if (is_general && is_configured && stack.bootstrap.empty()) return true;
  HostNames all = stack.names[kBroker];
  all.insert(stack.advertised.begin(), stack.advertised.end());
  all.insert(stack.bootstrap.begin(), stack.bootstrap.end());
  if (all.contains(surroundings.host_name) || std::ranges::any_of(all, surroundings.is_own)) return true;
  if (!stack.has_listeners || is_named || weight == Weight::kMounted ||
      has_name_of_other_service(stack, surroundings))
    return false;
  return is_usual_for_brokers(surroundings.container_name()) ||
         std::ranges::none_of(stack.advertised, is_usual_for_brokers);
}

bool is_suggested(StackService service, const std::string& host_name) {
  const std::vector<std::string> parts = words_of(host_name);
  const auto words = split(std::ranges::find(kServiceNames, service, &ServiceName::service)->host_words, ' ');
  return std::ranges::find_first_of(parts, words) != parts.end();
}

// Brokers often have ZooKeeper's variables, too. With `has_others`, the variables describe a further service.
bool is_zookeeper(const Variables& variables, const Surroundings& surroundings, bool has_others) {
  constexpr std::string_view kOfServer[] = {"ZOOKEEPER_CLIENT_PORT",
                                            "ZOOKEEPER_SECURE_CLIENT_PORT",
                                            "ALLOW_ANONYMOUS_LOGIN",
                                            "ZOO_ENABLE_AUTH",
                                            "ZOO_PORT_NUMBER",
                                            "ZOO_SERVER_ID",
                                            "ZOO_MY_ID"};
  bool has_own = false;
  for (const auto& [name, value] : variables) {
    // Kubernetes sets NAME_PORT to the address of each service.
    has_own |= std::ranges::count(kOfServer, name) > 0 && !value.starts_with("tcp://");
    has_others |= meaning_of(name).kind == VariableMeaning::Kind::kSetting;
  }
  if (!has_own) return false;
  const std::string names[] = {surroundings.container_name(), surroundings.host_name};
  if (std::ranges::any_of(names, is_usual_for_brokers)) return false;
  const Stack stack = stack_of(variables);
  if (!has_others && !stack.has_broker_setting && !surroundings.has_broker_file()) return true;
  return is_suggested(kZooKeeper, last_word_of(names[0])) &&
         std::ranges::none_of(stack.advertised, surroundings.is_own);
}

Result<StackService, std::string> named_service(const std::string& name) {
  std::vector<std::string_view> names;
  for (const ServiceName& row : kServiceNames) {
    if (row.service == kNeedsJava) continue;
    if (row.name == lower_case(name)) return row.service;
    names.push_back(row.name);
  }
  return unexpected(concat("BARNABAS_SERVICE must be one of ", joined(names, ", ")));
}

}  // namespace

std::string_view name_of(StackService service) {
  return std::ranges::find(kServiceNames, service, &ServiceName::service)->name;
}

std::optional<StackService> service_of_command(std::span<const std::string> words) {
  if (words.empty()) return std::nullopt;
  const std::string program = std::filesystem::path(words[0]).stem();
  if (program == "console" && words[0].contains('/')) return kRedpandaConsole;  // not `barnabas console`
  if (words[0].starts_with("-config.filepath") || words[0].starts_with("--config.filepath"))
    return kRedpandaConsole;
  if (program == "akhq") return kAkhq;
  if (program == "kafdrop") return kKafdrop;
  for (const std::string_view name :
       {"connect-distributed", "connect-standalone", "connect-mirror-maker", "kafka-mirror-maker"})
    if (program == name) return kNeedsJava;
  if (program != "java") return std::nullopt;
  for (const std::string& word : words) {
    const std::string file = word.ends_with("jar") ? std::filesystem::path(word).filename().string() : "";
    if (file == "api.jar" || file.starts_with("kafka-ui")) return kKafkaUi;
    if (file.starts_with("kafdrop")) return kKafdrop;
    if (file.starts_with("akhq")) return kAkhq;
  }
  return kNeedsJava;
}

Result<StackService, std::string> choose_service(const Variables& variables, const Surroundings& surroundings,
                                                 bool is_of_confluent) {
  if (const auto given = variables.find("BARNABAS_SERVICE");
      given != variables.end() && !given->second.empty())
    return named_service(given->second);
  std::map<StackService, Weight> weights;
  Weight most = Weight::kGeneral;
  for (const Sign& sign : kSigns) {
    if ((is_of_confluent && is_console(sign.service)) || !has_sign(sign, variables, surroundings)) continue;
    weights[sign.service] = std::max(weights[sign.service], sign.weight);
    most = std::max(most, sign.weight);
  }
  if (is_zookeeper(variables, surroundings, !weights.empty())) return kZooKeeper;
  if (weights.empty()) return kBroker;
  Stack stack = stack_of(variables);
  if (stack.has_broker_setting) weights[kBroker] = Weight::kGeneral;
  std::vector<StackService> suggested;
  for (const auto& [service, weight] : weights)
    if (is_suggested(service, surroundings.host_name)) suggested.push_back(service);
  if (suggested.size() == 1) return suggested.front();
  weights.erase(kBroker);
  // A shared file of variables often describes Connect, too, whose container keeps its image.
  if (stack.has_listeners || std::ranges::count(weights | std::views::values, most) > 1)
    weights.erase(kNeedsJava);
  if (weights.empty()) return kBroker;
  most = std::ranges::max(weights | std::views::values);
  const std::string word = last_word_of(surroundings.container_name(), "kraft");
  const auto named =
      std::ranges::find_if(weights, [&word](const auto& one) { return is_suggested(one.first, word); });
  if (is_broker(stack, most, named != weights.end(), variables, surroundings)) return kBroker;
  if (named != weights.end()) return named->first;
  std::set<StackService> candidates = candidates_of(weights, most);
  if (weights.size() == 1) return *candidates.begin();
  for (const StackService service : candidates)
    if (std::ranges::any_of(stack.names[service], surroundings.is_own)) return service;
  // A service whose name leads elsewhere runs there, unless that holds for all.
  auto others = weights;
  std::erase_if(others, [&stack](const auto& one) { return !stack.names[one.first].empty(); });
  if (auto rest = candidates_of(others, most); !rest.empty()) candidates = std::move(rest);
  if (candidates.size() == 1) return *candidates.begin();
  std::vector<std::string_view> names;
  for (const StackService service : candidates) names.push_back(name_of(service));
  return unexpected(concat("The variables describe ", joined(names, " and "),
                           ". Set BARNABAS_SERVICE to the one that this container is meant to be"));
}

}  // namespace barnabas::apps
