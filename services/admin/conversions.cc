#include "services/admin/conversions.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "common/resources/large_work.h"
#include "common/resources/memory_shares.h"
#include "common/strings/text.h"
#include "serde/java_json.h"

namespace barnabas::services {

std::size_t most_written_records() {
  return shares::kWrittenRecords.size() / 2048;
}

std::string confluent_key(const json::Value& key) {
  std::string text;
  serde::append_json(text, key, {.rewrites_fractions = true, .escapes_pairs = true});
  return text;
}

Result<void, std::string> Conversions::check() const {
  if (!refuses_) return {};
  return unexpected(concat("The records of one request may need ", most_bytes(), " bytes and ",
                           kMaxTime.count(), " s for their conversion. Use fewer records at a time."));
}

Result<Buffer, std::string> Conversions::encode(const serde::Schema& schema, std::string_view text,
                                                serde::Form form, std::string_view message) {
  if (auto allowed = check(); !allowed) return unexpected(std::move(allowed.error()));
  auto payload = schema.encode(text, form, message);
  if (payload) LargeWork::note(bytes_ += payload->size());
  return payload;
}

// Confluent validates drafts before 2019-09 with a library that rebuilds the document.
Result<Buffer, std::string> Conversions::encode_key(const serde::SchemaPtr& schema, const json::Value& key) {
  auto payload = encode(*schema, json::print(key), serde::Form::kStandard);
  if (!payload || schema->format() != serde::Format::kJson) return payload;
  if (std::exchange(key_schema_, schema) != schema) {
    const json::Value document = json::parse_or_null(schema->text());
    const std::string* draft = json::text_member(document, "$schema");
    has_old_draft_ = draft == nullptr || !draft->contains("/draft/20");
  }
  std::string text;
  serde::append_json(text, key,
                     {.rewrites_fractions = true,
                      .escapes_pairs = true,
                      .hashes_members = has_old_draft_ && key.is_structured()});
  return Buffer(text.begin(), text.end());
}

Result<std::string, std::string> Conversions::decode(const serde::Schema& schema, ByteView payload,
                                                     serde::Form form) {
  if (auto allowed = check(); !allowed) return unexpected(std::move(allowed.error()));
  return schema.decode(payload, form);
}

}  // namespace barnabas::services
