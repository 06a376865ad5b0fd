// Formats records, as the console consumer does.
#pragma once

#include <functional>
#include <string>

#include "client/consumer/fetched_records.h"
#include "client/coordinator_record.h"
#include "common/bytes.h"
#include "common/settings/properties.h"
#include "tools/console/schema_records.h"
#include "tools/framework/options.h"

namespace barnabas::tools {

using client::CoordinatorLog;
using client::ReceivedRecord;

// A formatter for an internal topic.
struct InternalFormatter {
  std::string_view name;
  CoordinatorLog log;
  std::string_view keys;  // it prints the records whose key has a name that begins so
};

// Properties: print.timestamp, .partition, .offset, .delivery, .epoch, .headers, .key, .value; key.separator,
// line.separator, headers.separator, null.literal; key.deserializer, value.deserializer,
// headers.deserializer.
class RecordPrinter {
 public:
  // `formatter` is the name of one of Kafka's classes. Throws Failure for an unknown one.
  RecordPrinter(std::string_view formatter, const Properties& properties);
  // Appends the record's text to `out`. Throws Failure for bytes that the deserializer rejects.
  void print(const ReceivedRecord& received, std::string& out) const;

 private:
  using Deserializer = std::function<std::string(ByteView)>;  // empty: the bytes as they are

  static Deserializer find_deserializer(const Properties& properties, std::string_view name);
  void append(std::string& out, const std::optional<ByteView>& bytes, const Deserializer& deserializer) const;
  void append_part(std::string& out, const ReceivedRecord& received, bool is_key) const;
  void append_headers(std::string& out, const records::HeaderList& headers) const;

  bool silent_ = false;  // NoOpMessageFormatter
  const InternalFormatter* internal_ = nullptr;
  std::optional<SchemaDecoder> schemas_;  // with one of Confluent's formatters
  bool timestamp_ = false;
  bool partition_ = false;
  bool offset_ = false;
  bool delivery_ = false;
  bool epoch_ = false;
  bool headers_ = false;
  bool key_ = false;
  bool value_ = true;
  std::string key_separator_ = "\t";
  std::string line_separator_ = "\n";
  std::string headers_separator_ = ",";
  std::string null_literal_ = "null";
  Deserializer key_deserializer_;
  Deserializer value_deserializer_;
  Deserializer headers_deserializer_;
};

// Adds the options that say how records are printed.
void add_printer_options(Syntax& syntax);
// The printer that they describe. Refuses the command line if they are invalid.
RecordPrinter printer_of(const Options& options);

// Replaces the number of a transaction's state with its name in the JSON of a coordinator's record.
std::string with_status_name(std::string json);

}  // namespace barnabas::tools
