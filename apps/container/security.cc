#include "apps/container/security.h"

#include <algorithm>
#include <utility>

#include "common/encoding/base64.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "security/java_properties.h"
#include "security/sasl/message.h"
#include "security/sasl/scram_keys.h"

namespace barnabas::apps {
namespace {

using security::in_quotes;

constexpr const char* kSecrets = "/etc/kafka/secrets/";
constexpr std::string_view kCertificates[] = {"/bitnami/kafka/config/certs/",
                                              "/opt/bitnami/kafka/config/certs/",
                                              "/bitnami/kafka/conf/certs/", "/opt/bitnami/kafka/conf/certs/"};
constexpr const char* kMechanisms = "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512";

std::string text_or(const broker::ConfigTexts& texts, std::string_view key, std::string_view otherwise = {}) {
  const auto found = texts.find(key);
  return found == texts.end() ? std::string(otherwise) : found->second;
}

// The names of listeners with a protocol that contains `part`, such as SASL.
std::vector<std::string> listeners_with(const broker::ConfigTexts& texts, std::string_view part) {
  std::vector<std::string> names;
  for (const std::string& entry : split(text_or(texts, "listener.security.protocol.map"), ',')) {
    const auto colon = entry.rfind(':');
    if (colon != std::string::npos && entry.substr(colon + 1).contains(part))
      names.push_back(entry.substr(0, colon));
  }
  if (names.empty())
    for (const std::string& listener : split(text_or(texts, "listeners"), ','))
      if (std::string name = listener.substr(0, listener.find("://")); name.contains(part))
        names.push_back(name);
  return names;
}

std::string inter_broker_listener(const broker::ConfigTexts& texts) {
  return upper_case(
      text_or(texts, "inter.broker.listener.name", text_or(texts, "security.inter.broker.protocol")));
}

bool is_of_controllers(const broker::ConfigTexts& texts, std::string_view listener) {
  return std::ranges::count(split(upper_case(text_or(texts, "controller.listener.names")), ','),
                            upper_case(listener)) > 0;
}

// Files with passwords, as in the images of Apache Kafka and Confluent.
std::string add_secrets(broker::ConfigTexts& texts, const ImageSecurity& image) {
  for (const auto& [purpose, key] :
       {std::pair("key store", "ssl.keystore.location"), {"trust store", "ssl.truststore.location"}})
    if (const std::string name = image.given(purpose); !name.empty()) texts.try_emplace(key, kSecrets + name);
  for (const auto& [purpose, key] : {std::pair("key store password", "ssl.keystore.password"),
                                     {"key password", "ssl.key.password"},
                                     {"trust store password", "ssl.truststore.password"}}) {
    const std::string name = image.given(purpose);
    if (name.empty() || texts.contains(key)) continue;
    const auto content = image.read(kSecrets + name);
    if (!content) return concat("the value of ", key, ": ", content.error());
    texts[key] = trim(*content);
  }
  return {};
}

// The path of one of the certificates of bitnami/kafka, which have fixed names; empty if it is missing.
std::string find_certificate(const ImageSecurity& image, std::string_view name) {
  for (const std::string_view folder : kCertificates)
    if (std::string path = concat(folder, name); image.exists(path)) return path;
  return {};
}

// Returns whether the key store is one of bitnami/kafka.
Result<bool, std::string> add_key_store(broker::ConfigTexts& texts, const ImageSecurity& image, bool is_pem) {
  if (texts.contains("ssl.keystore.location") || texts.contains("ssl.keystore.key")) return false;
  const std::string path = find_certificate(image, is_pem ? "kafka.keystore.pem" : "kafka.keystore.jks");
  if (path.empty()) return false;
  if (!is_pem) {
    texts["ssl.keystore.location"] = path;
    return true;
  }
  const auto chain = image.read(path), key = image.read(concat(path.substr(0, path.rfind('.')), ".key"));
  if (!chain || !key) return unexpected(chain ? key.error() : chain.error());
  texts["ssl.keystore.type"] = "PEM";
  texts["ssl.keystore.certificate.chain"] = *chain;
  texts["ssl.keystore.key"] = *key;
  return true;
}

// bitnami/kafka asks for certificates unless a variable says otherwise.
void add_client_auth(broker::ConfigTexts& texts, const ImageSecurity& image, bool is_bitnami) {
  const std::string wanted = image.given("client authentication");
  if (is_bitnami || !wanted.empty())
    texts.try_emplace("ssl.client.auth", wanted.empty() ? "required" : wanted);
  for (const std::string& listener : listeners_with(texts, "SSL")) {
    std::string own = image.given("client authentication of " + upper_case(listener));
    if (own.empty() && upper_case(listener) == inter_broker_listener(texts))
      own = image.given("client authentication of brokers");
    if (!own.empty())
      texts.try_emplace(concat("listener.name.", lower_case(listener), ".ssl.client.auth"), own);
  }
}

// Whether a listener would take client certificates of every public authority.
bool lacks_trust_store(const broker::ConfigTexts& texts) {
  return std::ranges::any_of(listeners_with(texts, "SSL"), [&texts](const std::string& listener) {
    const auto setting = [&](std::string_view key) {
      return text_or(texts, concat("listener.name.", lower_case(listener), ".", key), text_or(texts, key));
    };
    return lower_case(trim(setting("ssl.client.auth"))) != "none" &&
           setting("ssl.truststore.location").empty() && setting("ssl.truststore.certificates").empty();
  });
}

std::string add_certificates(broker::ConfigTexts& texts, const ImageSecurity& image) {
  if (listeners_with(texts, "SSL").empty()) return {};
  const bool is_pem = upper_case(image.given("store type")) == "PEM";
  const auto has_fixed_names = add_key_store(texts, image, is_pem);
  if (!has_fixed_names) return has_fixed_names.error();
  const bool is_bitnami = image.is_bitnami || *has_fixed_names;
  add_client_auth(texts, image, is_bitnami);
  if (!is_bitnami) return {};
  const std::string name = is_pem ? "kafka.truststore.pem" : "kafka.truststore.jks";
  std::string trusted = image.given("trust store file");
  if (trusted.empty()) trusted = find_certificate(image, name);
  if (trusted.empty() && *has_fixed_names && lacks_trust_store(texts))
    return concat("Clients need certificates, but there is no trust store. Mount ", kCertificates[1], name,
                  ", or set KAFKA_TLS_CLIENT_AUTH=none");
  if (!trusted.empty() && !texts.contains("ssl.truststore.certificates") &&
      texts.try_emplace("ssl.truststore.location", trusted).second && is_pem)
    texts.try_emplace("ssl.truststore.type", "PEM");
  if (const std::string password = image.given("store password"); !password.empty())
    for (const char* key : {"ssl.key.password", "ssl.keystore.password", "ssl.truststore.password"})
      texts.try_emplace(key, password);
  return {};
}

struct User {
  std::string name, password;
};

// `own` is the user with which this node connects to others; `accepted` counts for PLAIN only.
std::string jaas_entry(bool is_plain, const User* own, const std::vector<User>& accepted) {
  std::string entry = concat("org.apache.kafka.common.security.",
                             is_plain ? "plain.PlainLoginModule" : "scram.ScramLoginModule", " required");
  if (own != nullptr)
    entry += concat(" username=", in_quotes(own->name), " password=", in_quotes(own->password));
  if (is_plain)
    for (const User& user : accepted)
      entry += concat(" ", in_quotes("user_" + user.name), "=", in_quotes(user.password));
  return entry + ";";
}

struct ImageUsers {
  std::vector<User> clients;
  User broker, controller;  // the password is empty if it is not given
  bool has_jaas_file = false;
};

// The password of a client with the same name applies if there is no other, and always for SCRAM, which has
// one password for each name.
User completed(User node, const std::vector<User>& clients, bool is_plain) {
  const auto same = std::ranges::find(clients, node.name, &User::name);
  if (same != clients.end() && (node.password.empty() || !is_plain)) return *same;
  if (node.password.empty()) node.password = "bitnami";
  return node;
}

// The users of brokers and controllers have well-known default passwords, so they exist only where nodes log
// in. A JAAS file replaces the entries of all listeners.
void add_mechanism(broker::ConfigTexts& texts, const std::string& mechanism, const ImageUsers& users) {
  const bool is_plain = mechanism == "PLAIN";
  std::vector<User> of_cluster = users.clients;
  for (const std::string& listener : listeners_with(texts, "SASL")) {
    const bool is_controller = is_of_controllers(texts, listener);
    const bool nodes_log_in = is_controller
                                  ? text_or(texts, "sasl.mechanism.controller.protocol") == mechanism
                                  : upper_case(listener) == inter_broker_listener(texts) &&
                                        text_or(texts, "sasl.mechanism.inter.broker.protocol") == mechanism;
    const User own = completed(is_controller ? users.controller : users.broker, users.clients, is_plain);
    std::vector<User> accepted = is_controller ? std::vector<User>() : users.clients;
    if (nodes_log_in) accepted.push_back(own);  // the last entry of a name counts
    if (nodes_log_in && std::ranges::count(of_cluster, own.name, &User::name) == 0) of_cluster.push_back(own);
    if (users.has_jaas_file) continue;
    texts.try_emplace(
        concat("listener.name.", lower_case(listener), ".", lower_case(mechanism), ".sasl.jaas.config"),
        jaas_entry(is_plain, nodes_log_in ? &own : nullptr, accepted));
  }
  for (const security::ScramHash hash : security::kScramHashes)
    if (mechanism == security::mechanism_of(hash))
      for (const User& user : of_cluster) add_scram_user(texts, hash, user.name, user.password);
}

std::vector<std::string> user_items(const std::string& list) {
  return split(list, list.contains(';') ? ';' : ',');
}

// A single password belongs to bitnami/kafka's default user, unless a JAAS file has the users.
std::string client_names(const ImageSecurity& image) {
  const bool is_default = image.given("users").empty() && user_items(image.given("passwords")).size() == 1 &&
                          mounted_jaas_file(image.exists).empty() &&
                          !security::java_property("java.security.auth.login.config");
  return is_default ? "user" : image.given("users");
}

// Users of bitnami/kafka: for clients, between brokers and for controllers.
std::string add_users(broker::ConfigTexts& texts, const ImageSecurity& image) {
  const auto given_or = [&image](const char* purpose, const char* otherwise) {
    const std::string value = image.given(purpose);
    return value.empty() ? otherwise : value;
  };
  ImageUsers users{{},
                   {given_or("broker user", "user"), image.given("broker password")},
                   {given_or("controller user", "controller_user"), image.given("controller password")},
                   !mounted_jaas_file(image.exists).empty()};
  const bool is_set =
      !concat(client_names(image), image.given("broker user"), image.given("controller user")).empty();
  const std::vector<std::string> listeners = listeners_with(texts, "SASL");
  if (listeners.empty() || !(is_set || image.is_bitnami)) return {};
  // SCRAM would let every user of the cluster in.
  const std::string of_controllers = text_or(texts, "sasl.mechanism.controller.protocol");
  for (const std::string& listener : listeners)
    if (is_of_controllers(texts, listener) && !of_controllers.empty())
      texts.try_emplace(concat("listener.name.", lower_case(listener), ".sasl.enabled.mechanisms"),
                        of_controllers);
  if (is_set || users.has_jaas_file) texts.try_emplace("sasl.enabled.mechanisms", kMechanisms);
  if (!is_set) return {};
  const std::vector<std::string> names = user_items(client_names(image)),
                                 passwords = user_items(image.given("passwords"));
  if (names.size() != passwords.size())
    return "KAFKA_CLIENT_USERS and KAFKA_CLIENT_PASSWORDS need the same number of items";
  for (std::size_t i = 0; i < names.size(); ++i) users.clients.push_back({names[i], passwords[i]});
  std::vector<std::string> mechanisms = split(texts["sasl.enabled.mechanisms"], ',');
  if (std::ranges::count(mechanisms, of_controllers) == 0) mechanisms.push_back(of_controllers);
  for (const std::string& mechanism : mechanisms)
    if (mechanism == "PLAIN" || mechanism.starts_with("SCRAM-")) add_mechanism(texts, mechanism, users);
  return {};
}

// KAFKA_ZOOKEEPER_PROTOCOL of bitnami/kafka.
std::string add_zookeeper(broker::ConfigTexts& texts, const ImageSecurity& image) {
  if (!texts.contains("zookeeper.connect")) return {};
  const std::string protocol = upper_case(image.given("ZooKeeper protocol"));
  const User user{image.given("ZooKeeper user"), image.given("ZooKeeper password")};
  if (protocol.contains("SASL") && !user.name.empty() && mounted_jaas_file(image.exists).empty())
    texts.try_emplace("barnabas.zookeeper.sasl.jaas.config", jaas_entry(true, &user, {}));
  if (!protocol.contains("SSL")) return {};
  texts.try_emplace("zookeeper.ssl.client.enable", "true");
  const std::string checks = lower_case(image.given("ZooKeeper host check"));
  if (checks == "false" || checks == "no")
    texts.try_emplace("zookeeper.ssl.endpoint.identification.algorithm", "");
  const std::string ending = upper_case(image.given("ZooKeeper store type")) == "PEM" ? ".pem" : ".jks";
  if (const std::string path = find_certificate(image, "zookeeper.truststore" + ending); !path.empty())
    texts.try_emplace("zookeeper.ssl.truststore.location", path);
  const std::string path = find_certificate(image, "zookeeper.keystore" + ending);
  if (path.empty() || texts.contains("zookeeper.ssl.keystore.location")) return {};
  if (ending == ".jks") {
    texts["zookeeper.ssl.keystore.location"] = path;
    return {};
  }
  const auto chain = image.read(path), key = image.read(concat(path.substr(0, path.rfind('.')), ".key"));
  if (!chain || !key) return chain ? key.error() : chain.error();
  texts["zookeeper.ssl.keystore.certificate.chain"] = *chain;
  texts["zookeeper.ssl.keystore.key"] = *key;
  return {};
}

}  // namespace

// With the salted password, because the setting cannot quote every character.
void add_scram_user(broker::ConfigTexts& texts, security::ScramHash hash, std::string_view name,
                    std::string_view password) {
  const Buffer salt = security::random_salt();
  const Buffer salted = security::salted_password(hash, password, salt, security::kScramIterations);
  std::string& all = texts["barnabas.initial.scram.users"];
  all += concat(all.empty() ? "" : ";", security::mechanism_of(hash), "=[name=", name,
                ",salt=", base64_encode(salt, Base64::kStandard),
                ",saltedpassword=", base64_encode(salted, Base64::kStandard), "]");
}

std::string mounted_jaas_file(const std::function<bool(const std::string& path)>& exists) {
  for (const char* folder : {"/bitnami/kafka/config", "/opt/bitnami/kafka/config", "/bitnami/kafka/conf",
                             "/opt/bitnami/kafka/conf"})
    if (std::string path = concat(folder, "/kafka_jaas.conf"); exists(path)) return path;
  return {};
}

std::string complete_security(broker::ConfigTexts& texts, const ImageSecurity& image) {
  for (const auto add : {add_secrets, add_certificates, add_users, add_zookeeper})
    if (std::string error = add(texts, image); !error.empty()) return error;
  return {};
}

broker::ConfigTexts bitnami_client_settings(const broker::ConfigTexts& texts, const ImageSecurity& image) {
  broker::ConfigTexts client{{"bootstrap.servers", "localhost:9092"}};
  for (const auto& [key, value] : texts)
    if (key.starts_with("ssl.keystore.") || key.starts_with("ssl.truststore.") || key == "ssl.key.password")
      client[key] = value;
  const std::string listener = upper_case(image.given("client listener"));
  const auto has = [&](std::string_view part) {
    return std::ranges::any_of(listeners_with(texts, part), [&listener](const std::string& name) {
      return upper_case(name) == (listener.empty() ? "CLIENT" : listener);
    });
  };
  if (has("SSL")) client["security.protocol"] = "SSL";
  if (!has("SASL")) return client;
  client["security.protocol"] = has("SSL") ? "SASL_SSL" : "SASL_PLAINTEXT";
  std::string mechanism = image.given("client mechanism");
  for (const char* offered : {"SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN"})
    if (mechanism.empty() && text_or(texts, "sasl.enabled.mechanisms").contains(offered)) mechanism = offered;
  if (mechanism.empty()) return client;
  client["sasl.mechanism"] = mechanism;
  const auto names = user_items(client_names(image)), passwords = user_items(image.given("passwords"));
  if (names.empty() || passwords.empty()) return client;
  const User first{names.front(), passwords.front()};
  client["sasl.jaas.config"] = jaas_entry(mechanism == "PLAIN", &first, {});
  return client;
}

}  // namespace barnabas::apps
