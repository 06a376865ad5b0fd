// The server-side assignor of streams groups, which distributes tasks over the members. It is stateless: it
// sees the tasks that members have now, but no epochs and no member states.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "coordinators/groups/streams/tasks.h"

namespace barnabas::groups::streams {

inline constexpr std::string_view kAssignorName = "sticky";

struct MemberSpec {
  std::string id;
  std::string process_id;
  const Tasks* previous = nullptr;       // never null
  const TaskOffsets* offsets = nullptr;  // null if the member has reported none
};

struct SubtopologySpec {
  std::string id;
  std::int32_t tasks = 0;
  bool is_stateful = false;  // has changelogs, so standby tasks make sense
};

struct GroupSpec {
  std::vector<MemberSpec> members;             // ascending by id
  std::vector<SubtopologySpec> subtopologies;  // ascending by id
  std::int32_t standby_replicas = 0;
};

// Distributes tasks evenly over the members, active tasks first. A task stays with its member, else moves to
// a member that has its standby or reports its state, else to the least loaded process. A process never runs
// a task together with its standby, so with too few processes there are fewer standby tasks than configured.
// The result has one entry per member, in the order of GroupSpec::members.
std::vector<Tasks> assign_sticky(const GroupSpec& group);

}  // namespace barnabas::groups::streams
