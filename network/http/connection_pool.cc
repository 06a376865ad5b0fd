#include "network/http/connection_pool.h"

#include <algorithm>
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>
#include <limits>
#include <sstream>

#include "common/bytes.h"
#include "common/encoding/base64.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "network/http/blocking_stream.h"
#include "network/http/client_url.h"

namespace barnabas::http {
namespace {

namespace wire = boost::beast::http;

constexpr std::int64_t kBodyPieceBytes = 128 << 10;
constexpr std::chrono::seconds kMaxIdleTime(15);  // routers forget idle connections without a notice

std::string explain(const boost::system::error_code& error, const ClientRequest& request) {
  if (error == wire::error::end_of_stream) return "it has closed the connection without a response";
  if (error == wire::error::partial_message) return "the response is incomplete";
  if (error == wire::error::body_limit || error == wire::error::buffer_overflow)
    return concat("the response has more than ", request.most_body_bytes, " bytes");
  if (error == wire::error::header_limit)
    return concat("the headers of the response have more than ", kMaxHeaderBytes, " bytes");
  return concat("the response is malformed: ", error.message());
}

// One request and its response.
class ClientExchange {
 public:
  ClientExchange(BlockingStream& stream, const ClientRequest& request, const Transfer& transfer)
      : stream_(stream), request_(request), transfer_(transfer) {}

  Result<Reply, std::string> run(const Url& url, bool keeps_connection) {
    try {
      write(as_bytes(head(url, keeps_connection) + request_.body));
      if (!write_source()) return unexpected(std::string("the body of the request cannot be read"));
      // A server that refuses a request may answer and close without reading the body.
      const bool is_sent = !error_;
      if (error_ != boost::asio::error::timed_out) {
        do read_response();
        while (!error_ && reply_.status < 200);  // 1xx precedes the response
      }
      if (error_)
        return unexpected(stream_.failure().empty() ? explain(error_, request_) : stream_.failure());
      if (!is_sent && reply_.status < 300)
        return unexpected(std::string("it has not read the whole request"));
      is_reusable_ = is_reusable_ && is_sent;
      return std::move(reply_);
    } catch (const std::length_error&) {  // of Beast
      return unexpected(std::string("a header has more than 64 KiB"));
    }
  }

  bool is_reusable() const { return is_reusable_; }

 private:
  using Parser = wire::response_parser<wire::buffer_body>;

  std::string head(const Url& url, bool keeps_connection) const {
    wire::request<wire::empty_body> message;
    message.method_string(request_.method);
    const std::string_view target = url.encoded_target();
    message.target(concat(target.starts_with('/') ? "" : "/", target));
    message.set(wire::field::host, concat(std::string_view(url.encoded_host()), url.port().empty() ? "" : ":",
                                          std::string_view(url.port())));
    message.set(wire::field::user_agent, "barnabas");
    message.keep_alive(keeps_connection);
    for (const auto& [name, value] : request_.headers) message.set(name, value);
    message.prepare_payload();
    if (const auto size = request_.body.size() + static_cast<std::size_t>(transfer_.source_bytes); size > 0)
      message.content_length(size);
    std::ostringstream text;
    text << message.base();
    return std::move(text).str();
  }

  void write(ByteView bytes) {
    boost::asio::write(stream_, boost::asio::buffer(bytes.data(), bytes.size()), error_);
  }

  bool write_source() {
    Buffer piece;
    for (std::int64_t at = 0; at < transfer_.source_bytes && !error_; at += kBodyPieceBytes) {
      piece.resize(static_cast<std::size_t>(std::min(kBodyPieceBytes, transfer_.source_bytes - at)));
      if (!transfer_.source(at, piece)) return false;
      write(piece);
    }
    return true;
  }

  void read_response() {
    Parser parser;
    parser.header_limit(kMaxHeaderBytes);
    parser.body_limit(std::numeric_limits<std::uint64_t>::max());
    buffer_.reserve(8192);  // Beast reads as much as the buffer holds
    wire::read_header(stream_, buffer_, parser, error_);
    if (error_) return;
    reply_ = {.status = static_cast<int>(parser.get().result_int())};
    for (const auto& field : parser.get())
      reply_.headers.emplace(lower_case(field.name_string()), std::string_view(field.value()));
    const auto length = parser.content_length();
    if (transfer_.into.empty() || reply_.status / 100 != 2 || parser.is_done())
      read_text(parser);
    else if (length)
      read_directly(transfer_.into.first(std::min<std::size_t>(*length, transfer_.into.size())));
    else
      reply_.received_bytes = read_parsed(parser, transfer_.into.data(), transfer_.into.size());
    const bool is_whole = parser.is_done() || (length && *length == reply_.received_bytes);
    is_reusable_ = is_whole && parser.keep_alive() && buffer_.size() == 0;
  }

  void read_text(Parser& parser) {
    constexpr std::size_t kStepBytes = 16 << 10;
    std::string& body = reply_.body;
    if (parser.content_length().value_or(0) > request_.most_body_bytes) error_ = wire::error::body_limit;
    while (!error_ && !parser.is_done()) {
      const std::size_t size = body.size();
      body.resize(size + kStepBytes);
      body.resize(size + read_parsed(parser, body.data() + size, kStepBytes));
      if (body.size() > request_.most_body_bytes) error_ = wire::error::body_limit;
    }
  }

