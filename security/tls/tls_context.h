// Certificates and settings of TLS, shared by the connections of a listener or a client.
#pragma once

#include <memory>
#include <string>

#include "common/result.h"
#include "network/transport.h"
#include "security/tls/openssl.h"
#include "security/tls/tls_settings.h"

namespace barnabas::security {

// How a renewed certificate may differ from the one before.
struct AllowedChanges {
  bool subject = false;
  bool names = false;  // it may lack alternative names
};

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

  // For libraries that use OpenSSL themselves.
  SSL_CTX* native() const { return context_.get(); }

  // Why the server's certificate must not replace that of `old`, or an empty string. As Kafka, it keeps the
  // subject and the alternative names, so that clients go on trusting it.
  std::string conflict_with(const TlsContext& old, AllowedChanges allowed) const;

 private:
  explicit TlsContext(ContextPtr context, bool checks_host)
      : context_(std::move(context)), checks_host_(checks_host) {}

  const ContextPtr context_;
  const bool checks_host_;
};

}  // namespace barnabas::security
