#include "security/oauth/document.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <boost/beast/http.hpp>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <sstream>

#include "common/text.h"
#include "network/socket_address.h"
#include "network/transport.h"
#include "network/unique_socket.h"
#include "security/java_properties.h"

namespace barnabas::security {
namespace {

namespace http = boost::beast::http;
using network::IoResult;
using Time = std::chrono::steady_clock;

constexpr std::uint64_t kMostBytes = 1024 * 1024;

struct Url {
  bool is_secure = false;
  std::string host;
  std::uint16_t port = 0;
  std::string target;
  std::string authority;  // host and port as written
};

Result<Url, std::string> parse_url(std::string_view text) {
  Url url;
  url.is_secure = text.starts_with("https://");
  if (!url.is_secure && !text.starts_with("http://"))
    return unexpected(
        concat("'", text.substr(0, 100), "' is no address that begins with https://, http:// or file:"));
  text.remove_prefix(url.is_secure ? 8 : 7);
  const std::size_t path = text.find_first_of("/?");
  url.target = path == std::string_view::npos ? "/" : std::string(text.substr(path));
  if (url.target.front() == '?') url.target.insert(0, 1, '/');
  std::string_view authority = text.substr(0, path);
  if (const auto at = authority.rfind('@'); at != std::string_view::npos) authority.remove_prefix(at + 1);
  url.authority = authority;
  const std::size_t colon = authority.rfind(':');
  const bool has_port = colon != std::string_view::npos && !authority.substr(colon).contains(']');
  url.port = url.is_secure ? 443 : 80;
  if (has_port) {
    const auto port = parse_number<std::uint16_t>(authority.substr(colon + 1));
    if (!port) return unexpected(concat("the port in '", authority, "' is invalid"));
    url.port = *port;
    authority = authority.substr(0, colon);
  }
  if (authority.starts_with('[') && authority.ends_with(']'))
    authority = authority.substr(1, authority.size() - 2);
  if (authority.empty()) return unexpected(std::string("the address has no host"));
  url.host = authority;
  return url;
}

// Waits until the socket is ready. False after the deadline.
bool wait_for(int socket, short events, Time::time_point deadline) {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - Time::now()).count();
  pollfd watched{socket, events, 0};
  return left > 0 && ::poll(&watched, 1, static_cast<int>(left)) > 0;
}

Result<network::UniqueSocket, std::string> connect_to(const Url& url, Time::time_point deadline) {
  const auto addresses = network::resolve_for_connecting(url.host, url.port);
  if (!addresses) return unexpected(addresses.error());
  std::string reason = "there is no address";
  for (const network::SocketAddress& address : *addresses) {
    network::UniqueSocket socket(::socket(address.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    int error = 0;
    socklen_t size = sizeof error;
    if (::connect(socket.get(), address.get(), address.size) != 0 && errno != EINPROGRESS)
      error = errno;
    else if (!wait_for(socket.get(), POLLOUT, deadline))
      error = ETIMEDOUT;
    else
      ::getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &error, &size);
    if (error == 0) return socket;
    reason = std::strerror(error);
  }
  return unexpected(std::move(reason));
}

// Repeats `call` while the transport waits for its socket.
template <class Call>
Result<IoResult, std::string> complete(const network::Transport& transport, int socket,
                                       Time::time_point deadline, Call call) {
  for (;;) {
    const IoResult result = call();
    if (result.status == IoResult::Status::kFailed) return unexpected(transport.explain(result.error));
    const bool reads = result.status == IoResult::Status::kWantRead;
    if (!reads && result.status != IoResult::Status::kWantWrite) return result;
    if (!wait_for(socket, reads ? POLLIN : POLLOUT, deadline))
      return unexpected(std::string("it does not answer in time"));
  }
}

std::string message_text(const DocumentRequest& request, const Url& url) {
  http::request<http::string_body> message(request.body.empty() ? http::verb::get : http::verb::post,
                                           url.target, 11);
  message.set(http::field::host, url.authority);
  message.set(http::field::user_agent, "barnabas");
  message.set(http::field::accept, "application/json");
  message.set(http::field::connection, "close");
  if (!request.authorization.empty()) message.set(http::field::authorization, request.authorization);
  if (!request.body.empty()) {
    message.set(http::field::content_type, "application/x-www-form-urlencoded");
    message.body() = request.body;
    message.prepare_payload();
  }
  std::ostringstream text;
  text << message;
  return text.str();
}

Result<std::string, std::string> ask(const DocumentRequest& request, const Url& url) {
  const auto deadline = Time::now() + request.timeout;
  auto socket = connect_to(url, deadline);
  if (!socket) return unexpected(std::move(socket.error()));
  std::shared_ptr<const TlsContext> tls = request.tls;
  if (url.is_secure && !tls) {
    auto context = TlsContext::for_client({});
    if (!context) return unexpected(std::move(context.error()));
    tls = std::move(*context);
  }
  const int descriptor = socket->get();
  const std::unique_ptr<network::Transport> transport =
      url.is_secure ? tls->connect(descriptor, url.host)
                    : std::make_unique<network::PlainTransport>(descriptor);

  std::string text = message_text(request, url);
  for (std::size_t sent = 0; sent < text.size();) {
    const iovec part{text.data() + sent, text.size() - sent};
    const auto result =
        complete(*transport, descriptor, deadline, [&] { return transport->send({&part, 1}, false); });
    if (!result) return unexpected(result.error());
    sent += result->bytes;
  }
  http::response_parser<http::string_body> parser;
  parser.body_limit(kMostBytes);
  parser.eager(true);
  boost::beast::error_code error;
  std::string unread;
  std::array<char, 16 * 1024> buffer;
  while (!parser.is_done()) {
    const iovec room{buffer.data(), buffer.size()};
    const auto result =
        complete(*transport, descriptor, deadline, [&] { return transport->receive({&room, 1}); });
    if (!result) return unexpected(result.error());
    if (result->status == IoResult::Status::kEnd) {
      parser.put_eof(error);
      if (!parser.is_done()) return unexpected(std::string("the response is incomplete"));
      break;
    }
    unread.append(buffer.data(), result->bytes);
    const std::size_t used = parser.put(boost::asio::buffer(unread), error);
    if (error && error != http::error::need_more)
      return unexpected(concat("the response is malformed: ", error.message()));
    error = {};
    unread.erase(0, used);
  }
  if (parser.get().result() != http::status::ok)
    return unexpected(concat("it answers with status ", parser.get().result_int()));
  return std::move(parser.get().body());
}

}  // namespace

std::string form_encoded(std::string_view text) {
  std::string out;
  for (const char letter : text) {
    const bool is_plain = (letter >= 'a' && letter <= 'z') || (letter >= 'A' && letter <= 'Z') ||
                          (letter >= '0' && letter <= '9') || std::string_view("-._~").contains(letter);
    const auto byte = static_cast<unsigned char>(letter);
    if (is_plain)
      out += letter;
    else
      out += {'%', "0123456789ABCDEF"[byte >> 4], "0123456789ABCDEF"[byte & 15]};
  }
  return out;
}

Result<void, std::string> check_allowed(const std::string& url) {
  constexpr const char* kProperty = "org.apache.kafka.sasl.oauthbearer.allowed.urls";
  const auto list = java_property(kProperty);
  if (!list) return {};
  for (const std::string& allowed : split(*list, ','))
    if (allowed == url || allowed == "*") return {};
  return unexpected(
      concat("the identity provider's address is not allowed: add it to -D", kProperty, " in KAFKA_OPTS"));
}

Result<std::string, std::string> read_document(const DocumentRequest& request) {
  if (request.url.starts_with("file:")) {
    std::string path = request.url.substr(5);
    while (path.starts_with("//")) path.erase(0, 1);
    std::ifstream file(path, std::ios::binary);
    std::string bytes(kMostBytes + 1, '\0');
    if (!file) return unexpected(concat("cannot read ", path, ": ", std::strerror(errno)));
    file.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
    bytes.resize(static_cast<std::size_t>(file.gcount()));
    if (bytes.size() > kMostBytes) return unexpected(concat(path, " is larger than 1 MiB"));
    return bytes;
  }
  const auto url = parse_url(request.url);
  if (!url) return unexpected(url.error());
  auto document = ask(request, *url);
  if (!document)
    return unexpected(
        concat(url->is_secure ? "https://" : "http://", url->authority, ": ", document.error()));
  return document;
}

}  // namespace barnabas::security
