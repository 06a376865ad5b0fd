#include "node/simulation/system/descriptors.h"

namespace barnabas::node::simulation {

std::uint32_t Descriptor::await(std::uint32_t wanted, Time deadline) {
  for (;; scheduler().wait(this, deadline)) {
    const std::uint32_t found = events() & (wanted | EPOLLERR | EPOLLHUP);
    if (found != 0 || scheduler().now() >= deadline) return found;
  }
}

void Descriptor::changed() {
  has_edge_ = true;
  scheduler().wake(poller_ != nullptr ? poller_ : this);
}

void Bell::ring_at(Time time) {
  due_ = time;
  scheduler().at(time, [this, time, kept = shared_from_this()] {
    if (due_ == time) ring();
  });
}

void Poller::watch(int number, Descriptor& descriptor, epoll_event wanted) {
  descriptor.poller_ = this;
  watched_[number] = {descriptor.shared_from_this(), wanted.events | EPOLLERR | EPOLLHUP, wanted.data};
}

int Poller::collect(std::span<epoll_event> into, Time deadline) {
  for (;; scheduler().wait(this, deadline)) {
    std::size_t count = 0;
    for (auto& [number, one] : watched_) {
      const std::uint32_t found = one.descriptor->events() & one.events;
      if (found == 0 || count == into.size()) continue;
      if ((one.events & EPOLLET) != 0 && !std::exchange(one.descriptor->has_edge_, false)) continue;
      if ((one.events & EPOLLONESHOT) != 0) one.events = 0;
      into[count] = {found, one.data};
      std::swap(into[count], into[scheduler().dice().between<std::size_t>(0, count)]);
      ++count;
    }
    if (count > 0 || scheduler().now() >= deadline) return static_cast<int>(count);
  }
}

}  // namespace barnabas::node::simulation
