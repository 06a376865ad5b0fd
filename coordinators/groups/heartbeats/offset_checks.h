// Checks whether a request may commit or fetch the offsets of a consumer or streams group.
#pragma once

#include <algorithm>
#include <cstdint>

#include "coordinators/groups/commands.h"

namespace barnabas::groups {

// The error for an outdated epoch. Classic members and old requests know epochs as generations.
template <class Member>
ErrorCode stale_epoch(const Member& member, bool is_old_request) {
  return member.is_classic() || is_old_request ? ErrorCode::kIllegalGeneration : ErrorCode::kStaleMemberEpoch;
}

// Accepts a commit with an older epoch if the member has owned everything in it since that epoch:
// `has_owned_all(member)`.
template <class Group, class HasOwnedAll>
ErrorCode check_commit(const Group& group, const CommitCommand& command, bool transactional,
                       const HasOwnedAll& has_owned_all) {
  const std::int32_t epoch = command.generation_id;
  if (epoch < 0 && group.members().empty()) return ErrorCode::kNone;
  // Old producers send no member id.
  if (transactional && epoch == -1 && command.member_id.empty() && !command.instance_id) {
    return ErrorCode::kNone;
  }
  const auto* member = group.find(command.member_id);
  if (member == nullptr) return ErrorCode::kUnknownMemberId;
  if (!transactional && !member->is_classic() && !command.expects_group_not_found) {
    return ErrorCode::kUnsupportedVersion;
  }
  if (epoch == member->epoch) return ErrorCode::kNone;
  return epoch < member->epoch && has_owned_all(*member)
             ? ErrorCode::kNone
             : stale_epoch(*member, !command.expects_group_not_found);
}

// Whether the member has owned all partitions of the commit since the epoch of the commit. `find_id(topic)`
// returns the id of a topic in the member's assignment, as an optional or a pointer.
template <class Member, class FindId>
bool has_owned_since(const Member& member, const CommitCommand& command, const FindId& find_id) {
  return std::all_of(command.topics.begin(), command.topics.end(), [&](const CommitTopic& topic) {
    const auto id = find_id(topic);
    return id && std::all_of(topic.partitions.begin(), topic.partitions.end(),
                             [&](const CommitPartition& partition) {
                               const auto since = member.epoch_of(*id, partition.index);
                               return since && *since <= command.generation_id;
                             });
  });
}

template <class Group>
ErrorCode check_fetch(const Group& group, const FetchOffsetsCommand& command) {
  if (!command.member_id && command.member_epoch < 0) return ErrorCode::kNone;
  const auto* member = group.find(command.member_id.value_or(""));
  if (member == nullptr) return ErrorCode::kUnknownMemberId;
  return command.member_epoch == member->epoch ? ErrorCode::kNone : stale_epoch(*member, false);
}

}  // namespace barnabas::groups
