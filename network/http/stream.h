// The bytes of an HTTP connection, with or without TLS. Includes Asio: only for session.cc.
#pragma once

#include <boost/asio/ssl/stream.hpp>
#include <boost/beast/core/buffers_prefix.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <functional>
#include <optional>
#include <vector>

namespace barnabas::http {

// An AsyncStream for Beast. It hides the types of buffers and handlers, because the operations of TLS and of
// the socket would otherwise be compiled once for each of them. Handlers run on the socket's executor.
class Stream {
 public:
  using executor_type = boost::beast::tcp_stream::executor_type;
  using Done = std::move_only_function<void(boost::beast::error_code, std::size_t bytes)>;

  // Encrypted unless `tls` is null.
  Stream(boost::asio::ip::tcp::socket socket, SSL_CTX* tls);
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  boost::beast::tcp_stream& tcp() { return tcp_; }
  executor_type get_executor() { return tcp_.get_executor(); }
  bool is_encrypted() const { return tls_.has_value(); }

  // Requires is_encrypted().
  void shake_hands(Done done);

  template <class Buffers, class Handler>
  void async_read_some(const Buffers& buffers, Handler&& handler) {
    read(boost::beast::buffers_front(buffers), std::forward<Handler>(handler));
  }
  template <class Buffers, class Handler>
  void async_write_some(const Buffers& buffers, Handler&& handler) {
    // Copied first: the handler may own the sequence.
    const std::vector<boost::asio::const_buffer> list(boost::asio::buffer_sequence_begin(buffers),
                                                      boost::asio::buffer_sequence_end(buffers));
    write(list, std::forward<Handler>(handler));
  }

 private:
  void read(boost::asio::mutable_buffer buffer, Done done);
  void write(const std::vector<boost::asio::const_buffer>& buffers, Done done);

  boost::beast::tcp_stream tcp_;
  std::optional<boost::asio::ssl::stream<boost::beast::tcp_stream&>> tls_;
};

}  // namespace barnabas::http
