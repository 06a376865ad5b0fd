// A listening address and the connections accepted on it.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "common/mutex.h"
#include "common/result.h"
#include "network/connection.h"
#include "network/connection_limits.h"
#include "network/group_member.h"
#include "network/io_threads.h"
#include "network/memory_budget.h"
#include "network/transport.h"

namespace barnabas::network {

struct ListenerOptions {
  std::string name = "PLAINTEXT";
  std::string host = {};          // empty: all addresses, IPv6 and IPv4; a name binds all its addresses
  std::uint16_t port = 0;         // 0: the system chooses, see Listener::port()
  int backlog = 50;               // socket.listen.backlog.size; values below 1024 are raised to 1024
  int send_buffer_bytes = -1;     // socket.send.buffer.bytes; -1: system default
  int receive_buffer_bytes = -1;  // socket.receive.buffer.bytes; -1: system default
  // TCP_CONGESTION ("reno", "cubic"). Empty: system default, but no BBR for clients on this machine
  // (pacing.h).
  std::string congestion_control = {};
  std::int32_t max_frame_bytes = 104'857'600;  // socket.request.max.bytes; initial value of each connection
  int max_in_flight = 1;                       // unanswered requests per connection; 1 in Kafka
  std::int64_t idle_timeout_ms = 600'000;      // connections.max.idle.ms; < 0: never
  std::int64_t frame_timeout_ms = 0;           // from a frame's first byte to its last; 0: idle timeout only
  // While the memory budget is exhausted, a frame incomplete for longer than this closes its connection.
  std::int64_t frame_timeout_under_pressure_ms = 10'000;
  std::int64_t login_timeout_ms = 0;     // until Connection::logged_in(); 0: idle timeout only
  TransportFactory make_transport = {};  // empty: plain sockets
};

// Shared by all listeners of a broker.
struct NetworkResources {
  IoThreads* threads = nullptr;  // outlives the listeners
  const Clock* clock = nullptr;  // outlives the listeners
  std::shared_ptr<ConnectionLimits> limits = std::make_shared<ConnectionLimits>();
  std::shared_ptr<MemoryBudget> budget = std::make_shared<MemoryBudget>(0);
};

// Totals since the start, summed over threads when read. `connections` is the current number.
struct ListenerCounters {
  std::int64_t connections = 0;
  std::int64_t accepted = 0;
  std::int64_t closed = 0;   // of those, for whatever reason
  std::int64_t refused = 0;  // beyond a limit
  std::int64_t blocked_ms =
      0;  // pauses of accepting, for max.connection.creation.rate or lack of descriptors
  std::int64_t closed_idle = 0;      // by the idle and frame time-outs
  std::int64_t closed_on_error = 0;  // malformed frames, failed reads and writes
  std::int64_t frames_in = 0;
  std::int64_t frames_out = 0;
  std::int64_t bytes_in = 0;
  std::int64_t bytes_out = 0;

  ListenerCounters& operator+=(const ListenerCounters& other);
};

class ConnectionGroup;
struct SocketAddress;

// Accepts on one event loop per address and distributes connections round-robin over the threads in use. Any
// thread may call. `handler` must outlive the listener. The destructor closes all connections at once.
class Listener {
 public:
  // Binds and listens; connections wait in the backlog until start(). The error message names the address.
  static Result<std::unique_ptr<Listener>, std::string> open(ListenerOptions options,
                                                             NetworkResources resources,
                                                             FrameHandler& handler);
  // For connections that do not deliver frames to a handler, such as those that the proxy relays.
  static Result<std::unique_ptr<Listener>, std::string> open(ListenerOptions options,
                                                             NetworkResources resources,
                                                             MemberFactory make_member);
  ~Listener();
  Listener(const Listener&) = delete;

  void start();
  // Stops accepting; existing connections stay open. Blocks until the acceptors are closed. Idempotent.
  void stop_accepting();
  // Stops accepting and lets the connections finish, without waiting for them. Not from an I/O thread.
  void drain();
  // Stops accepting and delivering frames, waits up to `grace` for responses to requests in flight, then
  // closes the remaining connections. Blocks until on_close was called for each connection. Not from an I/O
  // thread.
  void stop(std::chrono::milliseconds grace);
  // Ends the connections that deliver frames, and those in the backlog, even if the I/O threads are stuck.
  // The listener stays open. Not after the threads have stopped.
  void sever();

  const std::string& name() const { return options_.name; }
  const ListenerOptions& options() const { return options_; }
  std::uint16_t port() const { return port_; }
  ListenerCounters counters() const;
  std::int64_t connections_on(std::size_t thread) const;

 private:
  class Acceptor;
  Listener(ListenerOptions options, NetworkResources resources, MemberFactory make_member);
  void admit(int socket, const SocketAddress& peer);
  void close_later(int socket, std::chrono::milliseconds delay);
  std::shared_ptr<ConnectionGroup> group_on(std::size_t thread);
  std::vector<std::shared_ptr<ConnectionGroup>> groups() const;
  void log_limit(std::string_view peer, std::string_view reason);

  const ListenerOptions options_;
  const NetworkResources resources_;
  const MemberFactory make_member_;
  std::uint16_t port_ = 0;
  std::vector<std::shared_ptr<Acceptor>> acceptors_;
  mutable Mutex groups_mutex_;
  // By thread; null until its first connection.
  std::vector<std::shared_ptr<ConnectionGroup>> groups_ GUARDED_BY(groups_mutex_);
  std::vector<int> listening_ GUARDED_BY(groups_mutex_);  // the acceptors' sockets
  std::atomic<std::size_t> next_group_{0};
  std::atomic<std::int64_t> refused_{0};
  std::atomic<std::int64_t> blocked_ms_{0};
  // Refused connections that are still open.
  const std::shared_ptr<std::atomic<int>> held_ = std::make_shared<std::atomic<int>>(0);
  std::atomic<std::int64_t> unlogged_limits_{0};
  std::atomic<std::int64_t> limit_logged_at_ns_{0};
};

}  // namespace barnabas::network
