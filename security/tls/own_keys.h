// The keys with which a TLS context proves who it is.
#pragma once

#include <string>
#include <vector>

#include "common/result.h"
#include "security/tls/openssl.h"
#include "security/tls/tls_settings.h"

namespace barnabas::security {

// Loads the key store into the context. Of several keys, a server uses the first one of a type that its
// client accepts, and a client the first one from an issuer that its server names, as in Java. Returns
// sentences about what is weak in the certificates.
Result<std::vector<std::string>, std::string> use_own_keys(SSL_CTX& context, const TlsSettings& settings);

}  // namespace barnabas::security
