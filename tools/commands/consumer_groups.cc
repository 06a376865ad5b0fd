#include "tools/commands/consumer_groups.h"

#include <algorithm>

#include "tools/commands/commands.h"
#include "tools/commands/group_tools.h"
#include "tools/framework/print.h"
#include "tools/framework/server_regex.h"

namespace barnabas::tools {
namespace {

constexpr std::string_view kGroupStates[] = {
    "PreparingRebalance", "CompletingRebalance", "Stable", "Dead", "Empty", "Assigning", "Reconciling"};
constexpr std::string_view kGroupTypes[] = {"Classic", "Consumer"};

Syntax groups_syntax() {
  return connecting(
      "Lists, describes and deletes consumer groups, and resets and deletes their offsets.",
      {{"list", {}, "Print the names of the groups."},
       {"describe", {}, "Print the offsets, the members or the state of groups."},
       {"delete", {}, "Delete groups without members."},
       {"reset-offsets", {}, "Change the offsets of groups without members; see the options --to-..."},
       {"delete-offsets", {}, "Delete the offsets of topics."},
       {"validate-regex", "expression", "Say whether a regular expression for topics is valid."},
       {"group", "id", "The group; may be repeated."},
       {"all-groups", {}, "All groups instead of --group."},
       {"topic", "topic[:partition,...]", "The topic whose offsets are reset or deleted; may be repeated."},
       {"all-topics", {}, "Reset the offsets of all topics of the group."},
       {"offsets", {}, "With --describe: the offsets, as without any of these options."},
       {"members", {}, "With --describe: the members."},
       {"state", "state,...", "With --describe: the state. With --list: the states; only groups in them.",
        true},
       {"type", "type,...", "With --list: the types; only groups of them (classic, consumer).", true},
       {"verbose", {}, "With --describe: more columns."},
       {"dry-run", {}, "With --reset-offsets: only print the new offsets."},
       {"execute", {}, "With --reset-offsets: change the offsets."},
       {"export", {}, "With --reset-offsets: print the new offsets as CSV."},
       {"to-earliest", {}, "To the first offset."},
       {"to-latest", {}, "To the end."},
       {"to-current", {}, "To the current offset."},
       {"to-offset", "offset", "To this offset."},
       {"shift-by", "number", "Forward, or back if the number is negative."},
       {"to-datetime", "time", "To the first record from 2026-12-31T23:59:59.999 on, in UTC."},
       {"by-duration", "duration", "To the first record of the last PnDTnHnMnS."},
       {"from-file", "file", "To the offsets in a file that --export has written."},
       {"timeout", "milliseconds", "The longest time to wait for an answer; 30000 without it."}});
}

void check_groups(const Options& options, std::string_view action) {
  if (!options.has_any({"group", "all-groups"}))
    options.refuse(concat("Option [", action, "] takes one of these options: [group], [all-groups]"));
}

void check_reset(const Options& options) {
  if (options.has("dry-run") && options.has("execute"))
    options.refuse("Option [reset-offsets] only accepts one of [execute] and [dry-run]");
  if (!options.has("dry-run") && !options.has("execute")) {
    print_error_line(
        "WARN: No action will be performed as the --execute option is missing. In version 5.0, this command "
        "will require either --dry-run or --execute to be specified. You should add the --dry-run option "
        "explicitly if you are scripting this command and want to keep the current default behavior without "
        "prompting.");
  }
  check_groups(options, "reset-offsets");
  forbid_several(options, kScenarios);
}

void check_groups_options(const Options& options) {
  if (!options.has("validate-regex")) require_servers(options);
  if (options.has("describe")) {
    check_groups(options, "describe");
    if (options.has("members") + options.has("offsets") + options.has("state") > 1)
      options.refuse("Option [describe] takes at most one of these options: [members], [offsets], [state]");
    if (!options.values("state").empty())
      options.refuse("Option [describe] does not take a value for [state]");
  }
  if (options.has("delete")) {
    check_groups(options, "delete");
    if (options.has("topic"))
      options.refuse("The consumer does not support topic-specific offset deletion from a consumer group.");
  }
  if (options.has("delete-offsets") && !(options.has("group") && options.has("topic")))
    options.refuse("Option [delete-offsets] takes the following options: [group], [topic]");
  if (options.has("reset-offsets")) check_reset(options);
  options.forbid("group", {"all-groups", "list"});
  options.forbid("topic", {"list", "describe"});
  constexpr std::string_view kActions[] = {"list",          "describe",       "delete",
                                           "reset-offsets", "delete-offsets", "validate-regex"};
  if (std::ranges::count_if(kActions, [&](std::string_view action) { return options.has(action); }) != 1)
    options.refuse(concat("Command must include exactly one action: --", joined(kActions, ", --")));
}

void list(AdminClient& admin, const Options& options) {
  const bool with_type = options.has("type");
  const bool with_state = options.has("state");
  if (!with_type && !with_state) {
    for (const std::string& group : chosen_groups(admin, options)) print_line(group);
    return;
  }
  const auto states = parse_filter(options.value("state"), kGroupStates, "state");
  const auto types = parse_filter(options.value("type"), kGroupTypes, "types");
  const std::vector<GroupListing> groups = list_consumer_groups(admin, states, types);
  std::size_t width = 15;
  for (const GroupListing& group : groups) width = std::max(width, width_of(group.id));
  const auto line = [&](std::string_view id, std::string_view type, std::string_view state) {
    std::string text = padded(id, width + 10);
    if (with_type) text += concat(" ", padded(type, 20));
    if (with_state) text += concat(" ", padded(state, 20));
    print_line(text);
  };
  line("GROUP", "TYPE", "STATE");
  for (const GroupListing& group : groups) line(group.id, group.type, group.state);
}

void delete_consumer_groups(AdminClient& admin, const Options& options) {
  Deletion deletion{.chosen = chosen_groups(admin, options)};
  delete_chosen(admin, deletion);
  print_deletion(deletion, "consumer");
}

void validate_regex(const std::string& text) {
  const auto error = server_regex_error(text);
  print_line("The regular expression `", text, "` is ", error ? concat("invalid: ", *error) : "valid", ".");
}

void act(const Options& options) {
  if (options.has("validate-regex")) return validate_regex(options.value("validate-regex"));
  AdminClient admin(group_connection(options));
  if (options.has("list"))
    list(admin, options);
  else if (options.has("describe"))
    describe_groups(admin, options);
  else if (options.has("delete"))
    delete_consumer_groups(admin, options);
  else if (options.has("reset-offsets"))
    reset_offsets(admin, options);
  else
    delete_offsets_of(admin, options.value("group"), options.values("topic"));
}

int run_checked(const Options& options) {
  check_available(options, {{"members", {"describe"}},
                            {"offsets", {"describe"}},
                            {"state", {"describe", "list"}},
                            {"verbose", {"describe"}},
                            {"type", {"list"}}});
  check_groups_options(options);
  try {
    act(options);
  } catch (const Failure& failure) {
    if (failure.type() == kIllegalArgument || failure.type().starts_with("joptsimple."))
      options.refuse(failure.message());
    print_group_error(concat("Executing consumer group command failed due to ", failure.wrapped_message()));
  }
  return 0;
}

}  // namespace

std::vector<std::string> chosen_groups(AdminClient& admin, const Options& options) {
  if (options.has("group")) return options.values("group");
  std::vector<std::string> names;
  for (GroupListing& group : wrapping_errors([&] { return list_consumer_groups(admin); }))
    names.push_back(std::move(group.id));
  return names;
}

int run_consumer_groups(Arguments arguments) {
  try {
    return run_checked(Options(groups_syntax(), arguments));
  } catch (const Failure& failure) {
    return report_uncaught(failure);
  }
}

}  // namespace barnabas::tools
