#include "network/listener.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <future>
#include <iterator>
#include <thread>

#include "common/logging.h"
#include "network/connection_group.h"
#include "network/pacing.h"
#include "network/socket_address.h"
#include "network/socket_connection.h"
#include "network/socket_options.h"
#include "network/unique_socket.h"

namespace barnabas::network {
namespace {

const Logger listener_logger("network.Listener");

constexpr int kAcceptsPerTurn = 64;
// If the backlog is full, a client connects only a second later, with its first retransmission. Kafka's
// default of 50 is too small for many consumers that start at once on the broker's machine.
constexpr int kMinBacklog = 1024;
constexpr std::chrono::milliseconds kPauseWithoutDescriptors(100);
constexpr std::int64_t kLogIntervalNs = 1'000'000'000;
constexpr int kMaxHeld = 1000;

std::atomic<std::uint64_t>& connection_ids() {
  static std::atomic<std::uint64_t> next{1};
  return next;
}

std::string error_text(int error) {
  return std::strerror(error);
}

// Sets options on the listening socket; accepted sockets inherit them without further system calls.
Result<int, std::string> open_socket(const ListenerOptions& options, const SocketAddress& address) {
  const int socket = ::socket(address.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (socket < 0) return unexpected(error_text(errno));
  set_socket_option(socket, SOL_SOCKET, SO_REUSEADDR, 1);
  if (address.family() == AF_INET6)
    set_socket_option(socket, IPPROTO_IPV6, IPV6_V6ONLY, options.host.empty() ? 0 : 1);
  set_connection_options(socket, options.send_buffer_bytes, options.receive_buffer_bytes);
  std::string failed;
  if (!options.congestion_control.empty() &&
      ::setsockopt(socket, IPPROTO_TCP, TCP_CONGESTION, options.congestion_control.data(),
                   static_cast<socklen_t>(options.congestion_control.size())) != 0) {
    failed = concat("congestion control ", options.congestion_control, ": ", error_text(errno));
  } else if (::bind(socket, address.get(), address.size) != 0 ||
             ::listen(socket, std::max(options.backlog, kMinBacklog)) != 0) {
    failed = error_text(errno);
  }
  if (failed.empty()) return socket;
  ::close(socket);
  return unexpected(failed);
}

std::string crowding_text(const Crowding& crowding) {
  const std::string reached = concat(crowding.limit_name(), " is reached");
  if (crowding.connections == 0) return reached;
  return concat(reached, ", and client \"", crowding.client_id, "\" at ", crowding.address, " holds ",
                crowding.connections, " connections");
}

}  // namespace

// A listening socket on one loop; used on the loop's thread. The listener outlives its callbacks, since
// stop_accepting() cancels them.
class Listener::Acceptor final : public Watcher, public std::enable_shared_from_this<Acceptor> {
 public:
  Acceptor(Listener& listener, std::shared_ptr<EventLoop> loop, int socket)
      : listener_(listener), loop_(std::move(loop)), socket_(socket) {}
  ~Acceptor() override {
    if (socket_ >= 0) ::close(socket_);
  }

  void start() {
    loop_->post([self = shared_from_this()] {
      if (self->closed_) return;
      self->watch_ = std::make_unique<Watch>(*self->loop_, std::exchange(self->socket_, -1));
      self->accept_all();
    });
  }

  void stop() {
    std::promise<void> done;
    const bool posted = loop_->post([this, &done] {
      closed_ = true;
      watch_.reset();
      done.set_value();
    });
    if (posted) {
      done.get_future().wait();
    } else {
      closed_ = true;
      watch_.reset();
    }
    if (socket_ >= 0) ::close(std::exchange(socket_, -1));
  }

  void on_readable() override { accept_all(); }
  void on_writable() override {}

 private:
  void accept_all() {
    if (closed_) return;
    for (int turn = 0; turn < kAcceptsPerTurn; ++turn) {
      if (!turn_taken_) {
        const std::int64_t now = listener_.resources_.clock->monotonic_ns();
        const std::int64_t wait_ms =
            listener_.resources_.limits->delay_before_accept_ms(listener_.name(), now);
        if (wait_ms > 0) return accept_later(std::chrono::milliseconds(wait_ms));
        turn_taken_ = true;
      }
      SocketAddress peer;
      const int socket = ::accept4(watch_->fd(), peer.get(), &peer.size, SOCK_NONBLOCK | SOCK_CLOEXEC);
      if (socket < 0 && (errno == EINTR || errno == ECONNABORTED)) continue;
      if (socket < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) break;
      if (socket < 0) {
        listener_logger.error("Listener ", listener_.name(),
                              " cannot accept connections, retrying in 100 ms: ", error_text(errno));
        return accept_later(kPauseWithoutDescriptors);
      }
      turn_taken_ = false;
      listener_.admit(socket, peer);
    }
    watch_->wait_readable(shared_from_this());
  }

