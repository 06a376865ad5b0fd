// topic consume
#include <algorithm>
#include <thread>

#include "tools/clients/consumer_settings.h"
#include "tools/console/record_output.h"
#include "tools/console/subscription.h"
#include "tools/framework/print.h"
#include "tools/rpk/ranges.h"
#include "tools/rpk/record_filter.h"
#include "tools/rpk/record_text.h"

namespace barnabas::tools::rpk {
namespace {

// The records of --last are held in memory, to be sorted.
constexpr std::size_t kMaxLastRecords = 10'000, kMaxLastBytes = std::size_t{256} << 20;

// `text` is start, end, an offset, or +N and -N from these ends.
std::int64_t offset_in(const std::string& text, std::int64_t start, std::int64_t end) {
  if (text.empty() || text == "start" || text == "oldest") return start;
  if (text == "end" || text == "newest") return end;
  const auto number = parse_number<std::int32_t>(text.starts_with('+') ? text.substr(1) : text);
  const auto offset = parse_number<std::int64_t>(text);
  if (number && text.starts_with('+')) return std::clamp(start + *number, start, end);
  if (number && text.starts_with('-')) return std::clamp(end + *number, start, end);
  if (!offset) refuse(concat("the offset ", text, " is not supported: use start, end, N, +N, -N or FROM:TO"));
  return std::max(*offset, start);
}

// The part after the colon of --offset FROM:TO.
std::string end_of_offsets(const Call& call) {
  const std::string range = call.value("offset");
  return range.contains(':') ? range.substr(range.find(':') + 1) : "";
}

// rpk waits for offsets that do not exist yet.
Ranges chosen_ranges(const Call& call, std::optional<std::int64_t> since_ms) {
  Ranges ranges = stored_ranges(call, call.arguments(), false);
  const std::string range = call.value("offset"), to = end_of_offsets(call);
  for (auto& [partition, first] : ranges.first) {
    const std::int64_t start = first, end = std::max(start, ranges.end.at(partition)),
                       most = call.is_own() ? end : INT64_MAX;
    first = std::min(offset_in(range.substr(0, range.find(':')), start, end), most);
    ranges.end[partition] = to.empty() ? end : std::min(offset_in(to, start, end), most);
  }
  if (!since_ms) return ranges;
  std::vector<TopicPartition> partitions;
  for (const auto& [partition, first] : ranges.first) partitions.push_back(partition);
  AdminClient admin(call.admin());
  for (const auto& [partition, offset] : require_offsets(admin, partitions, *since_ms)) {
    const std::int64_t end = ranges.end.at(partition);
    ranges.first[partition] = std::max(ranges.first.at(partition), offset < 0 ? end : std::min(offset, end));
  }
  return ranges;
}

// Waits for the transactions that are open within the ranges. Then ends the ranges before those that still
// are, and returns whether there were none.
bool settle_ranges(const Call& call, Ranges& ranges, std::chrono::milliseconds patience) {
  const auto deadline = std::chrono::steady_clock::now() + patience;
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds(100))) {
    const Positions stable = stored_ranges(call, call.arguments(), true).end;
    Positions ends = ranges.end;
    for (auto& [partition, end] : ends)
      end = std::min(end, std::max(stable.at(partition), ranges.first.at(partition)));
    if (ends == ranges.end || std::chrono::steady_clock::now() >= deadline)
      return std::exchange(ranges.end, ends) == ends;
  }
}

void check_reading(const Call& call) {
  const std::string offset = call.value("offset", "start");
  if (!call.value("group").empty() &&
      (call.arguments().size() > 1 || call.has("partitions") || (offset != "start" && offset != "end")))
    refuse("--group takes one topic, no --partitions, and only start or end as --offset");
  if (!call.is_own()) return;
  if (call.number<std::int64_t>("num", 1) < 1) refuse("--num must be at least 1");
  if (const auto last = call.number<std::size_t>("last", 1); last < 1 || last > kMaxLastRecords)
    refuse(concat("--last must be from 1 to ", kMaxLastRecords, "; --offset -N has no limit"));
  if (call.has("last") && (call.has("group") || call.has("num")))
    refuse("--last and tail take no --group or --num; -l N chooses how many records");
  if (call.has("read-committed") && call.has("read-uncommitted"))
    refuse("give either --read-committed or --read-uncommitted");
  if (call.has("json") && call.has("format")) refuse("give either --json or --format");
  if (call.has("format") && (call.has("headers") || call.has("key-separator")))
    refuse("--format has %h and %k in place of --headers and --key-separator");
  if (call.has("group") && (call.has("where") || call.has("text") || call.has("since") || call.has("until")))
    refuse("--group takes no filter and no time, because it would commit records that are not printed");
  if (call.has("follow") && call.has("until")) refuse("--follow takes no --until");
  if (call.has("follow") && !end_of_offsets(call).empty()) refuse("--follow takes no end in --offset");
}

