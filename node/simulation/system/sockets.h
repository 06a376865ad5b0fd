// TCP in memory, with delays, short reads, full buffers and cuts.
#pragma once

#include <array>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>

#include "common/bytes.h"
#include "node/simulation/system/descriptors.h"

namespace barnabas::node::simulation {

class Socket;

struct Endpoint {
  int host = 0;  // Its address is 10.0.0.HOST.
  int port = 0;
  auto operator<=>(const Endpoint&) const = default;
};

// One direction between two hosts. A cut holds packets back, as TCP repeats them until they arrive.
struct Link {
  int cuts = 0;
  Time delay{};
  Time per_byte{};
};

struct Network {
  static constexpr int kHosts = 7;
  Link& link(int from, int to) { return links[{from, to}]; }

  Time latency = 200us;  // the longest on a sound link
  std::size_t window_bytes = 1 << 20;
  std::map<std::pair<int, int>, Link> links;
  std::map<Endpoint, Socket*> listeners;
  std::uint16_t last_port = 0;
  std::list<std::function<void(Socket&, ByteView)>> taps;  // They see each send before it leaves.
};

Network& the_network();

// No call waits. Errors are negative values of errno.
class Socket final : public Descriptor {
 public:
  explicit Socket(int host);

  Endpoint local() const { return local_; }
  Endpoint remote() const { return remote_; }
  int error() const { return error_; }
  bool is_connected() const { return state_ == State::kConnected && error_ == 0; }
  std::uint32_t events() const override;

  void bind(int port) { local_.port = port; }
  int listen();
  std::shared_ptr<Socket> accept();  // Returns null if no connection is pending.
  void connect(Endpoint to);
  std::int64_t send(ByteView bytes);
  std::int64_t receive(std::span<std::uint8_t> into, bool peeks = false);
  void close() override;
  // As in a power loss: the peer learns of it only when it sends something.
  void vanish();
  // As by a firewall: both ends get an error, and the bytes on their way are lost.
  void sever();
  // What this end sends stays on its way until `is_held` is false, even if its process ends.
  void hold(std::shared_ptr<const bool> is_held) { is_held_ = std::move(is_held); }
  Socket& peer() { return *peer_; }

 private:
  enum class State : std::uint8_t { kNew, kListening, kConnecting, kConnected, kClosed };
  enum class Signal : std::uint8_t { kOpen, kAccept, kData, kEnd, kReset };
  struct Packet {
    Signal signal;
    Time due;
    Buffer bytes;
  };

  std::size_t room() const;
  void transmit(Signal signal, ByteView bytes = {});
  void deliver_at(Time time);
  void deliver();
  void take(const Packet& packet);
  void take_open();

  State state_ = State::kNew;
  Endpoint local_, remote_;
  std::shared_ptr<Socket> peer_;
  std::deque<std::shared_ptr<Socket>> backlog_;
  std::deque<Packet> outgoing_;
  std::shared_ptr<const bool> is_held_;
  std::size_t unread_bytes_ = 0;  // sent, but not read by the peer
  Buffer incoming_;
  bool has_peer_ended_ = false;
  int error_ = 0;
};

}  // namespace barnabas::node::simulation
