#include "common/resources/work_queue.h"

namespace barnabas {

void WorkQueue::run(Task task) {
  const MutexLock lock(mutex_);
  if (is_closed_) return;
  tasks_.push_back(std::move(task));
  if (threads_ == kind_.threads) return;
  executor_->start(kind_.name, [this] { drain(); });
  ++threads_;
}

void WorkQueue::drain() {
  ReleasableLock lock(mutex_);
  while (!tasks_.empty()) {
    Task task = std::move(tasks_.front());
    tasks_.pop_front();
    lock.unlock();
    task();
    task = nullptr;  // What it owns is destroyed outside the lock.
    lock.lock();
  }
  if (--threads_ == 0) drained_.notify_all();
}

void WorkQueue::close() {
  const MutexLock lock(mutex_);
  is_closed_ = true;
}

void WorkQueue::stop() {
  close();
  ReleasableLock lock(mutex_);
  drained_.wait(lock, [this]() REQUIRES(mutex_) { return threads_ == 0; });
}

}  // namespace barnabas