  void accept_later(std::chrono::milliseconds delay) {
    listener_.blocked_ms_.fetch_add(delay.count(), std::memory_order_relaxed);
    loop_->after(delay, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->accept_all();
    });
  }

  Listener& listener_;
  const std::shared_ptr<EventLoop> loop_;
  int socket_;  // -1 once start() has passed it to watch_
  std::unique_ptr<Watch> watch_;
  bool turn_taken_ = false;  // the next connection is already counted against the creation rate
  bool closed_ = false;
};

Listener::Listener(ListenerOptions options, NetworkResources resources, MemberFactory make_member)
    : options_(std::move(options)), resources_(std::move(resources)), make_member_(std::move(make_member)) {}

Listener::~Listener() {
  stop(std::chrono::milliseconds(0));
}

Result<std::unique_ptr<Listener>, std::string> Listener::open(ListenerOptions options,
                                                              NetworkResources resources,
                                                              FrameHandler& handler) {
  return open(std::move(options), std::move(resources),
              [&handler](std::shared_ptr<ConnectionGroup> group, UniqueSocket socket, ConnectionInfo info,
                         Admission admission) {
                return std::make_shared<SocketConnection>(std::move(group), socket.release(), std::move(info),
                                                          std::move(admission), handler);
              });
}

Result<std::unique_ptr<Listener>, std::string> Listener::open(ListenerOptions options,
                                                              NetworkResources resources,
                                                              MemberFactory make_member) {
  const std::string where = concat(options.name, "://", options.host, ":", options.port);
  auto addresses = resolve_for_binding(options.host, options.port);
  if (!addresses) return unexpected(concat("Cannot resolve ", where, ": ", addresses.error()));
  std::unique_ptr<Listener> listener(
      new Listener(std::move(options), std::move(resources), std::move(make_member)));
  std::string last_error = "no address";
  for (SocketAddress& address : *addresses) {
    if (listener->port_ != 0) address.set_port(listener->port_);
    const auto socket = open_socket(listener->options_, address);
    if (!socket) {
      last_error = socket.error();
      // Clients of that name would reach two different servers.
      if (!listener->options_.host.empty() && last_error == error_text(EADDRINUSE))
        return unexpected(concat("Cannot listen on ", where, ": ", last_error));
      continue;
    }
    listener->port_ = local_address_of(*socket).port();
    const std::size_t loop = listener->acceptors_.size() % listener->resources_.threads->in_use();
    listener->acceptors_.push_back(
        std::make_shared<Acceptor>(*listener, listener->resources_.threads->shared_loop(loop), *socket));
    Listener& opened = *listener;
    const MutexLock lock(opened.groups_mutex_);
    opened.listening_.push_back(*socket);
    if (listener->options_.host.empty()) break;  // "::" accepts IPv4 too
  }
  if (listener->acceptors_.empty()) return unexpected(concat("Cannot listen on ", where, ": ", last_error));
  return listener;
}

void Listener::start() {
  for (const auto& acceptor : acceptors_) acceptor->start();
}

void Listener::sever() {
  for (const auto& group : groups()) group->sever();
  const MutexLock lock(groups_mutex_);
  for (const int socket : listening_)
    for (int turn = 0; turn < kMinBacklog; ++turn) {
      SocketAddress peer;
      if (UniqueSocket(::accept4(socket, peer.get(), &peer.size, SOCK_CLOEXEC)).get() < 0) break;
    }
}

void Listener::stop_accepting() {
  {
    const MutexLock lock(groups_mutex_);
    listening_.clear();
  }
  for (const auto& acceptor : acceptors_) acceptor->stop();
  acceptors_.clear();
}

void Listener::drain() {
  stop_accepting();
  for (const auto& group : groups()) group->drain();
}

void Listener::stop(std::chrono::milliseconds grace) {
  drain();
  const auto deadline = std::chrono::steady_clock::now() + grace;
  while (counters().connections > 0 && std::chrono::steady_clock::now() < deadline)
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  for (const auto& group : groups()) group->close_all();
}

void Listener::admit(int socket, const SocketAddress& peer) {
  ConnectionInfo info;
  info.listener = options_.name;
  info.peer_address = peer.host();
  info.peer_port = peer.port();
  if (const auto wait = resources_.limits->wait_of(info.peer_address); wait.count() > 0) {
    refused_.fetch_add(1, std::memory_order_relaxed);
    log_limit(concat(info.peer_address, ":", info.peer_port),
              "the address opens connections too fast (connection_creation_rate)");
    return close_later(socket, wait);
  }
  std::optional<Crowding> crowding;
  auto admission = resources_.limits->admit(options_.name, info.peer_address, crowding);
  if (crowding) log_limit(concat(info.peer_address, ":", info.peer_port), crowding_text(*crowding));
  if (!admission) {
    refused_.fetch_add(1, std::memory_order_relaxed);  // before the peer can notice the close
    ::close(socket);
    return;
  }
  const SocketAddress local = local_address_of(socket);
  info.local_address = local.host();
  info.local_port = local.port();
  if (options_.congestion_control.empty() && info.peer_address == info.local_address) stop_pacing(socket);
  info.id = connection_ids().fetch_add(1, std::memory_order_relaxed);
  const std::size_t turn = next_group_.fetch_add(1, std::memory_order_relaxed);
  group_on(turn % resources_.threads->in_use())->adopt(socket, std::move(info), std::move(*admission));
}

// As in Kafka, a refused client notices the close when it may connect again. Beyond a number of open sockets,
// it notices at once.
void Listener::close_later(int socket, std::chrono::milliseconds delay) {
  UniqueSocket refused(socket);
  if (held_->load() >= kMaxHeld) return;
  held_->fetch_add(1);
  resources_.threads->after(delay, [refused = std::move(refused), held = held_] { held->fetch_sub(1); });
}

std::shared_ptr<ConnectionGroup> Listener::group_on(std::size_t thread) {
  const MutexLock lock(groups_mutex_);
  if (groups_.size() <= thread) groups_.resize(thread + 1);
  auto& group = groups_[thread];
  if (!group)
    group = std::make_shared<ConnectionGroup>(options_, resources_, make_member_,
                                              resources_.threads->shared_loop(thread));
  return group;
}

// The groups that exist, without null entries.
std::vector<std::shared_ptr<ConnectionGroup>> Listener::groups() const {
  const MutexLock lock(groups_mutex_);
  std::vector<std::shared_ptr<ConnectionGroup>> all;
  std::ranges::copy_if(groups_, std::back_inserter(all), [](const auto& group) { return group != nullptr; });
  return all;
}

// Logs at most one line a second, so that a flood of connections does not flood the log.
void Listener::log_limit(std::string_view peer, std::string_view reason) {
  const std::int64_t now = resources_.clock->monotonic_ns();
  std::int64_t last = limit_logged_at_ns_.load();
  unlogged_limits_.fetch_add(1);
  if (last != 0 && now - last < kLogIntervalNs) return;
  if (!limit_logged_at_ns_.compare_exchange_strong(last, now)) return;
  const std::int64_t more = unlogged_limits_.exchange(0) - 1;
  listener_logger.warn("Connection from ", peer, " on ", options_.name, " meets a limit: ", reason,
                       more > 0 ? concat("; ", more, " more since the last such message") : std::string());
}

ListenerCounters& ListenerCounters::operator+=(const ListenerCounters& other) {
  connections += other.connections;
  accepted += other.accepted;
  closed += other.closed;
  refused += other.refused;
  blocked_ms += other.blocked_ms;
  closed_idle += other.closed_idle;
  closed_on_error += other.closed_on_error;
  frames_in += other.frames_in;
  frames_out += other.frames_out;
  bytes_in += other.bytes_in;
  bytes_out += other.bytes_out;
  return *this;
}

ListenerCounters Listener::counters() const {
  ListenerCounters sum;
  sum.refused = refused_.load(std::memory_order_relaxed);
  sum.blocked_ms = blocked_ms_.load(std::memory_order_relaxed);
  for (const auto& group : groups()) {
    sum.connections += group->connections.get();
    sum.accepted += group->accepted.get();
    sum.closed += group->ended.get();
    sum.refused += group->refused.get();
    sum.closed_idle += group->closed_idle.get();
    sum.closed_on_error += group->closed_on_error.get();
    sum.frames_in += group->frames_in.get();
    sum.frames_out += group->frames_out.get();
    sum.bytes_in += group->bytes_in.get();
    sum.bytes_out += group->bytes_out.get();
  }
  return sum;
}

std::int64_t Listener::connections_on(std::size_t thread) const {
  const MutexLock lock(groups_mutex_);
  return thread < groups_.size() && groups_[thread] ? groups_[thread]->connections.get() : 0;
}

}  // namespace barnabas::network
