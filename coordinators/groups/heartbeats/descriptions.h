// Descriptions of groups: the fields that all protocols fill in the same way.
#pragma once

#include <utility>
#include <vector>

#include "coordinators/groups/heartbeats/commands.h"

namespace barnabas::groups {

// Without members.
template <class Description, class Group>
Description describe_group(const Group& group) {
  Description out;
  out.group_id = group.id();
  out.state = group_state_name(group.state());
  out.epoch = group.epoch();
  out.target_epoch = group.target_epoch();
  out.members.reserve(group.members().size());
  return out;
}

template <class Described, class Member>
Described describe_subscriber(const Member& member, std::vector<DescribedTopic>&& assignment) {
  Described out;
  out.member_id = member.id;
  out.rack_id = member.rack_id;
  out.epoch = member.epoch;
  out.client_id = member.client_id;
  out.client_host = member.client_host;
  out.topics.assign(member.topics.begin(), member.topics.end());
  out.assignment = std::move(assignment);
  return out;
}

}  // namespace barnabas::groups
