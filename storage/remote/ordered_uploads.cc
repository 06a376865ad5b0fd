#include "storage/remote/ordered_uploads.h"

#include <memory>

#include "common/mutex.h"

namespace barnabas::storage {
namespace {

// Shared with the offered tasks, which may outlive the call. Thread-safe.
class UploadOrder {
 public:
  explicit UploadOrder(FunctionRef<bool(std::size_t, UploadTurn)> upload) : upload_(upload) {}

  std::size_t lead() {
    run(0);
    ReleasableLock lock(mutex_);
    changed_.wait(lock, [this]() REQUIRES(mutex_) { return ended_ == begun_; });
    return succeeded_;
  }

  void help() {
    ReleasableLock lock(mutex_);
    if (ended_ > 0) return;
    const std::size_t number = begun_++;
    lock.unlock();
    run(number);
  }

 private:
  bool await_turn(std::size_t number) {
    ReleasableLock lock(mutex_);
    changed_.wait(lock, [this, number]() REQUIRES(mutex_) { return ended_ == number; });
    return succeeded_ == number;
  }

  void run(std::size_t number) {
    const bool is_done = upload_(number, [this, number] { return await_turn(number); });
    const bool follows = await_turn(number);
    const MutexLock lock(mutex_);
    if (is_done && follows) ++succeeded_;
    ++ended_;
    changed_.notify_all();
  }

  const FunctionRef<bool(std::size_t, UploadTurn)> upload_;  // valid until lead() returns
  Mutex mutex_;
  Condition changed_;
  std::size_t begun_ GUARDED_BY(mutex_) = 1;
  std::size_t ended_ GUARDED_BY(mutex_) = 0;
  std::size_t succeeded_ GUARDED_BY(mutex_) = 0;
};

}  // namespace

std::size_t upload_in_order(std::size_t count, const OfferTask& offer,
                            FunctionRef<bool(std::size_t, UploadTurn)> upload) {
  const auto order = std::make_shared<UploadOrder>(upload);
  for (std::size_t i = 1; i < count; ++i) offer([order] { order->help(); });
  return order->lead();
}

}  // namespace barnabas::storage
