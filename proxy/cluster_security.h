// TLS and SASL on both sides of a virtual cluster, from files with Kafka's settings.
#pragma once

#include <memory>
#include <string>

#include "common/clock.h"
#include "common/result.h"
#include "common/scheduler.h"
#include "network/transport.h"
#include "proxy/login/login_context.h"
#include "proxy/settings.h"
#include "security/client_security.h"
#include "security/tls/certificate_watch.h"
#include "security/tls/tls_settings.h"

namespace barnabas::proxy {

struct ClusterSecurity {
  network::TransportFactory clients = {};  // empty: no TLS
  // Of the connections to the brokers. If clients log in to the brokers themselves, its
  // login is only for the proxy's own requests.
  std::shared_ptr<const security::ClientSecurity> upstream = {};
  // Without ask_versions. Its `rules` are null if the proxy does not identify clients.
  LoginContext login = {};
  // Follows the file client_security, even if `login` does not need it, and logs changes without effect.
  std::shared_ptr<const LoginRules> followed = {};
  std::shared_ptr<security::CertificateWatch> certificates = std::make_shared<security::CertificateWatch>();
};

// The settings for clients follow changes of their files. The error names the setting or the file. `clock`
// and `scheduler` outlive the connections.
Result<ClusterSecurity, std::string> read_security(const ClusterSettings& settings, const Clock& clock,
                                                   Scheduler& scheduler);
// From a file with the settings of a listener.
Result<security::TlsSettings, std::string> read_server_tls(const std::string& path);
// Only the part for the brokers, as the proxy's own client needs it.
Result<std::shared_ptr<const security::ClientSecurity>, std::string> read_upstream_security(
    const ClusterSettings& settings);
// Adds the way to the brokers, and a PROXY header if they expect one.
std::shared_ptr<const security::ClientSecurity> for_own_requests(security::ClientSecurity security,
                                                                 const ClusterSettings& settings);
// Differs after a change of the files of upstream_security and upstream_identities, and after SASL has begun
// or ended in that of client_security.
Buffer digest_of_credentials(const ClusterSettings& settings);

}  // namespace barnabas::proxy
