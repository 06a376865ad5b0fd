#include "client/zookeeper/access.h"

#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "security/java_properties.h"
#include "security/sasl/digest_md5.h"
#include "security/sasl/gssapi_logins.h"
#include "security/sasl/jaas.h"
#include "security/tls/renewed_tls.h"

namespace barnabas::client::zookeeper {
namespace {

using security::java_property;
using security::SettingLookup;

// Kafka's names after "zookeeper.", and those of ZooKeeper's system properties that stand in for them.
constexpr std::pair<std::string_view, std::string_view> kProperties[] = {
    {"ssl.client.enable", "client.secure"},
    {"ssl.keystore.location", "ssl.keyStore.location"},
    {"ssl.keystore.password", "ssl.keyStore.password"},
    {"ssl.truststore.location", "ssl.trustStore.location"},
    {"ssl.truststore.password", "ssl.trustStore.password"},
    {"ssl.enabled.protocols", "ssl.enabledProtocols"},
    {"ssl.cipher.suites", "ssl.ciphersuites"},
    {"ssl.crl.enable", "ssl.crl"},
    {"ssl.ocsp.enable", "ssl.ocsp"}};

bool is_on(const std::optional<std::string>& value) {
  return value && lower_case(trim(*value)) == "true";
}

// With the names that Kafka's own clients have.
std::optional<std::string> tls_setting(const SettingLookup& settings, std::string_view name) {
  if (name.ends_with("store.type")) return "";  // the content decides
  if (auto value = settings(concat("zookeeper.", name))) return value;
  for (const auto& [setting, property] : kProperties)
    if (setting == name) return java_property(concat("zookeeper.", property));
  const bool is_unchecked = java_property("zookeeper.ssl.hostnameVerification") == "false";
  return name == "ssl.endpoint.identification.algorithm" && is_unchecked ? std::optional("") : std::nullopt;
}

// Returns whether the client has a certificate.
Result<bool, std::string> add_tls(const SettingLookup& settings, security::ClientSecurity& security) {
  const SettingLookup find = [&settings](std::string_view name) { return tls_setting(settings, name); };
  if (!is_on(find("ssl.client.enable"))) return false;
  for (const char* name : {"ssl.crl.enable", "ssl.ocsp.enable"})
    if (is_on(find(name)))
      return unexpected(
          concat("zookeeper.", name, " is true, but Barnabas cannot check whether a certificate is revoked"));
  const auto read = security::read_tls_settings(find);
  auto tls = security::RenewedTls::for_client([read] { return read; });
  if (!tls) return unexpected(concat("zookeeper.ssl.*: ", tls.error()));
  security.make_transport = [tls = std::move(*tls)](int socket, const std::string& host) {
    return tls->connect(socket, host);
  };
  return read->own.is_set();
}

Result<security::JaasEntries, std::string> login_modules(const SettingLookup& settings) {
  if (java_property("zookeeper.sasl.client") == "false") return security::JaasEntries();
  if (const auto text = settings("barnabas.zookeeper.sasl.jaas.config")) return security::parse_jaas(*text);
  const auto contexts = security::jaas_contexts_of_environment();
  if (!contexts) return unexpected(contexts.error());
  return security::find_context(*contexts, {java_property("zookeeper.sasl.clientconfig").value_or("Client")});
}

Result<void, std::string> add_login(const SettingLookup& settings, security::ClientSecurity& security) {
  const auto modules = login_modules(settings);
  if (!modules) return unexpected(modules.error());
  if (const security::JaasEntry* kerberos = security::find_entry(*modules, "GSSAPI")) {
    security::JaasEntry entry = *kerberos;
    entry.options.erase("serviceName");  // Kafka's own option
    auto begin =
        security::gssapi_logins(entry, java_property("zookeeper.sasl.client.username").value_or("zookeeper"));
    if (!begin) return unexpected(concat("the login at ZooKeeper: ", begin.error()));
    security.mechanism = "GSSAPI";
    security.begin_login = std::move(*begin);
  } else if (!modules->empty() && !modules->front().option("username").empty()) {
    security.mechanism = "DIGEST-MD5";
    security.begin_login = [entry = modules->front()](const std::string&, security::LoginBegun done) {
      done(security::digest_md5_client(entry.option("username"), entry.option("password"),
                                       "zookeeper/zk-sasl-md5"));  // the same for every server
    };
  }
  return {};
}

}  // namespace

Result<Access, std::string> read_access(const SettingLookup& settings, bool protects_by_default) {
  Access access;
  const auto has_certificate = add_tls(settings, access.security);
  if (!has_certificate) return unexpected(has_certificate.error());
  if (auto added = add_login(settings, access.security); !added) return unexpected(std::move(added.error()));
  const bool has_identity = *has_certificate || access.security.begin_login;
  const auto wanted = settings("zookeeper.set.acl");
  access.protects_nodes = wanted ? is_on(wanted) : protects_by_default && has_identity;
  if (access.protects_nodes && !has_identity)
    return unexpected(
        std::string("zookeeper.set.acl is true, but there is no identity for ZooKeeper: add the context "
                    "Client to the JAAS "
                    "file, or set zookeeper.ssl.client.enable and zookeeper.ssl.keystore.location"));
  return access;
}

}  // namespace barnabas::client::zookeeper
