#include "network/connection_group.h"

#include <sys/socket.h>

#include <algorithm>
#include <future>
#include <vector>

#include "common/logging.h"
#include "common/resources/allocator.h"
#include "common/resources/memory_shares.h"
#include "network/unique_socket.h"

namespace barnabas::network {
namespace {

std::chrono::milliseconds sweep_interval(const ListenerOptions& options) {
  std::int64_t shortest_ms = options.frame_timeout_under_pressure_ms;
  if (options.idle_timeout_ms >= 0) shortest_ms = std::min(shortest_ms, options.idle_timeout_ms);
  if (options.frame_timeout_ms > 0) shortest_ms = std::min(shortest_ms, options.frame_timeout_ms);
  return std::chrono::milliseconds(std::clamp<std::int64_t>(shortest_ms / 4, 10, 2'000));
}

}  // namespace

ConnectionGroup::ConnectionGroup(const ListenerOptions& options, NetworkResources resources,
                                 MemberFactory make_member, std::shared_ptr<EventLoop> loop)
    : options_(options),
      resources_(std::move(resources)),
      make_member_(std::move(make_member)),
      loop_(std::move(loop)),
      arena_(loop_->slabs()) {}

void ConnectionGroup::adopt(int socket, ConnectionInfo info, Admission admission) {
  add_socket(socket);
  loop_->post([self = shared_from_this(), holder = UniqueSocket(socket), info = std::move(info),
               admission = std::move(admission)]() mutable {
    self->remove_socket(holder.get());
    if (self->ended_) return;
    const auto connection =
        self->make_member_(self, std::move(holder), std::move(info), std::move(admission));
    self->connections_.insert(connection);
    self->connections.add(1);
    self->accepted.add(1);
    self->start_sweeping();
    connection->open();
    if (self->draining_) connection->drain();
  });
}

void ConnectionGroup::add_socket(int socket) {
  const MutexLock lock(sockets_mutex_);
  sockets_.insert(socket);
}

void ConnectionGroup::remove_socket(int socket) {
  const MutexLock lock(sockets_mutex_);
  sockets_.erase(socket);
}

void ConnectionGroup::sever() {
  const MutexLock lock(sockets_mutex_);
  for (const int socket : sockets_) ::shutdown(socket, SHUT_RDWR);
}

void ConnectionGroup::closed(const std::shared_ptr<GroupMember>& connection) {
  if (connections_.erase(connection) > 0) {
    connections.add(-1);
    ended.add(1);
  }
}

void ConnectionGroup::drain() {
  loop_->post([self = shared_from_this()] {
    self->draining_ = true;
    const std::vector<std::shared_ptr<GroupMember>> all(self->connections_.begin(), self->connections_.end());
    for (const auto& connection : all) connection->drain();
  });
}

void ConnectionGroup::close_all() {
  std::promise<void> done;
  const bool posted = loop_->post([self = shared_from_this(), &done] {
    self->close_all_here();
    done.set_value();
  });
  if (posted) {
    done.get_future().wait();
  } else {
    close_all_here();  // the loop has stopped, so no other thread uses the group
  }
}

void ConnectionGroup::close_all_here() {
  ended_ = true;
  const std::vector<std::shared_ptr<GroupMember>> all(connections_.begin(), connections_.end());
  for (const auto& connection : all) connection->close("the listener is closing");
}

void ConnectionGroup::start_sweeping() {
  if (sweeping_) return;
  sweeping_ = true;
  loop_->after(sweep_interval(options_), [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->sweep();
  });
}

void ConnectionGroup::sweep() {
  sweeping_ = false;
  const std::int64_t now = now_ns();
  const std::vector<std::shared_ptr<GroupMember>> all(connections_.begin(), connections_.end());
  if (!keeps_free_pages()) is_memory_short();  // so that the allocator learns of the end of a shortage
  budget()->release(0);
  // Read once for the whole sweep: closing the first connection frees memory, which similar ones would use up
  // at once.
  const bool is_contended = budget()->is_contended();
  contended_since_ns_ = is_contended ? std::min(contended_since_ns_, now) : INT64_MAX;
  const bool memory_short =
      is_contended && (budget()->used() >= budget()->limit() ||
                       (now - contended_since_ns_) / 1'000'000 > options_.frame_timeout_under_pressure_ms);
  for (const auto& connection : all) connection->check_timeouts(now, memory_short);
  loop_->slabs()->trim();
  if (trims_left_ > 0) {
    --trims_left_;
    threads().run_blocking(work::kMaintenance, release_free_memory);
  }
  // Without connections nothing else wakes the thread, so sweep until all free memory is returned.
  if (!connections_.empty() || loop_->slabs()->free_count() > 0 || trims_left_ > 0) return start_sweeping();
  contended_since_ns_ = INT64_MAX;
}

}  // namespace barnabas::network
