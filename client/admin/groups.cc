#include "client/admin/groups.h"

#include <algorithm>

#include "client/admin/first_error.h"
#include "client/admin/gathering.h"
#include "protocol/messages/consumer_protocol_assignment.h"
#include "protocol/messages/delete_groups_request.h"
#include "protocol/messages/delete_groups_response.h"
#include "protocol/messages/list_groups_request.h"
#include "protocol/messages/list_groups_response.h"
#include "protocol/messages/offset_commit_request.h"
#include "protocol/messages/offset_commit_response.h"
#include "protocol/messages/offset_fetch_request.h"
#include "protocol/messages/offset_fetch_response.h"

namespace barnabas::client {

void list_groups(const Admin& admin, const std::vector<Node>& brokers, const std::vector<std::string>& states,
                 const std::vector<std::string>& types, Callback<std::vector<GroupListing>> done) {
  using Groups = std::vector<GroupListing>;
  protocol::ListGroupsRequest request;
  request.states_filter = states;
  request.types_filter = types;
  const auto all =
      std::make_shared<Gathering<Groups>>([done = std::move(done)](Result<Groups, Error> groups) mutable {
        if (groups) std::ranges::sort(*groups, {}, &GroupListing::id);
        done(std::move(groups));
      });
  for (const Node& broker : brokers) {
    const auto listed = [all, id = broker.id](Result<protocol::ListGroupsResponse, Error> response) {
      if (!response) return all->fail(std::move(response.error()));
      if (response->error_code != 0) return all->fail(refusal(response->error_code).error());
      all->add([&](Groups& groups) {
        for (auto& group : response->groups) {
          // Brokers differ in the case of the first letter.
          if (!group.group_type.empty() && group.group_type[0] >= 'a') group.group_type[0] -= 'a' - 'A';
          groups.push_back({std::move(group.group_id), std::move(group.protocol_type),
                            std::move(group.group_state), std::move(group.group_type), id});
        }
      });
    };
    admin.ask<protocol::ListGroupsResponse>(Target{Target::Kind::kNode, broker.id}, request, listed);
  }
}

void delete_group(const Admin& admin, const Coordinator& group, Callback<void> done) {
  using Response = protocol::DeleteGroupsResponse;
  protocol::DeleteGroupsRequest request;
  request.groups_names = {group.key};
  admin.ask_for<Response>(group, std::move(request), first_error<Response>, std::move(done));
}

std::vector<TopicPartition> assigned_partitions(ByteView assignment) {
  std::vector<TopicPartition> partitions;
  protocol::Reader reader(assignment);
  const std::int16_t version = reader.int16();
  protocol::ConsumerProtocolAssignment decoded;
  // Later versions only append fields.
  if (reader.failed() || version < 0 ||
      !decoded.decode(reader, std::min(version, protocol::ConsumerProtocolAssignment::kMaxVersion)))
    return partitions;
  for (const auto& topic : decoded.assigned_partitions)
    for (const std::int32_t number : topic.partitions) partitions.push_back({topic.topic, number});
  std::ranges::sort(partitions);
  return partitions;
}

void fetch_offsets(const Admin& admin, const Coordinator& group, Callback<CommittedOffsets> done) {
  constexpr std::int16_t kLastWithOneGroup = 7;
  protocol::OffsetFetchRequest request;
  request.group_id = group.key;
  request.topics.reset();
  const auto read = [](const protocol::OffsetFetchResponse& response) -> Result<CommittedOffsets, Error> {
    if (auto fine = first_error(response); !fine) return unexpected(std::move(fine.error()));
    CommittedOffsets offsets;
    for (const auto& topic : response.topics) {
      for (const auto& partition : topic.partitions) {
        if (partition.committed_offset < 0) continue;
        offsets[{topic.name, partition.partition_index}] = {
            partition.committed_offset, partition.committed_leader_epoch, partition.metadata.value_or("")};
      }
    }
    return offsets;
  };
  admin.ask_for<protocol::OffsetFetchResponse>(group, std::move(request), read, std::move(done),
                                               kLastWithOneGroup);
}

void commit_offsets(const Admin& admin, const Coordinator& group, const CommittedOffsets& offsets,
                    const Membership& membership, Callback<void> done) {
  using Response = protocol::OffsetCommitResponse;
  constexpr std::int16_t kLastWithNames = 9;
  protocol::OffsetCommitRequest request;
  request.group_id = group.key;
  request.member_id = membership.member;
  request.generation_id_or_member_epoch = membership.generation;
  request.group_instance_id = membership.instance_id;
  for (const auto& [partition, committed] : offsets) {
    if (request.topics.empty() || request.topics.back().name != partition.topic)
      request.topics.emplace_back().name = partition.topic;
    auto& added = request.topics.back().partitions.emplace_back();
    added.partition_index = partition.partition;
    added.committed_offset = committed.offset;
    added.committed_leader_epoch = committed.leader_epoch;
    added.committed_metadata = committed.metadata;
  }
  admin.ask_for<Response>(group, std::move(request), first_error<Response>, std::move(done), kLastWithNames);
}

}  // namespace barnabas::client
