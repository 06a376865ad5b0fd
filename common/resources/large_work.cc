#include "common/resources/large_work.h"

#include <algorithm>
#include <ctime>
#include <utility>
#include <vector>

#include "common/resources/allocator.h"
#include "common/resources/memory_shares.h"

namespace barnabas {
namespace {

thread_local LargeWork* work_of_thread = nullptr;

// These are shared by the whole process, as its memory is.
Mutex claims_mutex;
Condition claims_changed;
struct Claimant {
  int pauses = 0;
};
thread_local Claimant claimant_of_thread;
std::vector<const Claimant*> claimants GUARDED_BY(claims_mutex);  // the oldest first
constexpr std::chrono::seconds kMaxClaimWait(20);

void change_claims(void (*change)()) {
  const MutexLock lock(claims_mutex);
  change();
  claims_changed.notify_all();
}

constexpr std::uint32_t kNotesPerClock = 8;
constexpr std::size_t kMinCountedGrowth = 4096;

// True about every 4 ms. This clock needs no system call, unlike that of the processor.
bool has_ticked() {
  thread_local long last_ns = 0;
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
  return std::exchange(last_ns, now.tv_nsec) != now.tv_nsec;
}

}  // namespace

std::chrono::nanoseconds thread_cpu_time() {
  timespec now{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
  return std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec);
}

LargeWork::Claim::Claim(const Turns& turns, std::chrono::steady_clock::time_point began) {
  ReleasableLock lock(claims_mutex);
  claimants.push_back(&claimant_of_thread);
  const auto time_left = began + kMaxClaimWait - std::chrono::steady_clock::now();
  claims_changed.wait_for(lock, time_left, [&]() REQUIRES(claims_mutex) {
    const auto first = std::ranges::find(claimants, 0, &Claimant::pauses);
    return first == claimants.end() || *first == &claimant_of_thread || turns.is_stopped_ ||
           !turns.limits_.is_short(shares::kOneLargeTask.bytes());
  });
}

LargeWork::Claim::~Claim() {
  change_claims([]() REQUIRES(claims_mutex) { std::erase(claimants, &claimant_of_thread); });
}

LargeWork::Pause::Pause() {
  change_claims([] { ++claimant_of_thread.pauses; });
}

LargeWork::Pause::~Pause() {
  change_claims([] { --claimant_of_thread.pauses; });
}

LargeWork::Limits LargeWork::limits_of_machine() {
  return {.small_bytes = shares::kOneSmallTask.size(),
          .all_small = shares::kSmallTasks,
          .large_turns = shares::kLargeTasks.size() / shares::kOneLargeTask.size()};
}

void LargeWork::Turns::stop() {
  {
    const MutexLock lock(mutex_);
    is_stopped_ = true;
  }
  moved_.notify_all();
  change_claims([] {});
}

LargeWork::LargeWork(Turns& turns, void (*before_turn)())
    : turns_(turns), before_turn_(before_turn), outer_(std::exchange(work_of_thread, this)) {}

LargeWork::~LargeWork() {
  work_of_thread = outer_;
  turns_.small_bytes_ -= small_bytes_;
  if (kind_ == Kind::kLarge) release_free_memory();  // the next task may need blocks of other sizes
  end_turn();
}

bool LargeWork::note(std::size_t bytes) {
  LargeWork* const work = work_of_thread;
  if (work == nullptr) return true;
  if (const Kind kind = work->kind_with(bytes); kind != work->kind_) work->take_turn(kind);
  return work->kind_ == Kind::kUsual || !work->turns_.is_stopped_;
}

LargeWork::Kind LargeWork::kind_with(std::size_t bytes) {
  const Limits& limits = turns_.limits_;
  if (kind_ == Kind::kLarge || bytes > limits.small_bytes) return Kind::kLarge;
  if (bytes >= small_bytes_ + kMinCountedGrowth) {
    if (bytes > limits.small_bytes / 16 &&
        limits.all_small.is_spent(static_cast<std::int64_t>(turns_.small_bytes_ - small_bytes_)))
      return Kind::kLarge;
    turns_.small_bytes_ += bytes - small_bytes_;
    small_bytes_ = bytes;
  }
  if (kind_ == Kind::kSlow || notes_++ % kNotesPerClock != 0) return kind_;
  if (notes_ == 1) began_ = thread_cpu_time();
  return has_ticked() && thread_cpu_time() - began_ > limits.quick_time ? Kind::kSlow : kind_;
}

// A task never waits while it has a turn, so the two lines cannot block each other.
void LargeWork::take_turn(Kind kind) {
  end_turn();
  if (before_turn_ != nullptr) before_turn_();
  kind_ = kind;
  const std::size_t count = kind == Kind::kLarge ? turns_.limits_.large_turns : turns_.limits_.slow_turns;
  ReleasableLock lock(turns_.mutex_);
  Turns::Line& line = turns_.lines_[static_cast<std::size_t>(kind)];
  const std::uint64_t place = line.joined++;
  turns_.moved_.wait(
      lock, [&]() REQUIRES(turns_.mutex_) { return place < line.left + count || turns_.is_stopped_; });
  if (kind != Kind::kLarge) return;
  lock.unlock();
  if (before_turn_ != nullptr) claim_.emplace(turns_, std::chrono::steady_clock::now());
  turns_.small_bytes_ -= std::exchange(small_bytes_, 0);
}

void LargeWork::end_turn() {
  if (kind_ == Kind::kUsual) return;
  const MutexLock lock(turns_.mutex_);
  ++turns_.lines_[static_cast<std::size_t>(kind_)].left;
  turns_.moved_.notify_all();
}

}  // namespace barnabas
