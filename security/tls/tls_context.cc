#include "security/tls/tls_context.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "common/strings/text.h"
#include "security/tls/algorithms.h"
#include "security/tls/java_trust.h"
#include "security/tls/key_material.h"
#include "security/tls/own_keys.h"
#include "security/tls/subject.h"
#include "security/tls/tls_transport.h"

namespace barnabas::security {
namespace {

// Resumed sessions belong to the listeners of this program.
constexpr std::string_view kSessionContext = "barnabas";

// As in Java, every certificate of a store is trusted, not only those that sign themselves.
std::string set_trusted(SSL_CTX& context, const TlsSettings& settings, bool names_them) {
  if (!settings.trusted.is_set()) SSL_CTX_set_default_verify_paths(&context);
  X509_STORE* store = SSL_CTX_get_cert_store(&context);
  for (const StoreSettings* source : {&settings.trusted, &settings.also_trusted}) {
    if (!source->is_set()) continue;
    const auto trusted = load_trust_store(*source);
    if (!trusted) return trusted.error();
    X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
    for (const CertificatePtr& certificate : *trusted) {
      X509_STORE_add_cert(store, certificate.get());
      if (names_them) SSL_CTX_add_client_CA(&context, certificate.get());
    }
  }
  ERR_clear_error();
  return {};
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

Result<std::shared_ptr<TlsContext>, std::string> TlsContext::make(const SSL_METHOD* method,
                                                                  const TlsSettings& settings) {
  std::shared_ptr<TlsContext> made(new TlsContext());
  made->context_.reset(SSL_CTX_new(method));
  SSL_CTX* const context = made->native();
  if (context == nullptr) return unexpected(concat("cannot use OpenSSL: ", take_openssl_error()));
  SSL_CTX_set_security_level(context, 1);  // level 2 refuses keys that Java accepts
  SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                SSL_MODE_RELEASE_BUFFERS);
  // Frames have a length, so that a missing end of the TLS stream hides nothing.
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_read_ahead(context, 1);  // TlsTransport replaces it after the handshake
  if (std::string wrong = choose_algorithms(*context, settings); !wrong.empty())
    return unexpected(std::move(wrong));
  if (settings.own.is_set()) {
    auto weaknesses = use_own_keys(*context, settings);
    if (!weaknesses) return unexpected(std::move(weaknesses.error()));
    made->weaknesses_ = std::move(*weaknesses);
  }
  for (const std::string& version : settings.protocols)
    if (version != "TLSv1.2" && version != "TLSv1.3")
      made->weaknesses_.push_back(
          concat("ssl.enabled.protocols contains ", version, ", which is weak. Remove it"));
  return made;
}

Result<std::shared_ptr<const TlsContext>, std::string> TlsContext::for_server(const TlsSettings& settings) {
  if (!settings.own.is_set())
    return unexpected(std::string(
        "TLS needs a certificate: set ssl.keystore.location, or ssl.keystore.certificate.chain and "
        "ssl.keystore.key"));
  auto made = make(TLS_server_method(), settings);
  if (!made) return unexpected(std::move(made.error()));
  SSL_CTX* const context = (*made)->native();
  const bool asks_clients = settings.client_auth != ClientAuth::kNone;
  if (asks_clients || settings.serves_brokers) {
    if (std::string wrong = set_trusted(*context, settings, asks_clients); !wrong.empty())
      return unexpected(std::move(wrong));
  }
  if (asks_clients) {
    const int required = settings.client_auth == ClientAuth::kRequired ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0;
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | required, TlsTransport::check_certificate);
  }
  if (settings.uses_kernel) SSL_CTX_set_options(context, SSL_OP_ENABLE_KTLS);
  SSL_CTX_set_client_hello_cb(context, TlsTransport::note_server_name, nullptr);
  SSL_CTX_set_session_id_context(context, as_bytes(kSessionContext).data(), kSessionContext.size());
  (*made)->terms_ = certificate_terms(*context, settings.trusted.is_set());
  return std::move(*made);
}

Result<std::shared_ptr<const TlsContext>, std::string> TlsContext::for_client(const TlsSettings& settings) {
  auto made = make(TLS_client_method(), settings);
  if (!made) return unexpected(std::move(made.error()));
  SSL_CTX* const context = (*made)->native();
  if (std::string wrong = set_trusted(*context, settings, false); !wrong.empty())
    return unexpected(std::move(wrong));
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, TlsTransport::check_certificate);
  (*made)->checks_host_ = settings.checks_host;
  (*made)->terms_ = certificate_terms(*context, settings.trusted.is_set());
  return std::move(*made);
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

std::string TlsContext::distrust_of(const TlsContext& old) const {
  const bool is_mutual = (SSL_CTX_get_verify_mode(native()) & SSL_VERIFY_PEER) != 0;
  // The old certificate may have expired. If it was never trusted, any change can only help.
  if (!distrust(*old.native(), *old.native(), is_mutual).empty()) return {};
  if (const std::string why = distrust(*old.native(), *native(), is_mutual); !why.empty())
    return concat("The trust store in use refuses the new certificate (", why,
                  "). Add its issuer to the trust stores of all brokers first");
  if (const std::string why = distrust(*native(), *old.native(), is_mutual); !why.empty())
    return concat("The new trust store refuses the certificate in use (", why,
                  "). Replace the certificates of all brokers first");
  if (X509_cmp(SSL_CTX_get0_certificate(native()), SSL_CTX_get0_certificate(old.native())) == 0) return {};
  const std::string why = distrust(*old.native(), *native(), is_mutual, /*checks_time=*/true);
  return why.empty() ? why : concat("The new certificate is not valid now (", why, ")");
}

std::string TlsContext::conflict_with(const TlsContext& old, AllowedChanges allowed) const {
  const X509* ours = SSL_CTX_get0_certificate(context_.get());
  const X509* before = SSL_CTX_get0_certificate(old.context_.get());
  if (before == nullptr) return {};
  if (ours == nullptr) return "there is no key store any more";
  const std::string name = subject_of(*ours), old_name = subject_of(*before);
  if (!allowed.subject && name != old_name)
    return concat("The new certificate has another distinguished name: existing=", old_name, ", new=", name);
  if (!allowed.names && !std::ranges::includes(names_in(ours), names_in(before)))
    return "Keystore SubjectAltNames do not match: the new certificate lacks a name of the existing one";
  return {};
}

}  // namespace barnabas::security
