#include "proxy/cluster_security.h"

#include <utility>

#include "common/hashing/digest.h"
#include "common/logging.h"
#include "common/strings/text.h"
#include "proxy/encryption/key_service.h"
#include "proxy/login/identities.h"
#include "proxy/login/properties_file.h"
#include "security/tls/renewed_tls.h"

namespace barnabas::proxy {
namespace {

const Logger security_logger("proxy.Security");

bool asks_for_certificates(const ClusterSettings& settings) {
  const auto tls = read_server_tls(settings.client_security);
  return tls && tls->client_auth != security::ClientAuth::kNone;
}

// The certificates for clients; empty if the file has only SASL.
Result<network::TransportFactory, std::string> read_client_tls(const ClusterSettings& settings, bool has_sasl,
                                                               Scheduler& scheduler,
                                                               security::CertificateWatch& certificates) {
  const std::string& file = settings.client_security;
  const auto read = read_server_tls(file);
  if (!read) return unexpected(read.error());
  if (has_sasl && !read->own.is_set()) {
    security_logger.warn("Clients of ", settings.name, " log in without TLS: ", file,
                         " has no ssl.keystore.location");
    return network::TransportFactory();
  }
  const auto tls =
      security::RenewedTls::for_server(settings.name, [file] { return read_server_tls(file); }, scheduler);
  if (!tls) return unexpected(tls.error());
  certificates.add(concat("listener ", settings.name), *tls);
  return (*tls)->transports();
}

// `identities` may be null.
Result<std::shared_ptr<LoginRules>, std::string> open_rules(const ClusterSettings& settings,
                                                            std::shared_ptr<const Identities> identities,
                                                            const Clock& clock, Scheduler& scheduler) {
  const std::string& file = settings.client_security;
  const auto read = [name = settings.name, file, identities = std::move(identities), &clock,
                     &scheduler]() -> Result<ListenerLoginPtr, std::string> {
    if (file.empty()) return std::make_shared<const security::ListenerLogin>();  // all are anonymous
    auto rules = read_login_rules(name, file, clock, scheduler);
    return rules && identities ? only_known(*rules, identities) : rules;
  };
  return LoginRules::open(settings.name, file, read, scheduler);
}

// What the proxy uses at the brokers for each client.
LoginContext::CredentialsOf credentials(const ClusterSettings& settings,
                                        std::shared_ptr<const security::ClientSecurity> upstream,
                                        std::shared_ptr<const Identities> identities) {
  if (identities) return [identities](const std::string& principal) { return identities->find(principal); };
  auto same = std::make_shared<UpstreamCredentials>();
  same->file = settings.upstream_security;
  same->security = std::move(upstream);
  return [same](const std::string&) { return same; };
}

}  // namespace

Result<security::TlsSettings, std::string> read_server_tls(const std::string& path) {
  const auto file = ListenerFile::read(path);
  if (!file) return unexpected(file.error());
  return security::read_tls_settings(file->lookup());
}

Result<std::shared_ptr<const security::ClientSecurity>, std::string> read_upstream_security(
    const ClusterSettings& settings) {
  if (settings.upstream_security.empty()) return for_own_requests({}, settings);
  const auto security = read_upstream_file(settings.upstream_security);
  if (!security) return unexpected(concat("upstream_security: ", security.error()));
  return for_own_requests(*security ? **security : security::ClientSecurity(), settings);
}

std::shared_ptr<const security::ClientSecurity> for_own_requests(security::ClientSecurity security,
                                                                 const ClusterSettings& settings) {
  security.dialing = std::make_shared<const network::Dialing>(settings.dialing);
  security.greeting = make_local_header(settings.sends_proxy_header);
  return std::make_shared<const security::ClientSecurity>(std::move(security));
}

Buffer digest_of_credentials(const ClusterSettings& settings) {
  const auto clients = ListenerFile::read(settings.client_security);
  std::string texts = concat(clients && clients->has_sasl());
  for (const SwitchTarget& target : all_targets(settings)) {
    texts += digest_of_settings(target.security);
    for (const IdentityRule& rule : target.identities) texts += digest_of_settings(rule.file);
  }
  return sha256(as_bytes(texts));
}

Result<ClusterSecurity, std::string> read_security(const ClusterSettings& settings, const Clock& clock,
                                                   Scheduler& scheduler) {
  if (const std::string error = check_keys(settings.filters.encryption); !error.empty())
    return unexpected(concat("encryption_keys: ", error));
  ClusterSecurity security;
  auto upstream = read_upstream_security(settings);
  if (!upstream) return unexpected(std::move(upstream.error()));
  security.upstream = std::move(*upstream);
  const std::string use = concat("connections to the brokers of ", settings.name);
  security.certificates->add(use, security.upstream->tls);
  std::shared_ptr<const Identities> identities;
  if (!settings.upstream_identities.empty()) {
    auto read = Identities::read(settings.upstream_identities);
    if (!read) return unexpected(concat("upstream_identities: ", read.error()));
    identities = std::move(*read);
    identities->watch_certificates(use, *security.certificates);
  }
  auto rules = open_rules(settings, identities, clock, scheduler);
  if (!rules) return unexpected(concat("client_security: ", rules.error()));
  security.followed = *rules;
  const bool has_sasl = !(*rules)->current()->mechanisms.empty();
  if (!settings.client_security.empty()) {
    auto tls = read_client_tls(settings, has_sasl, scheduler, *security.certificates);
    if (!tls) return unexpected(concat("client_security: ", tls.error()));
    security.clients = std::move(*tls);
  }
  LoginContext& login = security.login;
  login.ends_sasl = has_sasl || identities;
  // Clients log in to the brokers only if the proxy has to do so for its own requests.
  const bool passes_logins = !login.ends_sasl && security.upstream->begin_login;
  if (const std::string rule = settings.filters.rule_for_logins();
      !rule.empty() && !has_sasl && !passes_logins && !asks_for_certificates(settings))
    return unexpected(concat("'", rule, "' never applies: all clients are ", kAnonymous, ", because they ",
                             "log in neither to the proxy nor to the brokers, and have no certificates"));
  const bool has_principals = settings.filters.uses_principals();
  if (settings.advertised && !security.clients)
    return unexpected(concat("advertised needs TLS for clients, but ", settings.client_security,
                             " has no ssl.keystore.location"));
  // Otherwise nothing depends on a client's certificate, or on the server that it names in TLS.
  const bool uses_names = (has_principals && !settings.client_security.empty()) || settings.advertised;
  if (!login.ends_sasl && !uses_names) return security;
  login.rules = std::move(*rules);
  login.credentials_of = credentials(settings, security.upstream, std::move(identities));
  return security;
}

}  // namespace barnabas::proxy
