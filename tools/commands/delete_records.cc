// kafka-delete-records
#include "client/admin/offsets.h"
#include "tools/admin/topics.h"
#include "tools/commands/commands.h"
#include "tools/framework/partition_list.h"
#include "tools/framework/print.h"

namespace barnabas::tools {
namespace {

Syntax delete_records_syntax() {
  return connecting(
      "Deletes the records before an offset of each partition.",
      {{"offset-json-file", "file",
        "The offsets: {\"partitions\": [{\"topic\": \"orders\", \"partition\": 0, \"offset\": 5}]}; "
        "-1 stands for the end."}});
}

}  // namespace

int run_delete_records(Arguments arguments) {
  const Options options(delete_records_syntax(), arguments);
  require_servers(options);
  options.require({"offset-json-file"});
  AdminClient admin(admin_settings(options));
  const auto listed =
      parse_partition_list(read_text_file(options.value("offset-json-file")), true,
                           {.not_json = "The input string is not a valid JSON",
                            .no_partitions = "Missing partitions field",
                            .duplicates = "Offset json file contains duplicate topic partitions: "});
  print_line("Executing records delete operation");
  std::map<TopicPartition, std::int64_t> offsets;
  std::set<TopicPartition> partitions;
  for (const ListedPartition& each : listed) {
    offsets[each.partition] = each.offset;
    partitions.insert(each.partition);
  }
  std::map<TopicPartition, Failure> errors;
  std::map<TopicPartition, std::string> lines;
  for (const auto& [leader, led] : by_leader(admin, partitions, errors)) {
    std::map<TopicPartition, std::int64_t> before;
    for (const TopicPartition& partition : led) before[partition] = offsets.at(partition);
    const client::FoundOffsets starts = admin.call(client::delete_records(leader, before));
    for (const auto& [partition, start] : starts)
      if (start) lines[partition] = concat("low_watermark: ", *start);
    errors.merge(failures_in(starts));
  }
  print_line("Records delete operation completed:");
  for (const auto& [partition, error] : errors) lines[partition] = concat("error: ", error.to_string());
  for (const auto& [partition, line] : lines) print_line("partition: ", partition, "\t", line);
  return 0;
}

}  // namespace barnabas::tools
