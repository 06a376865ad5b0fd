// A secret that another server issues for a limited time.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "common/mutex.h"
#include "common/result.h"

namespace barnabas::security {

template <class Secret>
struct Issued {
  Secret secret = {};
  std::chrono::steady_clock::time_point renew_at = {};
  std::chrono::steady_clock::time_point ends_at = {};
};

// Asks for a new secret on a thread of its own. Callers wait for it only if the last one has ended. Any
// thread.
template <class Secret>
class Renewed : public std::enable_shared_from_this<Renewed<Secret>> {
 public:
  using Ask = std::function<Result<Issued<Secret>, std::string>()>;  // may block
  using Done = std::move_only_function<void(const Result<Secret, std::string>&)>;

  explicit Renewed(Ask ask, Issued<Secret> first = {}) : ask_(std::move(ask)), issued_(std::move(first)) {}

  // Calls `done` once: before it returns, or later on another thread.
  void get(Done done) {
    const auto now = std::chrono::steady_clock::now();
    Secret secret;
    {
      const MutexLock lock(mutex_);
      if (now >= issued_.renew_at && !std::exchange(asking_, true))
        std::thread([self = this->shared_from_this()] { self->renew(); }).detach();
      if (now >= issued_.ends_at) return waiting_.push_back(std::move(done));
      secret = issued_.secret;
    }
    done(std::move(secret));
  }

  // For a secret that a server refuses before its end. The next get() waits for a new one.
  void expire() {
    const MutexLock lock(mutex_);
    issued_ = Issued<Secret>();
  }

 private:
  void renew() {
    const auto issued = ask_();
    std::vector<Done> waiting;
    {
      const MutexLock lock(mutex_);
      asking_ = false;
      if (issued) issued_ = *issued;
      waiting.swap(waiting_);
    }
    using Outcome = Result<Secret, std::string>;
    for (Done& done : waiting) done(issued ? Outcome(issued->secret) : Outcome(unexpected(issued.error())));
  }

  const Ask ask_;
  Mutex mutex_;
  Issued<Secret> issued_ GUARDED_BY(mutex_);
  bool asking_ GUARDED_BY(mutex_) = false;
  std::vector<Done> waiting_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::security
