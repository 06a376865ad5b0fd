#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <functional>
#include <future>

#include "network/event_loop.h"

namespace barnabas::network {
namespace {

// One end of a pair of sockets, which counts its callbacks.
struct WatchedEnd final : Watcher {
  explicit WatchedEnd(EventLoop& loop) {
    std::array<int, 2> ends{};
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()), 0);
    watch = std::make_unique<Watch>(loop, ends[0]);
    other = UniqueSocket(ends[1]);
  }
  void on_readable() override {
    ++reads;
    if (then) then();
  }
  void on_writable() override { ++writes; }
  void get_byte() const { EXPECT_EQ(::write(other.get(), "x", 1), 1); }

  std::unique_ptr<Watch> watch;
  UniqueSocket other{-1};
  std::function<void()> then;
  int reads = 0, writes = 0;
};

class Watches : public ::testing::Test {
 protected:
  // Returns when the loop has also handled the events that `task` has caused.
  void run(Task task) {
    std::promise<void> done;
    loop.post([&] {
      task();
      loop.after(std::chrono::milliseconds(2), [&] { loop.post([&] { done.set_value(); }); });
    });
    done.get_future().wait();
  }
  void SetUp() override {
    run([this] { first = std::make_shared<WatchedEnd>(loop), second = std::make_shared<WatchedEnd>(loop); });
  }
  void TearDown() override { loop.stop(); }

  EventLoop loop{0, "test"};
  std::shared_ptr<WatchedEnd> first, second;
};

TEST_F(Watches, EachWaitGetsOneCallAlsoForBytesThatCameEarlier) {
  run([this] { first->get_byte(); });
  for (int round = 1; round <= 2; ++round) {
    run([this] {
      first->watch->wait_readable(first);
      first->watch->wait_writable(first);
    });
    EXPECT_EQ(first->reads, round);
    EXPECT_EQ(first->writes, round);
  }
}

TEST_F(Watches, AWatchThatEndsGetsNoEventOfTheSameRound) {
  run([this] {
    first->then = second->then = [this] { first->watch.reset(), second->watch.reset(); };
    for (const auto& end : {first, second}) {
      end->get_byte();
      end->watch->wait_readable(end);
    }
  });
  EXPECT_EQ(first->reads + second->reads, 1);
  EXPECT_EQ(first.use_count() + second.use_count(), 2);
}

TEST_F(Watches, AClosedPeerCostsNoTimeUntilTheNextWait) {
  run([this] { first->other = UniqueSocket(-1); });
  const double before = loop.cpu_seconds();
  std::this_thread::sleep_for(std::chrono::milliseconds(100));
  EXPECT_LT(loop.cpu_seconds() - before, 0.02);
  run([this] { first->watch->wait_readable(first); });
  EXPECT_EQ(first->reads, 1);
}

TEST_F(Watches, TheStopReleasesWaitingWatchers) {
  run([this] { first->watch->wait_readable(first); });
  const std::weak_ptr<WatchedEnd> waiting = std::exchange(first, nullptr);
  EXPECT_FALSE(waiting.expired());
  loop.stop();
  EXPECT_TRUE(waiting.expired());
}

}  // namespace
}  // namespace barnabas::network
