#include "network/http/stream.h"

#include <utility>

namespace barnabas::http {

Stream::Stream(boost::asio::ip::tcp::socket socket, SSL_CTX* tls) : tcp_(std::move(socket)) {
  if (tls == nullptr) return;
  SSL_CTX_up_ref(tls);
  boost::asio::ssl::context context(tls);  // owns that reference; the stream has one of its own
  tls_.emplace(tcp_, context);
}

void Stream::shake_hands(Done done) {
  tls_->async_handshake(boost::asio::ssl::stream_base::server,
                        [done = std::move(done)](boost::beast::error_code error) mutable { done(error, 0); });
}

void Stream::read(boost::asio::mutable_buffer buffer, Done done) {
  if (tls_) return tls_->async_read_some(buffer, std::move(done));
  tcp_.async_read_some(buffer, std::move(done));
}

void Stream::write(const std::vector<boost::asio::const_buffer>& buffers, Done done) {
  if (tls_) return tls_->async_write_some(buffers, std::move(done));
  tcp_.async_write_some(buffers, std::move(done));
}

}  // namespace barnabas::http