  std::size_t read_parsed(Parser& parser, void* into, std::size_t size) {
    auto& body = parser.get().body();
    body.data = into;
    body.size = size;
    wire::read(stream_, buffer_, parser, error_);
    if (error_ == wire::error::need_buffer) error_ = {};
    return size - body.size;
  }

  // Without the copy that the parser would make.
  void read_directly(std::span<std::uint8_t> into) {
    const auto all = boost::asio::buffer(into.data(), into.size());
    std::size_t& got = reply_.received_bytes;
    got = boost::asio::buffer_copy(all, buffer_.data());
    buffer_.consume(got);
    while (got < into.size() && !error_) got += stream_.read_some(all + got, error_);
    if (error_) error_ = wire::error::partial_message;
  }

  BlockingStream& stream_;
  const ClientRequest& request_;
  const Transfer& transfer_;
  boost::beast::flat_buffer buffer_{2 * kMaxHeaderBytes};
  boost::system::error_code error_;
  Reply reply_;
  bool is_reusable_ = false;
};

// RFC 9110, 9.3.6. Only the proxy gets its password, and it sees no header of a request with TLS.
Result<BlockingStream, std::string> open_proxy_tunnel(const std::string& address, const Url& to,
                                                      const BlockingStream::Limits& limits) {
  const auto proxy = address_of(address, nullptr);
  if (!proxy || is_secure(*proxy)) return unexpected(std::string("the address of the proxy is malformed"));
  const auto failure = [&](std::string_view why) {
    return unexpected(concat("the proxy ", origin_of(*proxy), " opens no tunnel: ", why));
  };
  auto stream = BlockingStream::connect(proxy->host_address(), port_of(*proxy), limits);
  if (!stream) return failure(stream.error());
  const std::string target = concat(std::string_view(to.encoded_host()), ":", port_of(to));
  std::string head = concat("CONNECT ", target, " HTTP/1.1\r\nHost: ", target, "\r\n");
  if (proxy->has_userinfo())
    head += concat("Proxy-Authorization: Basic ",
                   base64_encode(as_bytes(concat(proxy->user(), ":", proxy->password())), Base64::kStandard),
                   "\r\n");
  head += "\r\n";
  boost::system::error_code error;
  boost::asio::write(*stream, boost::asio::buffer(head), error);
  boost::beast::flat_buffer buffer(kMaxHeaderBytes);
  wire::response_parser<wire::buffer_body> parser;
  if (!error) wire::read_header(*stream, buffer, parser, error);
  if (error) return failure(stream->failure().empty() ? explain(error, {}) : stream->failure());
  if (parser.get().result_int() / 100 != 2) return failure(concat("status ", parser.get().result_int()));
  return stream;
}

}  // namespace

std::string_view Reply::header(std::string_view name) const {
  const auto found = headers.find(name);
  return found == headers.end() ? std::string_view() : found->second;
}

ConnectionPool::ConnectionPool(std::size_t most_idle) : most_idle_(most_idle) {}
ConnectionPool::~ConnectionPool() = default;

Result<Reply, std::string> ConnectionPool::send(const ClientRequest& request, const Transfer& transfer) {
  const auto url = address_of(request.url, nullptr);
  if (!url) return unexpected(url.error());
  const std::string origin = origin_of(*url), host = url->host_address();
  const auto failure = [&](std::string_view why) {
    return unexpected(concat(origin, ": ", is_cancelled_ ? "the request was cancelled" : why));
  };
  if (is_cancelled_) return failure({});
  const BlockingStream::Limits limits{std::chrono::steady_clock::now() + request.timeout,
                                      transfer.most_silence, &is_cancelled_};
  auto stream = take(origin);
  if (!stream) {
    if (is_secure(*url) && !request.secure) return failure("TLS is not configured");
    auto connected = request.proxy.empty() ? BlockingStream::connect(host, port_of(*url), limits)
                                           : open_proxy_tunnel(request.proxy, *url, limits);
    if (!connected) return failure(connected.error());
    stream = std::make_unique<BlockingStream>(std::move(*connected));
    if (is_secure(*url)) stream->secure([&](int socket) { return request.secure(socket, host); });
  }
  stream->set_limits(limits);
  ClientExchange exchange(*stream, request, transfer);
  auto reply = exchange.run(*url, most_idle_ > 0);
  if (!reply) return failure(reply.error());
  if (exchange.is_reusable()) keep(origin, std::move(stream));
  return reply;
}

std::unique_ptr<BlockingStream> ConnectionPool::take(const std::string& origin) {
  const auto oldest = std::chrono::steady_clock::now() - kMaxIdleTime;
  const MutexLock lock(mutex_);
  std::erase_if(idle_, [oldest](const Idle& one) { return one.since < oldest || !one.stream->is_quiet(); });
  const auto found = std::ranges::find(idle_, origin, &Idle::origin);
  if (found == idle_.end()) return nullptr;
  auto stream = std::move(found->stream);
  idle_.erase(found);
  return stream;
}

void ConnectionPool::keep(const std::string& origin, std::unique_ptr<BlockingStream> stream) {
  const MutexLock lock(mutex_);
  if (idle_.size() < most_idle_)
    idle_.insert(idle_.begin(), {origin, std::move(stream), std::chrono::steady_clock::now()});
}

}  // namespace barnabas::http
