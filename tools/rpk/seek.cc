// group seek
#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>

#include "common/clock.h"
#include "network/http/urls.h"
#include "tools/admin/groups.h"
#include "tools/admin/topics.h"
#include "tools/framework/moment.h"
#include "tools/framework/print.h"
#include "tools/rpk/routes.h"

namespace barnabas::tools::rpk {
namespace {

std::set<std::int32_t> sought_partitions(const Call& call) {
  std::set<std::int32_t> numbers;
  for (const std::string& item : call.items("partitions")) {
    const std::int32_t number = parse_number<std::int32_t>(item).value_or(-1);
    if (number < 0) refuse(concat("--partitions needs numbers, not ", item));
    numbers.insert(number);
  }
  return numbers;
}

std::vector<Row> copy_offsets(const Call& call, AdminClient& admin, CommittedOffsets before) {
  const std::string other = call.value("to-group");
  const std::vector<std::string> topics = call.items("topics");
  const std::set<std::int32_t> partitions = sought_partitions(call);
  CommittedOffsets wanted = admin.call(client::fetch_offsets({other}));
  std::erase_if(wanted, [&](const auto& one) {
    return (!topics.empty() && std::ranges::count(topics, one.first.topic) == 0) ||
           (!partitions.empty() && !partitions.contains(one.first.partition));
  });
  for (const std::string& topic : topics)
    if (const auto first = wanted.lower_bound({topic, 0});
        first == wanted.end() || first->first.topic != topic)
      refuse(concat("the group ", other, " has no offsets in ", topic));
  for (const std::int32_t number : partitions)
    if (std::ranges::none_of(wanted, [number](const auto& one) { return one.first.partition == number; }))
      refuse(concat("the group ", other, " has no offset in partition ", number));
  if (wanted.empty()) refuse(concat("the group ", other, " has no offsets to copy"));
  if (!call.has("dry-run")) {
    const auto done = admin.attempt(client::commit_offsets({call.arguments().front()}, wanted));
    if (!done && done.error().code == protocol::ErrorCode::kUnknownMemberId)
      refuse("the group has members; stop them first");
    value_of(done);
  }
  std::vector<Row> rows;
  for (const auto& [partition, now] : wanted)
    rows.push_back(
        {partition.topic, concat(partition.partition), concat(before[partition].offset), concat(now.offset)});
  return rows;
}

// The body of offsets:reset, without its topics.
json::Value seek_target(const Call& call) {
  if (call.has("shift")) {
    const std::string text = call.value("shift");
    const auto shift = parse_number<std::int64_t>(text.substr(text.starts_with('+') ? 1 : 0));
    if (!shift) refuse("--shift must be a number of offsets, such as -10 or 1");
    return {{"shift_by", *shift}};
  }
  if (call.has("offset")) {
    const auto offset = call.number<std::int64_t>("offset", 0);
    if (offset < 0) refuse("--offset cannot be negative; --shift goes back from the group's offsets");
    return {{"to_offset", offset}};
  }
  const std::string to = call.value("to");
  if (to == "start" || to == "end") return {{"to", to == "start" ? "earliest" : "latest"}};
  const auto ms = parse_moment(to, SystemClock().wall_ms());
  if (!ms)
    refuse(concat("--to must be start, end, ", kMomentForms, call.is_own() ? ". -o takes an offset" : ""));
  return {{"to_time", *ms}};
}

void add_sought_topics(const Call& call, AdminClient& admin, const CommittedOffsets& before,
                       json::Value& body) {
  std::set<std::string> known;
  for (const auto& [partition, offset] : before) known.insert(partition.topic);
  const std::vector<std::string> named = call.items("topics");
  if (named.empty() && known.empty())
    refuse(concat("the group ", call.arguments().front(),
                  " has no offsets; add --topics and --allow-new-topics"));
  const std::set<std::int32_t> partitions = sought_partitions(call);
  if (named.empty() && partitions.empty()) return;
  for (const Topic& topic :
       describe_topics(admin, named.empty() ? std::vector(known.begin(), known.end()) : named)) {
    if (!known.contains(topic.name) && !call.is_on("allow-new-topics"))
      refuse(concat("the group has no offsets in ", topic.name, "; add --allow-new-topics"));
    json::Value one{{"topic_name", topic.name}};
    for (const std::int32_t number : partitions) one["partitions"].push_back(number);
    body["topics"].push_back(std::move(one));
  }
}

std::vector<Row> reset_offsets(const Call& call, AdminClient& admin, const CommittedOffsets& before) {
  json::Value body = seek_target(call);
  add_sought_topics(call, admin, before, body);
  body["dry_run"] = call.has("dry-run");
  const json::Value answer = body_of(routes_of(call).router().ask(
      {.method = "POST",
       .path = concat("/barnabas/v1/clusters/-/groups/", http::percent_encode(call.arguments().front()),
                      "/offsets:reset"),
       .body = json::print(body),
       .content_type = "application/json"}));
  std::vector<Row> rows;
  for (const json::Value& one : answer.at("data")) {
    const std::int64_t prior = json::integer_in(one.at("previous_offset")).value_or(-1),
                       now = json::integer_in(one.at("offset")).value_or(-1);
    rows.push_back({one.at("topic_name").get<std::string>(), json::print(one.at("partition_id")),
                    concat(prior), concat(now)});
    const bool is_cut = call.has("offset") ? body["to_offset"] != now
                                           : call.has("shift") && now >= 0 && body["shift_by"] != now - prior;
    if (is_cut)
      print_error_line("Partition ", rows.back()[0], "-", rows.back()[1],
                       " lacks that offset. The nearest one is ", now, ".");
  }
  return rows;
}

}  // namespace

int group_seek(const Call& call) {
  if (call.has("to") + call.has("to-group") + call.has("offset") + call.has("shift") != 1)
    refuse(call.is_own() ? "give one of --to, --offset, --shift and --to-group"
                         : "give either --to or --to-group");
  AdminClient admin(call.admin());
  const CommittedOffsets before = admin.call(client::fetch_offsets({call.arguments().front()}));
  std::vector<Row> rows =
      call.has("to-group") ? copy_offsets(call, admin, before) : reset_offsets(call, admin, before);
  rows.insert(rows.begin(), {"TOPIC", "PARTITION", "PRIOR-OFFSET", "CURRENT-OFFSET"});
  print_rows(call, rows, 1);
  if (call.has("dry-run")) print_error_line("This is a preview. No offset has changed.");
  return 0;
}

}  // namespace barnabas::tools::rpk
