#include "services/admin/cluster/groups.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "client/admin/groups.h"
#include "protocol/messages/consumer_group_describe_request.h"
#include "protocol/messages/consumer_group_describe_response.h"
#include "protocol/messages/describe_groups_request.h"
#include "protocol/messages/describe_groups_response.h"
#include "services/admin/cluster/coordinators.h"
#include "services/admin/cluster/errors.h"
#include "services/admin/cluster/offsets.h"
#include "services/admin/cluster/topics.h"

namespace barnabas::admin::cluster {
namespace {

using protocol::ConsumerGroupDescribeResponse;
using protocol::DescribeGroupsResponse;
using protocol::ErrorCode;

// Before version 6, this state stands for a group that does not exist.
constexpr std::string_view kDead = "Dead";
constexpr std::string_view kConsumerProtocol = "consumer";

Pending<DescribeGroupsResponse> ask_classic(Requester& requester, std::int32_t coordinator, GroupIds ids) {
  protocol::DescribeGroupsRequest request;
  request.groups = std::move(ids);
  return requester.to_node<DescribeGroupsResponse>(coordinator, std::move(request));
}

Pending<ConsumerGroupDescribeResponse> ask_consumer(Requester& requester, std::int32_t coordinator,
                                                    GroupIds ids) {
  protocol::ConsumerGroupDescribeRequest request;
  request.group_ids = std::move(ids);
  return requester.to_node<ConsumerGroupDescribeResponse>(coordinator, std::move(request));
}

// Nullopt if the group does not exist or has another type.
std::optional<GroupInfo> info_of(DescribeGroupsResponse::DescribedGroup&& group, std::int32_t coordinator) {
  if (group.error_code != 0 || group.group_state == kDead) return std::nullopt;
  GroupInfo info;
  info.group_id = std::move(group.group_id);
  info.state = std::move(group.group_state);
  info.protocol_type = std::move(group.protocol_type);
  info.assignor = std::move(group.protocol_data);
  info.coordinator = coordinator;
  const bool is_consumer = info.protocol_type == kConsumerProtocol;
  for (auto& member : group.members) {
    GroupMember& shown = info.members.emplace_back();
    shown.member_id = std::move(member.member_id);
    shown.instance_id = std::move(member.group_instance_id);
    shown.client_id = std::move(member.client_id);
    shown.client_host = std::move(member.client_host);
    if (is_consumer) shown.assignment = client::assigned_partitions(member.member_assignment);
  }
  return info;
}

std::optional<GroupInfo> info_of(ConsumerGroupDescribeResponse::DescribedGroup&& group,
                                 std::int32_t coordinator) {
  if (group.error_code != 0) return std::nullopt;
  GroupInfo info;
  info.group_id = std::move(group.group_id);
  info.state = std::move(group.group_state);
  info.type = "consumer";
  info.protocol_type = kConsumerProtocol;
  info.assignor = std::move(group.assignor_name);
  info.coordinator = coordinator;
  for (auto& member : group.members) {
    GroupMember& shown = info.members.emplace_back();
    shown.member_id = std::move(member.member_id);
    shown.instance_id = std::move(member.instance_id);
    shown.client_id = std::move(member.client_id);
    shown.client_host = std::move(member.client_host);
    for (const auto& topic : member.assignment.topic_partitions)
      for (const std::int32_t number : topic.partitions)
        shown.assignment.push_back({topic.topic_name, number});
    std::ranges::sort(shown.assignment);
  }
  return info;
}

template <class Response>
using Asked = std::vector<std::pair<std::int32_t, Pending<Response>>>;  // by coordinator

// Adds the groups of the responses; skips those that were deleted meanwhile.
template <class Response>
std::optional<BackendError> collect(Asked<Response>& asked, std::vector<GroupInfo>& infos) {
  for (auto& [coordinator, pending] : asked) {
    auto response = pending.get();
    if (!response) return std::move(response.error());
    for (auto& group : response->groups) {
      if (group.error_code != 0 && !is_left_out(group.error_code)) return refuse(group.error_code).error();
      if (auto info = info_of(std::move(group), coordinator)) infos.push_back(std::move(*info));
    }
  }
  return std::nullopt;
}

}  // namespace

Outcome<Done> check_coordinator(Requester& requester, const std::string& group_id) {
  const auto coordinator = find_coordinator(requester, group_id);
  if (!coordinator) return unexpected(coordinator.error());
  const auto response = ask_classic(requester, *coordinator, {group_id}).get();
  if (!response) return unexpected(response.error());
  for (const auto& group : response->groups)
    if (group.error_code != 0 && !is_left_out(group.error_code)) return refuse(group.error_code);
  return Done{};
}

Outcome<std::vector<GroupOffset>> committed(Requester& requester, const std::string& group_id) {
  const auto coordinator = coordinator_of(requester, group_id);
  if (!coordinator) return unexpected(coordinator.error());
  const auto found =
      requester
          .begin<client::CommittedOffsets>([&](const auto& admin, auto done) {
            client::fetch_offsets(admin, client::Coordinator::at(*coordinator, group_id), std::move(done));
          })
          .get();
  if (!found) return unexpected(found.error());
  std::vector<GroupOffset> offsets;
  for (const auto& [partition, stored] : *found) offsets.push_back({partition, stored.offset});
  return offsets;
}

Outcome<std::vector<GroupInfo>> groups(Requester& requester) {
  auto listed = list_groups(requester);
  if (!listed) return unexpected(std::move(listed.error()));
  Asked<DescribeGroupsResponse> classic;
  for (auto& [broker, ids] : (*listed)["classic"])
    classic.emplace_back(broker, ask_classic(requester, broker, std::move(ids)));
  Asked<ConsumerGroupDescribeResponse> consumer;
  for (auto& [broker, ids] : (*listed)["consumer"])
    consumer.emplace_back(broker, ask_consumer(requester, broker, std::move(ids)));
  std::vector<GroupInfo> infos;
  if (auto error = collect(classic, infos)) return unexpected(std::move(*error));
  if (auto error = collect(consumer, infos)) return unexpected(std::move(*error));
  std::ranges::sort(infos, {}, &GroupInfo::group_id);
  return infos;
}

Outcome<GroupInfo> group(Requester& requester, const std::string& group_id) {
  const auto coordinator = coordinator_of(requester, group_id);
  if (!coordinator) return unexpected(coordinator.error());
  auto asked_classic = ask_classic(requester, *coordinator, {group_id});
  auto asked_consumer = ask_consumer(requester, *coordinator, {group_id});
  auto classic = asked_classic.get();
  if (!classic) return unexpected(std::move(classic.error()));
  if (classic->groups.empty()) return no_such_group(group_id);
  auto& described = classic->groups.front();
  const std::int16_t error = described.error_code;
  const std::string message = described.error_message.value_or("");
  if (auto info = info_of(std::move(described), *coordinator)) return std::move(*info);
  // Brokers before Kafka 3.7 do not know this request.
  auto consumer = asked_consumer.get();
  if (consumer && !consumer->groups.empty()) {
    if (auto info = info_of(std::move(consumer->groups.front()), *coordinator)) return std::move(*info);
  }
  if (error != 0) return refuse(protocol::error_from_wire(error), message);
  return no_such_group(group_id);
}

Outcome<std::vector<GroupOffset>> group_offsets(Requester& requester, const std::string& group_id) {
  auto offsets = committed(requester, group_id);
  if (!offsets || offsets->empty()) return offsets;
  std::vector<std::string> names;
  for (const GroupOffset& offset : *offsets)
    if (names.empty() || names.back() != offset.partition.topic) names.push_back(offset.partition.topic);
  const auto topics = find_topics(requester, names);
  if (!topics) return unexpected(topics.error());
  Leaders leaders = leaders_of(*topics);
  std::erase_if(leaders, [&](const auto& entry) {
    return !std::ranges::binary_search(*offsets, entry.first, {}, &GroupOffset::partition);
  });
  const auto ends = OffsetSearch(requester, leaders, OffsetSearch::kLatest, Isolation::kUncommitted).get();
  if (!ends) return unexpected(ends.error());
  for (GroupOffset& offset : *offsets)
    if (const auto end = ends->find(offset.partition); end != ends->end())
      offset.log_end_offset = end->second;
  return offsets;
}

Outcome<Done> delete_group(Requester& requester, const std::string& group_id) {
  const auto coordinator = coordinator_of(requester, group_id);
  if (!coordinator) return unexpected(coordinator.error());
  const auto deleted =
      requester
          .begin<void>([&](const auto& admin, auto done) {
            client::delete_group(admin, client::Coordinator::at(*coordinator, group_id), std::move(done));
          })
          .get();
  if (!deleted) return unexpected(deleted.error());
  return Done{};
}

}  // namespace barnabas::admin::cluster
