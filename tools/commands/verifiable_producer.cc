// kafka-verifiable-producer
#include <algorithm>

#include "common/clock.h"
#include "common/strings/java_number.h"
#include "tools/clients/producer.h"
#include "tools/clients/producer_settings.h"
#include "tools/commands/commands.h"
#include "tools/framework/events.h"
#include "tools/framework/json_text.h"
#include "tools/framework/pace.h"
#include "tools/framework/stop_signal.h"
#include "tools/framework/subcommands.h"
#include "tools/framework/text_file.h"

namespace barnabas::tools {
namespace {

const CommandSyntax& verifiable_producer_syntax() {
  static const CommandSyntax kSyntax{
      "verifiable-producer",
      "Writes the numbers from 0 on to a topic and prints a line of JSON for each acknowledged record.",
      {{"--topic", 0, "TOPIC", "The topic.", true},
       {"--max-messages", 0, "NUMBER", "How many records to write. Default: until it is stopped."},
       {"--throughput", 0, "NUMBER", "The most records per second."},
       {"--acks", 0, "ACKS", "Who acknowledges a record: 0, 1 or -1 for all replicas. Default: -1."},
       {"--producer.config", 0, "FILE", "The same as --command-config."},
       {"--message-create-time", 0, "MS", "The timestamp of the first record, in milliseconds since 1970."},
       {"--value-prefix", 0, "NUMBER", "Written before each value, with a dot after it."},
       {"--repeating-keys", 0, "NUMBER", "Give the records the keys from 0 up to this number, repeatedly."},
       {"--command-config", 0, "FILE", "A file with settings of the producer, which win."},
       {"--bootstrap-server", 0, "HOST:PORT,...", "The brokers to connect to.", false, 1},
       {"--broker-list", 0, "HOST:PORT,...", {}, false, 1}}};
  return kSyntax;
}

// The keys and values by the number of the record.
class NumberedRecords {
 public:
  explicit NumberedRecords(const CommandLine& line)
      : prefix_(line.number<std::int32_t>("--value-prefix")),
        keys_(line.number<std::int32_t>("--repeating-keys")) {}

  std::string value_of(std::int64_t record) const {
    return prefix_ ? concat(*prefix_, ".", record) : std::to_string(record);
  }
  std::optional<std::string> key_of(std::int64_t record) const {
    if (!keys_) return std::nullopt;
    return std::to_string(*keys_ > 0 ? record % *keys_ : record);
  }
  // For an event.
  std::string describe(std::int64_t record) const {
    const auto key = key_of(record);
    return concat(",\"key\":", key ? json_text(*key) : "null", ",\"value\":", json_text(value_of(record)));
  }

 private:
  const std::optional<std::int32_t> prefix_;
  const std::optional<std::int32_t> keys_;
};

void print_lost(const std::string& topic, const std::string& record, const Failure& failure) {
  print_event("producer_send_error",
              concat(",\"topic\":", json_text(topic), record, ",\"exception\":\"class ", failure.type(),
                     "\",\"message\":", json_text(failure.message())));
}

ProducerSettings verifiable_producer_settings(const CommandLine& line) {
  if (line.has("--producer.config") && line.has("--command-config"))
    line.refuse("Options --producer.config and --command-config are mutually exclusive.");
  const auto acks = line.number<std::int32_t>("--acks").value_or(-1);
  if (acks < -1 || acks > 1)
    line.refuse(concat("argument --acks: invalid choice: '", acks, "' (choose from {0,1,-1})"));
  Properties properties{{"bootstrap.servers",
                         line.value("--bootstrap-server").value_or(line.value("--broker-list").value_or(""))},
                        {"acks", std::to_string(acks)},
                        {"retries", "0"}};
  const auto file =
      line.has("--producer.config") ? line.value("--producer.config") : line.value("--command-config");
  try {
    const Properties configured = read_command_config(file);
    properties.insert(properties.end(), configured.begin(), configured.end());
  } catch (const Failure& failure) {
    line.refuse(failure.message());
  }
  return producer_settings(properties, std::nullopt);
}

int write_numbers(const CommandLine& line) {
  const NumberedRecords records(line);
  const std::string topic = *line.value("--topic");
  const auto limit = line.number<std::int32_t>("--max-messages").value_or(-1);
  const auto throughput = line.number<std::int32_t>("--throughput").value_or(-1);
  const auto created = line.number<std::int64_t>("--message-create-time").value_or(-1);
  const ProducerSettings settings = verifiable_producer_settings(line);
  const SystemClock clock;
  const std::int64_t began_ms = clock.wall_ms();
  std::optional<std::int64_t> timestamp;
  if (created != -1) timestamp = created;
  std::int64_t sent = 0;
  std::int64_t acknowledged = 0;  // used by the producer's thread, and by this one once it has ended
  {
    Producer producer(settings, topic, [&](const Delivery& delivery) {
      if (delivery.error != nullptr)
        return print_lost(topic, records.describe(delivery.tag), *delivery.error);
      ++acknowledged;
      print_event("producer_send_success",
                  concat(records.describe(delivery.tag), ",\"offset\":", delivery.written.offset,
                         ",\"topic\":", json_text(topic), ",\"partition\":", delivery.written.partition));
    });
    print_event("startup_complete");
    const Pace pace(throughput);
    for (; (limit < 0 || sent < limit) && stop_signal() == 0; ++sent) {
      try {
        producer.add({.key = records.key_of(sent), .value = records.value_of(sent), .timestamp = timestamp},
                     sent);
      } catch (const Failure& failure) {
        print_lost(topic, records.describe(sent), failure);
      }
      if (timestamp) *timestamp += clock.wall_ms() - began_ms;
      pace.wait_for(sent + 1);
    }
  }
  print_event("shutdown_complete");
  const auto seconds = static_cast<double>(std::max<std::int64_t>(clock.wall_ms() - began_ms, 1)) / 1000;
  print_event("tool_data",
              concat(",\"sent\":", sent, ",\"acked\":", acknowledged, ",\"target_throughput\":", throughput,
                     ",\"avg_throughput\":", java_double(static_cast<double>(acknowledged) / seconds)));
  return stop_code();
}

}  // namespace

int run_verifiable_producer(Arguments arguments) {
  const CommandLine line(verifiable_producer_syntax(), arguments);
  catch_stop_signals();
  try {
    return write_numbers(line);
  } catch (const Failure& failure) {
    return report_uncaught(failure);
  }
}

}  // namespace barnabas::tools
