#include "proxy/filters/record_work.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/resources/large_work.h"
#include "common/resources/machine_limits.h"

namespace barnabas::proxy {
namespace {

// A note of a connection. One read can bring a thousand messages that are each just quick enough.
struct TimeOfTurn {
  std::chrono::nanoseconds used{0};
};
constexpr std::chrono::milliseconds kMaxTimeOfTurn(20);

// A note of a context.
struct HasLongWork {
  bool value = false;
};

}  // namespace

RecordsAt::RecordsAt(const FilterContext& context, const Field& partition) {
  const Payload* payload = partition["records"].records();
  if (payload == nullptr || payload->empty()) return;
  start = static_cast<std::size_t>(payload->contiguous().data() - context.frame.data());
  size = payload->size();
}

RecordWork::RecordWork(std::size_t quick_bytes, std::size_t full_bytes)
    : quick_bytes_(quick_bytes),
      full_bytes_(full_bytes),
      threads_(work::kProxyRecords.with_threads(
          std::clamp<std::size_t>(usable_processors() / 2, 1, LargeWork::limits_of_machine().large_turns))) {}

bool RecordWork::run(FilterContext& context, const Resume& resume, Job job) {
  return run({context.frame,
              {context.shared_from_this(), &context.is_waiting},
              context.notes.get<HasLongWork>().value,
              context.client->notes.get<TimeOfTurn>().used},
             resume, std::move(job));
}

bool RecordWork::run(const Caller& caller, const Resume& resume, Job job) {
  const auto began = std::chrono::steady_clock::now();
  if (caller.frame.size() <= quick_bytes_ && !caller.has_long_work &&
      job(caller.frame, Allowance::quick(quick_bytes_))) {
    auto& used = caller.time_of_turn;
    used += std::chrono::steady_clock::now() - began;
    if (used < kMaxTimeOfTurn) return false;
    used = {};
    resume();  // after the other connections of this thread
    return true;
  }
  caller.has_long_work = true;
  *caller.is_waiting = true;
  threads_.run([this, weak = std::weak_ptr(caller.is_waiting), resume, job = std::move(job),
                frame = Buffer(caller.frame.begin(), caller.frame.end())]() mutable {
    const auto waiting = weak.lock();
    if (!waiting || is_stopping_) return;
    job(std::exchange(frame, {}), Allowance::full(full_bytes_));
    *waiting = false;
    resume();
  });
  return true;
}

}  // namespace barnabas::proxy
