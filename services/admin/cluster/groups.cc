#include "services/admin/cluster/groups.h"

#include <algorithm>

#include "services/admin/cluster/coordinators.h"
#include "services/admin/cluster/offsets.h"
#include "services/admin/cluster/topics.h"

namespace barnabas::services::cluster {
namespace {

using ByCoordinator = std::map<std::int32_t, GroupIds>;

// The groups of a list, or one group, whose error is not left out.
struct WantedGroups {
  ByCoordinator ids;
  const std::string* only = nullptr;
};

Outcome<WantedGroups> all_of_type(Requester& requester, const std::string& type) {
  auto listed = list_groups(requester);
  if (!listed) return unexpected(std::move(listed.error()));
  return WantedGroups{std::move((*listed)[type])};
}

Outcome<WantedGroups> one_group(Requester& requester, const std::string& group_id) {
  const auto coordinator = coordinator_of(requester, group_id);
  if (!coordinator) return unexpected(coordinator.error());
  return WantedGroups{{{*coordinator, {group_id}}}, &group_id};
}

StreamsTasks tasks_of(std::vector<protocol::StreamsGroupDescribeResponse::TaskIds>&& tasks) {
  StreamsTasks out;
  for (auto& task : tasks) {
    std::ranges::sort(task.partitions);
    out.emplace(std::move(task.subtopology_id), std::move(task.partitions));
  }
  return out;
}

StreamsAssignment assignment_of(protocol::StreamsGroupDescribeResponse::Assignment&& assignment) {
  return {tasks_of(std::move(assignment.active_tasks)), tasks_of(std::move(assignment.standby_tasks)),
          tasks_of(std::move(assignment.warmup_tasks))};
}

StreamsGroupInfo info_of(client::StreamsGroup&& group, std::int32_t coordinator) {
  StreamsGroupInfo info;
  info.group_id = std::move(group.group_id);
  info.state = std::move(group.group_state);
  info.coordinator = coordinator;
  info.group_epoch = group.group_epoch;
  info.target_assignment_epoch = group.assignment_epoch;
  if (group.topology) {
    info.topology_epoch = group.topology->epoch;
    if (group.topology->subtopologies) {
      for (auto& one : *group.topology->subtopologies) {
        std::vector<std::string> read = one.source_topics;
        for (const auto& topic : one.repartition_source_topics) read.push_back(topic.name);
        info.subtopologies.push_back(
            {std::move(one.subtopology_id), std::move(one.source_topics), std::move(read)});
      }
    }
  }
  for (auto& member : group.members) {
    StreamsMember& shown = info.members.emplace_back();
    shown.member_id = std::move(member.member_id);
    shown.instance_id = std::move(member.instance_id);
    shown.client_id = std::move(member.client_id);
    shown.client_host = std::move(member.client_host);
    shown.process_id = std::move(member.process_id);
    shown.member_epoch = member.member_epoch;
    shown.topology_epoch = member.topology_epoch;
    shown.assignment = assignment_of(std::move(member.assignment));
    shown.target = assignment_of(std::move(member.target_assignment));
  }
  return info;
}

Group info_of(Group&& group, std::int32_t) {
  return std::move(group);
}

auto describe_streams(client::Destination coordinator, GroupIds ids) {
  return client::describe_streams_groups(std::move(coordinator), std::move(ids));
}

template <class Info, class T>
Outcome<std::vector<Info>> described(Requester& requester, const Outcome<WantedGroups>& wanted,
                                     client::AdminCall<client::Described<T>> (*describe)(client::Destination,
                                                                                         GroupIds)) {
  if (!wanted) return unexpected(wanted.error());
  std::vector<Info> all;
  const auto ask = [describe](const auto& own) { return describe(client::node(own.first), own.second); };
  for (auto& [coordinator, groups] : requester.call_each(wanted->ids, ask)) {
    if (!groups) return unexpected(groups.error());
    for (auto& group : *groups) {
      if (group) all.push_back(Info{info_of(std::move(*group), coordinator)});
      if (!group && (wanted->only != nullptr || !is_left_out(group.error())))
        return unexpected(group.error());
    }
  }
  std::erase_if(all, [](const Info& group) { return group.state == "Dead"; });
  if (wanted->only != nullptr && all.empty()) return no_such_group(*wanted->only);
  std::ranges::sort(all, {}, &Info::group_id);
  return all;
}

template <class Info>
Outcome<Info> first_of(Outcome<std::vector<Info>> groups) {
  if (!groups) return unexpected(std::move(groups.error()));
  return std::move(groups->front());
}

Outcome<std::vector<ShareGroup>> described_shares(Requester& requester, const Outcome<WantedGroups>& wanted) {
  auto groups = described<ShareGroup>(requester, wanted, client::describe_share_groups);
  if (!groups) return groups;
  const auto ask = [](const auto& own) {
    return client::describe_share_offsets(client::node(own.first), own.second);
  };
  auto found = requester.call_each(wanted->ids, ask);
  for (ShareGroup& group : *groups) {
    auto& of_coordinator = found.at(group.coordinator);
    if (!of_coordinator) return unexpected(of_coordinator.error());
    auto& offsets = (*of_coordinator)[group.group_id];
    if (offsets) group.offsets = std::move(*offsets);
    if (!offsets && !is_left_out(offsets.error())) return unexpected(offsets.error());
  }
  return groups;
}

}  // namespace

Outcome<std::vector<Group>> groups(Requester& requester) {
  auto listed = list_groups(requester);
  if (!listed) return unexpected(std::move(listed.error()));
  auto all = described<Group>(requester, WantedGroups{(*listed)["classic"]}, client::describe_classic_groups);
  if (!all) return all;
  auto more =
      described<Group>(requester, WantedGroups{(*listed)["consumer"]}, client::describe_consumer_groups);
  if (!more) return more;
  std::ranges::move(*more, std::back_inserter(*all));
  std::ranges::sort(*all, {}, &Group::group_id);
  return all;
}

Outcome<Group> group(Requester& requester, const std::string& group_id) {
  const auto wanted = one_group(requester, group_id);
  auto classic = first_of(described<Group>(requester, wanted, client::describe_classic_groups));
  if (classic || !wanted || classic.error().kind != ClusterError::Kind::kNotFound) return classic;
  auto consumer = first_of(described<Group>(requester, wanted, client::describe_consumer_groups));
  if (consumer || consumer.error().kind == ClusterError::Kind::kRetriable) return consumer;
  return classic;  // brokers before Kafka 3.7 do not know the second request
}

Outcome<std::vector<ShareGroup>> share_groups(Requester& requester) {
  return described_shares(requester, all_of_type(requester, "share"));
}

Outcome<ShareGroup> share_group(Requester& requester, const std::string& group_id) {
  return first_of(described_shares(requester, one_group(requester, group_id)));
}

Outcome<std::vector<StreamsGroupInfo>> streams_groups(Requester& requester) {
  return described<StreamsGroupInfo>(requester, all_of_type(requester, "streams"), describe_streams);
}

Outcome<StreamsGroupInfo> streams_group(Requester& requester, const std::string& group_id) {
  return first_of(described<StreamsGroupInfo>(requester, one_group(requester, group_id), describe_streams));
}

Outcome<void> check_coordinator(Requester& requester, const std::string& group_id) {
  const auto coordinator = find_coordinator(requester, group_id);
  if (!coordinator) return unexpected(coordinator.error());
  const auto found = described<Group>(requester, WantedGroups{{{*coordinator, {group_id}}}},
                                      client::describe_classic_groups);
  if (!found) return unexpected(found.error());
  return {};
}

Outcome<std::vector<GroupOffset>> committed(Requester& requester, const std::string& group_id) {
  const auto coordinator = coordinator_of(requester, group_id);
  if (!coordinator) return unexpected(coordinator.error());
  const auto found = requester.call(client::fetch_offsets(client::Coordinator::at(*coordinator, group_id)));
  if (!found) return unexpected(found.error());
  std::vector<GroupOffset> offsets;
  for (const auto& [partition, stored] : *found) offsets.push_back({partition, stored.offset});
  return offsets;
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

Outcome<void> delete_group(Requester& requester, const std::string& group_id) {
  const auto coordinator = coordinator_of(requester, group_id);
  if (!coordinator) return unexpected(coordinator.error());
  return requester.call(client::delete_group(client::Coordinator::at(*coordinator, group_id)));
}

}  // namespace barnabas::services::cluster
