#include "security/tls/own_keys.h"

#include <algorithm>

#include "common/strings/text.h"
#include "security/tls/java_trust.h"
#include "security/tls/key_material.h"
#include "security/tls/subject.h"

namespace barnabas::security {
namespace {

using Keys = std::vector<KeyMaterial>;
using SecurityCheck = int (*)(const SSL*, const SSL_CTX*, int, int, int, void*, void*);

// Peers decide which signatures of certificates they trust. `standard` is OpenSSL's own check.
int allow_own_signatures(const SSL* ssl, const SSL_CTX* context, int operation, int bits, int kind,
                         void* object, void* standard) {
  if (operation == SSL_SECOP_CA_MD) return 1;
  return reinterpret_cast<SecurityCheck>(standard)(ssl, context, operation, bits, kind, object, nullptr);
}

// Calls SSL_CTX_use_cert_and_key or its form for one connection, which replace a key of the same type.
template <class Target, class Use>
bool install(Target* target, const KeyMaterial& own, Use use) {
  STACK_OF(X509)* issuers = own.chain.size() > 1 ? sk_X509_new_null() : nullptr;
  for (std::size_t i = 1; i < own.chain.size(); ++i) sk_X509_push(issuers, own.chain[i].get());
  const int done = use(target, own.chain.front().get(), own.key.get(), issuers, 1);
  sk_X509_free(issuers);
  return done == 1;
}

int choose_for_server(SSL* ssl, void* all) {
  if (SSL_is_server(ssl) == 1) return 1;
  const STACK_OF(X509_NAME)* named = SSL_get0_peer_CA_list(ssl);
  const auto has_named_issuer = [named](const CertificatePtr& certificate) {
    for (int i = 0; i < sk_X509_NAME_num(named); ++i)
      if (X509_NAME_cmp(sk_X509_NAME_value(named, i), X509_get_issuer_name(certificate.get())) == 0)
        return true;
    return false;
  };
  for (const KeyMaterial& own : *static_cast<const Keys*>(all)) {
    if (std::ranges::none_of(own.chain, has_named_issuer)) continue;
    SSL_certs_clear(ssl);
    return install(ssl, own, SSL_use_cert_and_key) ? 1 : 0;
  }
  return 1;
}

// The context owns the keys, because connections can outlive all other owners.
void keep_for_choice(SSL_CTX& context, Keys keys) {
  static const int kSlot = SSL_CTX_get_ex_new_index(
      0, nullptr, nullptr, nullptr,
      [](void*, void* kept, CRYPTO_EX_DATA*, int, long, void*) { delete static_cast<Keys*>(kept); });
  auto* kept = new Keys(std::move(keys));
  SSL_CTX_set_ex_data(&context, kSlot, kept);
  SSL_CTX_set_cert_cb(&context, choose_for_server, kept);
}

void add_weaknesses(const KeyMaterial& own, std::vector<std::string>& all) {
  constexpr int kUsualRsaBits = 2048;
  for (const CertificatePtr& certificate : own.chain) {
    const std::string name = concat("The certificate '", subject_of(*certificate), "'");
    const int digest = signature_digest(*certificate);
    const bool is_root = certificate != own.chain.front() && X509_self_signed(certificate.get(), 0) == 1;
    if ((digest == NID_sha1 || digest == NID_md5) && !is_root)
      all.push_back(concat(name, " is signed with ", OBJ_nid2sn(digest),
                           ", which is weak, and some clients refuse it. Sign it with SHA-256"));
    const EVP_PKEY* key = X509_get0_pubkey(certificate.get());
    if (key != nullptr && EVP_PKEY_is_a(key, "RSA") == 1 && EVP_PKEY_get_bits(key) < kUsualRsaBits)
      all.push_back(
          concat(name, " has a weak key of ", EVP_PKEY_get_bits(key), " bits. Use ", kUsualRsaBits));
  }
}

}  // namespace

Result<std::vector<std::string>, std::string> use_own_keys(SSL_CTX& context, const TlsSettings& settings) {
  auto keys = load_key_store(settings);
  if (!keys) return unexpected(std::move(keys.error()));
  SSL_CTX_set0_security_ex_data(&context, reinterpret_cast<void*>(SSL_CTX_get_security_callback(&context)));
  SSL_CTX_set_security_callback(&context, allow_own_signatures);
  std::vector<std::string> weaknesses;
  std::string refusal;
  bool has_any = false;
  for (auto own = keys->rbegin(); own != keys->rend(); ++own) {
    if (!install(&context, *own, SSL_CTX_use_cert_and_key)) {
      refusal = take_openssl_error();
      continue;
    }
    has_any = true;
    add_weaknesses(*own, weaknesses);
  }
  if (!has_any) return unexpected(concat("the certificate cannot be used: ", refusal));
  if (keys->size() > 1) keep_for_choice(context, std::move(*keys));
  return weaknesses;
}

}  // namespace barnabas::security
