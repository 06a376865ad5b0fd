// kafka-streams-groups --reset-offsets, and the topics that Kafka Streams has created
#include <algorithm>

#include "tools/admin/streams_groups.h"
#include "tools/admin/topics.h"
#include "tools/commands/group_tools.h"
#include "tools/commands/streams_groups.h"
#include "tools/framework/print.h"

namespace barnabas::tools {
namespace {

using protocol::ErrorCode;

constexpr std::string_view kUseTopicsTool = "Use 'kafka-topics.sh' to delete the group's internal topics.";

// The partitions of --all-input-topics or --input-topic.
Partitions input_partitions(AdminClient& admin, const Options& options, const std::string& group) {
  Partitions partitions;
  if (options.has("all-input-topics")) {
    for (const auto& [partition, offset] :
         wrapping_errors([&] { return source_offsets(admin, describe_streams_group(admin, group), false); }))
      partitions.push_back(partition);
  } else if (options.has("input-topic")) {
    partitions = named_partitions(admin, options.values("input-topic"));
    check_partitions(admin, partitions);
    const CommittedOffsets known =
        wrapping_errors([&] { return admin.call(client::fetch_offsets({group})); });
    if (!std::ranges::all_of(partitions, [&](const auto& partition) { return known.contains(partition); })) {
      print_group_error(concat("One or more topics are not part of the group '", group, "'."));
      partitions.clear();
    }
  } else if (!options.has("from-file")) {
    options.refuse("One of the reset scopes should be defined: --all-input-topics, --input-topic.");
  }
  return partitions;
}

NewOffsets reset_inactive(AdminClient& admin, const Options& options, const std::string& group) {
  const Partitions partitions = input_partitions(admin, options, group);
  NewOffsets offsets = chosen_offsets(admin, options, group, partitions, [&] {
    return wrapping_errors([&] { return source_offsets(admin, describe_streams_group(admin, group), true); });
  });
  if (options.has("dry-run") || offsets.empty()) return offsets;
  CommittedOffsets changes;
  for (const auto& [partition, offset] : offsets) changes[partition] = {.offset = offset};
  unwrapping_errors([&] { admin.call(client::commit_offsets({group}, changes)); });
  return offsets;
}

void delete_internal_topics(AdminClient& admin, const Options& options, const std::string& group) {
  const std::vector<std::string> topics = options.has("delete-all-internal-topics")
                                              ? internal_topics(admin, {group})[group]
                                              : options.values("delete-internal-topic");
  if (topics.empty()) return;
  try {
    const auto errors = delete_topics(admin, topics);
    if (!errors.empty()) throw Failure(errors.front().second);
  } catch (const Failure& failure) {
    if (failure.code() == ErrorCode::kUnknownTopicOrPartition) {
      print_group_error(
          concat("Deleting internal topics for group '", group, "' failed because the topics do not exist."));
    } else if (failure.code() == ErrorCode::kUnsupportedVersion) {
      print_group_error(concat("Deleting internal topics is not supported by the broker version.\n",
                               "Internal topics: (", joined(topics), ").\n", kUseTopicsTool));
    } else {
      print_group_error(concat("Deleting internal topics for group '", group, "' failed due to ",
                               failure.wrapped_message()));
    }
  }
}

// True if the offsets of the group may change. A group that does not exist has no offsets yet.
bool is_streams_group_inactive(AdminClient& admin, const std::string& group) {
  std::string state;
  try {
    state = describe_streams_group(admin, group).group_state;
  } catch (const Failure& failure) {
    if (failure.code() != ErrorCode::kGroupIdNotFound) throw failure.wrapped();
    return true;
  }
  if (state == "Empty" || state == "Dead") return true;
  print_group_error(concat("Assignments can only be reset if the group '", group,
                           "' is inactive, but the current state is ", state, "."));
  return false;
}

void print_unsupported(AdminClient& admin, const std::vector<std::string>& groups) {
  constexpr std::string_view kReason = "Retrieving internal topics is not supported by the broker version.";
  try {
    std::vector<std::string> found;
    for (const Topic& topic : list_topics(admin, false)) {
      if (std::ranges::any_of(groups,
                              [&](const auto& group) { return is_internal_topic(topic.name, group); }))
        found.push_back(topic.name);
    }
    print_group_error(concat(kReason, "\nInternal topics: (", joined(found), ").\n", kUseTopicsTool));
  } catch (const Failure&) {
    print_group_error(
        concat(kReason, " Use 'kafka-topics.sh' to list and delete the group's internal topics."));
  }
}

}  // namespace

std::map<std::string, std::vector<std::string>> internal_topics(AdminClient& admin,
                                                                const std::vector<std::string>& groups) {
  std::map<std::string, std::vector<std::string>> out;
  try {
    for (const std::string& id : groups) {
      const StreamsGroup group = describe_streams_group(admin, id);
      std::set<std::string> sources;
      std::set<std::string> created;
      for (const Subtopology& subtopology : *group.topology->subtopologies) {
        sources.merge(source_topics(subtopology, false));
        for (const auto& topic : subtopology.repartition_source_topics) created.insert(topic.name);
        for (const auto& topic : subtopology.state_changelog_topics) created.insert(topic.name);
      }
      for (const std::string& topic : created) {
        if (sources.contains(topic)) continue;
        if (is_internal_topic(topic, id)) {
          out[id].push_back(topic);
        } else {
          print_group_error(concat("The internal topic '", topic, "' is not inferred as internal ",
                                   "and thus will not be deleted with the group '", id, "'."));
        }
      }
    }
  } catch (const Failure& failure) {
    out.clear();
    if (failure.code() == ErrorCode::kUnsupportedVersion)
      print_unsupported(admin, groups);
    else
      print_group_error(concat("Retrieving internal topics failed due to ", failure.wrapped_message()));
  }
  return out;
}

void reset_streams_offsets(AdminClient& admin, const Options& options) {
  GroupOffsets groups;
  for (const std::string& group : chosen_streams_groups(admin, options)) {
    NewOffsets& offsets = groups[group];
    if (!is_streams_group_inactive(admin, group)) continue;
    offsets = reset_inactive(admin, options, group);
    if (options.has("execute")) delete_internal_topics(admin, options, group);
  }
  if (options.has("export")) return export_new_offsets(groups, options.values("group").size() != 1);
  if (!groups.empty())
    for (const Row& row : new_offset_rows(groups)) print(concat("\n", aligned(row, {30, 30, 10, 15})));
  print("\n");
}

}  // namespace barnabas::tools
