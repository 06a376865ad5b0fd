// rpk topic produce and consume
#include <unistd.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "common/encoding/json.h"
#include "tools/admin/topics.h"
#include "tools/clients/consumer_settings.h"
#include "tools/clients/producer_settings.h"
#include "tools/console/line_reader.h"
#include "tools/console/record_output.h"
#include "tools/console/subscription.h"
#include "tools/framework/print.h"
#include "tools/framework/stop_signal.h"
#include "tools/rpk/call.h"

namespace barnabas::tools::rpk {
namespace {

// A part of a format such as "%k=%v\n": the letter of a field, if any, and the text that follows it.
struct Part {
  char field = '\0';
  std::string text;
};
using Format = std::vector<Part>;

// The first part has no field.
Format parse_format(std::string_view text, std::string_view fields) {
  Format format(1);
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char letter = text[at], next = at + 1 < text.size() ? text[at + 1] : ' ';
    const auto escape = std::string_view("ntr\\").find(next);
    if (letter != '\\' && letter != '%') {
      format.back().text += letter;
      continue;
    }
    ++at;
    if (letter == '\\' && escape != std::string_view::npos) {
      format.back().text += "\n\t\r\\"[escape];
    } else if (letter == '%' && std::string_view("%{}").contains(next)) {
      format.back().text += next;
    } else if (letter == '%' && fields.contains(next) && !text.substr(at + 1).starts_with('{')) {
      format.push_back({next, {}});
    } else if (letter == '%' && text.substr(at).starts_with("v{json}")) {  // one document in each line
      format.push_back({next, {}});
      at += std::string_view("{json}").size();
    } else {
      refuse(concat("the format ", text, " is not supported: its fields may be ", fields,
                    ", without modifiers"));
    }
  }
  return format;
}

struct Fields {
  std::string_view topic, key, value;
  std::int32_t partition = 0;
  std::int64_t offset = 0, timestamp = 0;
};

std::string formatted(const Format& format, const Fields& fields) {
  std::string out;
  for (const auto& [field, text] : format) {
    if (field == 't') out += fields.topic;
    if (field == 'k') out += fields.key;
    if (field == 'v') out += fields.value;
    if (field == 'p') out += concat(fields.partition);
    if (field == 'o') out += concat(fields.offset);
    if (field == 'd') out += concat(fields.timestamp);
    out += text;
  }
  return out;
}

// `format` is that of a line without its end.
void parse_line(std::string_view line, const Format& format, OutgoingRecord& record) {
  for (const auto& [field, text] : format) {
    const auto end = field == '\0' ? 0 : text.empty() ? line.size() : line.find(text);
    if (end == std::string_view::npos || !line.substr(end).starts_with(text))
      refuse(concat("a line of the input lacks \"", text, "\""));
    if (field != '\0') (field == 'k' ? record.key : record.value) = line.substr(0, end);
    line.remove_prefix(end + text.size());
  }
}

OutgoingRecord record_of_flags(const Call& call) {
  OutgoingRecord record;
  if (!call.values("key").empty()) record.key = call.value("key");
  if (const auto partition = call.number<std::int32_t>("partition", -1); partition >= 0)
    record.partition = partition;
  for (const std::string& header : call.values("header")) {
    const auto colon = std::min(header.find(':'), header.find('='));
    if (colon == std::string::npos) refuse(concat("--header needs KEY:VALUE, not ", header));
    record.headers.emplace_back(header.substr(0, colon), header.substr(colon + 1));
  }
  return record;
}

std::string as_json(const Call& call, const Fields& fields, const records::RecordView& record) {
  json::Value json{{"topic", fields.topic}};
  if (!fields.key.empty()) json["key"] = fields.key;
  if (record.value && !call.is_on("meta-only")) json["value"] = fields.value;
  record.headers.for_each([&json](const records::HeaderView& header) {
    json["headers"].push_back({{"key", header.key}, {"value", as_text(header.value.value_or(ByteView()))}});
  });
  json["timestamp"] = fields.timestamp;
  json["partition"] = fields.partition;
  json["offset"] = fields.offset;
  const int indent = call.value("pretty-print") == "false" ? -1 : 2;
  return json::print_indented(json, indent) + "\n";
}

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

// Where each partition begins and, with --offset FROM:TO, before which offset it ends.
void find_range(const Call& call, Positions& first, Positions& last) {
  AdminClient admin(call.admin());
  const std::vector<std::string> chosen = split(joined(call.values("partitions")), ',');
  std::vector<TopicPartition> partitions;
  for (const Topic& topic : describe_topics(admin, call.arguments()))
    for (const Partition& one : topic.partitions)
      if (chosen.empty() || std::ranges::count(chosen, concat(one.index)) > 0)
        partitions.push_back({topic.name, one.index});
  if (partitions.empty()) refuse("the topics have no such partitions");
  const Positions ends = require_offsets(admin, partitions, kLatest);
  const std::string range = call.value("offset");
  const auto colon = range.find(':');
  for (const auto& [partition, start] : require_offsets(admin, partitions, kEarliest)) {
    first[partition] = offset_in(range.substr(0, colon), start, ends.at(partition));
    if (colon < range.size() - 1 && colon != std::string::npos)
      last[partition] = offset_in(range.substr(colon + 1), start, ends.at(partition));
  }
}

}  // namespace

