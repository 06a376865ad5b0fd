#include "network/http/server.h"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <optional>
#include <thread>

#include "common/host_port.h"
#include "common/logging.h"
#include "common/strings/text.h"
#include "network/http/session.h"

namespace barnabas::http {

namespace asio = boost::asio;
using asio::ip::tcp;

struct Door {
  tcp::acceptor acceptor;
  bool is_secure = false;
  bool is_local = false;
};

namespace {

const Logger server_logger("admin.Server");

constexpr std::chrono::milliseconds kPauseWithoutDescriptors(100);
constexpr std::chrono::minutes kPauseBetweenComplaints(1);

struct Address {
  bool is_secure = false;
  std::string host;
  std::uint16_t port = 0;
};

// "http://host:port", "https://[::1]:9080"; an empty host means all IPv4 addresses.
Result<Address, std::string> parse_listener(std::string_view text) {
  constexpr std::string_view kPlain = "http://", kSecure = "https://";
  const auto bad = [&] {
    return unexpected(concat("'", text, "' is not of the form http://host:port or https://host:port"));
  };
  std::string_view rest = text;
  const bool is_secure = rest.starts_with(kSecure);
  if (!is_secure && !rest.starts_with(kPlain)) return bad();
  rest.remove_prefix(is_secure ? kSecure.size() : kPlain.size());
  if (rest.ends_with('/')) rest.remove_suffix(1);
  const auto address = parse_host_port(rest);
  if (!address) return bad();
  return Address{is_secure, address->host, address->port};
}

Result<Door, std::string> open_door(asio::io_context& context, const std::string& listener) {
  const auto address = parse_listener(listener);
  if (!address) return unexpected(address.error());
  const auto failed = [&](const boost::system::error_code& error) {
    return unexpected(concat("Cannot listen on ", listener, ": ", error.message()));
  };
  boost::system::error_code error;
  tcp::endpoint endpoint(tcp::v4(), 0);
  if (address->host.empty()) {
    endpoint = tcp::endpoint(tcp::v4(), address->port);
  } else {
    tcp::resolver resolver(context);
    const auto found =
        resolver.resolve(address->host, std::to_string(address->port), tcp::resolver::passive, error);
    if (error || found.empty()) return failed(error);
    endpoint = found.begin()->endpoint();
    // Prefers IPv4 for a name with addresses of both families, because every client can use it.
    for (const auto& entry : found) {
      if (entry.endpoint().address().is_v4()) endpoint = entry.endpoint();
    }
  }
  tcp::acceptor acceptor(context);
  acceptor.open(endpoint.protocol(), error);
  if (!error) acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) acceptor.bind(endpoint, error);
  if (!error) acceptor.listen(asio::socket_base::max_listen_connections, error);
  if (error) return failed(error);
  return Door{std::move(acceptor), address->is_secure, is_loopback_address(endpoint.address().to_string())};
}

}  // namespace

struct Server::Impl {
  Impl(ServerOptions given, const Router& router)
      : options(std::move(given)), core(std::make_shared<SessionCore>(options, router)) {}

  void accept(Door& door) {
    door.acceptor.async_accept([this, &door](const boost::system::error_code& error, tcp::socket socket) {
      if (error == asio::error::operation_aborted) return;
      if (error) {
        if (may_complain()) server_logger.error("Accepting a connection failed: ", error.message());
        return accept_later(door);
      }
      // Otherwise the socket closes itself.
      if (core->sessions().size() < options.connections_max || make_room())
        start_session(core, std::move(socket), door.is_secure ? options.tls().get() : nullptr, door.is_local);
      accept(door);
    });
  }

  bool may_complain() {
    const auto now = std::chrono::steady_clock::now();
    if (complained_at && now - *complained_at < kPauseBetweenComplaints) return false;
    complained_at = now;
    return true;
  }

  bool make_room() {
    if (may_complain()) {
      server_logger.warn(
          "All ", options.connections_max,
          " HTTP connections are in use; closing the longest-idle one for each new connection");
    }
    return core->make_room();
  }

  void accept_later(Door& door) {
    auto timer = std::make_shared<asio::steady_timer>(core->context(), kPauseWithoutDescriptors);
    timer->async_wait([this, timer, &door](const boost::system::error_code& error) {
      if (!error) accept(door);
    });
  }

  const ServerOptions options;
  const std::shared_ptr<SessionCore> core;
  std::vector<Door> doors;
  std::vector<std::uint16_t> ports;
  std::optional<std::chrono::steady_clock::time_point> complained_at;
  std::thread thread;
};

Server::Server(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

Server::~Server() {
  stop();
}

Result<std::unique_ptr<Server>, std::string> Server::start(ServerOptions options, const Router& router) {
  auto impl = std::make_unique<Impl>(std::move(options), router);
  for (const std::string& listener : impl->options.listeners) {
    auto door = open_door(impl->core->context(), listener);
    if (!door) return unexpected(door.error());
    if (door->is_secure && !impl->options.tls)
      return unexpected(concat(listener, ": there is no certificate for https"));
    boost::system::error_code ignored;
    impl->ports.push_back(door->acceptor.local_endpoint(ignored).port());
    impl->doors.push_back(std::move(*door));
  }
  for (Door& door : impl->doors) impl->accept(door);
  impl->thread = std::thread([core = impl->core] {
    ::pthread_setname_np(::pthread_self(), "admin");
    core->context().run();
  });
  return std::unique_ptr<Server>(new Server(std::move(impl)));
}

const std::vector<std::uint16_t>& Server::ports() const {
  return impl_->ports;
}

std::vector<std::string> Server::addresses() const {
  std::vector<std::string> all;
  for (const std::string& text : impl_->options.listeners)
    all.push_back(concat(text.substr(0, text.rfind(':') + 1), impl_->ports[all.size()]));
  return all;
}

void Server::stop() {
  if (!impl_->thread.joinable()) return;
  impl_->core->context().stop();
  impl_->thread.join();
  impl_->doors.clear();
  impl_->core->end();
}

}  // namespace barnabas::http
