#include "node/simulation/system/fiber.h"

#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/assert.h"
#include "node/simulation/system/scheduler.h"

namespace barnabas::node::simulation {
namespace {

constexpr std::size_t kStackBytes = 8 << 20;

void use_variables(void* pointer) {
#ifdef __x86_64__
  asm volatile("wrfsbase %0" : : "r"(pointer) : "memory");
#else
  asm volatile("msr tpidr_el0, %0" : : "r"(pointer) : "memory");
#endif
}

void await(sem_t& signal) {
  while (::sem_wait(&signal) != 0) continue;
}

}  // namespace

Fiber::Fiber() : lender_(::pthread_self()), variables_(__builtin_thread_pointer()) {}

Fiber::Fiber(void (*work)()) {
  static const auto create = original<decltype(::pthread_create)>("pthread_create");
  ::sem_init(&has_begun_, 0, 0);
  ::sem_init(&may_end_, 0, 0);
  const int error = create(&lender_, nullptr, &Fiber::lend, this);
  ASSERT(error == 0);
  await(has_begun_);
  ::getcontext(&context_);
  context_.uc_stack.ss_size = kStackBytes;
  context_.uc_stack.ss_sp = ::mmap(nullptr, kStackBytes, PROT_READ | PROT_WRITE,
                                   MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0);
  ASSERT(context_.uc_stack.ss_sp != MAP_FAILED);
  ::makecontext(&context_, work, 0);
}

void* Fiber::lend(void* fiber) {
  static const auto system_call = original<decltype(::syscall)>("syscall");
  Fiber& self = *static_cast<Fiber*>(fiber);
  self.variables_ = __builtin_thread_pointer();
  ::sem_post(&self.has_begun_);
  await(self.may_end_);
  // After a return, the destructors of thread-local objects would run outside of the scheduler.
  system_call(SYS_exit, 0);
  return nullptr;
}

Fiber::~Fiber() {
  static const auto join = original<decltype(::pthread_join)>("pthread_join");
  ::sem_post(&may_end_);
  join(lender_, nullptr);
  ::munmap(context_.uc_stack.ss_sp, kStackBytes);
}

void Fiber::switch_to(Fiber& next) {
  use_variables(next.variables_);
  ::swapcontext(&context_, &next.context_);
}

}  // namespace barnabas::node::simulation
