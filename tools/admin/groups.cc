#include "tools/admin/groups.h"

#include <algorithm>
#include <cctype>
#include <set>

#include "tools/framework/print.h"

namespace barnabas::tools {
namespace {

using protocol::ErrorCode;

client::Group describe_classic_group(AdminClient& admin, const std::string& id,
                                     const std::string& earlier_message) {
  auto found = admin.call(client::describe_classic_groups(Coordinator{id}, {id})).at(0);
  if (!found && found.error().code == ErrorCode::kGroupIdNotFound && !earlier_message.empty())
    found.error().message = earlier_message;
  const client::Group group = value_of(std::move(found));
  if (!group.protocol_type.empty() && group.protocol_type != "consumer") {
    throw illegal_argument("GroupId ", id, " is not a consumer group (", group.protocol_type, ").");
  }
  return group;
}

// With ConsumerGroupDescribe, which knows only groups of the consumer protocol, then with DescribeGroups.
client::Group describe_any_group(AdminClient& admin, const std::string& id) {
  std::string message;
  try {
    auto found = admin.call(client::describe_consumer_groups(Coordinator{id}, {id})).at(0);
    if (found || found.error().code != ErrorCode::kGroupIdNotFound) return value_of(std::move(found));
    message = found.error().message;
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
      throw illegal_argument("Invalid ", what, " list '", text, "'. Valid ", what,
                             what.ends_with('s') ? "" : "s", " are: ", joined(known, ", "));
    }
    out.emplace_back(*found);
  }
  return out;
}

std::vector<GroupListing> list_groups(AdminClient& admin, const std::vector<std::string>& states,
                                      const std::vector<std::string>& types) {
  return admin.call(client::list_groups(brokers_of(admin), states, types));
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
  return {describe_any_group(admin, group), admin.call(client::find_coordinator({group}))};
}

}  // namespace barnabas::tools
