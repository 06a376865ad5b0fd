#include "security/tls/tls_settings.h"

#include <algorithm>

#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "security/java_properties.h"

namespace barnabas::security {
namespace {

StoreSettings read_store(const SettingLookup& settings, std::string_view which,
                         std::string_view certificates) {
  StoreSettings store;
  store.location = setting_or(settings, concat("ssl.", which, ".location"));
  store.type = upper_case(setting_or(settings, concat("ssl.", which, ".type"), "JKS"));
  store.password = setting_or(settings, concat("ssl.", which, ".password"));
  store.certificates = setting_or(settings, concat("ssl.", which, ".", certificates));
  return store;
}

bool is_true(std::string_view text) {
  return lower_case(trim(text)) == "true";
}

// Java code that decides whom to trust.
std::string find_java_check(const SettingLookup& settings, bool checks_clients) {
  if (std::string error = check_java_class(settings, "ssl.engine.factory.class"); !error.empty())
    return error;
  const std::string manager = setting_or(settings, "ssl.trustmanager.algorithm", "PKIX");
  constexpr std::string_view kUsual[] = {"PKIX", "SUNPKIX", "SUNX509", "X509", "X.509"};
  if (std::ranges::count(kUsual, upper_case(manager)) == 0)
    return concat("ssl.trustmanager.algorithm is ", manager, ", a plugin of Java, which cannot be loaded");
  if (checks_clients && is_true(java_property("com.sun.net.ssl.checkRevocation").value_or("")))
    return "-Dcom.sun.net.ssl.checkRevocation is true, but Barnabas cannot check whether a certificate is "
           "revoked";
  return {};
}

}  // namespace

Result<TlsSettings, std::string> read_tls_settings(const SettingLookup& settings) {
  TlsSettings tls;
  tls.own = read_store(settings, "keystore", "certificate.chain");
  tls.own.key = setting_or(settings, "ssl.keystore.key");
  tls.trusted = read_store(settings, "truststore", "certificates");
  if (!tls.trusted.is_set())
    tls.trusted = {.location = java_property("javax.net.ssl.trustStore").value_or(""),
                   .password = java_property("javax.net.ssl.trustStorePassword").value_or("")};
  tls.allowed_changes = {.subject = is_true(setting_or(settings, "ssl.allow.dn.changes")),
                         .names = is_true(setting_or(settings, "ssl.allow.san.changes"))};
  tls.key_password = setting_or(settings, "ssl.key.password");
  tls.protocols = split(setting_or(settings, "ssl.enabled.protocols"), ',');
  tls.ciphers = split(setting_or(settings, "ssl.cipher.suites"), ',');
  tls.checks_host = !trim(setting_or(settings, "ssl.endpoint.identification.algorithm", "https")).empty();
  tls.uses_kernel = setting_or(settings, "barnabas.ssl.kernel.enable") != "false";
  const std::string client_auth = lower_case(trim(setting_or(settings, "ssl.client.auth", "none")));
  if (client_auth == "required")
    tls.client_auth = ClientAuth::kRequired;
  else if (client_auth == "requested")
    tls.client_auth = ClientAuth::kRequested;
  else if (client_auth != "none")
    return unexpected(
        concat("ssl.client.auth is '", client_auth, "'; known are none, requested and required"));
  if (!tls.own.certificates.empty() && tls.own.key.empty())
    return unexpected(std::string("ssl.keystore.certificate.chain is set, but ssl.keystore.key is not"));
  if (std::string error = find_java_check(settings, tls.client_auth != ClientAuth::kNone); !error.empty())
    return unexpected(std::move(error));
  return tls;
}

}  // namespace barnabas::security
