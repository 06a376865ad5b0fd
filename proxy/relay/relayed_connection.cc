#include "proxy/relay/relayed_connection.h"

#include <sys/socket.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <utility>

#include "common/logging.h"
#include "common/strings/text.h"
#include "network/outgoing.h"
#include "proxy/message_frame.h"

namespace barnabas::proxy {
namespace {

using Versions = Result<protocol::ApiVersionsResponse, client::Error>;

const Logger connection_logger("proxy.RelayedConnection");
const Logger login_logger("proxy.Login");

// Fits into the processor's cache, so that the bytes are still there when they are sent.
constexpr std::size_t kReadBytes = 256 * 1024;
// Reads of one socket before the thread serves other connections.
constexpr int kReadsPerTurn = 8;
// With more outstanding requests than this, no further ones are read.
constexpr std::size_t kMaxPending = 1000;

constexpr std::chrono::milliseconds kConnectTimeout(10'000);

bool is_of_handshake(std::int16_t key) {
  return key == static_cast<std::int16_t>(protocol::ApiKey::kApiVersions) ||
         key == static_cast<std::int16_t>(protocol::ApiKey::kSaslHandshake);
}

constexpr std::chrono::seconds kClientTimeout(60);  // as on a broker
constexpr std::chrono::seconds kBrokerTimeout(10);
constexpr std::int64_t kBetweenLinesNs = 60'000'000'000;

}  // namespace

void RelayedConnection::Side::attach(network::EventLoop& loop, int socket,
                                     std::unique_ptr<network::Transport> uses) {
  watch = std::make_unique<network::Watch>(loop, socket);
  transport = uses ? std::move(uses) : std::make_unique<network::PlainTransport>(socket);
}

void RelayedConnection::Side::on_readable() {
  read_armed = false;
  if (connection.awaits_header_) return connection.read_header();
  if (!connection.server_.watch && !connection.exchange_.gate) return connection.begin_upstream();
  if (std::exchange(flush_wants_read, false)) connection.go_on_after_flush(*this);
  connection.read_from(*this);
}

void RelayedConnection::Side::on_writable() {
  write_armed = false;
  connection.go_on_after_flush(*this);
  if (std::exchange(read_wants_write, false)) connection.read_from(*this);
}

// Sends what waits for the side's socket, and then reads more for it.
void RelayedConnection::go_on_after_flush(Side& side) {
  if (!open_ || !flush(side) || side.outlet.is_blocked()) return;
  if (close_if_done()) return;
  pass_end_on();
  read_from(other(side));
}

RelayedConnection::RelayedConnection(std::shared_ptr<network::ConnectionGroup> group,
                                     network::UniqueSocket socket, network::ConnectionInfo info,
                                     network::Admission admission, const Route& route)
    : group_(std::move(group)),
      info_(std::move(info)),
      ends_{{info_.peer_address, info_.peer_port}, {info_.local_address, info_.local_port}},
      awaits_header_(route.context.accepts_proxy_header),
      route_(route),
      admission_(std::move(admission)),
      exchange_(group_->budget()),
      requests_(route.context, exchange_),
      responses_(route.context, exchange_),
      client_(*this, exchange_.to_client, requests_, route.context.frame_bytes_max),
      server_(*this, exchange_.to_server, responses_, INT32_MAX),
      held_(group_->budget(), 0),
      response_(group_->budget(), 0) {
  const int client = socket.release();
  const network::TransportFactory& secure = group_->options().make_transport;
  client_.attach(group_->loop(), client, secure ? secure(client) : nullptr);
}

void RelayedConnection::open() {
  open_ = true;
  opened_ns_ = active_at_ns_ = group_->now_ns();
  const RelayContext& context = route_.context;
  exchange_.live = context.connections.add(
      {.id = info_.id, .listener = info_.listener, .opened_ms = context.clock.wall_ms()});
  note_client();
  if (context.login != nullptr) open_gate();
  if (context.follows_logins) exchange_.passed_login = std::make_unique<PassedLogin>();
  exchange_.resume = [weak = weak_from_this(), loop = group_->shared_loop()] {
    loop->post([weak] {
      if (const auto self = weak.lock()) self->end_lookup();
    });
  };
  arm_read(client_);
}

// Takes only the header's bytes from the socket, since a TLS handshake may follow in the same packet.
void RelayedConnection::read_header() {
  if (!open_) return;
  std::array<std::uint8_t, kMaxProxyHeader> bytes{};
  const std::size_t before = header_.size();
  const int socket = client_.watch->fd();
  const ssize_t got = ::recv(socket, bytes.data(), bytes.size() - before, MSG_PEEK | MSG_DONTWAIT);
  if (got == 0) return end("the client closed the connection", false);
  if (got < 0 && errno != EAGAIN && errno != EINTR) return end(std::strerror(errno), false);
  if (got < 0) return arm_read(client_);
  header_.insert(header_.end(), bytes.begin(), bytes.begin() + got);
  const ProxyHeader header = parse_proxy_header(header_);
  if (header.status == ProxyHeader::Status::kInvalid)
    return end("the connection does not begin with a PROXY header", true);
  awaits_header_ = header.status == ProxyHeader::Status::kNeedMore;
  const std::size_t taken = (awaits_header_ ? header_.size() : header.bytes) - before;
  if (::recv(socket, bytes.data(), taken, MSG_DONTWAIT) != static_cast<ssize_t>(taken))
    return end("the client closed the connection", false);
  if (awaits_header_) return arm_read(client_);
  header_ = Buffer();
  if (header.ends) ends_ = *header.ends;
  note_client();
  client_.on_readable();
}

void RelayedConnection::note_client() {
  exchange_.client_address = ends_.client.host;
  exchange_.live->set_client(ends_.client.to_string());
}

bool RelayedConnection::may_read(const Side& side) {
  if (!open_ || side.read_armed || side.ended || !side.watch) return false;
  // A client that logs in at the proxy needs no upstream yet.
  if (!other(side).watch && !exchange_.gate) return false;
  if (&side == &client_ && watches_throttled_client()) {
    // Half of the memory stays free for the clients that are within their limits.
    const network::MemoryBudget& memory = *group_->budget();
    return side.splitter.held_bytes() <= exchange_.throttle->read_ahead_bytes && !side.splitter.stopped() &&
           (memory.limit() <= 0 || memory.used() < memory.limit() / 2);
  }
  if (other(side).outlet.is_blocked() || side.splitter.paused()) return false;
  if (&side == &server_) return side.splitter.wanted_bytes() <= kReadBytes || has_memory_for_response();
  return !side.splitter.stopped() && exchange_.pending.size() < kMaxPending;
}

// A long response that must be collected stays with the broker while memory is exhausted. It is charged as a
// whole, so that one that was begun can always be completed.
bool RelayedConnection::has_memory_for_response() {
  if (response_.bytes() > 0) return true;
  if (waits_for_memory_) return false;
  waits_for_memory_ = group_->budget()->wait([weak = weak_from_this(), loop = group_->shared_loop()] {
    loop->post([weak] {
      const auto self = weak.lock();
      if (!self) return;
      self->waits_for_memory_ = false;
      self->active_at_ns_ = self->group_->now_ns();
      self->read_from(self->server_);
    });
  });
  if (waits_for_memory_) return false;
  response_.resize(static_cast<std::int64_t>(server_.splitter.wanted_bytes()));
  server_.splitter.reserve();
  return true;
}

void RelayedConnection::read_from(Side& side) {
  for (int turn = 0; turn < kReadsPerTurn; ++turn) {
    if (!may_read(side)) return;
    const std::span<std::uint8_t> room = group_->arena().room();
    const iovec into{room.data(), std::min(room.size(), kReadBytes)};
    const network::IoResult got = side.transport->receive({&into, 1});
    if (got.status == network::IoResult::Status::kWantRead) return arm_read(side);
    if (got.status == network::IoResult::Status::kWantWrite) {
      side.read_wants_write = true;
      return arm_write(side);
    }
    if (&side == &server_ && got.status != network::IoResult::Status::kOk) explain_end_of_upstream();
    if (got.status == network::IoResult::Status::kEnd) return finish_side(side);
    if (got.status == network::IoResult::Status::kFailed)
      return end(side.transport->explain(got.error), got.error == EPROTO);
    active_at_ns_ = group_->now_ns();
    if (&side == &client_) {
      group_->bytes_in.add(static_cast<std::int64_t>(got.bytes));
      route_.context.metrics.bytes_from_clients.add(static_cast<std::int64_t>(got.bytes));
      exchange_.live->bytes_from_client.add(static_cast<std::int64_t>(got.bytes));
    } else if (silence_timer_ != 0) {
      stop_expecting();
    }
    if (!relay(side, {room.data(), got.bytes})) return;
    if (got.bytes < into.iov_len) break;
  }
  arm_read(side);
}

// Relays what has arrived. False if the connection has ended.
bool RelayedConnection::relay(Side& side, ByteView bytes) {
  std::string error = side.splitter.feed(bytes);
  if (error.empty()) error = count_memory(side);
  if (exchange_.delay.count() > 0) hold_requests(std::exchange(exchange_.delay, {}));
  if (exchange_.throttle && !exchange_.throttle->has_timer) start_throttle();
  // Also sends answers of the proxy itself, and what came before an error.
  if (!flush(other(side)) || !flush(side)) return false;
  if (!error.empty()) {
    if (&side == &server_ && exchange_.gate && exchange_.gate->is_logging_in())
      fail_login(error);
    else
      end(error, true);
    return false;
  }
  if (close_if_done()) return false;
  if (exchange_.gate) prepare_upstream();
  if (&side == &server_) read_from(client_);  // it may have waited for outstanding requests
  return open_;
}

// Returns an error that ends the connection, or an empty string.
std::string RelayedConnection::count_memory(const Side& side) {
  const std::size_t wanted = server_.splitter.wanted_bytes();
  if (response_.bytes() > 0 && response_.bytes() != static_cast<std::int64_t>(wanted)) response_.resize(0);
  const std::size_t of_client = client_.splitter.held_bytes();
  const auto held =
      static_cast<std::int64_t>(of_client + (wanted > kReadBytes ? 0 : server_.splitter.held_bytes()));
  if (held != held_.bytes()) held_.resize(held);
  if (&side == &client_ && of_client > kReadBytes && group_->budget()->exhausted_for_begun_frames())
    return "memory exhausted";
  return {};
}

// False if the connection has ended.
bool RelayedConnection::flush(Side& side) {
  if (side.outlet.is_held()) {
    side.outlet.hold();
    return true;
  }
  if (side.outlet.empty()) return true;
  const std::uint64_t before = side.outlet.bytes_sent();
  const Outlet::Progress progress = side.outlet.flush(*side.transport);
  const auto sent = static_cast<std::int64_t>(side.outlet.bytes_sent() - before);
  if (&side == &client_) {
    group_->bytes_out.add(sent);
    route_.context.metrics.bytes_to_clients.add(sent);
    exchange_.live->bytes_to_client.add(sent);
  }
  if (sent > 0) active_at_ns_ = group_->now_ns();
  if (progress == Outlet::Progress::kFailed) {
    end(side.transport->explain(side.outlet.error()), side.outlet.error() == EPROTO);
    return false;
  }
  if (progress == Outlet::Progress::kBlocked) arm_write(side);
  if (progress == Outlet::Progress::kWantsRead) {
    side.flush_wants_read = true;
    arm_read(side);
  }
  return true;
}

// A direction whose own lookup has not ended pauses again.
void RelayedConnection::end_lookup() {
  if (open_ && server_.splitter.paused() && relay(server_, server_.splitter.resume())) read_from(server_);
  if (open_ && !exchange_.throttle && std::exchange(exchange_.request_waits, false)) resume_client();
}

void RelayedConnection::hold_requests(std::chrono::milliseconds delay) {
  server_.outlet.hold();
  ++holds_;
  group_->loop().after(delay, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self || !self->open_ || --self->holds_ > 0) return;
    self->server_.outlet.release();
    self->server_.on_writable();
  });
}

