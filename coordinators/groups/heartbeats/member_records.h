// The parts of members' records that all protocols have. Each protocol adds its own fields.
#pragma once

#include <string>
#include <vector>

#include "coordinators/groups/heartbeats/assignment.h"
#include "coordinators/groups/heartbeats/member.h"
#include "coordinators/groups/heartbeats/records.h"

namespace barnabas::groups {

// --- Member metadata ---

template <class MemberRecord>
MemberRecord member_record(const std::string& group_id, const HeartbeatMember& member) {
  auto record = tombstone<MemberRecord>(group_id, member.id);
  auto& value = record.value.emplace();
  value.rack_id = member.rack_id;
  value.client_id = member.client_id;
  value.client_host = member.client_host;
  return record;
}
template <class Value>
void read_metadata(const Value& value, HeartbeatMember& member) {
  member.rack_id = value.rack_id;
  member.client_id = value.client_id;
  member.client_host = value.client_host;
}

// --- Current assignment ---

template <class CurrentRecord>
CurrentRecord current_record(const std::string& group_id, const HeartbeatMember& member) {
  auto record = tombstone<CurrentRecord>(group_id, member.id);
  auto& value = record.value.emplace();
  value.member_epoch = member.epoch;
  value.previous_member_epoch = member.previous_epoch;
  return record;
}
template <class Value>
void read_epochs(const Value& value, HeartbeatMember& member) {
  member.epoch = value.member_epoch;
  member.previous_epoch = value.previous_member_epoch;
}

// --- Target assignment of partitions, in consumer and share groups ---

template <class TargetRecord, class Partitions>
TargetRecord target_record(const std::string& group_id, const std::string& member_id,
                           const Partitions& partitions) {
  auto record = tombstone<TargetRecord>(group_id, member_id);
  using Topic = typename TargetRecord::Value::TopicPartition;
  record.value.emplace().topic_partitions = listed(partitions, &Topic::topic_id);
  return record;
}
template <class Value>
auto read_target(const Value& value) {
  return partitions_in(value.topic_partitions, &Value::TopicPartition::topic_id);
}

// --- Removal ---

template <class CurrentRecord, class TargetRecord, class MemberRecord, class Record>
void add_member_tombstones(const std::string& group_id, const std::string& member_id,
                           std::vector<Record>& records) {
  records.push_back(tombstone<CurrentRecord>(group_id, member_id));
  records.push_back(tombstone<TargetRecord>(group_id, member_id));
  records.push_back(tombstone<MemberRecord>(group_id, member_id));
}

// A static member comes back with the id `id`. Returns the member that inherits everything from `old`.
template <class CurrentRecord, class TargetRecord, class MemberRecord, class Group, class Member,
          class Record>
Member replace_member(const Group& group, const Member& old, const std::string& id, const auto& target_record,
                      std::vector<Record>& records) {
  Member fresh = old;
  fresh.id = id;
  fresh.epoch = 0;
  fresh.previous_epoch = 0;
  add_member_tombstones<CurrentRecord, TargetRecord, MemberRecord>(group.id(), old.id, records);
  records.push_back(member_record(group.id(), fresh));
  records.push_back(target_record(group.id(), id, group.target(old.id)));
  records.push_back(current_record(group.id(), fresh));
  return fresh;
}

}  // namespace barnabas::groups
