#include "network/http/blocking_stream.h"

#include <poll.h>
#include <sys/socket.h>

#include <boost/asio/error.hpp>
#include <cerrno>
#include <cstring>

#include "network/socket_address.h"

namespace barnabas::http {
namespace {

// Waits until the socket is ready. False after the deadline.
bool wait_for(int socket, short events, BlockingStream::Deadline deadline) {
  for (;;) {
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    if (left.count() <= 0) return false;
    pollfd watched{socket, events, 0};
    if (::poll(&watched, 1, static_cast<int>(left.count())) > 0) return true;
  }
}

}  // namespace

Result<BlockingStream, std::string> BlockingStream::connect(const std::string& host, std::uint16_t port,
                                                            const network::TransportFactory& secure,
                                                            Deadline deadline) {
  const auto addresses = network::resolve_for_connecting(host, port);
  if (!addresses) return unexpected(addresses.error());
  std::string reason = "there is no address";
  for (const network::SocketAddress& address : *addresses) {
    network::UniqueSocket socket(::socket(address.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    const int descriptor = socket.get();
    int error = 0;
    socklen_t size = sizeof error;
    if (::connect(descriptor, address.get(), address.size) != 0 && errno != EINPROGRESS)
      error = errno;
    else if (!wait_for(descriptor, POLLOUT, deadline))
      error = ETIMEDOUT;
    else
      ::getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &error, &size);
    if (error == 0)
      return BlockingStream(
          std::move(socket),
          secure ? secure(descriptor) : std::make_unique<network::PlainTransport>(descriptor), deadline);
    reason = std::strerror(error);
  }
  return unexpected(std::move(reason));
}

std::size_t BlockingStream::transfer(iovec bytes, bool receives, boost::system::error_code& error) {
  using enum network::IoResult::Status;
  error = {};
  if (bytes.iov_len == 0) return 0;
  while (std::chrono::steady_clock::now() < deadline_) {
    const auto result = receives ? transport_->receive({&bytes, 1}) : transport_->send({&bytes, 1}, false);
    if (result.status == kOk) return result.bytes;
    if (result.status == kEnd || result.status == kFailed) {
      if (result.status == kFailed) failure_ = transport_->explain(result.error);
      error = boost::asio::error::eof;
      if (result.status == kFailed) error = boost::asio::error::connection_aborted;
      return 0;
    }
    wait_for(socket_.get(), result.status == kWantRead ? POLLIN : POLLOUT, deadline_);
  }
  failure_ = "it does not answer in time";
  error = boost::asio::error::timed_out;
  return 0;
}

}  // namespace barnabas::http