void RelayedConnection::start_throttle() {
  exchange_.throttle->has_timer = true;
  group_->loop().after(exchange_.throttle->time, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self || !self->open_) return;
    self->exchange_.throttle.reset();
    self->exchange_.request_waits = false;
    self->active_at_ns_ = self->group_->now_ns();
    self->resume_client();
  });
}

bool RelayedConnection::watches_throttled_client() const {
  return exchange_.throttle && exchange_.throttle->read_ahead_bytes > 0;
}

// The peer of `side` has closed its sending half.
void RelayedConnection::finish_side(Side& side) {
  if (&side == &client_ && watches_throttled_client())
    return end("the client closed the connection while it was throttled", false);
  side.ended = true;
  if (!close_if_done()) pass_end_on();
}

// Requests that were sent before the client closed still reach the upstream, and their responses the client.
void RelayedConnection::pass_end_on() {
  if (client_.ended && server_.watch && !client_.splitter.paused() && !server_.outlet.is_blocked())
    ::shutdown(server_.watch->fd(), SHUT_WR);
}

// Closes the connection once nothing more can arrive. True if it has closed.
bool RelayedConnection::close_if_done() {
  if (!open_ || client_.outlet.has_backlog() || server_.outlet.has_backlog()) return !open_;
  if (server_.ended) {
    if (exchange_.gate && exchange_.gate->is_logging_in()) fail_login("the broker closed the connection");
    const ByteView rest = server_.splitter.held();
    const bool is_tls_alert = rest.size() == 7 && rest[0] == 0x15 && rest[1] == 3;
    if (is_tls_alert) end("the upstream expects TLS; see upstream_security", true);
    end("the upstream closed the connection", false);
  } else if (!farewell_.empty() && exchange_.pending.empty()) {
    end(farewell_, true);
  } else if (client_.ended && exchange_.pending.empty() && !client_.splitter.paused()) {
    end("the client closed the connection", false);
  } else if (!leaving_.empty() && client_.splitter.stopped() && exchange_.pending.empty()) {
    end(leaving_, false);
  }
  return !open_;
}