std::string last_records_text(Consumer& consumer, const Ranges& ranges, std::size_t count,
                              RecordFilter& filter, RecordText& text) {
  const std::vector<RecordPlace> places = find_last_records(
      consumer, ranges, count, [&filter](const ReceivedRecord& one) { return filter.matches(one); });
  Ranges needed;
  std::map<RecordPlace, std::string> texts;
  for (const auto& [partition, offset] : places) {
    needed.first.try_emplace(partition, offset);
    needed.end[partition] = offset + 1;
    texts[{partition, offset}];
  }
  std::size_t bytes = 0;
  read_ranges(consumer, needed, [&](const ReceivedRecord& one) {
    const auto line = texts.find({{std::string(one.topic), one.partition}, one.offset});
    if (line != texts.end()) bytes += (line->second = text.of(one)).size();
    return bytes <= kMaxLastBytes;
  });
  if (bytes > kMaxLastBytes)
    refuse(concat("--last prints up to ", kMaxLastBytes >> 20, " MiB; --offset -N has no limit"));
  std::string all;
  for (const RecordPlace& place : places) all += std::exchange(texts[place], {});
  return all;
}

void begin_following(const Call& call, Consumer& consumer, const Positions& first,
                     std::optional<Subscription>& subscription) {
  const std::string group = call.value("group");
  if (group.empty()) return consumer.assign(first);
  const AdminSettings& connection = consumer.settings().connection;
  subscription.emplace(connection,
                       SubscriptionSettings{.topic = call.arguments().front(),
                                            .filter = {},
                                            .group = group_settings(group, connection, call.connection())});
}

}  // namespace

int topic_consume(const Call& call) {
  check_reading(call);
  const std::string group = call.value("group");
  const auto most = call.number<std::int64_t>("num", 0);
  const bool has_end = !end_of_offsets(call).empty();
  RecordText text(call);
  RecordFilter filter(call);
  const bool ends = call.is_own() && group.empty() && !call.has("follow");
  ConsumerSettings settings = reader_settings(call);
  if (ends) settings.reset = std::nullopt;  // a reset would leave a hole in the output
  Consumer consumer(std::move(settings));
  Ranges ranges = chosen_ranges(call, filter.since_ms());
  const Positions whole_end = ranges.end;
  const std::chrono::milliseconds patience = consumer.settings().connection.api_timeout;
  bool is_settled = !call.is_own() || !consumer.settings().committed_only ||
                    settle_ranges(call, ranges, ends && call.has("last") ? patience : 0 * patience);
  catch_stop_signals();
  RecordOutput output;
  if (call.has("last")) {
    output.text() = last_records_text(consumer, ranges, call.number<std::size_t>("last", 1), filter, text);
    ranges.first = ranges.end;
  }
  std::int64_t count = 0;
  bool can_print = true;
  const auto wants_more = [&] { return can_print && stop_signal() == 0 && (most <= 0 || count < most); };
  const auto show = [&](const ReceivedRecord& one) {
    if (has_end && one.offset >= ranges.end.at({std::string(one.topic), one.partition})) return true;
    if (!filter.matches(one)) return wants_more();
    output.text() += text.of(one);
    can_print = output.flush_if_large();
    ++count;
    return wants_more();
  };
  if (ends) {
    try {
      read_ranges(consumer, ranges, show);
      if (!is_settled && !call.has("last") && wants_more() && (can_print = output.flush())) {
        ranges = {ranges.end, whole_end};
        is_settled = settle_ranges(call, ranges, patience);
        read_ranges(consumer, ranges, show);
      }
    } catch (const Failure& failure) {
      output.flush();
      if (failure.code() == protocol::ErrorCode::kOffsetOutOfRange)
        refuse("records were deleted before they were read");
      throw;
    }
    if (!can_print || !output.flush()) return 1;
    if (!is_settled && wants_more())
      refuse(
          "open transactions hide the last records; --follow waits for them, and --read-uncommitted prints "
          "them");
    return text.has_failed() || filter.has_failed() ? 1 : stop_code();
  }
  std::optional<Subscription> subscription;
  begin_following(call, consumer, ranges.first, subscription);
  const auto is_reached = [&consumer](const auto& end) {
    return consumer.positions().at(end.first) >= end.second;
  };
  while (wants_more() && (!has_end || !std::ranges::all_of(ranges.end, is_reached))) {
    if (subscription) subscription->maintain(consumer);
    consumer.poll(std::chrono::steady_clock::now() + std::chrono::milliseconds(100), show);
    if (!can_print || !output.flush()) return 1;
  }
  if (subscription) subscription->finish(consumer);
  return text.has_failed() || filter.has_failed() ? 1 : 0;
}

}  // namespace barnabas::tools::rpk
