#include "coordinators/groups/streams/tasks.h"

#include "common/strings/text.h"
#include "coordinators/groups/heartbeats/assignment.h"

namespace barnabas::groups::streams {

TaskSet numbers_of(const TaskEpochs& tasks) {
  TaskSet out;
  for (const auto& [subtopology, numbers] : tasks) {
    std::set<std::int32_t>& added = out[subtopology];
    for (const auto& [number, epoch] : numbers) added.insert(number);
  }
  return out;
}

bool shares_any(const Tasks& some, const AssignedTasks& of) {
  return intersect(some.active, of.active) || intersect(some.standby, of.standby) ||
         intersect(some.warmup, of.warmup);
}

std::string to_text(const TaskSet& tasks) {
  std::string out = "[";
  for (const auto& [subtopology, numbers] : tasks) {
    for (const std::int32_t number : numbers) {
      out += concat(out.size() > 1 ? ", " : "", subtopology, "_", number);
    }
  }
  return out + "]";
}

}  // namespace barnabas::groups::streams
