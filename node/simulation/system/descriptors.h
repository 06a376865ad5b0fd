// What an event loop waits for, in memory: epoll, eventfd and timerfd.
#pragma once

#include <sys/epoll.h>

#include <map>
#include <memory>
#include <set>
#include <span>

#include "node/simulation/system/scheduler.h"

namespace barnabas::node::simulation {

class Descriptor : public std::enable_shared_from_this<Descriptor> {
 public:
  virtual ~Descriptor() = default;
  virtual std::uint32_t events() const { return 0; }  // as bits of epoll, which poll() shares
  virtual void close() {}
  // Returns the wanted events and errors, or 0 at the deadline.
  std::uint32_t await(std::uint32_t wanted, Time deadline);

 protected:
  void changed();

 private:
  friend class Poller;
  std::shared_ptr<std::set<int>> candidates_;  // of its poller
  int number_ = 0;
  bool has_edge_ = false;
};

// An eventfd or a timerfd. The event loop takes their edges, and never reads them.
class Bell final : public Descriptor {
 public:
  std::uint32_t events() const override { return EPOLLIN; }
  void ring() { changed(); }
  // Replaces the earlier time.
  void ring_at(Time time);

 private:
  Time due_ = kNever;
};

class Poller final : public Descriptor {
 public:
  void watch(int number, Descriptor& descriptor, epoll_event wanted);
  void forget(int number) { watched_.erase(number); }
  int collect(std::span<epoll_event> into, Time deadline);

 private:
  struct Watched {
    std::shared_ptr<Descriptor> descriptor;
    std::uint32_t events = 0;
    epoll_data_t data{};
  };
  std::map<int, Watched> watched_;
  // The descriptors that may have events. They can outlive the poller.
  const std::shared_ptr<std::set<int>> changed_ = std::make_shared<std::set<int>>();
};

}  // namespace barnabas::node::simulation
