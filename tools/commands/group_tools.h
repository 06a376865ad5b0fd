// What the tools for consumer, share and streams groups have in common.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "common/function_ref.h"
#include "common/topic_partition.h"
#include "tools/admin/client.h"
#include "tools/admin/groups.h"
#include "tools/framework/failure.h"
#include "tools/framework/options.h"
#include "tools/framework/print.h"

namespace barnabas::tools {

using Partitions = std::vector<TopicPartition>;
using NewOffsets = std::map<TopicPartition, std::int64_t>;
using GroupOffsets = std::map<std::string, NewOffsets>;  // by group

// The settings of the connection, with the time limit of --timeout.
AdminSettings group_connection(const Options& options);

inline constexpr std::string_view kMissing = "-";
template <class T>
std::string text_or_missing(const std::optional<T>& value) {
  return value ? concat(*value) : std::string(kMissing);
}

// The options of --describe for share and streams groups: what some of them need, and the other rules.
std::vector<Companion> describe_companions();
// `views` exclude each other.
void check_describe(const Options& options,
                    const std::vector<std::string>& views = {"members", "offsets", "state"});

// The options of --reset-offsets that choose the new offsets, in the order of Kafka's checks.
inline constexpr std::string_view kScenarios[] = {"to-offset", "to-datetime", "by-duration", "to-earliest",
                                                  "to-latest", "to-current",  "shift-by",    "from-file"};
void forbid_several(const Options& options, std::span<const std::string_view> names);
void require_execute_or_dry_run(const Options& options);

// Prints the ids and the states.
void print_group_states(const std::vector<GroupListing>& groups);

// Groups that are to be deleted, and what has become of them.
struct Deletion {
  std::vector<std::string> chosen;
  std::vector<std::string> deleted = {};
  std::map<std::string, Failure> failed = {};
};
// Chooses the groups of --group or --all-groups. Those of another type than `type`, such as "Share", and
// those with members have failed.
Deletion begin_deletion(AdminClient& admin, const Options& options, std::string_view type);
void delete_chosen(AdminClient& admin, Deletion& deletion);
// `kind` is "share" for share groups.
void print_deletion(const Deletion& deletion, std::string_view kind);

// "topic:0,1" -> two partitions. Throws Failure if it has another form.
Partitions parse_topic_partitions(const std::string& text);
// The partitions in "topic:0,1", and all partitions for "topic".
Partitions named_partitions(AdminClient& admin, const std::vector<std::string>& texts);
// Throws Failure for partitions that do not exist or have no leader.
void check_partitions(AdminClient& admin, const Partitions& partitions);

// The first offsets at or after `time`, which may also be kEarliest or kLatest. Throws the first error.
NewOffsets offsets_at(AdminClient& admin, const Partitions& partitions, std::int64_t time);
// The same, with the end where there is no later record.
NewOffsets offsets_from(AdminClient& admin, const Partitions& partitions, std::int64_t time);
// The offsets that --to-earliest, --shift-by or one of the other options asks for. `committed` returns the
// current ones; it is only called if they are needed.
NewOffsets chosen_offsets(AdminClient& admin, const Options& options, const std::string& group,
                          const Partitions& partitions, FunctionRef<CommittedOffsets()> committed);

// A table with a header.
std::vector<Row> new_offset_rows(const GroupOffsets& groups);
// Prints the offsets as CSV.
void export_new_offsets(const GroupOffsets& groups, bool with_group);

// Deletes offsets and prints what has become of each partition. `texts` are as for named_partitions();
// `errors` are those of partitions that could not be found.
void delete_offsets_of(AdminClient& admin, const std::string& group, const std::vector<std::string>& texts);
void delete_offsets_of(AdminClient& admin, const std::string& group,
                       const std::set<TopicPartition>& partitions, std::map<TopicPartition, Failure> errors);

}  // namespace barnabas::tools
