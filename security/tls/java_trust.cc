#include "security/tls/java_trust.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <memory>

#include "common/function_ref.h"

namespace barnabas::security {
namespace {

constexpr int kMinKeyBits = 80;  // of security; RSA with 1024 bits

// It has the constraint CA:TRUE, or is a root from before such constraints.
bool is_authority(X509& certificate) {
  const int kind = X509_check_ca(&certificate);
  return kind == 1 || kind == 3;
}

bool any_trusted(X509_STORE_CTX& chain, const X509_NAME* subject, FunctionRef<bool(X509&)> holds) {
  STACK_OF(X509)* named = X509_STORE_CTX_get1_certs(&chain, subject);
  bool found = false;
  for (int i = 0; i < sk_X509_num(named) && !found; ++i) found = holds(*sk_X509_value(named, i));
  sk_X509_pop_free(named, X509_free);
  return found;
}

// OpenSSL takes a certificate with the subject of its issuer for one that signs itself, and does not look for
// the issuer. It goes on to check times, purpose and host name.
bool has_trusted_issuer(X509_STORE_CTX& chain, X509& leaf) {
  const int digest = signature_digest(leaf);
  if (digest == NID_md2 || digest == NID_md4 || digest == NID_md5) return false;
  ERR_set_mark();
  const bool found = any_trusted(chain, X509_get_issuer_name(&leaf), [&](X509& issuer) {
    EVP_PKEY* key = X509_get0_pubkey(&issuer);
    return is_authority(issuer) && X509_cmp_current_time(X509_get0_notAfter(&issuer)) > 0 &&
           EVP_PKEY_get_security_bits(key) >= kMinKeyBits && X509_verify(&leaf, key) == 1;
  });
  ERR_pop_to_mark();
  return found;
}

bool tolerates(X509_STORE_CTX& chain, X509& certificate) {
  const auto is_trusted = [&] {
    return any_trusted(chain, X509_get_subject_name(&certificate),
                       [&](X509& trusted) { return X509_cmp(&trusted, &certificate) == 0; });
  };
  switch (X509_STORE_CTX_get_error(&chain)) {
    case X509_V_ERR_CA_MD_TOO_WEAK:
      return signature_digest(certificate) == NID_sha1;
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
      return has_trusted_issuer(chain, certificate);
    case X509_V_ERR_INVALID_PURPOSE:  // counts only for a leaf that is not trusted itself
      return X509_STORE_CTX_get_error_depth(&chain) > 0 || is_trusted();
    case X509_V_ERR_PATH_LENGTH_EXCEEDED:
      return is_trusted();
    default:
      return false;
  }
}

}  // namespace

int signature_digest(X509& certificate) {
  int digest = NID_undef;
  X509_get_signature_info(&certificate, &digest, nullptr, nullptr, nullptr);
  return digest;
}

bool java_accepts(bool is_valid, X509_STORE_CTX& chain) {
  X509* const certificate = X509_STORE_CTX_get_current_cert(&chain);
  if (certificate == nullptr) return is_valid;
  if (!is_valid && !tolerates(chain, *certificate)) return false;
  const bool may_sign = X509_STORE_CTX_get_error_depth(&chain) == 0 || is_authority(*certificate);
  X509_STORE_CTX_set_error(&chain, may_sign ? X509_V_OK : X509_V_ERR_INVALID_CA);
  return may_sign;
}

std::string distrust(SSL_CTX& judge, SSL_CTX& owner, bool is_mutual, bool checks_time) {
  STACK_OF(X509)* issuers = nullptr;
  SSL_CTX_get0_chain_certs(&owner, &issuers);
  for (const int purpose : {X509_PURPOSE_SSL_SERVER, X509_PURPOSE_SSL_CLIENT}) {
    if (purpose == X509_PURPOSE_SSL_CLIENT && !is_mutual) break;
    const std::unique_ptr<X509_STORE_CTX, OpensslDeleter<X509_STORE_CTX_free>> chain(X509_STORE_CTX_new());
    X509_STORE_CTX_init(chain.get(), SSL_CTX_get_cert_store(&judge), SSL_CTX_get0_certificate(&owner),
                        issuers);
    X509_STORE_CTX_set_purpose(chain.get(), purpose);
    if (!checks_time) X509_STORE_CTX_set_flags(chain.get(), X509_V_FLAG_NO_CHECK_TIME);
    X509_STORE_CTX_set_verify_cb(chain.get(), [](int is_valid, X509_STORE_CTX* step) {
      return java_accepts(is_valid == 1, *step) ? 1 : 0;
    });
    const bool is_trusted = X509_verify_cert(chain.get()) == 1;
    ERR_clear_error();
    if (is_trusted) continue;
    const int error = X509_STORE_CTX_get_error(chain.get());
    if (error != X509_V_ERR_INVALID_PURPOSE) return X509_verify_cert_error_string(error);
    return purpose == X509_PURPOSE_SSL_CLIENT ? "its key usage excludes clients"
                                              : "its key usage excludes servers";
  }
  return {};
}

}  // namespace barnabas::security
