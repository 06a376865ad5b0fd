#include "tools/admin/groups.h"

#include <algorithm>
#include <cctype>
#include <set>

#include "protocol/messages/consumer_group_describe_request.h"
#include "protocol/messages/consumer_group_describe_response.h"
#include "protocol/messages/describe_groups_request.h"
#include "protocol/messages/describe_groups_response.h"
#include "protocol/messages/offset_delete_request.h"
#include "protocol/messages/offset_delete_response.h"
#include "tools/framework/print.h"

namespace barnabas::tools {
namespace {

using protocol::ErrorCode;

std::vector<TopicPartition> partitions_of(
    const protocol::ConsumerGroupDescribeResponse::Assignment& assignment) {
  std::vector<TopicPartition> out;
  for (const auto& topic : assignment.topic_partitions)
    for (const std::int32_t partition : topic.partitions) out.push_back({topic.topic_name, partition});
  return out;
}

GroupDescription to_description(protocol::ConsumerGroupDescribeResponse::DescribedGroup& group) {
  GroupDescription out{group.group_id,
                       group.group_state,
                       group.assignor_name,
                       group.group_epoch,
                       group.assignment_epoch,
                       {},
                       {}};
  for (auto& member : group.members) {
    out.members.push_back({std::move(member.member_id), member.instance_id.value_or(""),
                           std::move(member.client_id), std::move(member.client_host),
                           partitions_of(member.assignment), partitions_of(member.target_assignment),
                           member.member_epoch,
                           member.member_type < 0 ? std::nullopt : std::optional(member.member_type == 1)});
  }
  return out;
}

GroupDescription to_description(protocol::DescribeGroupsResponse::DescribedGroup& group) {
  GroupDescription out{group.group_id, group.group_state, group.protocol_data, {}, {}, {}, {}};
  for (auto& member : group.members) {
    out.members.push_back({std::move(member.member_id), member.group_instance_id.value_or(""),
                           std::move(member.client_id), std::move(member.client_host),
                           client::assigned_partitions(member.member_assignment), std::nullopt, std::nullopt,
                           std::nullopt});
  }
  return out;
}

GroupDescription describe_classic_group(AdminClient& admin, const std::string& id,
                                        const std::optional<std::string>& earlier_message) {
  protocol::DescribeGroupsRequest request;
  request.groups = {id};
  auto response =
      admin.ask<protocol::DescribeGroupsResponse>("describeConsumerGroups", Coordinator{id}, request);
  auto& group = response.groups.at(0);
  const bool missing = protocol::error_from_wire(group.error_code) == ErrorCode::kGroupIdNotFound;
  throw_if_error(group.error_code, missing && earlier_message ? earlier_message : group.error_message);
  if (!group.protocol_type.empty() && group.protocol_type != "consumer") {
    throw Failure(std::string(kIllegalArgument),
                  concat("GroupId ", id, " is not a consumer group (", group.protocol_type, ")."));
  }
  return to_description(group);
}

// With ConsumerGroupDescribe, which knows only groups of the consumer protocol, then with DescribeGroups.
GroupDescription describe_any_group(AdminClient& admin, const std::string& id) {
  protocol::ConsumerGroupDescribeRequest request;
  request.group_ids = {id};
  std::optional<std::string> message;
  try {
    auto response = admin.ask<protocol::ConsumerGroupDescribeResponse>("describeConsumerGroups",
                                                                       Coordinator{id}, request);
    auto& group = response.groups.at(0);
    const auto code = protocol::error_from_wire(group.error_code);
    if (code != ErrorCode::kGroupIdNotFound && code != ErrorCode::kUnsupportedVersion) {
      throw_if_error(group.error_code, group.error_message);
      return to_description(group);
    }
    message = group.error_message;
  } catch (const Failure& failure) {
    if (failure.code() != ErrorCode::kUnsupportedVersion) throw;
  }
  return describe_classic_group(admin, id, message);
}

std::vector<client::Node> brokers_of(AdminClient& admin) {
  try {
    return admin.nodes().nodes;
  } catch (const Failure& failure) {
    throw Failure("org.apache.kafka.common.KafkaException", "Failed to find brokers to send ListGroups",
                  failure.code());
  }
}

}  // namespace

client::Node find_coordinator(AdminClient& admin, const Coordinator& coordinator) {
  return admin.wait<client::Node>(
      "findCoordinator", [&](const auto& asker, auto done) { asker.find(coordinator, std::move(done)); });
}

std::vector<std::string> parse_filter(std::string_view text, Names known, std::string_view what) {
  const auto lower_case = [](std::string_view name) {
    std::string out;
    for (const char letter : name) out += static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
    return out;
  };
  std::vector<std::string> out;
  for (const std::string& part : split(text, ',')) {
    const auto found = std::ranges::find(known, lower_case(part), lower_case);
    if (found == known.end()) {
      throw Failure(std::string(kIllegalArgument),
                    concat("Invalid ", what, " list '", text, "'. Valid ", what,
                           what.ends_with('s') ? "" : "s", " are: ", joined(known, ", ")));
    }
    out.emplace_back(*found);
  }
  return out;
}

std::vector<GroupListing> list_groups(AdminClient& admin, const std::vector<std::string>& states,
                                      const std::vector<std::string>& types) {
  const std::vector<client::Node> brokers = brokers_of(admin);
  return admin.wait<std::vector<GroupListing>>("listGroups", [&](const auto& asker, auto done) {
    client::list_groups(asker, brokers, states, types, std::move(done));
  });
}

std::vector<GroupListing> list_consumer_groups(AdminClient& admin, const std::vector<std::string>& states,
                                               const std::vector<std::string>& types) {
  std::vector<GroupListing> groups = list_groups(admin, states, types);
  std::erase_if(groups, [](const GroupListing& group) {
    return (!group.protocol.empty() && group.protocol != "consumer") || group.type == "Share" ||
           group.type == "Streams";
  });
  return groups;
}

std::vector<std::string> list_group_ids(AdminClient& admin, std::string_view type) {
  std::vector<std::string> ids;
  for (GroupListing& group : wrapping_errors([&] { return list_groups(admin, {}, {std::string(type)}); }))
    ids.push_back(std::move(group.id));
  return ids;
}

std::string assignment_text(const std::vector<TopicPartition>& assignment) {
  std::map<std::string, std::set<std::int32_t>> topics;
  for (const TopicPartition& partition : assignment) topics[partition.topic].insert(partition.partition);
  std::vector<std::string> parts;
  for (const auto& [topic, partitions] : topics) parts.push_back(concat(topic, ":", joined(partitions)));
  return joined(parts, ";");
}

GroupDescription describe_consumer_group(AdminClient& admin, const std::string& group) {
  GroupDescription description = describe_any_group(admin, group);
  description.coordinator = find_coordinator(admin, {group});
  return description;
}

CommittedOffsets committed_offsets(AdminClient& admin, const std::string& group) {
  return admin.wait<CommittedOffsets>("listConsumerGroupOffsets", [&](const auto& asker, auto done) {
    client::fetch_offsets(asker, {group}, std::move(done));
  });
}

void commit_offsets(AdminClient& admin, const std::string& group, const CommittedOffsets& offsets,
                    const Membership& membership) {
  admin.wait<void>("alterConsumerGroupOffsets", [&](const auto& asker, auto done) {
    client::commit_offsets(asker, {group}, offsets, membership, std::move(done));
  });
}

void delete_group(AdminClient& admin, const std::string& group) {
  admin.wait<void>("deleteConsumerGroups", [&](const auto& asker, auto done) {
    client::delete_group(asker, {group}, std::move(done));
  });
}

std::map<TopicPartition, std::int16_t> delete_offsets(AdminClient& admin, const std::string& group,
                                                      const std::vector<TopicPartition>& partitions) {
  protocol::OffsetDeleteRequest request;
  request.group_id = group;
  for (const TopicPartition& partition : partitions) {
    if (request.topics.empty() || request.topics.back().name != partition.topic)
      request.topics.emplace_back().name = partition.topic;
    request.topics.back().partitions.emplace_back().partition_index = partition.partition;
  }
  const auto response =
      admin.ask<protocol::OffsetDeleteResponse>("deleteConsumerGroupOffsets", Coordinator{group}, request);
  throw_if_error(response.error_code);
  std::map<TopicPartition, std::int16_t> errors;
  for (const auto& topic : response.topics)
    for (const auto& partition : topic.partitions)
      errors[{topic.name, partition.partition_index}] = partition.error_code;
  return errors;
}

}  // namespace barnabas::tools
