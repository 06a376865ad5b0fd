// Holds back the writes to one upstream, and counts those that have passed and have no answer yet.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

namespace barnabas::proxy {

// Any thread. A reload keeps the gate. After a switch it stays closed for connections that are left over.
class WriteGate : public std::enable_shared_from_this<WriteGate> {
 public:
  // A write is in flight while a copy of its ticket exists.
  using Ticket = std::shared_ptr<void>;

  // Null while the gate is closed.
  Ticket enter() {
    if (is_closed_) return nullptr;
    const Ticket ticket = count();
    return is_closed_ ? nullptr : ticket;  // is_held() may have missed this ticket
  }
  // For writes that do not ask.
  Ticket count() {
    ++in_flight_;
    return {this, [self = shared_from_this()](void*) { --self->in_flight_; }};
  }

  void set_closed(bool closed) { is_closed_ = closed; }
  bool is_closed() const { return is_closed_; }
  bool is_held() const { return is_closed_ && in_flight_ == 0; }

 private:
  std::atomic<bool> is_closed_ = false;
  std::atomic<std::int64_t> in_flight_ = 0;
};

}  // namespace barnabas::proxy
