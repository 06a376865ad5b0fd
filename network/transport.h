// Byte transport of a connection: a plain socket, or TLS (security/tls).
#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

namespace barnabas::network {

struct IoResult {
  // kWantRead, kWantWrite: no bytes were transferred; retry when the socket is readable or writable. A plain
  // socket wants the direction of the call; with TLS it may be the other one.
  enum class Status : std::uint8_t { kOk, kWantRead, kWantWrite, kEnd, kFailed };
  Status status = Status::kOk;
  std::size_t bytes = 0;  // with kOk, at least 1
  int error = 0;          // errno with kFailed
};

// Owned by its connection and used on its thread. Never blocks on the network; send_file may block on the
// disk.
class Transport {
 public:
  virtual ~Transport() = default;
  virtual IoResult receive(std::span<const iovec> into) = 0;
  // Copies bytes that have already arrived without consuming them. Returns their number.
  virtual std::size_t peek(std::span<std::uint8_t> into) = 0;
  // `more`: further bytes follow immediately, so the system may delay a partial packet.
  virtual IoResult send(std::span<const iovec> from, bool more) = 0;
  // kEnd: the file has no byte at `position`.
  virtual IoResult send_file(int file, std::int64_t position, std::size_t bytes) = 0;
  // True if received bytes may wait inside the transport: the socket does not become readable for them.
  virtual bool has_more() const { return false; }
  // True while the next call of receive() may compute for a millisecond, as a TLS handshake does.
  virtual bool is_slow() const { return false; }
  // The subject of the peer's verified certificate, as RFC 2253 writes it, which may be empty; nullopt
  // without a certificate.
  virtual std::optional<std::string> peer_name() const { return {}; }
  // The name by which the peer has asked for this server in TLS (SNI); empty without one.
  virtual std::string server_name() const { return {}; }
  // Explains IoResult::error.
  virtual std::string explain(int error) const;
};

// Makes the transport of a connected socket, which stays the caller's.
using TransportFactory = std::function<std::unique_ptr<Transport>(int socket)>;

// System calls on a non-blocking socket. Does not own the socket.
class PlainTransport final : public Transport {
 public:
  explicit PlainTransport(int socket);
  IoResult receive(std::span<const iovec> into) override;
  std::size_t peek(std::span<std::uint8_t> into) override;
  IoResult send(std::span<const iovec> from, bool more) override;
  IoResult send_file(int file, std::int64_t position, std::size_t bytes) override;

 private:
  IoResult copy_file(int file, std::int64_t position, std::size_t bytes);

  const int socket_;
  std::size_t file_chunk_bytes_;
  bool sendfile_works_ = true;
};

}  // namespace barnabas::network
