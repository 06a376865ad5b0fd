// The sending side of one socket of a relayed connection.
#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "common/bytes.h"
#include "network/memory_budget.h"
#include "network/transport.h"

namespace barnabas::proxy {

// Sends bytes from where they are, and copies only those that the socket does not accept at once. The owner
// adds nothing while is_blocked(), apart from small answers. Single-threaded.
class Outlet {
 public:
  explicit Outlet(std::shared_ptr<network::MemoryBudget> budget) : backlog_charge_(std::move(budget), 0) {}

  // Adds bytes that stay valid until the next flush().
  void add(ByteView bytes);
  void add_copy(ByteView bytes) { add_owned(Buffer(bytes.begin(), bytes.end())); }
  void add_owned(Buffer bytes);

  enum class Progress : std::uint8_t { kSent, kBlocked, kWantsRead, kFailed };
  // Sends what was added. kBlocked, kWantsRead: the rest is kept; call again when the socket is writable, or
  // readable.
  Progress flush(network::Transport& transport);
  // Keeps what was added and what is added from now on, until release().
  void hold();
  void release() { held_ = false; }
  bool is_held() const { return held_; }
  bool has_backlog() const { return sent_ < backlog_.size(); }
  bool is_blocked() const { return held_ || has_backlog(); }
  bool empty() const { return added_.empty() && !is_blocked(); }
  std::uint64_t bytes_sent() const { return bytes_sent_; }
  // After kFailed: the errno of the socket.
  int error() const { return error_; }

 private:
  Progress send(network::Transport& transport, std::vector<iovec>& pieces);
  void keep(const std::vector<iovec>& pieces);

  std::vector<iovec> added_;
  std::vector<Buffer> copies_;  // memory of add_owned(), until the next flush()
  Buffer backlog_;              // bytes that the socket did not accept; the first `sent_` of them are sent
  std::size_t sent_ = 0;
  bool held_ = false;
  network::BudgetCharge backlog_charge_;
  std::uint64_t bytes_sent_ = 0;
  int error_ = 0;
};

}  // namespace barnabas::proxy
