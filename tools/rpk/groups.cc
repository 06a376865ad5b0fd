// rpk group
#include "tools/admin/groups.h"

#include <algorithm>

#include "tools/admin/offsets.h"
#include "tools/framework/print.h"
#include "tools/rpk/call.h"

namespace barnabas::tools::rpk {
namespace {

void print_group(AdminClient& admin, const std::string& name) {
  const GroupDescription group = describe_consumer_group(admin, name);
  CommittedOffsets committed = admin.call(client::fetch_offsets({name}));
  std::map<TopicPartition, const GroupMember*> owners;
  for (const auto& [partition, offset] : committed) owners[partition] = nullptr;
  for (const GroupMember& member : group.members)
    for (const TopicPartition& partition : member.assignment) owners[partition] = &member;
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
  print_columns({{"GROUP", name},
                 {"COORDINATOR", concat(group.coordinator)},
                 {"STATE", group.state},
                 {"BALANCER", group.assignor},
                 {"MEMBERS", concat(group.members.size())},
                 {"TOTAL-LAG", concat(total)}});
  if (owners.empty()) return;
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
  print_columns(rows);
  return 0;
}

int group_describe(const Call& call) {
  AdminClient admin(call.admin());
  for (const std::string& name : call.arguments()) {
    if (&name != &call.arguments().front()) print("\n");
    print_group(admin, name);
  }
  return 0;
}

int group_delete(const Call& call) {
  return change_each(call, "GROUP", [](AdminClient& admin, const std::string& name) {
    admin.call(client::delete_group({name}));
  });
}

}  // namespace barnabas::tools::rpk
