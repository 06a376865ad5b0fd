// The connections of one listener on one thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <unordered_set>

#include "network/event_loop.h"
#include "network/frame_buffer.h"
#include "network/group_member.h"
#include "network/listener.h"

namespace barnabas::network {

// Written by the group's thread, read by any.
class GroupCounter {
 public:
  void add(std::int64_t amount) {
    value_.store(value_.load(std::memory_order_relaxed) + amount, std::memory_order_relaxed);
  }
  std::int64_t get() const { return value_.load(std::memory_order_relaxed); }

 private:
  std::atomic<std::int64_t> value_{0};
};

// Belongs to its loop's thread; methods that other threads may call say so. Held by shared_ptr: a response
// slot can keep a connection, and so its group, alive after the listener is destroyed.
class ConnectionGroup : public std::enable_shared_from_this<ConnectionGroup> {
 public:
  ConnectionGroup(const ListenerOptions& options, NetworkResources resources, MemberFactory make_member,
                  std::shared_ptr<EventLoop> loop);

  // Takes over an accepted socket. Any thread.
  void adopt(int socket, ConnectionInfo info, Admission admission);
  // Delivers no further requests; each connection closes once its outstanding responses are sent. Any thread.
  void drain();
  // Closes all connections; returns after their on_close calls. Not from the loop's thread while it runs.
  void close_all();
  // See Listener::sever. It reaches the sockets that were added, and those that wait for the loop.
  // Remove a socket before closing it. Any thread.
  void sever();
  void add_socket(int socket);
  void remove_socket(int socket);

  const ListenerOptions& options() const { return options_; }
  EventLoop& loop() const { return *loop_; }
  const std::shared_ptr<EventLoop>& shared_loop() const { return loop_; }
  IoThreads& threads() const { return *resources_.threads; }
  ReceiveArena& arena() { return arena_; }
  const std::shared_ptr<MemoryBudget>& budget() const { return resources_.budget; }
  std::int64_t now_ns() const { return resources_.clock->monotonic_ns(); }
  void closed(const std::shared_ptr<GroupMember>& connection);
  // Call after large allocations: the next sweeps return the allocator's free memory to the system.
  void trim_soon() { trims_left_ = kTrims; }

  GroupCounter connections, accepted, ended, refused, closed_idle, closed_on_error, frames_in, frames_out,
      bytes_in, bytes_out;

 private:
  void start_sweeping();
  void sweep();
  void close_all_here();

  const ListenerOptions options_;
  const NetworkResources resources_;
  const MemberFactory make_member_;
  const std::shared_ptr<EventLoop> loop_;
  ReceiveArena arena_;
  std::unordered_set<std::shared_ptr<GroupMember>> connections_;
  Mutex sockets_mutex_;
  std::unordered_set<int> sockets_ GUARDED_BY(sockets_mutex_);
  bool draining_ = false;
  bool sweeping_ = false;
  std::int64_t contended_since_ns_ = INT64_MAX;
  bool ended_ = false;
  static constexpr int kTrims = 3;  // sweeps; at the first one the response may still be unsent
  int trims_left_ = 0;
};

}  // namespace barnabas::network
