#include "network/http/blocking_stream.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/error.hpp>
#include <cerrno>
#include <cstring>

#include "network/socket_address.h"

namespace barnabas::http {
namespace {

// Waits until the socket is ready. False at one of the limits.
bool wait_for(int socket, short events, const BlockingStream::Limits& limits) {
  constexpr std::chrono::milliseconds kBetweenLooks(50);  // for a cancellation
  const auto deadline = std::min(limits.deadline, std::chrono::steady_clock::now() + limits.most_silence);
  for (;;) {
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    if (left.count() <= 0 || *limits.is_cancelled) return false;
    pollfd watched{socket, events, 0};
    if (::poll(&watched, 1, static_cast<int>(std::min(left, kBetweenLooks).count())) > 0) return true;
  }
}

}  // namespace

Result<BlockingStream, std::string> BlockingStream::connect(const std::string& host, std::uint16_t port,
                                                            const Limits& limits) {
  const auto addresses = network::resolve_for_connecting(host, port);
  if (!addresses) return unexpected(addresses.error());
  std::string reason = "there is no address";
  for (const network::SocketAddress& address : *addresses) {
    network::UniqueSocket socket(::socket(address.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    const int descriptor = socket.get();
    const int on = 1;
    ::setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    int error = 0;
    socklen_t size = sizeof error;
    if (::connect(descriptor, address.get(), address.size) != 0 && errno != EINPROGRESS)
      error = errno;
    else if (!wait_for(descriptor, POLLOUT, limits))
      error = ETIMEDOUT;
    else
      ::getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &error, &size);
    if (error == 0)
      return BlockingStream(std::move(socket), std::make_unique<network::PlainTransport>(descriptor), limits);
    reason = std::strerror(error);
  }
  return unexpected(std::move(reason));
}

bool BlockingStream::is_quiet() const {
  pollfd watched{socket_.get(), POLLIN, 0};
  return ::poll(&watched, 1, 0) == 0;
}

std::size_t BlockingStream::transfer(iovec bytes, bool receives, boost::system::error_code& error) {
  using enum network::IoResult::Status;
  error = {};
  if (bytes.iov_len == 0) return 0;
  while (std::chrono::steady_clock::now() < limits_.deadline && !*limits_.is_cancelled) {
    const auto result = receives ? transport_->receive({&bytes, 1}) : transport_->send({&bytes, 1}, false);
    if (result.status == kOk) return result.bytes;
    if (result.status == kEnd || result.status == kFailed) {
      if (result.status == kFailed && failure_.empty()) failure_ = transport_->explain(result.error);
      error = boost::asio::error::eof;
      if (result.status == kFailed) error = boost::asio::error::connection_aborted;
      return 0;
    }
    if (!wait_for(socket_.get(), result.status == kWantRead ? POLLIN : POLLOUT, limits_)) break;
  }
  failure_ = "it does not answer in time";
  error = boost::asio::error::timed_out;
  return 0;
}

}  // namespace barnabas::http
