// A connection that blocks its caller until a deadline.
#pragma once

#include <atomic>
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
  struct Limits {
    std::chrono::steady_clock::time_point deadline;
    std::chrono::milliseconds most_silence;  // of one wait for the socket
    const std::atomic<bool>* is_cancelled;   // outlives the stream
  };

  // Tries each address of the host. The stream is plain.
  static Result<BlockingStream, std::string> connect(const std::string& host, std::uint16_t port,
                                                     const Limits& limits);

  // All further bytes pass the transport that `make` returns.
  void secure(const network::TransportFactory& make) { transport_ = make(socket_.get()); }
  void set_limits(const Limits& limits) { limits_ = limits; }
  // Between requests: false if the server has closed the connection or sent something.
  bool is_quiet() const;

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
                 const Limits& limits)
      : socket_(std::move(socket)), transport_(std::move(transport)), limits_(limits) {}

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
  Limits limits_;
  std::string failure_;
};

}  // namespace barnabas::http
