#include "network/outgoing.h"

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <optional>
#include <vector>

#include "common/host_port.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "network/pacing.h"
#include "network/socket_address.h"
#include "network/socket_options.h"
#include "network/tunnel.h"

namespace barnabas::network {
namespace {

// The server's address after the redirects.
HostPort redirected(const OutgoingOptions& options) {
  if (!options.dialing) return {options.host, options.port};
  for (const Redirect& rule : options.dialing->redirects) {
    if (lower_case(rule.host) == lower_case(options.host) && (rule.port == 0 || rule.port == options.port))
      return {rule.to_host, rule.to_port == 0 ? options.port : rule.to_port};
  }
  return {options.host, options.port};
}

// Null without one.
const Tunnel* tunnel_of(const OutgoingOptions& options) {
  return options.dialing && options.dialing->tunnel.kind != Tunnel::Kind::kNone ? &options.dialing->tunnel
                                                                                : nullptr;
}

// One call of connect_to. Runs on the loop's thread, except for resolve().
class Attempt final : public Watcher, public std::enable_shared_from_this<Attempt> {
 public:
  Attempt(std::shared_ptr<EventLoop> loop, OutgoingOptions options, Connected done)
      : loop_(std::move(loop)),
        options_(std::move(options)),
        tunnel_(tunnel_of(options_)),
        server_(redirected(options_)),
        peer_(tunnel_ != nullptr ? HostPort{tunnel_->host, tunnel_->port} : server_),
        done_(std::move(done)) {}

  const HostPort& peer() const { return peer_; }
  void resolve() { start(resolve_for_connecting(peer_.host, peer_.port)); }

  // Any thread.
  void start(Result<std::vector<SocketAddress>, std::string> found) {
    loop_->post([self = shared_from_this(), found = std::move(found)]() mutable {
      if (!found)
        return self->finish(unexpected(concat("cannot resolve ", self->peer_.host, ": ", found.error())));
      self->addresses_ = std::move(*found);
      self->deadline_ = std::chrono::steady_clock::now() + self->options_.timeout;
      self->try_next();
    });
  }

  // The tunnel's answer.
  void on_readable() override {
    if (!watch_ || !handshake_) return;
    std::array<char, 1024> bytes{};
    const ssize_t got = ::recv(watch_->fd(), bytes.data(), bytes.size(), 0);
    if (got > 0) return go_on(handshake_->take({bytes.data(), static_cast<std::size_t>(got)}));
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) return watch_->wait_readable(shared_from_this());
    fail(got == 0 ? "it has closed the connection" : std::strerror(errno));
  }

  void on_writable() override {
    if (!watch_ || handshake_) return;  // timed out in the same turn
    int error = 0;
    socklen_t size = sizeof error;
    ::getsockopt(watch_->fd(), SOL_SOCKET, SO_ERROR, &error, &size);
    SocketAddress peer;
    if (error == 0 && ::getpeername(watch_->fd(), peer.get(), &peer.size) != 0) {
      watch_->wait_writable(shared_from_this());  // the event was for an earlier address
      return;
    }
    if (error != 0) return fail(std::strerror(error));
    if (tunnel_ == nullptr) return succeed();
    handshake_.emplace(*tunnel_, server_.host, server_.port);
    go_on(handshake_->begin());
  }

 private:
  void go_on(const Result<std::string, std::string>& message) {
    if (!message) return fail(message.error());
    if (handshake_->is_complete()) return succeed();
    if (send(*message)) watch_->wait_readable(shared_from_this());
  }

  // The buffer of a new socket has room for these few bytes. False after a failure.
  bool send(std::string_view bytes) {
    if (bytes.empty()) return true;
    const ssize_t sent = ::send(watch_->fd(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent == static_cast<ssize_t>(bytes.size())) return true;
    fail(std::strerror(sent < 0 ? errno : ENOBUFS));
    return false;
  }

  void succeed() {
    if (!send(options_.greeting)) return;
    loop_->cancel(timer_);
    UniqueSocket socket(watch_->release());
    watch_.reset();
    if (local_address_of(socket.get()).host() == addresses_[next_ - 1].host()) stop_pacing(socket.get());
    finish(std::move(socket));
  }

  void try_next() {
    if (next_ == addresses_.size()) return finish(unexpected(last_error_));
    const SocketAddress& address = addresses_[next_++];
    if (options_.check && tunnel_ == nullptr) {
      if (const std::string reason = options_.check(address); !reason.empty()) return fail(reason);
    }
    UniqueSocket socket(::socket(address.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (socket.get() < 0) return fail(std::strerror(errno));
    set_connection_options(socket.get(), options_.send_buffer_bytes, options_.receive_buffer_bytes);
    if (::connect(socket.get(), address.get(), address.size) != 0 && errno != EINPROGRESS)
      return fail(std::strerror(errno));
    watch_ = std::make_unique<Watch>(*loop_, socket.release());
    watch_->wait_writable(shared_from_this());
    // An address that does not answer leaves time for the remaining ones.
    const auto left =
        std::max(deadline_ - std::chrono::steady_clock::now(), std::chrono::steady_clock::duration());
    timer_ = loop_->after(left / static_cast<int>(addresses_.size() - next_ + 1), [weak = weak_from_this()] {
      if (const auto self = weak.lock(); self && self->watch_) self->fail("connection timed out");
    });
  }

  void fail(std::string_view reason) {
    loop_->cancel(timer_);
    watch_.reset();
    handshake_.reset();
    last_error_ = concat(options_.host, ":", options_.port);
    if (server_.host != options_.host || server_.port != options_.port)
      last_error_ += concat(" at ", server_.host, ":", server_.port);
    if (tunnel_ != nullptr) last_error_ += concat(" through the proxy server ", peer_.host, ":", peer_.port);
    last_error_ += concat(" (", addresses_[next_ - 1].host(), "): ", reason);
    try_next();
  }

  void finish(Result<UniqueSocket, std::string> result) {
    if (auto done = std::exchange(done_, nullptr)) done(std::move(result));
  }

  const std::shared_ptr<EventLoop> loop_;
  const OutgoingOptions options_;
  const Tunnel* const tunnel_;
  const HostPort server_;
  const HostPort peer_;  // of the socket: the server, or the tunnel
  Connected done_;
  std::optional<TunnelHandshake> handshake_;  // once the tunnel has accepted the connection
  std::vector<SocketAddress> addresses_;
  std::size_t next_ = 0;  // index of the address to try next
  std::chrono::steady_clock::time_point deadline_;
  std::unique_ptr<Watch> watch_;  // the socket being connected
  TimerId timer_ = 0;
  std::string last_error_;
};

}  // namespace

void connect_to(IoThreads& threads, std::shared_ptr<EventLoop> loop, OutgoingOptions options,
                Connected done) {
  const auto attempt = std::make_shared<Attempt>(std::move(loop), std::move(options), std::move(done));
  if (const auto address = numeric_address(attempt->peer().host, attempt->peer().port))
    return attempt->start(std::vector{*address});
  threads.run_blocking(work::kLookups, [attempt] { attempt->resolve(); });
}

}  // namespace barnabas::network
