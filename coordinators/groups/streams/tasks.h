// Sets of tasks, for the current and target assignments of a streams group's members.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace barnabas::groups::streams {

// Task numbers by subtopology. An entry has one task at least.
using TaskSet = std::map<std::string, std::set<std::int32_t>>;

// The same, with the group epoch at which the member got each task.
using TaskEpochs = std::map<std::string, std::map<std::int32_t, std::int32_t>>;

// For each task whose state a member has on disk, the sum of the offsets of its changelogs.
using TaskOffsets = std::map<std::string, std::map<std::int32_t, std::int64_t>>;

// What a member has last reported. It is in no record.
struct MemberOffsets {
  TaskOffsets offsets;
  TaskOffsets end_offsets;
};
using GroupOffsets = std::map<std::string, MemberOffsets>;  // by member

// A target assignment, or the tasks that a member reports.
struct Tasks {
  TaskSet active;
  TaskSet standby;
  TaskSet warmup;

  bool empty() const { return active.empty() && standby.empty() && warmup.empty(); }
  bool operator==(const Tasks&) const = default;
};

struct AssignedTasks {
  TaskEpochs active;
  TaskSet standby;
  TaskSet warmup;

  bool empty() const { return active.empty() && standby.empty() && warmup.empty(); }
  void clear() { *this = AssignedTasks(); }
  bool operator==(const AssignedTasks&) const = default;
};

// The tasks in a list of a record.
template <class TaskIds>
TaskSet task_set(const std::vector<TaskIds>& list) {
  TaskSet out;
  for (const TaskIds& tasks : list) {
    if (!tasks.partitions.empty()) {
      out[tasks.subtopology_id].insert(tasks.partitions.begin(), tasks.partitions.end());
    }
  }
  return out;
}

// The tasks without their epochs.
TaskSet numbers_of(const TaskEpochs& tasks);
// Whether `some` and `of` have a task in common.
bool shares_any(const Tasks& some, const AssignedTasks& of);
// "[0_1, 1_0]" for the log.
std::string to_text(const TaskSet& tasks);

}  // namespace barnabas::groups::streams
