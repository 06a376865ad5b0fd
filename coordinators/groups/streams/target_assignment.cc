#include "coordinators/groups/streams/target_assignment.h"

#include <algorithm>
#include <deque>

#include "common/strings/text.h"
#include "coordinators/groups/streams/assignor.h"

namespace barnabas::groups::streams {
namespace {

// The result points into `current`, which receives the tasks of the members.
GroupSpec specification(const AssignmentInput& input, std::deque<Tasks>& current) {
  GroupSpec spec;
  const auto standbys = input.configs.find(std::string(kStandbyReplicasConfig));
  if (standbys != input.configs.end()) {
    spec.standby_replicas = parse_number<std::int32_t>(standbys->second).value_or(0);
  }
  if (input.topology.subtopologies) {
    for (const auto& [id, subtopology] : *input.topology.subtopologies) {
      spec.subtopologies.push_back({id, subtopology.tasks, subtopology.is_stateful()});
    }
  }
  const auto add = [&](const Member& member) {
    const AssignedTasks& has = member.assigned;
    const auto reported = input.reported.find(member.id);
    spec.members.push_back({member.id, member.process_id,
                            &current.emplace_back(Tasks{numbers_of(has.active), has.standby, has.warmup}),
                            reported != input.reported.end() ? &reported->second.offsets : nullptr});
  };
  for (const auto& [id, member] : input.group.members()) {
    if (input.updated == nullptr || id != input.former_id) add(member);
  }
  if (input.updated == nullptr) return spec;
  add(*input.updated);
  std::sort(spec.members.begin(), spec.members.end(),
            [](const MemberSpec& one, const MemberSpec& other) { return one.id < other.id; });
  return spec;
}

}  // namespace

Tasks assign_target(const AssignmentInput& input, std::int32_t epoch, std::int64_t now_ms, Records& records) {
  const Group& group = input.group;
  std::deque<Tasks> current;
  const GroupSpec spec = specification(input, current);
  std::vector<Tasks> assignment =
      input.topology.is_ready() ? assign_sticky(spec) : std::vector<Tasks>(spec.members.size());
  const std::string updated_id = input.updated != nullptr ? input.updated->id : "";
  Tasks of_updated =
      write_targets(group, spec.members, std::move(assignment), updated_id, target_record, records);
  records.push_back(target_epoch_record<TargetEpochRecord>(group.id(), epoch, now_ms));
  return of_updated;
}

}  // namespace barnabas::groups::streams