void RelayedConnection::drain() {
  leave("the proxy is stopping");
}

// `reason` is a literal.
void RelayedConnection::leave(std::string_view reason) {
  if (!open_ || !leaving_.empty()) return;
  leaving_ = reason;
  client_.splitter.stop_at_boundary();
  if (server_.watch) {
    close_if_done();
  } else if (client_.read_armed) {
    end(reason, false);
  }
}

void RelayedConnection::check_age(std::int64_t now_ns) {
  // Up to a tenth less, so that connections that began together do not end together.
  const std::int64_t most_ms = route_.context.connection_max_age_ms;
  const std::int64_t early_ms = most_ms * static_cast<std::int64_t>(info_.id * 37 % 100) / 1000;
  if (most_ms >= 0 && (now_ns - opened_ns_) / 1'000'000 >= most_ms - early_ms)
    leave("it has reached connection_max_age_ms");
  if (exchange_.pending.empty() || exchange_.pending.front().is_of_proxy) return;
  const std::int64_t asked_ns = exchange_.pending.front().received_ns;
  if (asked_ns <= route_.context.filters.replaced_ns() &&
      std::chrono::nanoseconds(now_ns - asked_ns) > kRetirement)
    end("a request from before the new rules has no response yet", false);
}

void RelayedConnection::check_timeouts(std::int64_t now_ns, bool memory_short) {
  if (!open_ || (!server_.watch && !client_.read_armed)) return;  // connecting has a timeout of its own
  if (stands_in() && route_.upstreams.can_reach(broker())) leave("its port leads to another broker now");
  check_age(now_ns);
  if (!open_ || waits_for_memory_) return;
  const network::ListenerOptions& options = group_->options();
  const std::int64_t quiet_ms = (now_ns - active_at_ns_) / 1'000'000;
  const bool blocked = client_.outlet.is_blocked() || server_.outlet.is_blocked() || exchange_.throttle;
  const bool partial = !client_.splitter.at_boundary() || !server_.splitter.at_boundary();
  // A response may take longer, as for JoinGroup: the upstream decides then.
  if (options.idle_timeout_ms >= 0 && exchange_.pending.empty() && !exchange_.throttle &&
      quiet_ms > options.idle_timeout_ms) {
    end(concat("idle for ", quiet_ms, " ms"), false);
  } else if (options.frame_timeout_ms > 0 && partial && !blocked && quiet_ms > options.frame_timeout_ms) {
    end(concat("frame incomplete, no byte for ", quiet_ms, " ms"), true);
  } else if (memory_short && (partial || blocked) && quiet_ms > options.frame_timeout_under_pressure_ms) {
    end(concat("memory exhausted, no byte moved for ", quiet_ms, " ms"), true);
  }
}

