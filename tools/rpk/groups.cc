// rpk group
#include "tools/admin/groups.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "tools/admin/offsets.h"
#include "tools/admin/topics.h"
#include "tools/framework/print.h"
#include "tools/rpk/call.h"

namespace barnabas::tools::rpk {
namespace {

struct GroupLag {
  GroupDescription group;
  std::vector<Row> rows;  // the headings, and one for each partition
  std::int64_t total;
};

GroupLag lag_of_group(const Call& call, AdminClient& admin, const std::string& name) {
  const GroupDescription group = describe_consumer_group(admin, name);
  CommittedOffsets committed = admin.call(client::fetch_offsets({name}));
  std::map<TopicPartition, const GroupMember*> owners;
  for (const auto& [partition, offset] : committed) owners[partition] = nullptr;
  for (const GroupMember& member : group.members)
    for (const TopicPartition& partition : member.assignment) owners[partition] = &member;
  if (call.is_own()) {  // partitions without a commit have a lag, too
    std::set<std::string> topics;
    for (const auto& [partition, owner] : owners) topics.insert(partition.topic);
    for (const Topic& topic : describe_topics(admin, {topics.begin(), topics.end()}))
      for (const Partition& one : topic.partitions) owners.try_emplace({topic.name, one.index});
  }
  std::vector<TopicPartition> partitions;
  partitions.reserve(owners.size());
  for (const auto& [partition, owner] : owners) partitions.push_back(partition);
  const auto starts = require_offsets(admin, partitions, kEarliest),
             ends = require_offsets(admin, partitions, kLatest);

  std::vector<Row> rows{{"TOPIC", "PARTITION", "CURRENT-OFFSET", "LOG-START-OFFSET", "LOG-END-OFFSET", "LAG",
                         "MEMBER-ID", "CLIENT-ID", "HOST"}};
  std::int64_t total = 0;
  const GroupMember no_member;
  for (const auto& [partition, owner] : owners) {
    const std::int64_t offset = committed[partition].offset, start = starts.at(partition),
                       end = ends.at(partition);
    const std::int64_t lag = std::max<std::int64_t>(end - std::max(offset, start), 0);
    total += lag;
    const GroupMember& member = owner == nullptr ? no_member : *owner;
    rows.push_back({partition.topic, concat(partition.partition), offset < 0 ? "-" : concat(offset),
                    concat(start), concat(end), concat(lag), member.member_id, member.client_id,
                    member.client_host});
  }
  return {group, rows, total};
}

json::Value group_object(const std::string& name, const GroupLag& lag) {
  json::Value partitions = objects_of(lag.rows), members = json::Value::array();
  for (json::Value& one : partitions)
    for (const char* key : {"partition", "current_offset", "log_start_offset", "log_end_offset", "lag"})
      one[key] = parse_number<std::int64_t>(one[key].get<std::string>()).value_or(-1);
  for (const GroupMember& member : lag.group.members) {
    json::Value assigned = json::Value::array();
    for (const TopicPartition& one : member.assignment)
      assigned.push_back({{"topic", one.topic}, {"partition", one.partition}});
    members.push_back({{"member_id", member.member_id},
                       {"client_id", member.client_id},
                       {"host", member.client_host},
                       {"topic_partitions", assigned}});
  }
  return {{"group_name", name},
          {"state", lag.group.state},
          {"balancer", lag.group.assignor},
          {"members", members.size()},
          {"coordinator_node", lag.group.coordinator},
          {"total_lag", lag.total},
          {"partitions", partitions},
          {"members_details", members}};
}

void print_group(const Call& call, AdminClient& admin, const std::string& name) {
  const auto [group, rows, total] = lag_of_group(call, admin, name);
  print_columns({{"GROUP", name},
                 {"COORDINATOR", concat(group.coordinator)},
                 {"STATE", group.state},
                 {"BALANCER", group.assignor},
                 {"MEMBERS", concat(group.members.size())},
                 {"TOTAL-LAG", concat(total)}});
  if (call.is_on("print-summary") || rows.size() == 1) return;
  print("\n");
  print_columns(rows);
}

}  // namespace

int group_list(const Call& call) {
  AdminClient admin(call.admin());
  const std::string states = joined(call.values("states"));
  std::vector<Row> rows{{"BROKER", "GROUP", "STATE"}};
  for (const GroupListing& group :
       list_groups(admin, states.empty() ? std::vector<std::string>() : split(states, ','), {}))
    rows.push_back({concat(group.coordinator), group.id, group.state});
  if (call.wants_json()) {
    json::Value list = objects_of(rows);
    for (json::Value& one : list) one["broker"] = json::parse_or_null(one["broker"].get<std::string>());
    print_line(json::print(list));
  } else {
    print_columns(rows);
  }
  // No broker lists the groups of a partition without a leader. The user may not see that topic.
  for (const Topic& topic : admin.call(client::find_topics(std::vector<std::string>{"__consumer_offsets"})))
    for (const Partition& one : topic.partitions)
      if (one.leader < 0)
        refuse(
            concat("not all groups are known: partition ", one.index, " of ", topic.name, " has no leader"));
  return 0;
}

int group_describe(const Call& call) {
  AdminClient admin(call.admin());
  if (call.wants_json()) {
    json::Value list = json::Value::array();
    for (const std::string& name : call.arguments())
      list.push_back(group_object(name, lag_of_group(call, admin, name)));
    print_line(json::print(list));
    return 0;
  }
  for (const std::string& name : call.arguments()) {
    if (&name != &call.arguments().front()) print("\n");
    print_group(call, admin, name);
  }
  return 0;
}

int group_delete(const Call& call) {
  return change_each(call, "GROUP", [](AdminClient& admin, const std::string& name) {
    admin.call(client::delete_group({name}));
  });
}

}  // namespace barnabas::tools::rpk
