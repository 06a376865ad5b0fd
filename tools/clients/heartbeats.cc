#include "tools/clients/heartbeats.h"

#include "tools/framework/failure.h"

namespace barnabas::tools {

Heartbeats::Heartbeats(std::function<void()> beat)
    : thread_([this, beat = std::move(beat)] {
        try {
          run(beat);
        } catch (const std::exception&) {
          const MutexLock lock(mutex_);
          error_ = std::current_exception();
        }
      }) {}

Heartbeats::~Heartbeats() {
  {
    const MutexLock lock(mutex_);
    closing_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void Heartbeats::run(const std::function<void()>& beat) {
  constexpr std::chrono::milliseconds kPause{50};
  for (;;) {
    try {
      beat();
    } catch (const Failure& failure) {
      if (failure.code() != protocol::ErrorCode::kRequestTimedOut) throw;
    }
    ReleasableLock lock(mutex_);
    if (changed_.wait_for(lock, kPause, [this]() REQUIRES(mutex_) { return closing_; })) return;
  }
}

void Heartbeats::check() {
  const MutexLock lock(mutex_);
  if (error_) std::rethrow_exception(error_);
}

}  // namespace barnabas::tools
