// Resets and deletes the offsets of groups of all types, and deletes groups.
#include <algorithm>

#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "services/admin/cluster/coordinators.h"
#include "services/admin/cluster/groups.h"
#include "services/admin/cluster/topics.h"
#include "services/admin/routes/operations/selection.h"
#include "services/admin/row.h"
#include "services/admin/time_text.h"

namespace barnabas::services::operations {
namespace {

using cluster::Offsets;
using cluster::OffsetSearch;

struct FoundGroup {
  std::string id;
  std::int32_t coordinator = -1;
  std::string type = {};  // in lower case
  bool exists = false;
  bool has_members = false;
  Offsets offsets = {};  // of a share group: its start offsets, -1 before the first read

  client::Coordinator known() const { return client::Coordinator::at(coordinator, id); }
  bool is_share() const { return type == "share"; }
};

FoundGroup find_group(Job& job) {
  FoundGroup group{job.request.parameter("group_id")};
  // A broker that has not yet learned that it coordinates the group would list none, and refuse a change.
  job.call(cluster::check_coordinator, group.id);
  group.coordinator = job.call(cluster::find_coordinator, group.id);
  for (const client::GroupListing& one : job.ask(client::list_groups({{group.coordinator, {}}}))) {
    if (one.id != group.id) continue;
    const std::string state = lower_case(one.state);  // empty before Kafka 2.6
    group.exists = true;
    group.type = lower_case(one.type);
    group.has_members = !state.empty() && state != "empty" && state != "dead";
  }
  if (group.is_share()) {
    for (const ShareOffset& one : job.call(cluster::share_group, group.id).offsets)
      group.offsets[one.partition] = one.start_offset.value_or(-1);
  } else if (group.exists) {
    for (const GroupOffset& one : job.call(cluster::committed, group.id))
      group.offsets[one.partition] = one.committed_offset;
  }
  return group;
}

void require_no_members(Job& job, const FoundGroup& group) {
  if (group.has_members) job.refuse(concat("Group ", group.id, " has members. Stop them first."));
}

// The partitions of the body or, without any, all those of the topics in which the group has offsets.
Partitions chosen_partitions(Job& job, const FoundGroup& group, Selection selection) {
  if (selection.empty()) {
    if (!group.exists) job.fail(cluster::no_such_group(group.id).error());
    for (const auto& [name, offset] : group.offsets) selection.try_emplace(name.topic);
  }
  for (const auto& [topic, numbers] : selection) job.require(Operation::kRead, ResourceType::kTopic, topic);
  return selection.empty() ? Partitions() : find_partitions(job, selection);
}

Json offset_changes(const FoundGroup& group, const Offsets& changes, bool is_dry_run) {
  Json list = Json::array();
  for (const auto& [name, offset] : changes) {
    const auto previous = group.offsets.find(name);
    Json& json = list.emplace_back(partition_fields(name));
    json["previous_offset"] = known_number(previous == group.offsets.end() ? -1 : previous->second);
    json["offset"] = known_number(offset);
  }
  return {{"group_id", group.id}, {"dry_run", is_dry_run}, {"data", std::move(list)}};
}

// -1: no offset.
struct PreviewedChange {
  std::int64_t previous = -1, offset = -1;
  std::optional<std::string> topic_state = {};
};

// Exactly one member is set.
struct ResetTarget {
  std::optional<std::int64_t> offset, time_ms, shift;
  std::map<TopicPartition, PreviewedChange> previewed = {};
};

std::map<TopicPartition, PreviewedChange> previewed_changes(Job& job, const Json& list) {
  std::map<TopicPartition, PreviewedChange> all;
  if (list.empty() || job.body.any("topics") != nullptr)
    job.refuse("'as_previewed' must have the data of a dry run, and cannot be combined with 'topics'.");
  for (const Json& item : list) {
    JsonFields fields(item);
    const std::string topic = fields.required_text("topic_name");
    const auto partition = fields.integer("partition_id", 0, INT32_MAX);
    if (!partition) fields.fail("'partition_id' is missing.");
    all[{topic, static_cast<std::int32_t>(partition.value_or(0))}] = {
        fields.integer("previous_offset", 0, INT64_MAX).value_or(-1),
        fields.integer("offset", 0, INT64_MAX).value_or(-1), fields.text("topic_state")};
    if (!fields.error().empty()) job.refuse(concat("'as_previewed': ", fields.error()));
  }
  return all;
}

ResetTarget reset_target(Job& job) {
  constexpr std::int64_t kMaxShift = INT64_MAX / 2;
  ResetTarget target{job.body.integer("to_offset", 0, INT64_MAX), std::nullopt,
                     job.body.integer("shift_by", -kMaxShift, kMaxShift)};
  const auto end = job.body.text("to"), time = job.body.scalar("to_time");
  if (const Json* list = job.body.array("as_previewed")) target.previewed = previewed_changes(job, *list);
  if (target.offset.has_value() + target.shift.has_value() + end.has_value() + time.has_value() +
          !target.previewed.empty() !=
      1)
    job.refuse("Exactly one of 'to', 'to_offset', 'to_time', 'shift_by' and 'as_previewed' is needed.");
  if (end) {
    const std::string name = lower_case(*end);
    if (name != "earliest" && name != "latest") job.refuse("'to' must be EARLIEST or LATEST.");
    target.offset = name == "earliest" ? 0 : INT64_MAX;
  }
  if (time) {
    target.time_ms = parse_time(*time).value_or(-1);
    if (*target.time_ms < 0)
      job.refuse("'to_time' must be a time such as 2026-01-31T12:00:00Z, or milliseconds since 1970.");
  }
  return target;
}

// A repetition finds the previewed offset, and so has no second effect.
std::int64_t confirmed_offset(Job& job, const TopicPartition& name, const PreviewedChange& change,
                              std::int64_t current, OffsetRange log) {
  if (current != change.previous && current != change.offset)
    job.conflict(concat("The group's offset in partition ", name, " has changed since the preview."));
  if (change.offset >= 0 && (change.offset < log.earliest_offset || change.offset > log.latest_offset))
    job.conflict(concat("Partition ", name, " no longer has the offset ", change.offset, "."));
  return change.offset;
}

// Each offset is between the start and the end of its log, or -1 if there is none to shift.
Offsets new_offsets(Job& job, const FoundGroup& group, const cluster::Leaders& leaders,
                    const ResetTarget& target) {
  const auto search = [&](std::int64_t time_ms) {
    if (job.failed()) return Offsets();
    return job.take(OffsetSearch(job.requester, leaders, time_ms, cluster::Isolation::kUncommitted).get());
  };
  const Offsets starts = search(OffsetSearch::kEarliest), ends = search(OffsetSearch::kLatest);
  const Offsets of_time = target.time_ms ? search(*target.time_ms) : Offsets();
  Offsets offsets;
  for (const auto& [name, leader] : leaders) {
    if (!starts.contains(name) || !ends.contains(name)) {
      job.fail_in(name, cluster::cluster_error(ErrorCode::kOffsetNotAvailable));
      break;
    }
    std::int64_t wanted = of_time.contains(name) ? of_time.at(name) : target.offset.value_or(INT64_MAX);
    const std::int64_t current = group.offsets.contains(name) ? group.offsets.at(name) : -1;
    if (target.shift) wanted = std::min(current, INT64_MAX / 2) + *target.shift;
    if (target.shift && current < 0 && job.body.any("topics") != nullptr)
      job.refuse(concat("The group has no offset in partition ", name, " to shift."));
    if (!target.previewed.empty())
      offsets[name] =
          confirmed_offset(job, name, target.previewed.at(name), current, {starts.at(name), ends.at(name)});
    else
      offsets[name] =
          target.shift && current < 0 ? -1 : std::max(starts.at(name), std::min(wanted, ends.at(name)));
  }
  return offsets;
}

void set_offsets(Job& job, const FoundGroup& group, Offsets offsets) {
  std::erase_if(offsets, [](const auto& one) { return one.second < 0; });
  if (offsets.empty()) return;
  job.begin_change();
  if (group.is_share()) return job.check(job.ask(client::alter_share_offsets(group.known(), offsets)));
  client::CommittedOffsets committed;
  for (const auto& [name, offset] : offsets) committed[name].offset = offset;
  job.ask(client::commit_offsets(group.known(), committed));
}

// By name. A state changes when its topic is created again, or gets more partitions.
std::map<std::string, std::string> topic_states(Job& job, const Partitions& partitions) {
  std::vector<std::string> names;
  for (const auto& [name, partition] : partitions)
    if (names.empty() || names.back() != name.topic) names.push_back(name.topic);
  std::map<std::string, std::string> states;
  for (const Topic& topic : job.call(cluster::find_topics, names))
    states[topic.name] = concat(topic.id, ':', topic.partitions.size());
  return states;
}

Json reset_offsets(Job& job) {
  const bool is_dry_run = job.is_dry_run();
  const ResetTarget target = reset_target(job);
  Selection selection = selection_in_body(job);
  for (const auto& [name, change] : target.previewed) selection[name.topic].insert(name.partition);
  const FoundGroup group = find_group(job);
  const Partitions partitions = chosen_partitions(job, group, selection);
  if (partitions.empty()) job.refuse(concat("Group ", group.id, " has no offsets yet, so name a topic."));
  require_no_members(job, group);
  const Offsets offsets = new_offsets(job, group, find_leaders(job, partitions), target);
  auto states = topic_states(job, partitions);
  for (const auto& [name, change] : target.previewed)
    if (change.topic_state && change.topic_state != states[name.topic])
      job.conflict(concat("The topic ", name.topic, " was created again, or has got more partitions."));
  if (!is_dry_run) set_offsets(job, group, offsets);
  Json answer = offset_changes(group, offsets, is_dry_run);
  for (Json& one : answer["data"]) one["topic_state"] = states[one["topic_name"].get<std::string>()];
  return answer;
}

void remove_offsets(Job& job, const FoundGroup& group, const Offsets& offsets) {
  std::vector<TopicPartition> partitions;
  std::set<std::string> topics;
  for (const auto& [name, offset] : offsets) {
    partitions.push_back(name);
    topics.insert(name.topic);
  }
  if (!group.is_share()) return job.check(job.ask(client::delete_offsets(group.known(), partitions)));
  for (const auto& [topic, outcome] : job.ask(client::delete_share_offsets(group.known(), topics)))
    job.take(outcome);
}

// The coordinator checks this, too, but not in a dry run, and it deletes the offsets of the other topics.
void require_unread(Job& job, const FoundGroup& group, const Offsets& offsets) {
  if (!group.has_members) return;
  if (group.is_share() || group.type == "streams") return require_no_members(job, group);
  for (const GroupMember& member : job.call(cluster::group, group.id).members) {
    for (const TopicPartition& assigned : member.assignment) {
      const auto first = offsets.lower_bound({assigned.topic, 0});
      if (first != offsets.end() && first->first.topic == assigned.topic)
        job.refuse(
            concat("Members of group ", group.id, " read topic ", assigned.topic, ". Stop them first."));
    }
  }
}

Json delete_offsets(Job& job) {
  const bool is_dry_run = job.is_dry_run();
  const Selection selection = selection_in_body(job);
  const FoundGroup group = find_group(job);
  if (!group.exists) job.fail(cluster::no_such_group(group.id).error());
  for (const auto& [topic, numbers] : selection)
    if (group.is_share() && !numbers.empty())
      job.refuse("The offsets of a share group can be deleted only for whole topics.");
  Offsets deleted;
  for (const auto& [name, partition] : chosen_partitions(job, group, selection))
    if (group.offsets.contains(name)) deleted[name] = -1;
  require_unread(job, group, deleted);
  if (!is_dry_run && !deleted.empty()) {
    job.begin_change();
    remove_offsets(job, group, deleted);
  }
  return offset_changes(group, deleted, is_dry_run);
}

Json delete_any_group(Job& job) {
  job.call(cluster::delete_group, job.request.parameter("group_id"));
  return {};
}

}  // namespace

Rows offset_rows() {
  return {
      Row("POST", "/barnabas/v1/clusters/{cluster_id}/groups/{group_id}/offsets:reset", "resetOffsets",
          "Sets the offsets of a consumer, share or streams group without members.", kReadGroup,
          reset_offsets, "OffsetChangeList", "ResetOffsetsRequest"),
      Row("POST", "/barnabas/v1/clusters/{cluster_id}/groups/{group_id}/offsets:delete", "deleteOffsets",
          "Deletes offsets of a consumer, share or streams group.",
          Right{Operation::kDelete, ResourceType::kGroup}, delete_offsets, "OffsetChangeList",
          "DeleteOffsetsRequest"),
      Row("DELETE", "/barnabas/v1/clusters/{cluster_id}/groups/{group_id}", "deleteGroup",
          "Deletes a group of any type that has no members.", Right{Operation::kDelete, ResourceType::kGroup},
          delete_any_group, ""),
  };
}

}  // namespace barnabas::services::operations
