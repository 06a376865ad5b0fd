// Runs threads one at a time, in virtual time. The seed chooses the next thread.
#pragma once

#include <pthread.h>

#include <boost/unordered/unordered_flat_map.hpp>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/function_ref.h"
#include "common/resources/executor.h"
#include "node/simulation/system/dice.h"

namespace barnabas::node::simulation {

class Descriptor;
struct Thread;

inline constexpr Time kNever = Time::max();
inline constexpr int kClientHost = 0;  // Any other host has the id of its node.

// One run of a node's program, or all the clients. A thread belongs to the process of its creator.
struct Process {
  enum class State : std::uint8_t { kRunning, kFrozen, kEnded };

  int host = kClientHost;
  State state = State::kRunning;
  Time clock_error{};  // of the time of day
  Time next_stall{};   // The next thread that is interrupted rests for so long.
  std::function<void()> exit;
  std::weak_ptr<Executor> executor;
  std::map<int, std::shared_ptr<Descriptor>> descriptors;  // without files
  std::size_t most_descriptors = SIZE_MAX;
  int shortages = 0;          // While this is above 0, no descriptor is left, also for files.
  int short_one_in = 1;       // Meanwhile, only one in so many files cannot be opened.
  std::vector<Thread*> held;  // They could run if the process were not frozen.
};

// There is one in a program, because the replaced library functions must find it. Its creator becomes the
// first thread of the clients. Threads of clients lose their turn only when they wait, so they need no locks.
class Scheduler {
 public:
  // A node's thread is interrupted at one in `interruption_odds` of its locks and system calls.
  Scheduler(std::uint64_t seed, int interruption_odds, Time longest_rest);
  Scheduler(const Scheduler&) = delete;
  static constexpr Time kMidnight = 1'798'761'600s;  // So the times in the log count from the start, too.
  static Scheduler* instance() { return instance_; }

  Time now() const { return now_; }
  // Takes a little time, so that a loop which waits for the clock ends.
  Time read_clock() { return now_ += 20ns; }
  Time time_of_day() const;  // since 1970, in the calling process
  std::int64_t wall_ms() const { return time_of_day() / 1ms; }
  Dice& dice() { return dice_; }
  Process& process() const;
  int thread_number() const;  // from 1

  pthread_t spawn(Process& process, std::function<void()> work);
  void join(pthread_t handle);
  void thaw(Process& process);

  // Returns false if the deadline comes before a wake() for `key`.
  bool wait(const void* key, Time deadline = kNever);
  void wake(const void* key, int most = INT32_MAX);
  void sleep(Time time) { wait(nullptr, now_ + time); }
  void yield();
  void maybe_interrupt();
  // Also lets a thread rest at each `place` in the code every few seconds, however rarely it is reached.
  void maybe_interrupt_at(const void* place);
  // No other thread runs during `work`, unless that waits.
  void without_interruptions(FunctionRef<void()> work);
  // `action` runs between two turns, and must not wait.
  void at(Time time, std::function<void()> action);

  // The hash covers all turns, and what note() adds.
  void note(std::uint64_t event) { hash_ = (hash_ ^ event) * 0x100000001b3; }
  std::uint64_t hash() const { return hash_; }
  std::int64_t turns() const { return turns_; }

 private:
  static void run();
  Thread& choose();
  void pass_turn();

  static inline Scheduler* instance_ = nullptr;
  Dice dice_;
  const int interruption_odds_;
  const Time longest_rest_;
  boost::unordered_flat_map<const void*, Time> next_rests_;
  int until_interruption_ = 1;
  bool may_interrupt_ = true;
  Time now_{};
  Process clients_;
  Thread* current_;
  int thread_count_ = 1;
  std::map<pthread_t, Thread*> unjoined_;
  std::vector<Thread*> ready_;
  std::multimap<const void*, Thread*> waiting_;
  std::multimap<Time, std::function<void()>> timers_;
  std::uint64_t hash_ = 0;
  std::int64_t turns_ = 0;
};

inline Scheduler& scheduler() {
  return *Scheduler::instance();
}

// The C library's own version of a function that the simulator replaces.
void* original_function(const char* name);
template <class Function>
Function* original(const char* name) {
  return reinterpret_cast<Function*>(original_function(name));
}

}  // namespace barnabas::node::simulation
