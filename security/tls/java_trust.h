// Where Java 17 judges the certificate of a peer differently from OpenSSL.
#pragma once

#include <string>

#include "security/tls/openssl.h"

namespace barnabas::security {

// For OpenSSL's verification callback, which gets `is_valid`. Returns Java's verdict on the current step, and
// sets the error of `chain` to match it.
bool java_accepts(bool is_valid, X509_STORE_CTX& chain);

// Why the trust store of `judge` refuses the certificate of `owner` as that of a server, and with `is_mutual`
// also as that of a client. Empty if it does not.
std::string distrust(SSL_CTX& judge, SSL_CTX& owner, bool is_mutual, bool checks_time = false);

// The digest of the certificate's signature, as a NID.
int signature_digest(X509& certificate);

}  // namespace barnabas::security
