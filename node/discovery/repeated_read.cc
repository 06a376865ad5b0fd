#include "node/discovery/repeated_read.h"

#include <algorithm>
#include <utility>

namespace barnabas::node {

std::chrono::milliseconds RepeatedRead::pause_after(std::size_t requests) {
  return std::chrono::milliseconds(std::max<std::size_t>(200, 5 * requests));
}

bool RepeatedRead::start(Read read, std::chrono::milliseconds patience) {
  reader_ = std::thread([this, read = std::move(read)] { run(read); });
  ReleasableLock lock(mutex_);
  if (!has_read_) changed_.wait_for(lock, patience);
  return has_read_;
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
    if (stops_) return;
    if (wanted) {
      has_read_ = true;
      changed_.notify_all();
      pause = *wanted;
    }
    changed_.wait_for(lock, pause);
    if (stops_) return;
  }
}

}  // namespace barnabas::node
