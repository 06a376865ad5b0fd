#include "node/zookeeper/repeated_read.h"

#include <algorithm>
#include <utility>

namespace barnabas::node {

std::chrono::milliseconds RepeatedRead::pause_after(std::size_t requests) {
  return std::chrono::milliseconds(std::max<std::size_t>(200, 5 * requests));
}

bool RepeatedRead::start(Read read, std::chrono::milliseconds patience) {
  reader_ = std::thread([this, read = std::move(read)] { run(read); });
  ReleasableLock lock(mutex_);
  changed_.wait_for(lock, patience, [this]() REQUIRES(mutex_) { return has_read_; });
  return has_read_;
}

void RepeatedRead::hurry(std::chrono::milliseconds patience) {
  ReleasableLock lock(mutex_);
  wanted_ = ended_ + (pauses_ ? 1 : 2);
  changed_.notify_all();
  changed_.wait_for(lock, patience, [this]() REQUIRES(mutex_) { return ended_ >= wanted_; });
}

void RepeatedRead::stop() {
  {
    const MutexLock lock(mutex_);
    stops_ = true;
    changed_.notify_all();
  }
  if (reader_.joinable()) reader_.join();
}

void RepeatedRead::run(const Read& read) {
  std::chrono::milliseconds pause{50};
  for (;;) {
    const auto wanted = read();
    ReleasableLock lock(mutex_);
    has_read_ |= wanted.has_value();
    pause = wanted.value_or(pause);
    ++ended_;
    changed_.notify_all();
    pauses_ = true;
    changed_.wait_for(lock, pause, [this]() REQUIRES(mutex_) { return stops_ || ended_ < wanted_; });
    pauses_ = false;
    if (stops_) return;
  }
}

}  // namespace barnabas::node
