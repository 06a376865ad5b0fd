// The versions and cipher suites of a TLS context.
#pragma once

#include <string>

#include "security/tls/openssl.h"
#include "security/tls/tls_settings.h"

namespace barnabas::security {

// Applies ssl.enabled.protocols and ssl.cipher.suites. As in Java, names that are known but switched off have
// no effect while others remain. Returns an error that names the setting, or an empty string.
std::string choose_algorithms(SSL_CTX& context, const TlsSettings& settings);

}  // namespace barnabas::security
