// topic produce
#include <unistd.h>
#include <algorithm>

#include "tools/admin/topics.h"
#include "tools/clients/producer_settings.h"
#include "tools/console/line_reader.h"
#include "tools/console/schema_records.h"
#include "tools/framework/print.h"
#include "tools/rpk/ranges.h"
#include "tools/rpk/record_format.h"
#include "tools/rpk/topic_schemas.h"

namespace barnabas::tools::rpk {
namespace {

constexpr std::int64_t kSampledOffsets = 50;  // at the end of each partition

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

Format input_format(const Call& call) {
  if (call.has("key-separator")) {
    const std::string separator = parse_format(call.value("key-separator"), "").front().text;
    if (separator.empty() || call.has("key")) refuse("--key-separator needs a text, and takes no --key");
    return {{}, {'k', separator}, {'v', ""}};
  }
  Format input = parse_format(call.value("format", "%v\n"), "kv");
  if (input.back().text.ends_with('\n'))
    input.back().text.pop_back();
  else if (!call.value("format").ends_with("{json}"))
    refuse("the format of the input must end with \\n");
  return input;
}

// Of the line for each written record. The name of a topic needs no escapes in JSON.
std::string receipt_format(const Call& call) {
  if (call.has("json")) return R"({"topic":"%t","partition":%p,"offset":%o,"timestamp":%d}\n)";
  return call.value("output-format",
                    call.is_own() ? "" : "Produced to partition %p at offset %o with timestamp %d.\n");
}

ProducerSettings writer_settings(const Call& call) {
  Properties properties = call.connection();
  for (const auto& [flag, key, usual] :
       {std::tuple("acks", "acks", "-1"), std::tuple("compression", "compression.type", "snappy"),
        std::tuple("max-message-bytes", "max.request.size", "1048576")})
    if (call.has(flag) || !call.is_own()) properties.emplace_back(key, call.value(flag, usual));
  properties.emplace(properties.begin(), "max.block.ms", "15000");
  return producer_settings(properties, std::nullopt);
}

client::KeySamples recent_keys(const Call& call) {
  client::KeySamples samples;
  read_recent(call, call.arguments().front(), kSampledOffsets, [&samples](const ReceivedRecord& one) {
    if (one.record->key) samples.emplace(as_text(*one.record->key), one.partition);
    return true;
  });
  return samples;
}

// Prints the hash that it takes, unless the user has chosen one or it does not matter.
client::KeyHash choose_key_hash(const Call& call, const Topic& topic) {
  const std::string wanted = call.value("key-hash", "auto");
  if (const auto hash = client::parse_key_hash(wanted)) return *hash;
  if (wanted != "auto") refuse("--key-hash must be auto, " + joined(client::kKeyHashNames, ", "));
  const auto partitions = static_cast<std::int32_t>(topic.partitions.size());
  if (partitions < 2 || call.has("partition") || !(call.has("key") || call.has("key-separator")))
    return client::KeyHash::kMurmur2;
  const auto unknown = [](std::string_view reason) {
    refuse(concat("the hash of the topic's keys is not known. ", reason,
                  " Name it with --key-hash; Java's is murmur2."));
  };
  client::FoundKeyHash found;
  try {
    found = client::detect_key_hash(recent_keys(call), partitions);
  } catch (const Failure& failure) {  // a writer may lack the right to read
    unknown(failure.message());
  }
  if (!found.hash && std::ranges::count(topic.partitions, -1, &Partition::leader) > 0)
    unknown("A partition has no leader.");
  if (!found.usable()) unknown("Its latest keys are too few, or fit no hash.");
  const client::KeyHash hash = *found.usable();
  const int fitting = found.matches.at(static_cast<std::size_t>(hash));
  print_error_line(
      "The key hash is ", client::key_hash_name(hash),
      found.keys == 0 ? " by default" : concat(", and fits ", fitting, " of ", found.keys, " recent keys"),
      ". --key-hash chooses another.");
  return hash;
}

void encode_part(const std::optional<SchemaEncoder>& encoder, std::optional<std::string>& text,
                 std::string_view part, std::int64_t line) {
  try {
    if (encoder && text) text = encoder->encode(*text);
  } catch (const Failure& failure) {
    refuse(concat("the ", part, " in line ", line, " is not JSON that fits the schema. ", failure.message()));
  }
}

}  // namespace

int topic_produce(const Call& call) {
  const std::string& topic = call.arguments().front();
  const Format input = input_format(call), output = parse_format(receipt_format(call), "tpod");
  OutgoingRecord common = record_of_flags(call);
  if (call.is_own()) {
    AdminClient admin(call.admin());
    const Topic found = describe_topics(admin, {topic}).at(0);
    const auto partitions = static_cast<std::int32_t>(found.partitions.size());
    if (const auto chosen = call.number<std::int32_t>("partition", 0); chosen < 0 || chosen >= partitions)
      refuse(concat("--partition must be from 0 to ", partitions - 1));
    common.key_hash = choose_key_hash(call, found);
  }
  const TopicSchemas schemas =
      call.is_own() ? choose_schemas(call, call.arguments().front()) : TopicSchemas();
  catch_stop_signals();
  int code = 0;  // both are read after flush()
  std::int64_t written = 0;
  Producer producer(writer_settings(call), topic, [&](const Delivery& delivery) {
    if (delivery.error != nullptr) {
      code = 1;
      return print_error_line("unable to produce record: ", delivery.error->message());
    }
    ++written;
    const client::Written& at = delivery.written;
    print(formatted(output, {topic, {}, {}, at.partition, at.offset, at.timestamp_ms}));
    std::fflush(stdout);
  });
  const auto finish = [&] {
    producer.flush();
    if (call.is_own())
      print_error_line("Wrote ", written, written == 1 ? " record to " : " records to ", topic, ".");
  };
  LineSource lines(STDIN_FILENO);
  try {
    std::int64_t number = 0;
    while (const auto line = call.is_own() ? lines.next_text() : lines.next()) {
      OutgoingRecord record = common;
      parse_line(*line, input, record);
      if (record.value == "" && call.is_on("tombstone")) record.value.reset();
      encode_part(schemas.keys, record.key, "key", ++number);
      encode_part(schemas.values, record.value, "value", number);
      producer.add(record);
    }
  } catch (...) {
    finish();  // the lines before a wrong one stay written
    throw;
  }
  finish();
  return code == 0 && call.is_own() ? stop_code() : code;
}

}  // namespace barnabas::tools::rpk
