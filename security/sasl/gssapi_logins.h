// Both sides of GSSAPI (RFC 4752), in which clients log in with tickets of Kerberos.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "common/result.h"
#include "security/client_security.h"
#include "security/kerberos/name_rules.h"
#include "security/sasl/jaas.h"
#include "security/sasl/server.h"

namespace barnabas::security {

// Logs in to SERVICE/HOST as `entry` of Krb5LoginModule says. Asks the KDC for tickets on a thread of its
// own, when they are first needed and again before they expire. The error is for the operator.
Result<BeginLogin, std::string> gssapi_logins(const JaasEntry& entry, const std::string& service);

// Returns what begins a login. `entry` is that of Krb5LoginModule: its keytab has the key of its principal,
// the service for which clients need tickets. `rules` are the text of sasl.kerberos.principal.to.local.rules.
// The error is for the operator.
Result<std::function<std::unique_ptr<SaslServer>()>, std::string> gssapi_servers(const JaasEntry& entry,
                                                                                 std::string_view rules);

}  // namespace barnabas::security
