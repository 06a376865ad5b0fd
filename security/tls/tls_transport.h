// TLS over a socket.
#pragma once

#include <optional>
#include <string>

#include "network/transport.h"
#include "security/tls/openssl.h"

namespace barnabas::security {

// Shakes hands with the first bytes that are received or sent. Used on its connection's thread.
class TlsTransport final : public network::Transport {
 public:
  // The socket belongs to the caller, who destroys this object before closing it.
  TlsTransport(SslPtr ssl, int socket);
  ~TlsTransport() override;

  network::IoResult receive(std::span<const iovec> into) override;
  std::size_t peek(std::span<std::uint8_t> into) override;
  network::IoResult send(std::span<const iovec> from, bool more) override;
  network::IoResult send_file(int file, std::int64_t position, std::size_t bytes) override;
  bool has_more() const override;
  bool is_slow() const override { return SSL_is_init_finished(ssl_.get()) != 1; }
  std::optional<std::string> peer_name() const override;
  std::string server_name() const override { return server_name_; }
  std::string explain(int error) const override;

  // Keeps the name by which the client has asked for this server. For SSL_CTX_set_client_hello_cb.
  static int note_server_name(SSL* ssl, int* alert, void* unused);
  // Keeps the reason why OpenSSL rejects a certificate. For SSL_CTX_set_verify.
  static int check_certificate(int is_valid, X509_STORE_CTX* chain);

 private:
  // Completes the handshake. Returns the result for the caller if that is not possible yet.
  std::optional<network::IoResult> prepare_sending();
  void choose_source();
  network::IoResult stopped(int code, std::size_t transferred);

  const SslPtr ssl_;
  const int socket_;
  // Set if the kernel encrypts what is sent. OpenSSL is bypassed then, which allows sendfile.
  std::optional<network::PlainTransport> kernel_;
  bool may_send_ = false;
  bool has_source_ = false;
  bool filled_ = false;  // the last receive() had no room for more
  std::string reason_;   // of the last failure
  std::string server_name_;
};

}  // namespace barnabas::security
