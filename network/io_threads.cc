#include "network/io_threads.h"

#include <algorithm>
#include <chrono>

#include "common/resources/machine_limits.h"
#include "common/strings/text.h"
#include "network/event_loop.h"

namespace barnabas::network {

IoThreads::IoThreads(Options options) : name_(std::move(options.name)) {
  for (const Work& kind : work::kScheduled) queues_.try_emplace(kind.name, kind);
  resize(options.threads);
}

IoThreads::~IoThreads() {
  stop();
}

void IoThreads::resize(std::size_t threads) {
  const MutexLock lock(resizing_);
  if (stopped_) return;
  const std::size_t wanted = std::clamp<std::size_t>(threads ? threads : usable_processors(), 1, kMaxThreads);
  for (std::size_t index = size(); index < wanted; ++index) {
    loops_[index] = std::make_shared<EventLoop>(static_cast<std::uint8_t>(index), concat(name_, '-', index));
    size_.store(index + 1, std::memory_order_release);
  }
  in_use_.store(wanted, std::memory_order_release);
}

TimerId IoThreads::after(std::chrono::milliseconds delay, Task task) {
  // Settings say "never" with the largest number, which does not fit into nanoseconds.
  delay = std::min(delay, std::chrono::floor<std::chrono::milliseconds>(std::chrono::nanoseconds::max()));
  const std::size_t threads = size();
  for (std::size_t index = 0; index < threads; ++index) {
    if (loops_[index]->in_loop()) return loops_[index]->after(delay, std::move(task));
  }
  return loops_[next_.fetch_add(1, std::memory_order_relaxed) % in_use()]->after(delay, std::move(task));
}

bool IoThreads::cancel(TimerId timer) {
  const std::size_t index = EventLoop::index_of(timer);
  return index < size() && loops_[index]->cancel(timer);
}

void IoThreads::run_blocking(const Work& kind, Task task) {
  queues_.at(kind.name).run(std::move(task));
}

void IoThreads::post(std::size_t index, Task task) {
  loops_[index]->post(std::move(task));
}

double IoThreads::cpu_seconds(std::size_t index) const {
  return loops_[index]->cpu_seconds();
}

void IoThreads::stop() {
  {
    const MutexLock lock(resizing_);
    stopped_ = true;
  }
  for (auto& [name, queue] : queues_) queue.close();
  for (auto& [name, queue] : queues_) queue.stop();
  for (std::size_t index = 0; index < size(); ++index) loops_[index]->stop();
}

}  // namespace barnabas::network
