#include "security/tls/tls_settings.h"

#include <algorithm>

#include "common/text.h"

namespace barnabas::security {
namespace {

StoreSettings read_store(const SettingLookup& settings, std::string_view which,
                         std::string_view certificates) {
  StoreSettings store;
  store.location = setting_or(settings, concat("ssl.", which, ".location"));
  store.type = setting_or(settings, concat("ssl.", which, ".type"), "JKS");
  store.password = setting_or(settings, concat("ssl.", which, ".password"));
  store.certificates = setting_or(settings, concat("ssl.", which, ".", certificates));
  std::ranges::transform(store.type, store.type.begin(),
                         [](char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c; });
  return store;
}

}  // namespace

Result<TlsSettings, std::string> read_tls_settings(const SettingLookup& settings) {
  TlsSettings tls;
  tls.own = read_store(settings, "keystore", "certificate.chain");
  tls.own.key = setting_or(settings, "ssl.keystore.key");
  tls.trusted = read_store(settings, "truststore", "certificates");
  tls.key_password = setting_or(settings, "ssl.key.password");
  tls.protocols = split(setting_or(settings, "ssl.enabled.protocols"), ',');
  tls.ciphers = split(setting_or(settings, "ssl.cipher.suites"), ',');
  tls.checks_host = !trim(setting_or(settings, "ssl.endpoint.identification.algorithm", "https")).empty();
  tls.uses_kernel = setting_or(settings, "barnabas.ssl.kernel.enable") != "false";
  const std::string client_auth = setting_or(settings, "ssl.client.auth", "none");
  if (client_auth == "required")
    tls.client_auth = ClientAuth::kRequired;
  else if (client_auth == "requested")
    tls.client_auth = ClientAuth::kRequested;
  else if (client_auth != "none")
    return unexpected(
        concat("ssl.client.auth is '", client_auth, "'; known are none, requested and required"));
  if (!tls.own.certificates.empty() && tls.own.key.empty())
    return unexpected(std::string("ssl.keystore.certificate.chain is set, but ssl.keystore.key is not"));
  return tls;
}

}  // namespace barnabas::security
