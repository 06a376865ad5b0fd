// Lets tasks that need much memory or processor time take turns.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "common/mutex.h"
#include "common/resources/memory_shares.h"

namespace barnabas {

// A task may take a fixed share of a container's memory, so several at once could exceed the limit. A task
// runs freely while it is small and quick. Once it is large or slow, it waits for a turn among the tasks of
// its kind, and keeps that turn until it ends. The object lives on the stack of the task's thread.
class LargeWork {
 public:
  struct Limits {
    std::size_t small_bytes;  // a task with more is large
    MemoryShare all_small;    // if the other tasks have more together, a 16th of small_bytes is large
    std::size_t large_turns;
    std::chrono::nanoseconds quick_time = std::chrono::milliseconds(50);  // of the processor
    std::size_t slow_turns = 8;
    bool (*is_short)(std::int64_t more_bytes) = is_memory_short;
  };
  static Limits limits_of_machine();

  // What the tasks of one service share. Outlives them. Any thread.
  class Turns {
   public:
    explicit Turns(Limits limits = limits_of_machine()) : limits_(limits) {}
    // Tells the large and the slow tasks to give up, also those that wait.
    void stop();

   private:
    friend class LargeWork;
    struct Line {
      std::uint64_t joined = 0;
      std::uint64_t left = 0;
    };

    const Limits limits_;
    std::atomic<std::size_t> small_bytes_ = 0;  // of the tasks without a large turn
    std::atomic<bool> is_stopped_ = false;
    Mutex mutex_;
    Condition moved_;
    Line lines_[2] GUARDED_BY(mutex_);  // of the slow and of the large tasks
  };

  // Each service has its own turns, but all share the memory. If a further large task would make that short,
  // its claim waits for the earlier ones. These may be waiting for a cluster, so the wait ends 20 s after
  // `began`. It also ends when the turns stop.
  class Claim {
   public:
    Claim(const Turns& turns, std::chrono::steady_clock::time_point began);
    ~Claim();
    Claim(const Claim&) = delete;
  };

  // While it exists, the claim of this thread holds up no other. For a task that waits for another service.
  class Pause {
   public:
    Pause();
    ~Pause();
    Pause(const Pause&) = delete;
  };

  // `before_turn` runs on the task's thread, before the task asks for a turn. With it, a large task also
  // makes a Claim. A task that holds locks makes its own, before it takes them.
  explicit LargeWork(Turns& turns, void (*before_turn)() = nullptr);
  ~LargeWork();
  LargeWork(const LargeWork&) = delete;

  // The task on this thread, if there is one, is about to hold so much memory. Long loops call it with 0. May
  // block, so the caller must hold no lock that another task needs in order to end. False if the task must
  // give up, because its service stops.
  static bool note(std::size_t bytes);

 private:
  enum class Kind : std::uint8_t { kSlow, kLarge, kUsual };

  Kind kind_with(std::size_t bytes);
  void take_turn(Kind kind);
  void end_turn();

  Turns& turns_;
  void (*const before_turn_)();
  LargeWork* const outer_;
  std::optional<Claim> claim_;
  Kind kind_ = Kind::kUsual;
  std::size_t small_bytes_ = 0;  // its part of the sum in `turns_`
  std::uint32_t notes_ = 0;
  std::chrono::nanoseconds began_{};  // the thread's processor time at the first note
};

// The processor time that the calling thread has used. A system call.
std::chrono::nanoseconds thread_cpu_time();

}  // namespace barnabas
