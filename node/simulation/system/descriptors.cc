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
  if (!candidates_) return scheduler().wake(this);
  candidates_->insert(number_);
  scheduler().wake(candidates_.get());
}

void Bell::ring_at(Time time) {
  due_ = time;
  scheduler().at(time, [this, time, kept = shared_from_this()] {
    if (due_ == time) ring();
  });
}

void Poller::watch(int number, Descriptor& descriptor, epoll_event wanted) {
  descriptor.candidates_ = changed_;
  descriptor.number_ = number;
  changed_->insert(number);
  watched_[number] = {descriptor.shared_from_this(), wanted.events | EPOLLERR | EPOLLHUP, wanted.data};
}

int Poller::collect(std::span<epoll_event> into, Time deadline) {
  for (;; scheduler().wait(changed_.get(), deadline)) {
    std::size_t count = 0;
    std::erase_if(*changed_, [&](int number) {
      const auto entry = watched_.find(number);
      if (entry == watched_.end()) return true;
      Watched& one = entry->second;
      const std::uint32_t found = one.descriptor->events() & one.events;
      if (found == 0 || count == into.size()) return found == 0;
      if ((one.events & EPOLLET) != 0 && !std::exchange(one.descriptor->has_edge_, false)) return true;
      if ((one.events & EPOLLONESHOT) != 0) one.events = 0;
      into[count] = {found, one.data};
      std::swap(into[count], into[scheduler().dice().between<std::size_t>(0, count)]);
      ++count;
      return false;
    });
    if (count > 0 || scheduler().now() >= deadline) return static_cast<int>(count);
  }
}

}  // namespace barnabas::node::simulation
