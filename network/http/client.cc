#include "network/http/client.h"

#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>
#include <boost/url/parse.hpp>
#include <boost/url/url.hpp>

#include "common/letter_case.h"
#include "common/text.h"
#include "network/http/blocking_stream.h"
#include "network/http/urls.h"

namespace barnabas::http {
namespace {

namespace wire = boost::beast::http;
using Url = boost::urls::url;
using Message = wire::response<wire::string_body>;

bool is_secure(const Url& url) {
  return url.scheme_id() == boost::urls::scheme::https;
}

std::uint16_t port_of(const Url& url) {
  if (!url.port().empty()) return parse_number<std::uint16_t>(std::string_view(url.port())).value_or(0);
  return is_secure(url) ? 443 : 80;
}

std::string origin_of(const Url& url) {
  return concat(is_secure(url) ? "https://" : "http://", lower_case(url.encoded_host()), ":", port_of(url));
}

// Resolves `text` against `base`, which may be null. Escapes blanks and the like, as browsers do.
Result<Url, std::string> address_of(std::string_view text, const Url* base) {
  std::string escaped;
  for (const char letter : trim(text)) {
    const bool is_allowed = std::string_view(":/?#[]@!$&'()*+,;=%").contains(letter);
    escaped += is_allowed ? std::string(1, letter) : percent_encode({&letter, 1});
  }
  const auto parsed = boost::urls::parse_uri_reference(escaped);
  if (!parsed) return unexpected(std::string("the address is malformed"));
  Url url(*parsed);
  if (base != nullptr && !boost::urls::resolve(*base, *parsed, url))
    return unexpected(std::string("the address is malformed"));
  if (!is_secure(url) && url.scheme_id() != boost::urls::scheme::http)
    return unexpected(std::string("the address does not begin with https:// or http://"));
  if (url.encoded_host().empty()) return unexpected(std::string("the address has no host"));
  if (port_of(url) == 0) return unexpected(std::string("the port in the address is invalid"));
  return url;
}

wire::request<wire::string_body> message_of(const ClientRequest& request, const Url& url) {
  wire::request<wire::string_body> message;
  message.method_string(request.method);
  const std::string_view target = url.encoded_target();
  message.target(concat(target.starts_with('/') ? "" : "/", target));
  message.set(wire::field::host, concat(std::string_view(url.encoded_host()), url.port().empty() ? "" : ":",
                                        std::string_view(url.port())));
  message.set(wire::field::user_agent, "barnabas");
  message.set(wire::field::connection, "close");
  for (const auto& [name, value] : request.headers) message.set(name, value);
  message.body() = request.body;
  message.prepare_payload();
  return message;
}

std::string explain(const boost::system::error_code& error, const ClientRequest& request) {
  if (error == wire::error::end_of_stream) return "it has closed the connection without a response";
  if (error == wire::error::partial_message) return "the response is incomplete";
  if (error == wire::error::body_limit || error == wire::error::buffer_overflow)
    return concat("the response has more than ", request.most_body_bytes, " bytes");
  if (error == wire::error::header_limit)
    return concat("the headers of the response have more than ", kMostHeaderBytes, " bytes");
  return concat("the response is malformed: ", error.message());
}

Result<Message, std::string> exchange(const ClientRequest& request, const Url& url,
                                      BlockingStream::Deadline deadline) {
  const std::string host = url.host_address();
  network::TransportFactory secure;
  if (is_secure(url) && !request.secure) return unexpected(std::string("TLS is not configured"));
  if (is_secure(url)) secure = [&](int socket) { return request.secure(socket, host); };
  auto stream = BlockingStream::connect(host, port_of(url), secure, deadline);
  if (!stream) return unexpected(std::move(stream.error()));
  boost::system::error_code error;
  wire::write(*stream, message_of(request, url), error);
  boost::beast::flat_buffer buffer(2 * kMostHeaderBytes);
  while (!error) {
    wire::response_parser<wire::string_body> parser;
    parser.header_limit(kMostHeaderBytes);
    parser.body_limit(request.most_body_bytes);
    // Read in one step, the parser would go on after a declared length above the limit.
    wire::read_header(*stream, buffer, parser, error);
    if (!error) wire::read(*stream, buffer, parser, error);
    if (!error && parser.get().result_int() >= 200) return parser.release();  // 1xx precedes the response
  }
  return unexpected(stream->failure().empty() ? explain(error, request) : stream->failure());
}

// Beast throws if one header is longer than 64 KiB.
Result<Message, std::string> try_exchange(const ClientRequest& request, const Url& url,
                                          BlockingStream::Deadline deadline) {
  try {
    return exchange(request, url, deadline);
  } catch (const std::length_error&) {
    return unexpected(std::string("a header has more than 64 KiB"));
  }
}

}  // namespace

Result<Response, std::string> fetch(ClientRequest request) {
  const auto deadline = std::chrono::steady_clock::now() + request.timeout;
  auto url = address_of(request.url, nullptr);
  if (!url) return unexpected(std::move(url.error()));
  for (int redirects = 0;; ++redirects) {
    const auto failure = [&url](const auto&... why) {
      return unexpected(concat(origin_of(*url), ": ", why...));
    };
    auto message = try_exchange(request, *url, deadline);
    if (!message) return failure(message.error());
    const auto status = static_cast<int>(message->result_int());
    const std::string_view location = (*message)[wire::field::location];
    const bool keeps_method = status == 307 || status == 308;
    if (location.empty() || !(keeps_method || (status >= 301 && status <= 303)))
      return Response{status, std::move(message->body())};
    if (redirects == kMostRedirects) return failure("it redirects more than ", kMostRedirects, " times");
    auto next = address_of(location, &*url);
    if (!next) return failure("it redirects, but ", next.error());
    if (is_secure(*url) && !is_secure(*next)) return failure("it redirects to an address without TLS");
    if (origin_of(*next) != origin_of(*url))
      std::erase_if(request.headers,
                    [](const auto& one) { return lower_case(one.first) == "authorization"; });
    if (!keeps_method) {
      request.method = "GET";
      request.body.clear();
    }
    url = std::move(next);
  }
}

}  // namespace barnabas::http
