// kafka-console-producer
#include <unistd.h>

#include "common/logging.h"
#include "tools/clients/producer.h"
#include "tools/clients/producer_settings.h"
#include "tools/commands/commands.h"
#include "tools/console/line_reader.h"
#include "tools/console/schema_records.h"
#include "tools/framework/print.h"
#include "tools/framework/property_options.h"
#include "tools/framework/stop_signal.h"

namespace barnabas::tools {
namespace {

const Logger producer_logger("org.apache.kafka.clients.producer.internals.ErrorLoggingCallback");

Syntax producer_syntax() {
  return connecting(
      "Writes the lines of standard input to a topic.",
      {{"topic", "name", "The topic. The server creates it if it does not exist and its settings allow it."},
       {"sync", {}, "Wait for the acknowledgement of each record, and end at the first error."},
       {"property", "key=value",
        "How a line becomes a record: parse.key=false, key.separator=\\t, "
        "parse.headers=false, headers.delimiter=\\t, headers.separator=\",\", "
        "headers.key.separator=:, null.marker, ignore.error=false. In the tools for schemas also "
        "schema.registry.url, value.schema, value.schema.file, value.schema.id, value.refs, the same for "
        "key, and auto.register=true."},
       {"reader-property", "key=value", "The same as --property."},
       {"reader-config", "file", "A file with such properties; those on the command line win."},
       {"compression-codec", "codec", "none, gzip, snappy, lz4 or zstd; gzip without a value.", true},
       {"request-required-acks", "0, 1 or all", "Who acknowledges a record. Default: all."},
       {"timeout", "ms", "How long a record may wait for others of its batch. Default: 1000."},
       {"batch-size", "bytes", "The size of a batch. Default: 16384."},
       {"max-partition-memory-bytes", "bytes", "The same as --batch-size, and wins."},
       {"max-memory-bytes", "bytes", "For records that are not acknowledged yet. Default: 33554432."},
       {"max-block-ms", "ms", "How long to wait for the topic. Default: 60000."},
       {"request-timeout-ms", "ms", "For the answer to a request. Default: 1500."},
       {"retry-backoff-ms", "ms", "Between two attempts. Default: 100."},
       {"producer-property", "key=value", "A setting of the producer."},
       {"command-property", "key=value", "The same as --producer-property."},
       {"producer.config", "file", "The same as --command-config."},
       {"message-send-max-retries", "number", "How often a batch is sent again. Default: for two minutes."},
       // Accepted with a warning that they have no effect.
       {"metadata-expiry-ms", "ms", {}},
       {"socket-buffer-size", "bytes", {}},
       {"line-reader", "class", {}}});
}

// The producer's properties. Options win; where neither is given, this tool has defaults of its own.
Properties producer_properties(const Options& options) {
  Properties properties = property_options(options, {"command-config", "producer.config"},
                                           {"producer-property", "command-property"});
  struct Merged {
    std::string_view option;
    std::string_view property;
    std::string_view otherwise;
  };
  for (const Merged& each :
       {Merged{"timeout", "linger.ms", "1000"}, Merged{"request-required-acks", "acks", "all"},
        Merged{"request-timeout-ms", "request.timeout.ms", "1500"},
        Merged{"retry-backoff-ms", "retry.backoff.ms", "100"},
        Merged{"max-memory-bytes", "buffer.memory", "33554432"}, Merged{"batch-size", "batch.size", "16384"},
        Merged{"max-partition-memory-bytes", "batch.size", "16384"},
        Merged{"max-block-ms", "max.block.ms", "60000"}}) {
    if (options.has(each.option) || find_property(properties, each.property) == nullptr)
      properties.emplace_back(each.property,
                              options.optional(each.option).value_or(std::string(each.otherwise)));
  }
  for (const auto& [option, property] : {std::pair("message-send-max-retries", "retries"),
                                         std::pair("metadata-expiry-ms", "metadata.max.age.ms"),
                                         std::pair("socket-buffer-size", "send.buffer.bytes")})
    if (options.has(option)) properties.emplace_back(property, options.value(option));
  if (options.has("line-reader") && !options.value("line-reader").ends_with("LineMessageReader") &&
      !format_of_class(options.value("line-reader"), "Reader"))
    producer_logger.warn("The option --line-reader has no effect in this tool");
  if (options.has("compression-codec")) {
    const std::string codec = options.optional("compression-codec").value_or("");
    properties.emplace_back("compression.type", codec.empty() ? "gzip" : codec);
  }
  if (find_property(properties, "client.id") == nullptr)
    properties.emplace_back("client.id", "console-producer");
  return properties;
}

std::string size_text(std::int64_t bytes) {
  return bytes < 0 ? "null" : concat(bytes, " bytes");
}

void log_lost(const std::string& topic, const Delivery& record, const Failure& failure) {
  producer_logger.error("Error when sending message to topic ", topic,
                        " with key: ", size_text(record.key_bytes),
                        ", value: ", size_text(record.value_bytes), " with error:\n", failure.to_string());
}

// Writes all lines. With --sync, throws the error of the first record that is lost.
void write_lines(const Options& options, const Properties& reading) {
  const std::string topic = options.value("topic");
  LineParser parser(reading);
  std::optional<SchemaEncoder> keys, values;
  if (const auto format = format_of_class(options.value("line-reader"), "Reader")) {
    values.emplace(*format, reading, topic, "value");
    const std::string serializer = text_property(reading, "key.serializer", "");
    if (!serializer.empty() && !serializer.ends_with(".StringSerializer"))
      throw illegal_argument("key.serializer can only be Kafka's StringSerializer");
    if (flag_property(reading, "parse.key", false) && serializer.empty())
      keys.emplace(*format, reading, topic, "key");
  }
  const bool waits = options.has("sync");
  const bool prompts = ::isatty(STDIN_FILENO) != 0 && ::isatty(STDOUT_FILENO) != 0;
  std::optional<Failure> lost;  // with --sync; used by this thread after flush()
  Producer producer(producer_settings(producer_properties(options), bootstrap_servers(options)), topic,
                    [&](const Delivery& delivery) {
                      if (delivery.error == nullptr) return;
                      if (waits)
                        lost = *delivery.error;
                      else
                        log_lost(topic, delivery, *delivery.error);
                    });
  LineSource lines(STDIN_FILENO);
  for (;;) {
    if (prompts) {
      print(">");
      std::fflush(stdout);
    }
    const auto line = lines.next_text();
    if (!line) return;
    OutgoingRecord record = parser.parse(*line);
    if (keys && record.key) record.key = keys->encode(*record.key);
    if (values && record.value) record.value = values->encode(*record.value);
    try {
      producer.add(record);
    } catch (const Failure& failure) {
      if (waits) throw;
      log_lost(topic, Delivery(record, 0), failure);
    }
    if (!waits) continue;
    producer.flush();
    if (lost) throw Failure(*lost);
  }
}

}  // namespace

int run_console_producer(Arguments arguments) {
  const Options options = tool_options(producer_syntax(), arguments);
  options.require({"topic"});
  if (!options.has_any({"bootstrap-server", "broker-list", "zookeeper"}))
    options.refuse("Error while validating the bootstrap address\n");
  catch_stop_signals();
  try {
    write_lines(options, property_options(options, {"reader-config"}, {"property", "reader-property"}));
  } catch (const Failure& failure) {
    print_error_line(failure.to_string());
    return stop_signal() == 0 ? 1 : stop_code();
  }
  return stop_code();
}

}  // namespace barnabas::tools
