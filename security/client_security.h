// How a client secures its connections to servers.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "common/bytes.h"
#include "common/result.h"
#include "network/transport.h"

namespace barnabas::network {
struct Dialing;
}

namespace barnabas::security {

class RenewedTls;

// The client's side of one SASL exchange. Single-threaded.
class SaslClient {
 public:
  virtual ~SaslClient() = default;
  // Answers the server's message; the first call gets an empty one. The error ends the login.
  virtual Result<Buffer, std::string> answer(ByteView challenge) = 0;
  // Whether the server's message ends the exchange. The server has not proved itself if this is false at the
  // end.
  virtual bool is_complete(ByteView challenge) = 0;
};

using NewLogin = Result<std::unique_ptr<SaslClient>, std::string>;
using LoginBegun = std::move_only_function<void(NewLogin)>;
// Begins a login to a host. Calls `done` once, with an error if something is missing: before it returns, or
// later on another thread. Any thread.
using BeginLogin = std::function<void(const std::string& host, LoginBegun done)>;

// Immutable; any thread.
struct ClientSecurity {
  // Makes the transport to a host, whose name the certificate must contain. Empty: plain sockets.
  std::function<std::unique_ptr<network::Transport>(int socket, const std::string& host)> make_transport = {};
  std::string mechanism = {};  // of SASL; empty: none
  BeginLogin begin_login = {};
  std::string user = {};  // of a login with a password
  // As in network::OutgoingOptions. TLS and logins use the server's own name, whatever address is dialed.
  std::shared_ptr<const network::Dialing> dialing = {};
  std::string greeting = {};
  std::shared_ptr<RenewedTls> tls = {};  // that `make_transport` uses, for a CertificateWatch
};

}  // namespace barnabas::security
