#include "security/tls/tls_transport.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/x509_vfy.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "common/strings/text.h"
#include "network/socket_options.h"
#include "security/tls/java_trust.h"
#include "security/tls/read_ahead.h"
#include "security/tls/subject.h"

namespace barnabas::security {
namespace {

using network::IoResult;
using Status = IoResult::Status;

constexpr std::size_t kRecordBytes = 16 * 1024;  // the largest record of TLS
constexpr std::size_t kFileBytes = 4 * kRecordBytes;

// OpenSSL writes each record by itself. Corked, they leave in packets as large as the system can make.
class Cork {
 public:
  Cork(int socket, std::size_t bytes) : socket_(bytes > kRecordBytes ? socket : -1) { set(1); }
  ~Cork() { set(0); }
  Cork(const Cork&) = delete;

 private:
  void set(int value) const {
    if (socket_ >= 0) network::set_socket_option(socket_, IPPROTO_TCP, TCP_CORK, value);
  }
  const int socket_;
};

}  // namespace

TlsTransport::TlsTransport(SslPtr ssl, int socket) : ssl_(std::move(ssl)), socket_(socket) {
  SSL_set_fd(ssl_.get(), socket);
  SSL_set_app_data(ssl_.get(), this);
}

TlsTransport::~TlsTransport() {
  // Tells the peer that nothing is missing. A full socket or a failed connection makes no difference.
  if (reason_.empty() && SSL_is_init_finished(ssl_.get()) == 1) SSL_shutdown(ssl_.get());
  ERR_clear_error();
}

int TlsTransport::check_certificate(int is_valid, X509_STORE_CTX* chain) {
  if (java_accepts(is_valid == 1, *chain)) return 1;
  const auto* ssl =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(chain, SSL_get_ex_data_X509_STORE_CTX_idx()));
  auto* transport = static_cast<TlsTransport*>(SSL_get_app_data(ssl));
  const int error = X509_STORE_CTX_get_error(chain);
  if (transport != nullptr)
    transport->reason_ =
        concat("the peer's certificate is not trusted: ", X509_verify_cert_error_string(error));
  // Kafka's clients expect bad_certificate. OpenSSL would send unknown_ca.
  if (error == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY ||
      error == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT || error == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN ||
      error == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT || error == X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE)
    X509_STORE_CTX_set_error(chain, X509_V_ERR_CERT_REJECTED);
  return 0;
}

// Reads the extension itself: for a resumed session, SSL_get_servername returns the name of the first one.
int TlsTransport::note_server_name(SSL* ssl, int* /*alert*/, void* /*unused*/) {
  constexpr std::size_t kNameAt = 5;  // after the list's length, the type and the name's length
  const std::uint8_t* data = nullptr;
  std::size_t size = 0;
  auto* transport = static_cast<TlsTransport*>(SSL_get_app_data(ssl));
  if (transport == nullptr || SSL_client_hello_get0_ext(ssl, TLSEXT_TYPE_server_name, &data, &size) != 1 ||
      size < kNameAt || data[2] != TLSEXT_NAMETYPE_host_name)
    return SSL_CLIENT_HELLO_SUCCESS;
  const std::size_t length = load_be<std::uint16_t>(data + 3);
  if (length <= size - kNameAt) transport->server_name_ = as_text({data + kNameAt, length});
  return SSL_CLIENT_HELLO_SUCCESS;
}

// Only after the handshake, because OpenSSL needs its own source to let the kernel decrypt. It first uses the
// bytes that it has read already.
void TlsTransport::choose_source() {
  if (has_source_ || SSL_is_init_finished(ssl_.get()) != 1) return;
  has_source_ = true;
  if (BIO_get_ktls_recv(SSL_get_rbio(ssl_.get()))) return;
  BioPtr source = read_ahead_of(socket_);
  if (!source) return;
  SSL_set0_rbio(ssl_.get(), source.release());
  SSL_set_read_ahead(ssl_.get(), 0);
}

IoResult TlsTransport::receive(std::span<const iovec> into) {
  choose_source();
  std::size_t total = 0;
  filled_ = false;
  for (const iovec& part : into) {
    for (std::size_t done = 0; done < part.iov_len;) {
      std::size_t got = 0;
      const int code = SSL_read_ex(ssl_.get(), static_cast<std::uint8_t*>(part.iov_base) + done,
                                   part.iov_len - done, &got);
      if (code != 1) return stopped(code, total);
      done += got;
      total += got;
    }
  }
  filled_ = true;
  return {Status::kOk, total, 0};
}

bool TlsTransport::has_more() const {
  return filled_ && (SSL_has_pending(ssl_.get()) == 1 || BIO_ctrl_pending(SSL_get_rbio(ssl_.get())) > 0);
}

