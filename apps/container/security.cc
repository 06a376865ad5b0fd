#include "apps/container/security.h"

#include <algorithm>
#include <utility>

#include "common/base64.h"
#include "common/letter_case.h"
#include "common/text.h"
#include "security/sasl/scram_keys.h"

namespace barnabas::apps {
namespace {

constexpr const char* kSecrets = "/etc/kafka/secrets/";
constexpr std::string_view kCertificates[] = {"/bitnami/kafka/config/certs/",
                                              "/opt/bitnami/kafka/config/certs/"};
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

std::string in_quotes(std::string_view text) {
  std::string out = "\"";
  for (const char letter : text) {
    if (letter == '"' || letter == '\\') out += '\\';
    out += letter;
  }
  return out + '"';
}

// Files with passwords, as in the images of Apache Kafka and Confluent.
std::string add_secrets(broker::ConfigTexts& texts, const ImageSecurity& image, const ReadFile& read) {
  const std::pair<const std::string&, const char*> files[] = {{image.key_store, "ssl.keystore.location"},
                                                              {image.trust_store, "ssl.truststore.location"}};
  for (const auto& [name, key] : files)
    if (!name.empty()) texts.try_emplace(key, concat(kSecrets, name));
  const std::pair<const std::string&, const char*> passwords[] = {
      {image.key_store_password, "ssl.keystore.password"},
      {image.key_password, "ssl.key.password"},
      {image.trust_store_password, "ssl.truststore.password"}};
  for (const auto& [name, key] : passwords) {
    if (name.empty() || texts.contains(key)) continue;
    const auto content = read(concat(kSecrets, name));
    if (!content) return concat("cannot read ", kSecrets, name, ", which has the value of ", key);
    texts[key] = trim(*content);
  }
  return {};
}

// The certificates of bitnami/kafka, which have fixed names.
void add_certificates(broker::ConfigTexts& texts, const ImageSecurity& image, const ReadFile& read) {
  if (texts.contains("ssl.keystore.location") || listeners_with(texts, "SSL").empty()) return;
  const bool is_pem = image.store_type == "PEM";
  const auto found = std::ranges::find_if(kCertificates, [&](std::string_view folder) {
    return read(concat(folder, is_pem ? "kafka.keystore.pem" : "kafka.keystore.jks")).has_value();
  });
  if (found == std::end(kCertificates)) return;
  if (is_pem) {
    texts["ssl.keystore.type"] = texts["ssl.truststore.type"] = "PEM";
    texts["ssl.keystore.certificate.chain"] = read(concat(*found, "kafka.keystore.pem")).value_or("");
    texts["ssl.keystore.key"] = read(concat(*found, "kafka.keystore.key")).value_or("");
    texts["ssl.truststore.location"] = concat(*found, "kafka.truststore.pem");
    if (!image.store_password.empty()) texts["ssl.key.password"] = image.store_password;
  } else {
    texts["ssl.keystore.location"] = concat(*found, "kafka.keystore.jks");
    texts["ssl.truststore.location"] = concat(*found, "kafka.truststore.jks");
    for (const char* key : {"ssl.keystore.password", "ssl.truststore.password", "ssl.key.password"})
      if (!image.store_password.empty()) texts.try_emplace(key, image.store_password);
  }
  texts.try_emplace("ssl.client.auth", image.client_auth.empty() ? "required" : image.client_auth);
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
    for (const User& user : accepted) entry += concat(" user_", user.name, "=", in_quotes(user.password));
  return entry + ";";
}

// With the salted password, because the setting cannot quote every character.
void add_scram_user(broker::ConfigTexts& texts, security::ScramHash hash, const User& user) {
  const Buffer salt = security::random_salt();
  const Buffer salted = security::salted_password(hash, user.password, salt, security::kScramIterations);
  std::string& all = texts["barnabas.initial.scram.users"];
  all += concat(all.empty() ? "" : ";", security::mechanism_of(hash), "=[name=", user.name,
                ",salt=", base64_encode(salt, Base64::kStandard),
                ",saltedpassword=", base64_encode(salted, Base64::kStandard), "]");
}

struct ImageUsers {
  std::vector<User> clients;
  User broker, controller;
};

// The users of brokers and controllers have well-known default passwords, so they exist only where nodes log
// in.
void add_mechanism(broker::ConfigTexts& texts, const std::string& mechanism, const ImageUsers& users) {
  const auto controllers = split(upper_case(text_or(texts, "controller.listener.names")), ',');
  const std::string of_brokers = upper_case(
      text_or(texts, "inter.broker.listener.name", text_or(texts, "security.inter.broker.protocol")));
  std::vector<User> of_cluster = users.clients;
  for (const std::string& listener : listeners_with(texts, "SASL")) {
    const bool is_controller = std::ranges::count(controllers, upper_case(listener)) > 0;
    const bool nodes_log_in = is_controller
                                  ? text_or(texts, "sasl.mechanism.controller.protocol") == mechanism
                                  : upper_case(listener) == of_brokers &&
                                        text_or(texts, "sasl.mechanism.inter.broker.protocol") == mechanism;
    const User& own = is_controller ? users.controller : users.broker;
    std::vector<User> accepted = is_controller ? std::vector<User>() : users.clients;
    for (std::vector<User>* list : {&accepted, &of_cluster})
      if (nodes_log_in && std::ranges::count(*list, own.name, &User::name) == 0) list->push_back(own);
    texts.try_emplace(
        concat("listener.name.", lower_case(listener), ".", lower_case(mechanism), ".sasl.jaas.config"),
        jaas_entry(mechanism == "PLAIN", nodes_log_in ? &own : nullptr, accepted));
  }
  for (const security::ScramHash hash : security::kScramHashes)
    if (mechanism == security::mechanism_of(hash))
      for (const User& user : of_cluster) add_scram_user(texts, hash, user);
}

// Users of bitnami/kafka: for clients, between brokers and for controllers.
std::string add_users(broker::ConfigTexts& texts, const ImageSecurity& image) {
  const bool is_set = !image.users.empty() || !image.broker_user.empty() || !image.controller_user.empty();
  if (!is_set || listeners_with(texts, "SASL").empty()) return {};
  const auto items = [](const std::string& list) { return split(list, list.contains(';') ? ';' : ','); };
  const std::vector<std::string> names = items(image.users), passwords = items(image.passwords);
  if (names.size() != passwords.size())
    return "KAFKA_CLIENT_USERS and KAFKA_CLIENT_PASSWORDS need the same number of items";
  ImageUsers users;
  for (std::size_t i = 0; i < names.size(); ++i) users.clients.push_back({names[i], passwords[i]});
  // A name has one password, so that of a client with the same name applies.
  const auto of_node = [&](const std::string& name, const std::string& password) {
    const auto same = std::ranges::find(users.clients, name, &User::name);
    return same != users.clients.end() ? *same : User{name, password.empty() ? "bitnami" : password};
  };
  users.broker = of_node(image.broker_user.empty() ? "user" : image.broker_user, image.broker_password);
  users.controller = of_node(image.controller_user.empty() ? "controller_user" : image.controller_user,
                             image.controller_password);
  texts.try_emplace("sasl.enabled.mechanisms", kMechanisms);
  for (const std::string& mechanism : split(texts["sasl.enabled.mechanisms"], ','))
    if (mechanism == "PLAIN" || mechanism.starts_with("SCRAM-")) add_mechanism(texts, mechanism, users);
  return {};
}

}  // namespace

std::string complete_security(broker::ConfigTexts& texts, const ImageSecurity& image, const ReadFile& read) {
  if (std::string error = add_secrets(texts, image, read); !error.empty()) return error;
  add_certificates(texts, image, read);
  return add_users(texts, image);
}

}  // namespace barnabas::apps
