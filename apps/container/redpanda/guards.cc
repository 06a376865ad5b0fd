#include "apps/container/redpanda/guards.h"

#include <algorithm>
#include <stdexcept>

#include "common/encoding/base64.h"
#include "common/strings/edit_distance.h"
#include "common/strings/joined.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "tools/rpk/properties.h"

namespace barnabas::apps::redpanda {
namespace {

constexpr std::string_view kNodeUser = "__node";
constexpr std::string_view kGuardWithoutEffect =
    "has no effect here. Keep Redpanda's image, or remove the setting to run without that restriction";

[[noreturn]] void refuse_guard(std::string_view key, std::string_view reason) {
  throw std::runtime_error(concat("Redpanda's setting ", key, " restricts access, but ", reason));
}

std::string listener_key(std::string_view listener, std::string_view setting) {
  return concat("listener.name.", lower_case(listener), ".", setting);
}

std::string protocol_with(bool has_sasl, const Values& tls) {
  return concat(has_sasl ? "SASL_" : "", tls.empty() ? "PLAINTEXT" : "SSL");
}

void check_spelling(const Values& values) {
  constexpr std::string_view kGuards[] = {kMethod,
                                          "enable_sasl",
                                          "kafka_enable_authorization",
                                          "admin_api_require_auth",
                                          "schema_registry_enable_authorization",
                                          "kafka_api_tls",
                                          "admin_api_tls",
                                          "rpc_server_tls"};
  for (const auto& [key, value] : values) {
    const std::string name = key.substr(0, key.find_first_of(".["));
    for (const std::string_view guard : kGuards)
      if (name != guard && is_on(value) && edit_distance(lower_case(name), guard) <= 2)
        throw std::runtime_error(
            concat("Redpanda has no setting ", name, ". Did you mean ", guard, ", which restricts access?"));
  }
}

}  // namespace

Guards::Guards(Config& config, const Variables& variables, const ContainerFacts& facts,
               ContainerSettings& settings)
    : config_(config), facts_(facts), settings_(settings) {
  check_spelling(config.values);
  for (const auto& [key, entries] : config.lists) std::ranges::for_each(entries, check_spelling);
  const bool enables_sasl = is_on(take(config.values, "enable_sasl"));
  const std::string authorization = take(config.values, "kafka_enable_authorization");
  has_acls_ = authorization.empty() ? enables_sasl : is_on(authorization);
  defaults_to_sasl_ = enables_sasl;
  if (has_acls_) {
    settings.texts["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    settings.texts["super.users"] = concat("User:", kNodeUser);
  }
  std::set<std::string> names;
  for (const std::string& name : split(take(config.values, "superusers"), '\n')) {
    // A certificate's subject has commas, which a list cannot hold.
    if (!name.contains(',') && !name.empty())
      names.insert(name);
    else if (has_acls_ && !name.empty())
      settings.texts["super.users"] += ";User:" + name;
  }
  settings.texts["barnabas.redpanda.superusers"] = joined(names);
  settings.texts["barnabas.redpanda.login.required"] =
      concat(is_on(take(config.values, "admin_api_require_auth")));
  if (const auto found = variables.find("RP_BOOTSTRAP_USER");
      found != variables.end() && !found->second.empty())
    add_first_user(found->second);
}

void Guards::add_first_user(const std::string& text) {
  const auto colon = text.find(':');
  const std::string name = text.substr(0, colon);
  std::string password = colon == std::string::npos ? "" : text.substr(colon + 1);
  const bool is_512 = password.ends_with(":SCRAM-SHA-512");
  if (is_512 || password.ends_with(":SCRAM-SHA-256")) password.erase(password.rfind(':'));
  if (name.empty() || name.contains(',') || password.empty())
    return settings_.warnings.push_back("RP_BOOTSTRAP_USER is ignored: it must be NAME:PASSWORD[:MECHANISM]");
  first_user_ = text;
  add_scram_user(settings_.texts, is_512 ? security::ScramHash::kSha512 : security::ScramHash::kSha256, name,
                 password);
}

Values Guards::use_tls(const std::string& key, const Values& entry) {
  for (const Values& one : config_.lists[key]) {
    if (!is_on(field(one, "enabled")) ||
        (key != "rpc_server_tls" && listener_name(one) != listener_name(entry)))
      continue;
    used_tls_.insert(&one);
    Values tls = one;
    tls.erase("name");
    return tls;
  }
  return {};
}

void Guards::add_tls(const std::string& listener, Values tls) {
  if (take(tls, "enabled").empty()) return;
  if (listener.contains('.'))
    refuse_guard("kafka_api_tls", concat("the name ", listener, " must not have a dot"));
  const auto set = [&](std::string_view name, std::string value) {
    settings_.texts[listener_key(listener, name)] = std::move(value);
  };
  const auto content_of = [&](const std::string& key) {
    const std::string path = take(tls, key);
    if (path.empty()) throw std::runtime_error(concat("TLS of the listener ", listener, " needs ", key));
    auto text = facts_.read(path);
    if (!text) throw std::runtime_error(concat(key, ": ", text.error()));
    return std::move(*text);
  };
  set("ssl.keystore.type", "PEM");
  set("ssl.keystore.certificate.chain", content_of("cert_file"));
  set("ssl.keystore.key", content_of("key_file"));
  const bool checks_clients = is_on(take(tls, "require_client_auth"));
  if (checks_clients) set("ssl.client.auth", "required");
  if (checks_clients || !field(tls, "truststore_file").empty()) {
    set("ssl.truststore.type", "PEM");
    set("ssl.truststore.certificates", content_of("truststore_file"));
  }
  for (const auto& [key, value] : tls)
    if (is_on(value))
      refuse_guard(key, "TLS here has only cert_file, key_file, truststore_file and require_client_auth");
  for (const char* key : {"tls_v1_2_cipher_suites", "tls_v1_3_cipher_suites"})
    if (is_on(field(config_.values, key))) refuse_guard(key, kGuardWithoutEffect);
  if (take(config_.values, "tls_min_version") == "v1.3") settings_.texts["ssl.enabled.protocols"] = "TLSv1.3";
}

std::string Guards::secure_listener(const Values& entry) {
  const std::string name = listener_name(entry), method = field(entry, kMethod);
  const Values tls = use_tls("kafka_api_tls", entry);
  const bool uses_sasl = method.empty() ? defaults_to_sasl_ : method == "sasl";
  const bool checks_clients = is_on(field(tls, "require_client_auth"));
  if (is_on(method) && !uses_sasl && (method != "mtls_identity" || !checks_clients))
    refuse_guard(kMethod, "must be none, sasl, or mtls_identity with require_client_auth");
  add_tls(name, tls);
  if (checks_clients && !uses_sasl) {
    // Only with mtls_identity does a certificate name the user.
    const std::string rules =
        is_on(method) ? field(config_.values, "kafka_mtls_principal_mapping_rules") : "RULE:^.*$/ANONYMOUS/";
    if (!rules.empty())
      settings_.texts[listener_key(name, "ssl.principal.mapping.rules")] = joined(split(rules, '\n'));
  }
  has_sasl_ |= uses_sasl;
  has_client_certificates_ |= checks_clients;
  return protocol_with(uses_sasl, tls);
}

// Here the RPC port speaks Kafka's protocol, so it needs a login whenever clients are restricted.
std::string Guards::secure_rpc(bool has_seeds) {
  const Values tls = use_tls("rpc_server_tls", {});
  add_tls("RPC", tls);
  if (!tls.empty()) settings_.texts[listener_key("RPC", "ssl.endpoint.identification.algorithm")] = "";
  if (!restricts_clients()) return protocol_with(false, tls);
  if (has_seeds && first_user_.empty())
    throw std::runtime_error(
        "Nodes with logins or ACLs derive their own password from RP_BOOTSTRAP_USER. Set it to the same "
        "NAME:PASSWORD on all nodes");
  const Buffer secret = first_user_.empty()
                            ? security::random_salt()
                            : security::salted_password(security::ScramHash::kSha256, first_user_,
                                                        as_bytes(kNodeUser), security::kScramIterations);
  const std::string password = concat("\"", base64_encode(secret, Base64::kStandard), "\"");
  settings_.texts["sasl.mechanism.inter.broker.protocol"] = "PLAIN";
  settings_.texts[listener_key("RPC", "sasl.enabled.mechanisms")] = "PLAIN";
  settings_.texts[listener_key("RPC", "plain.sasl.jaas.config")] =
      concat("org.apache.kafka.common.security.plain.PlainLoginModule required username=\"", kNodeUser,
             "\" password=", password, " user_", kNodeUser, "=", password, ";");
  return protocol_with(true, tls);
}

std::string Guards::secure_http(const std::string& service, const std::string& key, const Values& entry) {
  if (const std::string method = field(entry, kMethod); is_on(method)) {
    if (method != "http_basic") refuse_guard(kMethod, concat("must be none or http_basic in ", key));
    if (key == "admin")
      settings_.texts["barnabas.redpanda.login.required"] = "true";
    else
      settings_.texts[concat("barnabas.", service, ".authentication")] = "basic";
    check_mechanisms("http_authentication", "BASIC");
  }
  const std::string tls_key = key == "admin" ? "admin_api_tls" : key + "_tls";
  const Values tls = use_tls(tls_key, entry);
  const bool checks_clients = is_on(field(tls, "require_client_auth"));
  if (key == "admin") admin_checks_clients_ &= checks_clients;
  if (key == kRegistryKey) has_unchosen_registry_ |= field(entry, kMethod).empty() && !checks_clients;
  if (tls.empty()) return "http";
  if (tls_of_services_.try_emplace(service, tls).first->second != tls)
    refuse_guard(tls_key, "its entries may differ only in their names");
  add_tls("http_" + service, tls);
  return "https";
}

void Guards::check_mechanisms(const std::string& key, const std::string& supported) {
  if (!config_.values.contains(key)) return;
  const std::vector<std::string> wanted = split(take(config_.values, key), '\n');
  if (std::ranges::count(wanted, supported) == 0)
    refuse_guard(key, concat("only ", supported, " works here"));
  if (wanted.size() > 1)
    settings_.warnings.push_back(concat("Of ", key, ", only ", supported, " works here"));
}

void Guards::finish() {
  broker::ConfigTexts& texts = settings_.texts;
  if (has_sasl_) {
    texts["sasl.enabled.mechanisms"] = "SCRAM-SHA-256,SCRAM-SHA-512";
    check_mechanisms("sasl_mechanisms", "SCRAM");
    if (is_on(field(config_.values, "sasl_mechanisms_overrides")))
      refuse_guard("sasl_mechanisms_overrides", kGuardWithoutEffect);
    if (const std::string time = take(config_.values, "kafka_sasl_max_reauth_ms"); is_on(time))
      texts["connections.max.reauth.ms"] = time;
  }
  if (has_client_certificates_) config_.values.erase("kafka_mtls_principal_mapping_rules");
  if (texts["barnabas.redpanda.login.required"] == "true") check_mechanisms("http_authentication", "BASIC");
  // A certificate is a login, too. Testcontainers creates its users through the published port, without one.
  texts["barnabas.redpanda.trusted.addresses"] = admin_checks_clients_          ? "*"
                                                 : config_.is_of_testcontainers ? facts_.forwarders
                                                                                : "";
  const bool guards_registry = restricts_clients() && has_unchosen_registry_;
  if (texts.try_emplace("barnabas.registry.authentication", guards_registry ? "basic" : "none").second &&
      guards_registry)
    settings_.notes.emplace_back(
        "The schema registry needs a login, as the broker does. authentication_method: none opens it");
  // A password must not replace a certificate, unless the owner asks for that.
  if (has_client_certificates_ && !texts.contains("barnabas.rest.authentication") &&
      texts.erase("barnabas.rest.listeners") > 0)
    settings_.warnings.emplace_back(
        "The REST Proxy is off, because clients need certificates. authentication_method: http_basic starts "
        "it");
  texts.try_emplace("barnabas.rest.authentication", restricts_clients() ? "basic" : "none");

  for (const auto& [key, entries] : config_.lists) {
    if (!key.ends_with("_tls")) continue;
    for (const Values& one : entries)
      for (const auto& [name, value] : one)
        if (!one.contains("enabled") && name != "require_client_auth" &&
            (lower_case(value) == "true" || (lower_case(name).starts_with("enab") && is_on(value))))
          refuse_guard(key, concat("has the field ", name, " instead of enabled"));
    if (key == "rpc_server_tls") continue;
    for (const Values& one : entries)
      if ((is_on(field(one, "enabled")) || is_on(field(one, "address"))) && !used_tls_.contains(&one))
        refuse_guard(key,
                     concat("its entry with the name '", field(one, "name"), "' applies to no listener"));
  }
  for (const auto& [key, value] : config_.values)
    if (is_on(value) && tools::restricts_access(key, value)) refuse_guard(key, kGuardWithoutEffect);
}

}  // namespace barnabas::apps::redpanda
