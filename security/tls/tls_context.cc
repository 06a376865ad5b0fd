#include "security/tls/tls_context.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <set>
#include <utility>
#include <vector>

#include "common/text.h"
#include "security/tls/key_material.h"
#include "security/tls/subject.h"
#include "security/tls/tls_transport.h"

namespace barnabas::security {
namespace {

// Resumed sessions belong to the listeners of this program.
constexpr std::string_view kSessionContext = "barnabas";

constexpr std::pair<std::string_view, int> kVersions[] = {{"TLSv1", TLS1_VERSION},
                                                          {"TLSv1.1", TLS1_1_VERSION},
                                                          {"TLSv1.2", TLS1_2_VERSION},
                                                          {"TLSv1.3", TLS1_3_VERSION}};
constexpr std::uint64_t kWithoutVersion[] = {SSL_OP_NO_TLSv1, SSL_OP_NO_TLSv1_1, SSL_OP_NO_TLSv1_2,
                                             SSL_OP_NO_TLSv1_3};

std::string set_versions(SSL_CTX& context, const std::vector<std::string>& wanted) {
  if (wanted.empty()) {
    SSL_CTX_set_min_proto_version(&context, TLS1_2_VERSION);
    return {};
  }
  for (const std::string& name : wanted)
    if (std::ranges::find(kVersions, name, &std::pair<std::string_view, int>::first) == std::end(kVersions))
      return concat("ssl.enabled.protocols contains '", name,
                    "'; known are TLSv1, TLSv1.1, TLSv1.2 and TLSv1.3");
  SSL_CTX_set_min_proto_version(&context, TLS1_VERSION);
  for (std::size_t i = 0; i < std::size(kVersions); ++i)
    if (std::ranges::find(wanted, kVersions[i].first) == wanted.end())
      SSL_CTX_set_options(&context, kWithoutVersion[i]);
  return {};
}

// Takes Java's names, which are IANA's, and OpenSSL's.
std::string set_ciphers(SSL_CTX& context, const std::vector<std::string>& wanted) {
  if (wanted.empty()) return {};
  std::string older, newest;  // up to TLS 1.2, and for TLS 1.3
  for (const std::string& name : wanted) {
    const bool is_newest = name.starts_with("TLS_") && !name.contains("_WITH_");
    const char* known = OPENSSL_cipher_name(name.c_str());
    std::string& list = is_newest ? newest : older;
    list += concat(list.empty() ? "" : ":",
                   is_newest || known == std::string_view("(NONE)") ? name.c_str() : known);
  }
  if (!newest.empty() && SSL_CTX_set_ciphersuites(&context, newest.c_str()) != 1)
    return concat("ssl.cipher.suites: ", take_openssl_error());
  if (!older.empty() && SSL_CTX_set_cipher_list(&context, older.c_str()) != 1)
    return concat("ssl.cipher.suites: ", take_openssl_error());
  if (older.empty()) SSL_CTX_set_min_proto_version(&context, TLS1_3_VERSION);
  if (newest.empty()) SSL_CTX_set_max_proto_version(&context, TLS1_2_VERSION);
  return {};
}

std::string set_key(SSL_CTX& context, const TlsSettings& settings) {
  auto material = load_key_store(settings);
  if (!material) return std::move(material.error());
  if (SSL_CTX_use_certificate(&context, material->chain.front().get()) != 1 ||
      SSL_CTX_use_PrivateKey(&context, material->key.get()) != 1)
    return concat("the certificate cannot be used: ", take_openssl_error());
  for (std::size_t i = 1; i < material->chain.size(); ++i)
    SSL_CTX_add1_chain_cert(&context, material->chain[i].get());
  return {};
}

// As in Java, every certificate of the store is trusted, not only those that sign themselves.
std::string set_trusted(SSL_CTX& context, const StoreSettings& settings, bool names_them) {
  if (!settings.is_set()) {
    SSL_CTX_set_default_verify_paths(&context);
    ERR_clear_error();
    return {};
  }
  const auto trusted = load_trust_store(settings);
  if (!trusted) return trusted.error();
  X509_STORE* store = SSL_CTX_get_cert_store(&context);
  X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
  for (const CertificatePtr& certificate : *trusted) {
    X509_STORE_add_cert(store, certificate.get());
    if (names_them) SSL_CTX_add_client_CA(&context, certificate.get());
  }
  ERR_clear_error();
  return {};
}

Result<ContextPtr, std::string> make_context(const SSL_METHOD* method, const TlsSettings& settings) {
  ContextPtr context(SSL_CTX_new(method));
  if (!context) return unexpected(concat("cannot use OpenSSL: ", take_openssl_error()));
  SSL_CTX_set_security_level(context.get(), 1);  // level 2 refuses keys that Java accepts
  SSL_CTX_set_mode(context.get(), SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                      SSL_MODE_RELEASE_BUFFERS);
  // Frames have a length, so that a missing end of the TLS stream hides nothing.
  SSL_CTX_set_options(context.get(), SSL_OP_NO_RENEGOTIATION | SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_read_ahead(context.get(), 1);  // TlsTransport replaces it after the handshake
  std::string wrong = set_versions(*context, settings.protocols);
  if (wrong.empty()) wrong = set_ciphers(*context, settings.ciphers);
  if (!wrong.empty()) return unexpected(std::move(wrong));
  return context;
}

// The subject alternative names, each as "kind:value".
std::set<std::string> names_in(const X509* certificate) {
  std::set<std::string> names;
  auto* all =
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
  for (int i = 0; i < sk_GENERAL_NAME_num(all); ++i) {
    std::uint8_t* der = nullptr;
    const int size = i2d_GENERAL_NAME(sk_GENERAL_NAME_value(all, i), &der);
    if (size > 0) names.emplace(reinterpret_cast<const char*>(der), static_cast<std::size_t>(size));
    OPENSSL_free(der);
  }
  GENERAL_NAMES_free(all);
  return names;
}

bool is_address(const std::string& host) {
  std::array<std::uint8_t, 16> bytes{};
  return ::inet_pton(AF_INET, host.c_str(), bytes.data()) == 1 ||
         ::inet_pton(AF_INET6, host.c_str(), bytes.data()) == 1;
}

}  // namespace

Result<std::shared_ptr<const TlsContext>, std::string> TlsContext::for_server(const TlsSettings& settings) {
  if (!settings.own.is_set())
    return unexpected(std::string(
        "TLS needs a certificate: set ssl.keystore.location, or ssl.keystore.certificate.chain and "
        "ssl.keystore.key"));
  auto context = make_context(TLS_server_method(), settings);
  if (!context) return unexpected(std::move(context.error()));
  std::string wrong = set_key(**context, settings);
  if (wrong.empty() && settings.client_auth != ClientAuth::kNone) {
    wrong = set_trusted(**context, settings.trusted, true);
    const int required = settings.client_auth == ClientAuth::kRequired ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0;
    SSL_CTX_set_verify(context->get(), SSL_VERIFY_PEER | required, TlsTransport::check_certificate);
  }
  if (!wrong.empty()) return unexpected(std::move(wrong));
  if (settings.uses_kernel) SSL_CTX_set_options(context->get(), SSL_OP_ENABLE_KTLS);
  SSL_CTX_set_client_hello_cb(context->get(), TlsTransport::note_server_name, nullptr);
  SSL_CTX_set_session_id_context(context->get(), as_bytes(kSessionContext).data(), kSessionContext.size());
  return std::shared_ptr<const TlsContext>(new TlsContext(std::move(*context), false));
}

Result<std::shared_ptr<const TlsContext>, std::string> TlsContext::for_client(const TlsSettings& settings) {
  auto context = make_context(TLS_client_method(), settings);
  if (!context) return unexpected(std::move(context.error()));
  std::string wrong = settings.own.is_set() ? set_key(**context, settings) : std::string();
  if (wrong.empty()) wrong = set_trusted(**context, settings.trusted, false);
  if (!wrong.empty()) return unexpected(std::move(wrong));
  SSL_CTX_set_verify(context->get(), SSL_VERIFY_PEER, TlsTransport::check_certificate);
  return std::shared_ptr<const TlsContext>(new TlsContext(std::move(*context), settings.checks_host));
}

std::unique_ptr<network::Transport> TlsContext::accept(int socket) const {
  SslPtr ssl(SSL_new(context_.get()));
  SSL_set_accept_state(ssl.get());
  return std::make_unique<TlsTransport>(std::move(ssl), socket);
}

std::unique_ptr<network::Transport> TlsContext::connect(int socket, const std::string& host) const {
  SslPtr ssl(SSL_new(context_.get()));
  SSL_set_connect_state(ssl.get());
  if (is_address(host)) {
    if (checks_host_) X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl.get()), host.c_str());
  } else {
    SSL_ctrl(ssl.get(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name,
             const_cast<char*>(host.c_str()));
    if (checks_host_) SSL_set1_host(ssl.get(), host.c_str());
  }
  return std::make_unique<TlsTransport>(std::move(ssl), socket);
}

std::string TlsContext::conflict_with(const TlsContext& old, AllowedChanges allowed) const {
  const X509* ours = SSL_CTX_get0_certificate(context_.get());
  const X509* before = SSL_CTX_get0_certificate(old.context_.get());
  const std::string name = subject_of(*ours), old_name = subject_of(*before);
  if (!allowed.subject && name != old_name)
    return concat("Keystore DistinguishedName does not match: existing=", old_name, ", new=", name);
  if (!allowed.names && !std::ranges::includes(names_in(ours), names_in(before)))
    return "Keystore SubjectAltNames do not match: the new certificate lacks a name of the existing one";
  return {};
}

}  // namespace barnabas::security
