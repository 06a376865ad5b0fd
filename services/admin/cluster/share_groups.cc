#include "services/admin/cluster/share_groups.h"

#include <algorithm>
#include <map>
#include <utility>

#include "protocol/messages/describe_share_group_offsets_request.h"
#include "protocol/messages/describe_share_group_offsets_response.h"
#include "protocol/messages/share_group_describe_request.h"
#include "protocol/messages/share_group_describe_response.h"
#include "services/admin/cluster/coordinators.h"
#include "services/admin/cluster/errors.h"

namespace barnabas::admin::cluster {
namespace {

using protocol::DescribeShareGroupOffsetsResponse;
using protocol::ShareGroupDescribeResponse;
using ShareOffsets = std::vector<ShareOffset>;

// The groups of one coordinator: their members and their offsets.
struct AskedShares {
  std::int32_t coordinator;
  Pending<ShareGroupDescribeResponse> groups;
  Pending<DescribeShareGroupOffsetsResponse> offsets;
};

AskedShares ask_shares(Requester& requester, std::int32_t coordinator, GroupIds ids) {
  protocol::DescribeShareGroupOffsetsRequest offsets;
  for (const std::string& id : ids) {
    auto& group = offsets.groups.emplace_back();
    group.group_id = id;
    group.topics.reset();
  }
  protocol::ShareGroupDescribeRequest groups;
  groups.group_ids = std::move(ids);
  return {coordinator, requester.to_node<ShareGroupDescribeResponse>(coordinator, std::move(groups)),
          requester.to_node<DescribeShareGroupOffsetsResponse>(coordinator, std::move(offsets))};
}

// Sorted by partition.
ShareOffsets offsets_of(
    const DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponseGroup& group) {
  ShareOffsets offsets;
  for (const auto& topic : group.topics) {
    for (const auto& partition : topic.partitions) {
      ShareOffset& offset = offsets.emplace_back();
      offset.partition = {topic.topic_name, partition.partition_index};
      if (partition.error_code != 0 || partition.start_offset < 0) continue;
      offset.start_offset = partition.start_offset;
      if (partition.lag >= 0) offset.lag = partition.lag;
    }
  }
  std::ranges::sort(offsets, {}, &ShareOffset::partition);
  return offsets;
}

ShareGroupInfo info_of(ShareGroupDescribeResponse::DescribedGroup&& group, std::int32_t coordinator) {
  ShareGroupInfo info;
  info.group_id = std::move(group.group_id);
  info.state = std::move(group.group_state);
  info.coordinator = coordinator;
  for (auto& member : group.members) {
    GroupMember& shown = info.members.emplace_back();
    shown.member_id = std::move(member.member_id);
    shown.client_id = std::move(member.client_id);
    shown.client_host = std::move(member.client_host);
    for (const auto& topic : member.assignment.topic_partitions)
      for (const std::int32_t number : topic.partitions)
        shown.assignment.push_back({topic.topic_name, number});
    std::ranges::sort(shown.assignment);
  }
  return info;
}

struct DescribedShares {
  std::vector<ShareGroupInfo> groups;
  std::map<std::string, ShareOffsets> offsets;  // by group
};

// With `only`, fails if that group does not exist; otherwise skips groups that were deleted meanwhile.
Outcome<DescribedShares> read_shares(AskedShares asked, const std::string* only = nullptr) {
  auto groups = asked.groups.get();
  if (!groups) return unexpected(std::move(groups.error()));
  DescribedShares all;
  for (auto& group : groups->groups) {
    if (group.error_code == 0)
      all.groups.push_back(info_of(std::move(group), asked.coordinator));
    else if (only != nullptr || !is_left_out(group.error_code))
      return refuse(group.error_code, group.error_message);
  }
  if (only != nullptr && all.groups.empty()) return no_such_group(*only);
  auto offsets = asked.offsets.get();
  if (!offsets) return unexpected(std::move(offsets.error()));
  for (const auto& group : offsets->groups) {
    if (group.error_code != 0 && !is_left_out(group.error_code))
      return refuse(group.error_code, group.error_message);
    all.offsets[group.group_id] = offsets_of(group);
  }
  for (ShareGroupInfo& info : all.groups)
    for (const ShareOffset& offset : all.offsets[info.group_id]) info.partitions.push_back(offset.partition);
  return all;
}

Outcome<DescribedShares> read_share(Requester& requester, const std::string& group_id) {
  const auto coordinator = coordinator_of(requester, group_id);
  if (!coordinator) return unexpected(coordinator.error());
  return read_shares(ask_shares(requester, *coordinator, {group_id}), &group_id);
}

}  // namespace

Outcome<std::vector<ShareGroupInfo>> share_groups(Requester& requester) {
  auto listed = list_groups(requester);
  if (!listed) return unexpected(std::move(listed.error()));
  std::vector<AskedShares> asked;
  for (auto& [broker, ids] : (*listed)["share"])
    asked.push_back(ask_shares(requester, broker, std::move(ids)));
  std::vector<ShareGroupInfo> infos;
  for (AskedShares& one : asked) {
    auto described = read_shares(std::move(one));
    if (!described) return unexpected(std::move(described.error()));
    std::ranges::move(described->groups, std::back_inserter(infos));
  }
  std::ranges::sort(infos, {}, &ShareGroupInfo::group_id);
  return infos;
}

Outcome<ShareGroupInfo> share_group(Requester& requester, const std::string& group_id) {
  auto described = read_share(requester, group_id);
  if (!described) return unexpected(std::move(described.error()));
  return std::move(described->groups.front());
}

Outcome<ShareOffsets> share_offsets(Requester& requester, const std::string& group_id) {
  auto described = read_share(requester, group_id);
  if (!described) return unexpected(std::move(described.error()));
  return std::move(described->offsets[group_id]);
}

}  // namespace barnabas::admin::cluster