void RelayedConnection::close(std::string_view reason) {
  end(reason, false);
}

void RelayedConnection::arm_read(Side& side) {
  if (side.read_armed || !side.watch) return;
  side.read_armed = true;
  if (side.transport->has_more()) {  // TLS has received it already
    group_->loop().post([self = shared_from_this(), &side] { side.on_readable(); });
    return;
  }
  side.watch->wait_readable({shared_from_this(), &side});
}

void RelayedConnection::arm_write(Side& side) {
  if (side.write_armed || !side.watch) return;
  side.write_armed = true;
  side.watch->wait_writable({shared_from_this(), &side});
}

void RelayedConnection::end(std::string_view reason, bool is_error) {
  if (!open_) return;
  open_ = false;
  const auto self = shared_from_this();  // the watches and the group may hold the last other references
  const std::string text = concat("Closed ", ends_.client, " on ", info_.listener,
                                  upstream_.host.empty() ? "" : concat(" to ", upstream_), ": ", reason);
  if (is_error) {
    group_->closed_on_error.add(1);
    connection_logger.info(text);
  } else {
    connection_logger.debug(text);
  }
  if (exchange_.throttle && exchange_.throttle->abandon) exchange_.throttle->abandon();
  stop_expecting();
  route_.context.connections.remove(info_.id);
  for (Side* side : {&client_, &server_}) {
    side->transport.reset();  // before its socket is closed: TLS says goodbye
    side->watch.reset();
  }
  group_->closed(self);
}

