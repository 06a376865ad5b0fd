// A simulated thread's stack and thread-local variables. A switch between two real threads would take a third
// of a round's time, so all fibers run on the program's first thread.
#pragma once

#include <pthread.h>
#include <semaphore.h>
#include <ucontext.h>

namespace barnabas::node::simulation {

class Fiber {
 public:
  // Stands for the caller.
  Fiber();
  // `work` begins with the first switch to this fiber, and must not return.
  explicit Fiber(void (*work)());
  ~Fiber();
  Fiber(const Fiber&) = delete;

  // What pthread_self() returns in the fiber.
  pthread_t handle() const { return lender_; }
  // Call this in the running fiber. It returns when another one switches back.
  void switch_to(Fiber& next);

 private:
  static void* lend(void* fiber);

  // Only the C library can make thread-local variables. So a real thread lends its own, and sleeps.
  pthread_t lender_{};
  void* variables_ = nullptr;
  sem_t has_begun_{}, may_end_{};
  ucontext_t context_{};
};

}  // namespace barnabas::node::simulation
