// kafka-share-groups
#include "tools/admin/share_groups.h"

#include <algorithm>

#include "tools/commands/commands.h"
#include "tools/commands/group_tools.h"
#include "tools/framework/print.h"

namespace barnabas::tools {
namespace {

using protocol::ErrorCode;

constexpr std::string_view kShareType = "Share";
constexpr std::string_view kShareStates[] = {"Stable", "Dead", "Empty"};

Syntax share_syntax() {
  return connecting(
      "Lists, describes and deletes share groups, and resets and deletes their offsets.",
      {{"list", {}, "Print the names of the groups."},
       {"describe", {}, "Print the offsets, the members or the state of groups."},
       {"delete", {}, "Delete groups without members."},
       {"reset-offsets", {}, "Change the start offsets of a group without members; see the options --to-..."},
       {"delete-offsets", {}, "Delete the offsets of topics."},
       {"group", "id", "The group; may be repeated."},
       {"all-groups", {}, "All share groups instead of --group."},
       {"topic", "topic[:partition,...]", "The topic whose offsets are reset or deleted; may be repeated."},
       {"all-topics", {}, "Reset the offsets of all topics of the group."},
       {"offsets", {}, "With --describe: the offsets, as without any of these options."},
       {"members", {}, "With --describe: the members."},
       {"state", "state,...", "With --describe: the state. With --list: the states; only groups in them.",
        true},
       {"verbose", {}, "With --describe: more columns."},
       {"dry-run", {}, "With --reset-offsets: only print the new offsets."},
       {"execute", {}, "With --reset-offsets: change the offsets."},
       {"export", {}, "With --reset-offsets: print the new offsets as CSV."},
       {"to-offset", "offset", "To this offset."},
       {"to-current", {}, "To the current offset."},
       {"from-file", "file", "To the offsets in a file that --export has written."},
       {"to-earliest", {}, "To the first offset."},
       {"to-latest", {}, "To the end."},
       {"to-datetime", "time", "To the first record from 2026-12-31T23:59:59.999 on, in UTC."},
       {"timeout", "milliseconds", "The longest time to wait for an answer; 30000 without it."}});
}

// Exactly one of `names`, which are in the order of Kafka's checks.
void require_one_of(const Options& options, std::vector<std::string_view> names) {
  forbid_several(options, names);
  if (std::ranges::any_of(names, [&](std::string_view name) { return options.has(name); })) return;
  std::ranges::sort(names);
  options.refuse(concat("Option [reset-offsets] takes one of these options: [", joined(names, "], ["), "]"));
}

void check_share_reset(const Options& options) {
  require_execute_or_dry_run(options);
  if (!options.has("group")) options.refuse("Option [reset-offsets] takes the option: [group]");
  require_one_of(options, {"topic", "all-topics", "from-file"});
  require_one_of(options,
                 {"to-offset", "to-datetime", "to-earliest", "to-latest", "to-current", "from-file"});
}

void check_share_delete(const Options& options) {
  if (!options.has_any({"group", "all-groups"}))
    options.refuse("Option [delete] takes the options [group] or [all-groups].");
  if (options.has("group") && options.has("all-groups"))
    options.refuse("Option [delete] takes either [group] or [all-groups], not both.");
  if (options.has_any({"topic", "all-topics"}))
    options.refuse("Option [delete] does not take the options [topic] or [all-topics].");
}

void check_share_options(const Options& options) {
  require_servers(options);
  if (options.has("describe")) check_describe(options);
  if (options.has("delete")) check_share_delete(options);
  if (options.has("delete-offsets") && !(options.has("group") && options.has("topic")))
    options.refuse("Option [delete-offsets] takes the following options: [group], [topic]");
  if (options.has("reset-offsets")) check_share_reset(options);
  options.forbid("group", {"all-groups", "list"});
  options.forbid("topic", {"list", "describe", "delete"});
  constexpr std::string_view kActions[] = {"list", "describe", "delete", "reset-offsets", "delete-offsets"};
  if (std::ranges::count_if(kActions, [&](std::string_view action) { return options.has(action); }) != 1)
    options.refuse(concat("Command must include exactly one action: --", joined(kActions, ", --"), "."));
}

void list_share_groups(AdminClient& admin, const Options& options) {
  if (options.has("state")) {
    const auto states = parse_filter(options.value("state"), kShareStates, "state");
    return print_group_states(list_groups(admin, states, {std::string(kShareType)}));
  }
  for (const std::string& id : list_group_ids(admin, kShareType)) print_line(id);
}

void print_share_offsets(const std::string& group, const std::vector<client::ShareOffset>& offsets,
                         bool verbose) {
  if (offsets.empty()) return print_line("\nShare group '", group, "' has no offset information.");
  std::vector<Row> rows{{"GROUP", "TOPIC", "PARTITION", "LEADER-EPOCH", "START-OFFSET", "LAG"}};
  for (const client::ShareOffset& one : offsets)
    rows.push_back({group, one.partition.topic, concat(one.partition.partition),
                    text_or_missing(one.leader_epoch), text_or_missing(one.start_offset),
                    text_or_missing(one.lag)});
  std::vector<std::size_t> widths{15, 15, 10, 13, 13, 0};
  if (!verbose) {
    for (Row& row : rows) row.erase(row.begin() + 3);
    widths.erase(widths.begin() + 3);
  }
  print_table(rows, std::move(widths));
}

// Says that a group has no members; false if it does not exist.
bool report_share_state(const GroupDescription& group) {
  if (group.state == "Dead") print_group_error(concat("Share group '", group.group_id, "' does not exist."));
  if (group.state == "Empty") print_error_line("\nShare group '", group.group_id, "' has no active members.");
  return group.state != "Dead";
}

void print_share_members(const GroupDescription& group, bool verbose) {
  if (!report_share_state(group) || group.members.empty()) return;
  std::vector<Row> rows;
  for (const GroupMember& member : group.members) {
    rows.push_back({group.group_id, member.member_id, member.client_host, member.client_id,
                    concat(member.assignment.size()), text_or_missing(member.epoch),
                    assignment_text(member.assignment)});
  }
  std::ranges::sort(rows, {}, [](const Row& row) { return row[1]; });
  rows.insert(rows.begin(),
              {"GROUP", "CONSUMER-ID", "HOST", "CLIENT-ID", "#PARTITIONS", "MEMBER-EPOCH", "ASSIGNMENT"});
  std::vector<std::size_t> widths{15, 15, 15, 15, 12, 13, 0};
  if (!verbose) {
    for (Row& row : rows) row.erase(row.begin() + 5);
    widths.erase(widths.begin() + 5);
  }
  print_table(rows, std::move(widths));
}

void print_share_state(const GroupDescription& group, bool verbose) {
  report_share_state(group);
  const client::Node& node = group.coordinator_node;
  const std::string coordinator = concat(node.address.host, ":", node.address.port, "  (", node.id, ")");
  std::vector<Row> rows{{"GROUP", "COORDINATOR (ID)", "STATE", "GROUP-EPOCH", "ASSIGNMENT-EPOCH", "#MEMBERS"},
                        {group.group_id, coordinator, group.state, text_or_missing(group.epoch),
                         text_or_missing(group.target_epoch), concat(group.members.size())}};
  std::vector<std::size_t> widths{15, 25, 15, 12, 17, 0};
  if (!verbose) {
    for (Row& row : rows) row.erase(row.begin() + 3, row.begin() + 5);
    widths.erase(widths.begin() + 3, widths.begin() + 5);
  }
  print_table(rows, std::move(widths));
}

// All groups are read before the first one is printed.
void describe_share_groups(AdminClient& admin, const Options& options) {
  const auto ids = options.has("all-groups") ? list_group_ids(admin, kShareType) : options.values("group");
  const bool verbose = options.has("verbose");
  std::map<std::string, GroupDescription> groups;
  for (const std::string& id : ids) groups.emplace(id, describe_share_group(admin, id));
  if (options.has_any({"members", "state"})) {
    for (const auto& [id, group] : groups)
      options.has("members") ? print_share_members(group, verbose) : print_share_state(group, verbose);
    return;
  }
  std::map<std::string, std::vector<client::ShareOffset>> offsets;
  for (const auto& [id, group] : groups)
    offsets[id] = wrapping_errors([&] { return share_offsets(admin, id); });
  for (const auto& [id, of_group] : offsets) print_share_offsets(id, of_group, verbose);
}

void delete_share_groups(AdminClient& admin, const Options& options) {
  Deletion deletion = begin_deletion(admin, options, kShareType);
  delete_chosen(admin, deletion);
  print_deletion(deletion, "share");
}

void delete_share_topics(AdminClient& admin, const Options& options) {
  const std::string group = options.value("group");
  const std::vector<std::string>& topics = options.values("topic");
  std::map<std::string, std::optional<Failure>> errors;
  std::optional<Failure> first;
  try {
    errors = delete_share_offsets(admin, group, topics);
    for (const auto& [topic, error] : errors)
      if (error && !first) first = error;
  } catch (const Failure& failure) {
    for (const std::string& topic : topics) errors.emplace(topic, failure);
    first = failure;
  }
  if (first) {
    constexpr ErrorCode kOfGroup[] = {ErrorCode::kInvalidGroupId, ErrorCode::kGroupIdNotFound,
                                      ErrorCode::kGroupAuthorizationFailed, ErrorCode::kNonEmptyGroup};
    const ErrorCode code = first->code();
    if (std::ranges::find(kOfGroup, code) != std::end(kOfGroup))
      print_group_error(first->message());
    else if (code != ErrorCode::kTopicAuthorizationFailed && code != ErrorCode::kUnknownTopicOrPartition)
      print_group_error(concat("Encounter some unknown error: ", first->to_string()));
  }
  std::vector<Row> rows{{"TOPIC", "STATUS"}};
  for (const auto& [topic, error] : errors)
    rows.push_back({topic, error ? concat("Error: ", error->message()) : "Successful"});
  print_table(rows, {15, 0});
}

void reset_share_offsets(AdminClient& admin, const Options& options) {
  const std::string group = options.value("group");
  try {
    const std::string state = describe_share_group(admin, group).state;
    if (state != "Empty" && state != "Dead") {
      print_error_line("Share group '", group, "' is not empty.");
      throw Exit{1};
    }
  } catch (const Failure& failure) {
    if (failure.code() != ErrorCode::kGroupIdNotFound) {
      print_error_line(failure.message());
      throw Exit{1};
    }
  }
  Partitions partitions;
  if (options.has("topic")) {
    partitions = named_partitions(admin, options.values("topic"));
  } else {
    for (const client::ShareOffset& offset : unwrapping_errors([&] { return share_offsets(admin, group); }))
      partitions.push_back(offset.partition);
  }
  check_partitions(admin, partitions);
  const NewOffsets offsets = chosen_offsets(admin, options, group, partitions, [&] {
    CommittedOffsets current;
    for (const client::ShareOffset& one : unwrapping_errors([&] { return share_offsets(admin, group); }))
      if (one.start_offset) current[one.partition] = {.offset = *one.start_offset};
    return current;
  });
  if (!options.has("dry-run")) unwrapping_errors([&] { alter_share_offsets(admin, group, offsets); });
  if (options.has("export")) return export_new_offsets({{group, offsets}}, false);
  if (offsets.empty()) return print("\n");
  print_table(new_offset_rows({{group, offsets}}), {15, 15, 10, 0});
}

void act_on_share_groups(const Options& options) {
  AdminClient admin(group_connection(options));
  if (options.has("list"))
    list_share_groups(admin, options);
  else if (options.has("describe"))
    describe_share_groups(admin, options);
  else if (options.has("delete"))
    delete_share_groups(admin, options);
  else if (options.has("reset-offsets"))
    reset_share_offsets(admin, options);
  else
    delete_share_topics(admin, options);
}

}  // namespace

int run_share_groups(Arguments arguments) {
  try {
    const Options options(share_syntax(), arguments);
    check_available(options, describe_companions());
    check_share_options(options);
    try {
      act_on_share_groups(options);
    } catch (const Failure& failure) {
      if (failure.type() == kIllegalArgument) options.refuse(failure.message());
      print_group_error(concat("Executing share group command failed due to ", failure.wrapped_message()));
    }
    return 0;
  } catch (const Failure& failure) {
    return report_uncaught(failure);
  }
}

}  // namespace barnabas::tools