// --- The server that the connection goes to ---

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
                                   .timeout = has_other ? SilentServers::kSilenceTimeout : kConnectTimeout,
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
    connection_logger.warn(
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
    exchange_.stands_in = [this](bool is_named) {
      const BrokerDirectory& brokers = route_.upstreams.brokers();
      // A broker of a replaced cluster has no address. Its clients should bootstrap again at once.
      return stands_in() &&
             (!brokers.is_absent(broker()) ||
              (is_named && std::ranges::count(brokers.brokers(), broker(), &KnownBroker::id) > 0));
    };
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
  silence_timer_ = group_->loop().after(SilentServers::kSilenceTimeout, [weak = weak_from_this(), server] {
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
  if (silence_timer_ != 0) group_->loop().cancel(std::exchange(silence_timer_, 0));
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

// --- Clients that the proxy identifies ---

void RelayedConnection::open_gate() {
  const LoginContext& login = *route_.context.login;
  auto client = std::make_shared<ClientLogin>(
      login.rules->current(),
      ClientLogin::Environment{
          .clock = route_.context.clock,
          .scheduler = group_->threads(),
          .subject = [this] { return client_.transport->peer_name(); },  // called while a frame is relayed
          .answer =
              [weak = weak_from_this()](network::ResponseOutcome outcome, bool is_late) {
                if (const auto self = weak.lock()) self->answer_login(std::move(outcome), is_late);
              },
          .ended =
              [weak = weak_from_this()](const std::string& principal, std::string_view refusal) {
                const auto self = weak.lock();
                if (!self) return;
                self->route_.context.filters.get()->audit().write(
                    {self->exchange_.live->names().client_id, self->exchange_.client_address, principal},
                    {.event = "login",
                     .result = refusal.empty() ? "accepted" : "refused",
                     .detail = refusal});
              }});
  exchange_.gate = std::make_unique<LoginGate>(std::move(client), login.ends_sasl);
  group_->loop().after(kClientTimeout, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self && !self->exchange_.gate->client().was_done()) self->end("the client has not logged in", true);
  });
}

void RelayedConnection::answer_login(network::ResponseOutcome outcome, bool is_late) {
  if (!open_) return;
  if (outcome.kind == network::ResponseOutcome::Kind::kSend) {
    Buffer frame(kFrameLengthBytes);
    const Buffer body = outcome.payload.to_buffer();
    store_be(frame.data(), static_cast<std::int32_t>(body.size()));
    frame.insert(frame.end(), body.begin(), body.end());
    exchange_.answer({.answer = std::move(frame)});
  }
  if (farewell_.empty()) farewell_ = std::move(outcome.reason);
  if (is_late && flush(client_)) close_if_done();
}

// The answer passes the relay as if the upstream had sent it.
void RelayedConnection::ask_versions(bool may_ask_again) {
  exchange_.gate->versions_asked();
  const BrokerDirectory& brokers = route_.upstreams.brokers();
  const std::vector<Address> servers = route_.upstreams.addresses_for(broker(), route_.port);
  const auto known =
      std::ranges::find_if(servers, [&](const Address& one) { return brokers.broker_at(one) >= 0; });
  const Address server = known == servers.end() ? servers.front() : *known;
  expect_answer(server);
  auto take = [weak = weak_from_this(), server, may_ask_again](Versions versions) {
    const auto self = weak.lock();
    if (!self || !self->open_) return;
    const bool is_away = !versions && versions.error().kind != client::Error::Kind::kNotAuthenticated;
    if (is_away && may_ask_again && self->avoid(server)) return self->ask_versions(false);
    self->take_versions(std::move(versions));
  };
  route_.context.login->ask_versions(
      brokers.broker_at(server), [take = std::move(take), loop = group_->shared_loop()](Versions versions) {
        loop->post([take, versions = std::move(versions)]() mutable { take(std::move(versions)); });
      });
}

// Clients connect again if their connection is closed without an answer.
void RelayedConnection::take_versions(Result<protocol::ApiVersionsResponse, client::Error> versions) {
  stop_expecting();
  if (!versions) return end(concat("the API versions are not known: ", versions.error().message), false);
  const PendingRequest& request = exchange_.pending.front();
  protocol::ResponseHeader header;
  header.correlation_id = request.correlation_id;
  const auto frame = encode_frame(header, *versions, request.version);
  if (!frame) return end(frame.error(), true);
  relay(server_, *frame);
}

// Connects to the upstream, or renews the login there, if the next request waits for that.
void RelayedConnection::prepare_upstream() {
  if (exchange_.gate->asks_versions()) ask_versions(true);
  if (!open_ || !client_.splitter.paused() || exchange_.request_waits) return;
  if (exchange_.gate->is_open()) return resume_client();
  if (std::exchange(prepares_, true)) return;
  if (server_.watch) return log_in({});
  const LoginContext& login = *route_.context.login;
  const std::string& principal = exchange_.gate->client().principal();
  exchange_.live->set_principal(principal);
  if (login.ends_sasl) {
    credentials_ = login.credentials_of(principal);
    if (!credentials_) return end(concat("upstream_identities has no credentials for ", principal), true);
  }
  connect();
}

// `host` is empty for a renewal.
void RelayedConnection::log_in(const std::string& host) {
  if (!credentials_ || !credentials_->security || !credentials_->security->begin_login) {
    exchange_.gate->open();
    return resume_client();
  }
  auto begin = [weak = weak_from_this(), loop = group_->shared_loop()](security::NewLogin exchange) {
    loop->post([weak, exchange = std::move(exchange)]() mutable {
      const auto self = weak.lock();
      if (self && self->open_) self->begin_login(std::move(exchange));
    });
  };
  if (host.empty()) return exchange_.gate->renew(std::move(begin));
  exchange_.gate->log_in(std::make_unique<BrokerLogin>(credentials_->security, host, route_.context.clock),
                         std::move(begin));
}

void RelayedConnection::begin_login(security::NewLogin exchange) {
  const auto request = exchange_.gate->begin_login(std::move(exchange));
  if (!request) return fail_login(request.error());
  exchange_.send_for_login(*request);
  if (!flush(server_) || exchange_.gate->was_open()) return;
  group_->loop().after(kBrokerTimeout, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self && self->open_ && !self->exchange_.gate->was_open())
      self->fail_login("the broker does not answer");
  });
}

// Clients connect again, so that this would be many lines.
void RelayedConnection::fail_login(std::string_view reason) {
  const std::int64_t now = group_->now_ns();
  std::int64_t logged = credentials_->failure_logged_ns;
  if ((logged == 0 || now - logged > kBetweenLinesNs) &&
      credentials_->failure_logged_ns.compare_exchange_strong(logged, now)) {
    login_logger.error("The proxy cannot log in to ", upstream_, " of ", route_.context.cluster, " with ",
                       credentials_->file, ": ", reason, ". Its clients are disconnected and try again");
  }
  end("the proxy cannot log in to the broker", false);
}

void RelayedConnection::resume_client() {
  prepares_ = false;
  const Buffer waiting = client_.splitter.resume();
  if (!relay(client_, waiting)) return;
  pass_end_on();
  read_from(client_);
}

}  // namespace barnabas::proxy
