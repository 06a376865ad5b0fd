// Converts the records of one request, within a budget for all of them.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>

#include "common/encoding/json.h"
#include "common/resources/large_work.h"
#include "serde/schema.h"

namespace barnabas::services {

// Of one request that writes; each takes about 2 KiB until it is answered.
std::size_t most_written_records();

// The bytes that Confluent's REST Proxy gives a JSON key. They choose the record's partition.
std::string confluent_key(const json::Value& key);

// A schema can make each of many tiny records large or slow. Errors are sentences. For one thread.
class Conversions {
 public:
  // Of the processor, for all that the thread does from now on, since parsing schemas takes time, too.
  static constexpr std::chrono::seconds kMaxTime{3};

  // The key and the value of a record are both converted, or neither.
  void begin_record() { refuses_ = is_spent(); }
  // Fails if the budget was spent when the record began.
  Result<void, std::string> check() const;
  // Counts the payloads, since the request keeps them.
  Result<Buffer, std::string> encode(const serde::Schema& schema, std::string_view text, serde::Form form,
                                     std::string_view message = {});
  // The same, but a key of a JSON Schema gets the bytes that Confluent's REST Proxy gives it.
  Result<Buffer, std::string> encode_key(const serde::SchemaPtr& schema, const json::Value& key);
  Result<std::string, std::string> decode(const serde::Schema& schema, ByteView payload, serde::Form form);
  // Then the conversions of all further records fail.
  bool is_spent() const { return thread_cpu_time() - began_ >= kMaxTime || bytes_ > most_bytes(); }

  static std::size_t most_bytes() { return serde::most_converted_bytes() * 2; }

 private:
  std::chrono::nanoseconds began_ = thread_cpu_time();
  std::size_t bytes_ = 0;
  bool refuses_ = false;
  serde::SchemaPtr key_schema_;  // of the last key
  bool has_old_draft_ = false;   // likewise
};

}  // namespace barnabas::services
