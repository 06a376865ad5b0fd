// Certificates and settings of TLS, shared by the connections of a listener or a client.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "common/result.h"
#include "network/transport.h"
#include "security/tls/certificate_watch.h"
#include "security/tls/openssl.h"
#include "security/tls/tls_settings.h"

namespace barnabas::security {

// Immutable; any thread.
class TlsContext {
 public:
  // The errors name the setting or the file.
  static Result<std::shared_ptr<const TlsContext>, std::string> for_server(const TlsSettings& settings);
  static Result<std::shared_ptr<const TlsContext>, std::string> for_client(const TlsSettings& settings);

  // The transport of an accepted socket.
  std::unique_ptr<network::Transport> accept(int socket) const;
  // The transport of a socket that is connected to `host`, a name or an address.
  std::unique_ptr<network::Transport> connect(int socket, const std::string& host) const;

  // Sentences about certificates and settings that work, but should be replaced.
  const std::vector<std::string>& weaknesses() const { return weaknesses_; }
  // Without the system's authorities.
  const CertificateTerms& terms() const { return terms_; }

  // For libraries that use OpenSSL themselves.
  SSL_CTX* native() const { return context_.get(); }

  // Why the own certificate must not replace that of `old`, or an empty string. As Kafka, it keeps the
  // subject and the alternative names, so that peers go on trusting it.
  std::string conflict_with(const TlsContext& old, AllowedChanges allowed) const;
  // Why a broker with these stores and one with those of `old` could not connect to each other, or an empty
  // string. Both contexts serve brokers.
  std::string distrust_of(const TlsContext& old) const;

 private:
  TlsContext() = default;
  // What servers and clients share.
  static Result<std::shared_ptr<TlsContext>, std::string> make(const SSL_METHOD* method,
                                                               const TlsSettings& settings);

  ContextPtr context_;
  bool checks_host_ = false;
  std::vector<std::string> weaknesses_;
  CertificateTerms terms_;
};

}  // namespace barnabas::security