std::size_t TlsTransport::peek(std::span<std::uint8_t> into) {
  std::size_t got = 0;
  const int code = SSL_peek_ex(ssl_.get(), into.data(), into.size(), &got);
  ERR_clear_error();
  return code == 1 ? got : 0;
}

std::optional<IoResult> TlsTransport::prepare_sending() {
  if (may_send_) return std::nullopt;
  if (const int code = SSL_do_handshake(ssl_.get()); code != 1) return stopped(code, 0);
  may_send_ = true;
  if (BIO_get_ktls_send(SSL_get_wbio(ssl_.get()))) kernel_.emplace(socket_);
  return std::nullopt;
}

// Joins small pieces, because each record costs 22 bytes or more and a system call. After a blocked call, the
// caller offers the same bytes again, as OpenSSL requires.
IoResult TlsTransport::send(std::span<const iovec> from, bool more) {
  if (const auto waits = prepare_sending()) return *waits;
  if (kernel_) return kernel_->send(from, more);
  std::array<std::uint8_t, kRecordBytes> joined;
  std::size_t total = 0, offset = 0;
  while (!from.empty()) {
    const auto* data = static_cast<const std::uint8_t*>(from.front().iov_base) + offset;
    std::size_t size = from.front().iov_len - offset;
    if (size < kRecordBytes && from.size() > 1) {
      std::size_t filled = 0, skip = offset;
      for (const iovec& piece : from) {
        const std::size_t part = std::min(piece.iov_len - skip, joined.size() - filled);
        std::memcpy(joined.data() + filled, static_cast<const std::uint8_t*>(piece.iov_base) + skip, part);
        filled += part;
        skip = 0;
        if (filled == joined.size()) break;
      }
      data = joined.data();
      size = filled;
    }
    std::size_t sent = 0;
    if (size > 0) {
      const int code = SSL_write_ex(ssl_.get(), data, size, &sent);
      if (code != 1) return stopped(code, total);
    }
    total += sent;
    offset += sent;
    while (!from.empty() && offset >= from.front().iov_len) {
      offset -= from.front().iov_len;
      from = from.subspan(1);
    }
  }
  return {Status::kOk, total, 0};
}

IoResult TlsTransport::send_file(int file, std::int64_t position, std::size_t bytes) {
  if (const auto waits = prepare_sending()) return *waits;
  if (kernel_) return kernel_->send_file(file, position, bytes);
  const Cork cork(socket_, bytes);
  std::array<std::uint8_t, kFileBytes> buffer;
  std::size_t total = 0;
  while (total < bytes) {
    const auto got = ::pread(file, buffer.data(), std::min(bytes - total, buffer.size()),
                             position + static_cast<std::int64_t>(total));
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0 && total > 0) break;
    if (got < 0) return {Status::kFailed, 0, errno};
    if (got == 0) return {Status::kEnd, 0, 0};
    const iovec part{buffer.data(), static_cast<std::size_t>(got)};
    const IoResult result = send({&part, 1}, false);
    if (result.status != Status::kOk) {
      if (total == 0) return result;
      break;
    }
    total += result.bytes;
    if (result.bytes < part.iov_len) break;
  }
  return {Status::kOk, total, 0};
}

// A call of OpenSSL has not succeeded. What was transferred before counts; the next call has the same outcome
// again.
IoResult TlsTransport::stopped(int code, std::size_t transferred) {
  const int system_error = errno;
  const int kind = SSL_get_error(ssl_.get(), code);
  if (transferred > 0) {
    ERR_clear_error();
    return {Status::kOk, transferred, 0};
  }
  switch (kind) {
    case SSL_ERROR_WANT_READ:
      return {Status::kWantRead, 0, 0};
    case SSL_ERROR_WANT_WRITE:
      return {Status::kWantWrite, 0, 0};
    case SSL_ERROR_ZERO_RETURN:
      return {Status::kEnd, 0, 0};
    case SSL_ERROR_SYSCALL:
      if (ERR_peek_error() == 0) return {system_error == 0 ? Status::kEnd : Status::kFailed, 0, system_error};
      break;
    default:
      break;
  }
  const std::string reason = take_openssl_error();
  if (reason_.empty()) reason_ = reason;
  return {Status::kFailed, 0, EPROTO};
}

std::optional<std::string> TlsTransport::peer_name() const {
  const X509* certificate = SSL_get0_peer_certificate(ssl_.get());
  return certificate == nullptr ? std::nullopt : std::optional(subject_of(*certificate));
}

std::string TlsTransport::explain(int error) const {
  if (error != EPROTO || reason_.empty()) return Transport::explain(error);
  if (SSL_is_init_finished(ssl_.get()) == 1) return concat("TLS: ", reason_);
  const bool is_plain = reason_ == "wrong version number" || reason_ == "http request" ||
                        reason_ == "packet length too long" || reason_ == "bad record type";
  return concat("SSL handshake failed: ", is_plain ? "the peer does not speak TLS: " : "", reason_);
}

}  // namespace barnabas::security
