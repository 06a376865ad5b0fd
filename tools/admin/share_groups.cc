#include "tools/admin/share_groups.h"

#include "common/logging.h"
#include "protocol/messages/alter_share_group_offsets_request.h"
#include "protocol/messages/alter_share_group_offsets_response.h"
#include "protocol/messages/delete_share_group_offsets_request.h"
#include "protocol/messages/delete_share_group_offsets_response.h"
#include "protocol/messages/describe_share_group_offsets_request.h"
#include "protocol/messages/describe_share_group_offsets_response.h"
#include "protocol/messages/share_group_describe_request.h"
#include "protocol/messages/share_group_describe_response.h"
#include "tools/framework/print.h"

namespace barnabas::tools {
namespace {

using protocol::ErrorCode;

const Logger share_groups_logger("org.apache.kafka.clients.admin");

template <class T>
std::optional<T> unless_negative(T value) {
  return value < 0 ? std::nullopt : std::optional(value);
}

}  // namespace

GroupDescription describe_share_group(AdminClient& admin, const std::string& id) {
  protocol::ShareGroupDescribeRequest request;
  request.group_ids = {id};
  auto response =
      admin.ask<protocol::ShareGroupDescribeResponse>("describeShareGroups", Coordinator{id}, request);
  auto& group = response.groups.at(0);
  throw_if_error(group.error_code, std::move(group.error_message));
  GroupDescription out;
  out.id = id;
  out.state = std::move(group.group_state);
  out.assignor = std::move(group.assignor_name);
  out.epoch = group.group_epoch;
  out.target_epoch = group.assignment_epoch;
  out.coordinator = find_coordinator(admin, {id});
  for (auto& member : group.members) {
    GroupMember& added = out.members.emplace_back();
    added.id = std::move(member.member_id);
    added.client_id = std::move(member.client_id);
    added.host = std::move(member.client_host);
    added.epoch = member.member_epoch;
    for (const auto& topic : member.assignment.topic_partitions)
      for (const std::int32_t partition : topic.partitions)
        added.assigned.push_back({topic.topic_name, partition});
  }
  return out;
}

std::map<TopicPartition, std::optional<ShareOffset>> share_offsets(AdminClient& admin,
                                                                   const std::string& group) {
  protocol::DescribeShareGroupOffsetsRequest request;
  auto& wanted = request.groups.emplace_back();
  wanted.group_id = group;
  wanted.topics = std::nullopt;
  const auto response = admin.ask<protocol::DescribeShareGroupOffsetsResponse>("describeShareGroupOffsets",
                                                                               Coordinator{group}, request);
  std::map<TopicPartition, std::optional<ShareOffset>> offsets;
  for (const auto& found : response.groups) {
    throw_if_error(found.error_code, found.error_message);
    for (const auto& topic : found.topics) {
      for (const auto& partition : topic.partitions) {
        const TopicPartition name{topic.topic_name, partition.partition_index};
        if (partition.error_code != 0) {
          share_groups_logger.warn("Skipping return offset for ", name, " due to error ",
                                   partition.error_code, ": ", partition.error_message.value_or("null"), ".");
          continue;
        }
        auto& offset = offsets[name];
        if (partition.start_offset < 0) continue;
        offset = {.start = partition.start_offset,
                  .leader_epoch = unless_negative(partition.leader_epoch),
                  .lag = unless_negative(partition.lag)};
      }
    }
  }
  return offsets;
}

void alter_share_offsets(AdminClient& admin, const std::string& group,
                         const std::map<TopicPartition, std::int64_t>& offsets) {
  protocol::AlterShareGroupOffsetsRequest request;
  request.group_id = group;
  for (const auto& [partition, offset] : offsets) {
    if (request.topics.empty() || request.topics.back().topic_name != partition.topic)
      request.topics.emplace_back().topic_name = partition.topic;
    auto& added = request.topics.back().partitions.emplace_back();
    added.partition_index = partition.partition;
    added.start_offset = offset;
  }
  const auto response = admin.ask<protocol::AlterShareGroupOffsetsResponse>("alterShareGroupOffsets",
                                                                            Coordinator{group}, request);
  // An error of the group is one of all its partitions.
  ErrorCode error = protocol::error_from_wire(response.error_code);
  std::vector<TopicPartition> failed;
  if (error != ErrorCode::kNone)
    for (const auto& [partition, offset] : offsets) failed.push_back(partition);
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code == 0) continue;
      error = protocol::error_from_wire(partition.error_code);
      failed.push_back({topic.topic_name, partition.partition_index});
    }
  }
  if (!failed.empty()) {
    throw Failure(error, concat("Failed altering group offsets for the following partitions: [",
                                joined(failed, ", "), "]"));
  }
}

std::map<std::string, std::optional<Failure>> delete_share_offsets(AdminClient& admin,
                                                                   const std::string& group,
                                                                   const std::vector<std::string>& topics) {
  protocol::DeleteShareGroupOffsetsRequest request;
  request.group_id = group;
  std::map<std::string, std::optional<Failure>> errors;
  for (const std::string& topic : topics) {
    const std::string reason =
        concat("Offset deletion result for topic \"", topic, "\" was not included in the response");
    if (errors.emplace(topic, Failure(std::string(kIllegalArgument), reason)).second)
      request.topics.emplace_back().topic_name = topic;
  }
  const auto response = admin.ask<protocol::DeleteShareGroupOffsetsResponse>("deleteShareGroupOffsets",
                                                                             Coordinator{group}, request);
  throw_if_error(response.error_code, response.error_message);
  for (const auto& topic : response.responses) {
    auto& error = errors[topic.topic_name];
    error.reset();
    if (topic.error_code != 0)
      error.emplace(protocol::error_from_wire(topic.error_code), topic.error_message);
  }
  return errors;
}

}  // namespace barnabas::tools
