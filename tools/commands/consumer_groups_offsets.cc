// kafka-consumer-groups --reset-offsets
#include "tools/commands/consumer_groups.h"
#include "tools/commands/group_tools.h"
#include "tools/framework/print.h"

namespace barnabas::tools {
namespace {

// The partitions of --topic or --all-topics.
Partitions chosen_partitions(AdminClient& admin, const Options& options, const std::string& group) {
  Partitions partitions;
  if (options.has("all-topics")) {
    for (const auto& [partition, offset] :
         wrapping_errors([&] { return admin.call(client::fetch_offsets({group})); }))
      partitions.push_back(partition);
  } else if (options.has("topic")) {
    return named_partitions(admin, options.values("topic"));
  } else if (!options.has("from-file")) {
    options.refuse("One of the reset scopes should be defined: --all-topics, --topic.");
  }
  return partitions;
}

NewOffsets new_offsets(AdminClient& admin, const Options& options, const std::string& group) {
  const Partitions partitions = chosen_partitions(admin, options, group);
  check_partitions(admin, partitions);
  return chosen_offsets(admin, options, group, partitions, [&] {
    return wrapping_errors([&] { return admin.call(client::fetch_offsets({group})); });
  });
}

// Whether the offsets may change. Groups without any offsets do not exist yet.
bool is_inactive(AdminClient& admin, const std::string& id) {
  std::string state = "Dead";
  try {
    state = describe_consumer_group(admin, id).state;
  } catch (const Failure& failure) {
    if (failure.code() != protocol::ErrorCode::kGroupIdNotFound) throw failure.wrapped();
  }
  if (state == "Empty" || state == "Dead") return true;
  print_group_error(concat("Assignments can only be reset if the group '", id,
                           "' is inactive, but the current state is ", state, "."));
  return false;
}

}  // namespace

void reset_offsets(AdminClient& admin, const Options& options) {
  GroupOffsets groups;
  for (const std::string& group : chosen_groups(admin, options)) {
    NewOffsets& offsets = groups[group];
    if (!is_inactive(admin, group)) continue;
    offsets = new_offsets(admin, options, group);
    if (options.has("dry-run") || !options.has("execute") || offsets.empty()) continue;
    CommittedOffsets changes;
    for (const auto& [partition, offset] : offsets) changes[partition] = {.offset = offset};
    unwrapping_errors([&] { admin.call(client::commit_offsets({group}, changes)); });
  }
  if (options.has("export"))
    export_new_offsets(groups, options.values("group").size() != 1);
  else if (!groups.empty())
    print_table(new_offset_rows(groups), {15, 15, 10, 0});
  else
    print("\n");
}

}  // namespace barnabas::tools
