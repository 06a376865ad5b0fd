// Keys and values with schemas, as Confluent's console tools write and print them: one JSON value each.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "client/consumer/fetched_records.h"
#include "common/settings/properties.h"
#include "serde/schema.h"

namespace barnabas::client {
class RegistryClient;
}

namespace barnabas::tools {

// The format of a class of Confluent's such as AvroMessageReader; `kind` is "Reader" or "Formatter".
std::optional<serde::Format> format_of_class(std::string_view name, std::string_view kind);

// Encodes the keys or the values of a topic. `part` is "key" or "value". Properties: PART.schema,
// .schema.file, .schema.id, .schema.full.name, .refs, .subject.name.strategy; auto.register; plain.json; and
// those of the registry. Without a schema, it takes the latest version of the subject.
class SchemaEncoder {
 public:
  // Throws Failure if the registry refuses the schema.
  SchemaEncoder(serde::Format format, const Properties& properties, const std::string& topic,
                const std::string& part);
  // Throws Failure for a text that does not fit.
  std::string encode(std::string_view text) const;

 private:
  std::int32_t id_ = 0;
  serde::SchemaPtr schema_;
  const std::string message_;
  const serde::Form form_;
};

// Properties: print.schema.ids, schema.id.separator, plain.json, and those of the registry. Copies share
// their cache.
class SchemaDecoder {
 public:
  explicit SchemaDecoder(const Properties& properties);
  // The part is not null. Throws Failure.
  std::string decode(const client::ReceivedRecord& received, bool is_key) const;
  // For Protobuf without a prefix; nothing unless the latest schema of the topic's subject fits. Asks the
  // registry once for each subject, and ignores its errors, since the content may have no schema.
  std::optional<std::string> decode_bare(std::string_view topic, bool is_key, ByteView bytes);

 private:
  std::shared_ptr<client::RegistryClient> registry_;
  bool prints_ids_;
  std::string id_separator_;
  serde::Form form_;
  std::map<std::string, serde::SchemaPtr> latest_;  // by subject; null if there is none
};

}  // namespace barnabas::tools
