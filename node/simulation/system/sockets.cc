#include "node/simulation/system/sockets.h"

#include <algorithm>
#include <cerrno>

#include "common/hashing/crc32c.h"

namespace barnabas::node::simulation {

Network& the_network() {
  static auto& network = *new Network;
  return network;
}

Socket::Socket(int host) : local_{host, 0x8000 | ++the_network().last_port} {}

std::size_t Socket::room() const {
  return the_network().window_bytes - unread_bytes_;
}

std::uint32_t Socket::events() const {
  if (error_ != 0) return EPOLLIN | EPOLLOUT | EPOLLERR | EPOLLHUP | EPOLLRDHUP;
  return (incoming_.empty() && backlog_.empty() ? 0U : EPOLLIN) |
         (has_peer_ended_ ? EPOLLIN | EPOLLRDHUP : 0U) | (is_connected() && room() > 0 ? EPOLLOUT : 0U);
}

int Socket::listen() {
  if (!the_network().listeners.emplace(local_, this).second) return -EADDRINUSE;
  state_ = State::kListening;
  return 0;
}

std::shared_ptr<Socket> Socket::accept() {
  if (backlog_.empty()) return nullptr;
  auto first = std::move(backlog_.front());
  backlog_.pop_front();
  return first;
}

void Socket::connect(Endpoint to) {
  state_ = State::kConnecting;
  peer_ = std::make_shared<Socket>(to.host);
  peer_->local_ = remote_ = to;
  peer_->remote_ = local_;
  peer_->peer_ = std::static_pointer_cast<Socket>(shared_from_this());
  transmit(Signal::kOpen);
}

std::int64_t Socket::send(ByteView bytes) {
  if (error_ != 0) return -EPIPE;
  if (!is_connected() || room() == 0) return -EAGAIN;
  for (const auto& tap : the_network().taps) tap(*this, bytes);
  bytes = bytes.first(std::min(bytes.size(), room()));
  unread_bytes_ += bytes.size();
  scheduler().note(crc32c(bytes));
  Dice& dice = scheduler().dice();
  const std::size_t split = dice.one_in(30) ? dice.between<std::size_t>(0, bytes.size()) : 0;
  if (split > 0) transmit(Signal::kData, bytes.first(split));
  transmit(Signal::kData, bytes.subspan(split));
  return std::ssize(bytes);
}

std::int64_t Socket::receive(std::span<std::uint8_t> into, bool peeks) {
  if (incoming_.empty()) return error_ != 0 ? -error_ : has_peer_ended_ ? 0 : -EAGAIN;
  const std::int64_t count = std::min(std::ssize(into), std::ssize(incoming_));
  std::copy_n(incoming_.begin(), count, into.begin());
  if (peeks) return count;
  incoming_.erase(incoming_.begin(), incoming_.begin() + count);
  if (peer_->room() == 0) peer_->changed();
  peer_->unread_bytes_ -= static_cast<std::size_t>(count);
  return count;
}

void Socket::close() {
  if (state_ == State::kListening) the_network().listeners.erase(local_);
  for (const auto& waiting : std::exchange(backlog_, {})) waiting->close();
  if (state_ == State::kConnecting) outgoing_.clear();
  if (is_connected()) transmit(incoming_.empty() ? Signal::kEnd : Signal::kReset);
  state_ = State::kClosed;
  incoming_ = Buffer();
}

void Socket::vanish() {
  close();
  outgoing_.clear();
}

void Socket::sever() {
  if (!is_connected()) return;
  outgoing_.clear();
  transmit(Signal::kReset);
  error_ = ECONNRESET;
  changed();
}

void Socket::transmit(Signal signal, ByteView bytes) {
  const Link& link = the_network().link(local_.host, remote_.host);
  Time due = scheduler().now() + scheduler().dice().up_to(the_network().latency + link.delay);
  if (!outgoing_.empty()) due = std::max(due, outgoing_.back().due);
  due += link.per_byte * std::ssize(bytes);
  outgoing_.push_back({signal, due, Buffer(bytes.begin(), bytes.end())});
  if (outgoing_.size() == 1) deliver_at(due);
}

void Socket::deliver_at(Time time) {
  scheduler().at(time, [this, kept = shared_from_this()] { deliver(); });
}

void Socket::deliver() {
  for (; !outgoing_.empty(); outgoing_.pop_front()) {
    if (the_network().link(local_.host, remote_.host).cuts > 0 || (is_held_ && *is_held_))
      return deliver_at(scheduler().now() + scheduler().dice().up_to(800ms));
    if (outgoing_.front().due > scheduler().now()) return deliver_at(outgoing_.front().due);
    peer_->take(outgoing_.front());
  }
}

void Socket::take(const Packet& packet) {
  if (state_ == State::kClosed || error_ != 0) {
    if (packet.signal == Signal::kData || packet.signal == Signal::kAccept) transmit(Signal::kReset);
    return;
  }
  switch (packet.signal) {
    case Signal::kOpen:
      return take_open();
    case Signal::kAccept:
      state_ = State::kConnected;
      break;
    case Signal::kData:
      incoming_.insert(incoming_.end(), packet.bytes.begin(), packet.bytes.end());
      break;
    case Signal::kEnd:
      has_peer_ended_ = true;
      break;
    case Signal::kReset:
      error_ = state_ == State::kConnecting ? ECONNREFUSED : ECONNRESET;
      break;
  }
  changed();
}

void Socket::take_open() {
  const auto listener = the_network().listeners.find(local_);
  if (listener == the_network().listeners.end()) return transmit(Signal::kReset);
  state_ = State::kConnected;
  transmit(Signal::kAccept);
  listener->second->backlog_.push_back(std::static_pointer_cast<Socket>(shared_from_this()));
  listener->second->changed();
}

}  // namespace barnabas::node::simulation
