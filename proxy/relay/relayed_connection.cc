#include "proxy/relay/relayed_connection.h"

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include "common/logging.h"
#include "common/text.h"

namespace barnabas::proxy {
namespace {

const Logger connection_logger("proxy.RelayedConnection");

// Fits into the processor's cache, so that the bytes are still there when they are sent.
constexpr std::size_t kReadBytes = 256 * 1024;
// Reads of one socket before the thread serves other connections.
constexpr int kReadsPerTurn = 8;
// With more outstanding requests than this, no further ones are read.
constexpr std::size_t kPendingMax = 1000;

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
  std::array<std::uint8_t, kProxyHeaderMax> bytes{};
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
  return !side.splitter.stopped() && exchange_.pending.size() < kPendingMax;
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
    } else if (patience_ != 0) {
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

}  // namespace barnabas::proxy
