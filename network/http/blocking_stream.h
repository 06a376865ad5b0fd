// A connection that blocks its caller until a deadline.
#pragma once

#include <boost/asio/buffer.hpp>
#include <boost/system/error_code.hpp>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include "common/result.h"
#include "network/transport.h"
#include "network/unique_socket.h"

namespace barnabas::http {

// A SyncReadStream and SyncWriteStream of Beast, whose own blocking streams have no time limit. Used by one
// thread.
class BlockingStream {
 public:
  using Deadline = std::chrono::steady_clock::time_point;

  // Tries each address of the host. `secure` makes the transport; empty: plain.
  static Result<BlockingStream, std::string> connect(const std::string& host, std::uint16_t port,
                                                     const network::TransportFactory& secure,
                                                     Deadline deadline);

  template <class Buffers>
  std::size_t read_some(const Buffers& buffers, boost::system::error_code& error) {
    return transfer(first_of(buffers), true, error);
  }
  template <class Buffers>
  std::size_t write_some(const Buffers& buffers, boost::system::error_code& error) {
    return transfer(first_of(buffers), false, error);
  }
  // Beast checks that these throwing forms are declared, and does not call them.
  template <class Buffers>
  std::size_t read_some(const Buffers& buffers);
  template <class Buffers>
  std::size_t write_some(const Buffers& buffers);

  // Why a call has failed; empty if none has, or at the end of the stream.
  const std::string& failure() const { return failure_; }

 private:
  BlockingStream(network::UniqueSocket socket, std::unique_ptr<network::Transport> transport,
                 Deadline deadline)
      : socket_(std::move(socket)), transport_(std::move(transport)), deadline_(deadline) {}

  template <class Buffers>
  static iovec first_of(const Buffers& buffers) {
    const auto end = boost::asio::buffer_sequence_end(buffers);
    for (auto at = boost::asio::buffer_sequence_begin(buffers); at != end; ++at)
      if (const boost::asio::const_buffer one = *at; one.size() > 0)
        return {const_cast<void*>(one.data()), one.size()};
    return {};
  }
  std::size_t transfer(iovec bytes, bool receives, boost::system::error_code& error);

  network::UniqueSocket socket_;
  std::unique_ptr<network::Transport> transport_;
  Deadline deadline_;
  std::string failure_;
};

}  // namespace barnabas::http
