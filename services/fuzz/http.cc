// Fuzzes the HTTP endpoint: parses the input as bytes of a connection, runs the gate and the route, and
// checks the status of the response.
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "common/strings/text.h"
#include "network/http/gate.h"
#include "services/admin/api.h"
#include "services/fuzz/no_cluster.h"

namespace barnabas::services {
namespace {

void answer(const Router& router, http::RequestHead head, std::string_view target, std::string body) {
  head.audience = router.match(head.method, target.substr(0, target.find('?'))).audience;
  if (http::Gate({.token = "token"}).check(head)) return;
  const Response response = router.ask({.method = head.method,
                                        .path = std::string(target),
                                        .body = std::move(body),
                                        .base_url = concat("http://", head.host)});
  if (response.status < 100 || response.status > 599) std::abort();
}

}  // namespace
}  // namespace barnabas::services

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace barnabas::services;  // NOLINT: one short program
  namespace beast = boost::beast;
  namespace http = boost::beast::http;
  static Workers workers;
  static const auto service = service_without_cluster(workers);
  static const Router router = make_api(*service);
  const auto copy = [](beast::string_view text) { return std::string(text.data(), text.size()); };
  std::size_t at = 0;
  while (at < size) {
    http::request_parser<http::string_body> parser;
    parser.eager(true);
    parser.header_limit(16 * 1024);
    parser.body_limit(64 * 1024);
    beast::error_code error;
    const std::size_t used = parser.put(boost::asio::buffer(data + at, size - at), error);
    if (error || !parser.is_done() || used == 0) return 0;
    at += used;
    auto message = parser.release();
    const std::string target = copy(message.target());
    // A request without an Authorization header gets the token, so that changes reach their routes.
    const std::string authorization = copy(message[http::field::authorization]);
    const barnabas::http::RequestHead head{
        .method = copy(message.method_string()),
        .host = copy(message[http::field::host]),
        .origin = copy(message[http::field::origin]),
        .authorization = authorization.empty() ? "Bearer token" : authorization,
        .content_type = copy(message[http::field::content_type]),
        .peer_is_local = true};
    answer(router, head, target, message.body());
  }
  return 0;
}
