#include "node/simulation/system/scheduler.h"

#include <dlfcn.h>

#include <optional>
#include <utility>

#include "common/assert.h"
#include "node/simulation/system/fiber.h"

namespace barnabas::node::simulation {

// It is never freed: the threads of a killed process wait until the program ends.
struct Thread {
  Thread(Process& owner, int own_number, std::unique_ptr<Fiber> own_fiber)
      : process(owner), number(own_number), fiber(std::move(own_fiber)) {}

  Process& process;
  const int number;
  std::unique_ptr<Fiber> fiber;
  std::function<void()> work;
  std::multimap<const void*, Thread*>::iterator place;
  std::optional<std::multimap<Time, std::function<void()>>::iterator> timer;
  bool was_woken = false, has_ended = false;
};

void* original_function(const char* name) {
  return ::dlsym(RTLD_NEXT, name);
}

Scheduler::Scheduler(std::uint64_t seed, int interruption_odds, Time longest_rest)
    : dice_(seed),
      interruption_odds_(interruption_odds),
      longest_rest_(longest_rest),
      current_(new Thread(clients_, 1, std::make_unique<Fiber>())) {
  instance_ = this;
}

Time Scheduler::time_of_day() const {
  return kMidnight + now_ + process().clock_error;
}

Process& Scheduler::process() const {
  return current_->process;
}

int Scheduler::thread_number() const {
  return current_->number;
}

pthread_t Scheduler::spawn(Process& process, std::function<void()> work) {
  auto* const thread = new Thread(process, ++thread_count_, std::make_unique<Fiber>(&Scheduler::run));
  thread->work = std::move(work);
  unjoined_[thread->fiber->handle()] = thread;
  ready_.push_back(thread);
  return thread->fiber->handle();
}

void Scheduler::run() {
  Thread& self = *instance_->current_;
  self.work();
  self.has_ended = true;
  instance_->wake(&self);
  instance_->pass_turn();
}

void Scheduler::join(pthread_t handle) {
  Thread& thread = *unjoined_.extract(handle).mapped();
  if (!thread.has_ended) wait(&thread);
  thread.fiber.reset();
}

void Scheduler::thaw(Process& process) {
  if (process.state != Process::State::kFrozen) return;
  process.state = Process::State::kRunning;
  for (Thread* thread : std::exchange(process.held, {})) ready_.push_back(thread);
}

bool Scheduler::wait(const void* key, Time deadline) {
  Thread& self = *current_;
  self.was_woken = false;
  self.place = waiting_.emplace(key, &self);
  self.timer.reset();
  if (deadline != kNever)
    self.timer = timers_.emplace(deadline, [this, &self] {
      waiting_.erase(self.place);
      ready_.push_back(&self);
    });
  pass_turn();
  return self.was_woken;
}

void Scheduler::wake(const void* key, int most) {
  for (auto at = waiting_.lower_bound(key); most > 0 && at != waiting_.end() && at->first == key; --most) {
    Thread& thread = *at->second;
    thread.was_woken = true;
    if (thread.timer) timers_.erase(*thread.timer);
    ready_.push_back(&thread);
    at = waiting_.erase(at);
  }
}

void Scheduler::yield() {
  ready_.push_back(current_);
  pass_turn();
}

void Scheduler::maybe_interrupt() {
  if (process().host == kClientHost || !may_interrupt_ || --until_interruption_ > 0) return;
  until_interruption_ = dice_.between(1, 2 * interruption_odds_);
  if (process().next_stall > 0s) return sleep(std::exchange(process().next_stall, 0s));
  yield();
}

// In a rest, a whole exchange with another node can overtake the thread.
void Scheduler::maybe_interrupt_at(const void* place) {
  if (process().host == kClientHost || !may_interrupt_ || longest_rest_ == 0s) return maybe_interrupt();
  Time& next_rest = next_rests_[place];
  if (now_ < next_rest || !dice_.one_in(4)) return maybe_interrupt();
  next_rest = now_ + dice_.up_to(2s + 200 * longest_rest_);
  sleep(dice_.up_to(longest_rest_));
}

void Scheduler::without_interruptions(FunctionRef<void()> work) {
  may_interrupt_ = false;
  work();
  may_interrupt_ = true;
}

void Scheduler::at(Time time, std::function<void()> action) {
  timers_.emplace(time, std::move(action));
}

Thread& Scheduler::choose() {
  now_ += 2us;
  for (;;) {
    while (!timers_.empty() && (ready_.empty() || timers_.begin()->first <= now_)) {
      const auto timer = timers_.extract(timers_.begin());
      now_ = std::max(now_, timer.key());
      timer.mapped()();
    }
    ASSERT(!ready_.empty());
    Thread& next = *std::exchange(dice_.element(ready_), ready_.back());
    ready_.pop_back();
    if (next.process.state != Process::State::kRunning) {
      next.process.held.push_back(&next);
      continue;
    }
    ++turns_;
    note(static_cast<std::uint64_t>(now_.count() + next.number));
    return *(current_ = &next);
  }
}

void Scheduler::pass_turn() {
  Thread& self = *current_;
  if (Thread& next = choose(); &next != &self) self.fiber->switch_to(*next.fiber);
}

}  // namespace barnabas::node::simulation
