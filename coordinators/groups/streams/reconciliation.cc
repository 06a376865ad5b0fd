#include "coordinators/groups/streams/reconciliation.h"

#include <iterator>
#include <utility>

#include "coordinators/groups/heartbeats/assignment.h"

namespace barnabas::groups::streams {
namespace {

// The tasks of one kind that a member keeps, revokes and receives in one step.
template <class ByTask>
struct Step {
  ByTask keeps = {};
  ByTask gives_back = {};
  ByTask gets = {};
  bool others_have_some = false;
};

std::int32_t number_of(std::int32_t task) {
  return task;
}
std::int32_t number_of(const TaskEpochs::mapped_type::value_type& task) {
  return task.first;
}

// `new_task(number)` is the entry of a task that the member receives.
template <class ByTask, class IsTaken, class NewTask>
Step<ByTask> step_of(const ByTask& has, const TaskSet& target, const IsTaken& is_taken,
                     const NewTask& new_task) {
  Step<ByTask> out;
  for (const auto& [subtopology, tasks] : has) {
    for (const auto& task : tasks) {
      (contains(target, subtopology, number_of(task)) ? out.keeps : out.gives_back)[subtopology].insert(task);
    }
  }
  for (const auto& [subtopology, numbers] : target) {
    for (const std::int32_t number : numbers) {
      if (contains(has, subtopology, number)) continue;
      if (is_taken(subtopology, number)) {
        out.others_have_some = true;
      } else {
        out.gets[subtopology].insert(new_task(number));
      }
    }
  }
  return out;
}

template <class ByTask>
void merge(ByTask& into, const ByTask& from) {
  for (const auto& [subtopology, numbers] : from) {
    into[subtopology].insert(numbers.begin(), numbers.end());
  }
}

// Removes the tasks that are also in `among`, and returns them.
template <class Among>
TaskSet take_common(TaskSet& tasks, const Among& among) {
  TaskSet common;
  for (auto entry = tasks.begin(); entry != tasks.end();) {
    std::erase_if(entry->second, [&](std::int32_t number) {
      return contains(among, entry->first, number) && common[entry->first].insert(number).second;
    });
    entry = entry->second.empty() ? tasks.erase(entry) : std::next(entry);
  }
  return common;
}

struct Steps {
  Step<TaskEpochs> active;
  Step<TaskSet> standby;
  Step<TaskSet> warmup;
};

// A process has a task in one role at most. What the member itself has is not in its way.
Steps steps_of(const Member& member, const Reconciliation& by) {
  const std::string& process = member.process_id;
  const AssignedTasks& has = member.assigned;
  const auto is_copied_here = [&](const std::string& subtopology, std::int32_t number) {
    return (by.group.has_standby(process, subtopology, number) &&
            !contains(has.standby, subtopology, number)) ||
           (by.group.has_warmup(process, subtopology, number) && !contains(has.warmup, subtopology, number));
  };
  const auto is_here = [&](const std::string& subtopology, std::int32_t number) {
    const std::string* active = by.group.active_process(subtopology, number);
    return (active != nullptr && *active == process) || is_copied_here(subtopology, number);
  };
  const auto blocks_standby = [&](const std::string& subtopology, std::int32_t number) {
    return contains(has.active, subtopology, number) ? is_copied_here(subtopology, number)
                                                     : is_here(subtopology, number);
  };
  const auto is_owned = [&](const std::string& subtopology, std::int32_t number) {
    return by.group.active_process(subtopology, number) != nullptr || is_copied_here(subtopology, number);
  };
  const auto since_now = [&](std::int32_t number) { return std::pair(number, by.target_epoch); };
  const auto without_epoch = [](std::int32_t number) { return number; };
  return {step_of(has.active, by.target.active, is_owned, since_now),
          step_of(has.standby, by.target.standby, blocks_standby, without_epoch),
          step_of(has.warmup, by.target.warmup, is_here, without_epoch)};
}

// A task that changes its role within a member does so in one assignment, so that its stores stay open.
Member towards_target(const Member& member, std::int32_t epoch_while_revoking, const Reconciliation& by) {
  auto [active, standby, warmup] = steps_of(member, by);
  merge(standby.keeps, take_common(standby.gets, member.assigned.active));
  merge(standby.keeps, take_common(warmup.gives_back, standby.gets));
  merge(warmup.keeps, take_common(standby.gives_back, warmup.gets));
  // A copy stays until the member gets the active task.
  merge(standby.keeps, take_common(standby.gives_back, by.target.active));
  merge(warmup.keeps, take_common(warmup.gives_back, by.target.active));

  Member next = member;
  next.assigned = {active.keeps, standby.keeps, warmup.keeps};
  AssignedTasks gives_back{active.gives_back, standby.gives_back, warmup.gives_back};
  // A member that does not report its tasks may own any of them.
  if (!gives_back.empty() && (!by.owned || shares_any(*by.owned, gives_back))) {
    next.state = MemberState::kUnrevokedTasks;
    next.advance_to(epoch_while_revoking);
    next.pending_revocation = std::move(gives_back);
    return next;
  }
  take_common(next.assigned.standby, active.gets);
  take_common(next.assigned.warmup, active.gets);
  merge(next.assigned.active, active.gets);
  merge(next.assigned.standby, standby.gets);
  merge(next.assigned.warmup, warmup.gets);
  const bool waits = active.others_have_some || standby.others_have_some || warmup.others_have_some;
  next.state = waits ? MemberState::kUnreleasedTasks : MemberState::kStable;
  next.advance_to(by.target_epoch);
  next.pending_revocation.clear();
  return next;
}

}  // namespace

std::optional<Member> reconcile(const Member& member, const Reconciliation& by) {
  switch (member.state) {
    case MemberState::kStable:
      return member.epoch == by.target_epoch ? member : towards_target(member, member.epoch, by);
    case MemberState::kUnrevokedTasks:
      if (!by.owned || shares_any(*by.owned, member.pending_revocation)) return member;
      return towards_target(member, member.epoch + 1, by);
    case MemberState::kUnreleasedTasks:
      return towards_target(member, member.epoch, by);
    case MemberState::kUnknown:
      if (!by.owned || !by.owned->empty()) return std::nullopt;
      return towards_target(member, by.target_epoch, by);
  }
  return member;
}

}  // namespace barnabas::groups::streams