int topic_produce(const Call& call) {
  const std::string& topic = call.arguments().front();
  Format input = parse_format(call.value("format", "%v\n"), "kv");
  if (input.back().text.ends_with('\n'))
    input.back().text.pop_back();
  else if (!call.value("format").ends_with("{json}"))
    refuse("the format of the input must end with \\n");
  const Format output = parse_format(
      call.value("output-format", "Produced to partition %p at offset %o with timestamp %d.\n"), "tpod");
  Properties properties = call.connection();
  properties.emplace_back("acks", call.value("acks", "-1"));
  properties.emplace_back("compression.type", call.value("compression", "snappy"));
  properties.emplace_back("max.request.size", call.value("max-message-bytes", "1048576"));
  properties.emplace_back("max.block.ms", "15000");
  const OutgoingRecord common = record_of_flags(call);
  catch_stop_signals();
  int code = 0;  // read after flush()
  Producer producer(producer_settings(properties, std::nullopt), topic, [&](const Delivery& delivery) {
    if (delivery.error != nullptr) {
      code = 1;
      return print_error_line("unable to produce record: ", delivery.error->message());
    }
    const client::Written& at = delivery.written;
    print(formatted(output, {topic, {}, {}, at.partition, at.offset, at.timestamp_ms}));
    std::fflush(stdout);
  });
  LineSource lines(STDIN_FILENO);
  while (const auto line = lines.next()) {
    OutgoingRecord record = common;
    parse_line(*line, input, record);
    if (record.value == "" && call.is_on("tombstone")) record.value.reset();
    producer.add(record);
  }
  producer.flush();
  return code;
}

int topic_consume(const Call& call) {
  const std::string style = call.value("format", "json"), group = call.value("group");
  const Format format = parse_format(style, "tkvpod");
  const auto most = call.number<std::int64_t>("num", 0);
  const std::string offset = call.value("offset", "start");
  if (!group.empty() && (call.arguments().size() > 1 || !call.values("partitions").empty() ||
                         (offset != "start" && offset != "end")))
    refuse("--group takes one topic, no --partitions, and only start or end as --offset");
  Properties properties = call.connection();
  properties.emplace_back("auto.offset.reset", offset == "end" ? "latest" : "earliest");
  properties.emplace_back("allow.auto.create.topics", "false");
  if (call.is_on("read-committed")) properties.emplace_back("isolation.level", "read_committed");
  Consumer consumer(consumer_settings(properties, std::nullopt));
  Positions first, last;
  find_range(call, first, last);
  std::optional<Subscription> subscription;
  if (group.empty()) {
    consumer.assign(first);
  } else {
    const AdminSettings& connection = consumer.settings().connection;
    subscription.emplace(connection,
                         SubscriptionSettings{.topic = call.arguments().front(),
                                              .filter = {},
                                              .group = group_settings(group, connection, properties)});
  }
  catch_stop_signals();
  RecordOutput output;
  std::int64_t count = 0;
  const auto wants_more = [&] { return stop_signal() == 0 && (most <= 0 || count < most); };
  const auto is_reached = [&consumer](const auto& end) {
    return consumer.positions().at(end.first) >= end.second;
  };
  const auto show = [&](const ReceivedRecord& one) {
    if (!last.empty() && one.offset >= last.at({std::string(one.topic), one.partition})) return true;
    const Fields fields{one.topic,
                        as_text(one.record->key.value_or(ByteView())),
                        as_text(one.record->value.value_or(ByteView())),
                        one.partition,
                        one.offset,
                        one.timestamp};
    output.text() += style == "json" ? as_json(call, fields, *one.record) : formatted(format, fields);
    ++count;
    return wants_more();
  };
  while (wants_more() && (last.empty() || !std::ranges::all_of(last, is_reached))) {
    if (subscription) subscription->maintain(consumer);
    consumer.poll(std::chrono::steady_clock::now() + std::chrono::milliseconds(100), show);
    if (!output.flush()) return 0;
  }
  if (subscription) subscription->finish(consumer);
  return 0;
}

}  // namespace barnabas::tools::rpk
