// The part of RelayedConnection that finds its server, and leaves one that is not the right one.
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "common/logging.h"
#include "common/text.h"
#include "network/outgoing.h"
#include "protocol/api_list.h"
#include "proxy/relay/relayed_connection.h"

namespace barnabas::proxy {
namespace {

const Logger upstream_logger("proxy.RelayedConnection");

constexpr std::chrono::milliseconds kConnectTimeout(10'000);

bool is_of_handshake(std::int16_t key) {
  return key == static_cast<std::int16_t>(protocol::ApiKey::kApiVersions) ||
         key == static_cast<std::int16_t>(protocol::ApiKey::kSaslHandshake);
}

}  // namespace

// The broker that the client expects, or -1. With names for the brokers, call when a frame of the client has
// arrived: then its TLS handshake is complete.
std::int32_t RelayedConnection::broker() const {
  const auto& broker_of = route_.context.broker_of;
  return broker_of ? broker_of(client_.transport->server_name())
                   : route_.upstreams.brokers().broker_on(route_.port);
}

const security::ClientSecurity* RelayedConnection::upstream_security() const {
  return credentials_ ? credentials_->security.get() : route_.context.upstream_security.get();
}

// Connects when the client sends its first bytes: a health check that only opens the port costs the upstream
// nothing.
void RelayedConnection::begin_upstream() {
  if (!open_) return;
  char first = 0;
  const ssize_t got = ::recv(client_.watch->fd(), &first, 1, MSG_PEEK | MSG_DONTWAIT);
  if (got == 0) return end("the client closed the connection", false);
  if (got < 0 && errno != EAGAIN && errno != EINTR) return end(std::strerror(errno), false);
  if (got < 0) return arm_read(client_);
  connect();
}

void RelayedConnection::connect() {
  if (!open_) return;
  if (route_.upstreams.is_expected(broker())) {
    group_->loop().after(std::chrono::milliseconds(10), [self = shared_from_this()] { self->connect(); });
    return;
  }
  upstreams_ = route_.upstreams.addresses_for(broker(), route_.port);
  std::ranges::reverse(upstreams_);
  connect_next("no address is known");
}

void RelayedConnection::connect_next(std::string_view last_error) {
  if (upstreams_.empty() && leads_here_ && !std::exchange(was_led_here_, true))
    upstreams_.assign(route_.context.bootstrap_servers.rbegin(), route_.context.bootstrap_servers.rend());
  if (upstreams_.empty()) {
    route_.context.metrics.failed_connects.add();
    return end(concat("cannot connect to the upstream: ", last_error), true);
  }
  upstream_ = std::move(upstreams_.back());
  upstreams_.pop_back();
  const bool has_other = route_.upstreams.has_other(broker(), route_.port, upstream_);
  network::OutgoingOptions options{.host = upstream_.host,
                                   .port = upstream_.port,
                                   .timeout = has_other ? SilentServers::kPatience : kConnectTimeout,
                                   .dialing = route_.upstreams.dialing()};
  options.check = [self = shared_from_this()](const network::SocketAddress& to) {
    return self->open_ ? self->check_upstream(to) : std::string("the client has left");
  };
  if (const ProxyHeaderVersion version = route_.context.sends_proxy_header;
      version != ProxyHeaderVersion::kNone)
    options.greeting = as_text(make_proxy_header(version, ends_));
  network::connect_to(group_->threads(), group_->shared_loop(), std::move(options),
                      [self = shared_from_this()](Result<network::UniqueSocket, std::string> socket) {
                        if (!self->open_) return;
                        if (socket) return self->connected(socket->release());
                        if (!self->leads_here_) self->avoid(self->upstream_);
                        self->connect_next(socket.error());
                      });
}

// A broker that was behind another proxy may advertise this one's address: connecting there would never end.
// Its connections go to the bootstrap servers, which is right while there is one broker.
std::string RelayedConnection::check_upstream(const network::SocketAddress& address) {
  if (!route_.upstreams.is_own(address)) return {};
  leads_here_ = true;
  if (route_.context.metrics.redirected.value() == 0) {
    upstream_logger.warn(
        "A broker of ", route_.context.cluster, " advertises ", upstream_,
        ", an address of this proxy. Connections for it go to the bootstrap servers; with several brokers, "
        "change advertised.listeners of the brokers to their own addresses, or see upstream_addresses");
  }
  route_.context.metrics.redirected.add();
  return "the address belongs to this proxy";
}

void RelayedConnection::connected(int socket) {
  const security::ClientSecurity* security = upstream_security();
  const bool is_secure = security != nullptr && security->make_transport;
  server_.attach(group_->loop(), socket,
                 is_secure ? security->make_transport(socket, upstream_.host) : nullptr);
  upstreams_ = std::vector<Address>();
  exchange_.live->set_upstream(upstream_.to_string());
  if (!leaving_.empty()) return end(leaving_, false);
  const std::int32_t expected = broker();
  if (route_.upstreams.brokers().upstream_of(expected) == upstream_) upstream_broker_ = expected;
  if (upstream_broker_ < 0) {
    exchange_.stands_in = [this] { return stands_in() && !route_.upstreams.brokers().is_absent(broker()); };
  }
  expect_answer(upstream_);
  arm_read(server_);
  if (exchange_.gate) return log_in(upstream_.host);
  read_from(client_);
}

// Lets later connections try `server` last. False if they have no choice.
bool RelayedConnection::avoid(const Address& server) {
  if (!route_.upstreams.has_other(broker(), route_.port, server)) return false;
  route_.upstreams.avoid(server, upstream_security());
  return true;
}

// A server that hangs still accepts connections. The client connects again, and then gets another one.
void RelayedConnection::expect_answer(const Address& server) {
  stop_expecting();
  if (!route_.upstreams.has_other(broker(), route_.port, server)) return;
  patience_ = group_->loop().after(SilentServers::kPatience, [weak = weak_from_this(), server] {
    const auto self = weak.lock();
    if (!self || !self->open_ || self->exchange_.pending.empty() || self->holds_ > 0) return;
    // Other requests may take long, and so may the client to send one.
    const PendingRequest& first = self->exchange_.pending.front();
    const bool is_quick = first.is_of_proxy || is_of_handshake(first.key) ||
                          first.key == static_cast<std::int16_t>(protocol::ApiKey::kMetadata);
    if (is_quick && self->client_.splitter.at_boundary() && self->avoid(server))
      self->end(concat(server, " does not answer"), true);
  });
}

void RelayedConnection::stop_expecting() {
  if (patience_ != 0) group_->loop().cancel(std::exchange(patience_, 0));
}

// Whether the client takes the upstream for a broker that it may not be.
bool RelayedConnection::stands_in() const {
  if (!server_.watch || leads_here_) return false;
  const std::int32_t expected = broker();
  return expected != upstream_broker_ && route_.upstreams.stands_in(upstream_, expected);
}

// Brokers with SASL close the connection of a client that begins without a login, and give no reason.
void RelayedConnection::explain_end_of_upstream() {
  const security::ClientSecurity* security = upstream_security();
  if (credentials_ || security == nullptr || !security->begin_login || exchange_.pending.empty() ||
      is_of_handshake(exchange_.pending.front().key))
    return;
  const auto is_versions = [](const LiveConnection::ApiLatency& answered) {
    return answered.api == static_cast<std::int16_t>(protocol::ApiKey::kApiVersions);
  };
  if (std::ranges::all_of(exchange_.live->latencies(), is_versions))
    route_.upstreams.explain_missing_login(ends_.client, group_->now_ns());
}

}  // namespace barnabas::proxy
