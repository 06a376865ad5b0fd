// Finds the schema of a record's key or value.
#pragma once

#include "client/registry/registry_client.h"
#include "common/strings/text.h"
#include "records/record.h"

namespace barnabas::client {

// By the usual strategy of serializers.
inline std::string subject_of(std::string_view topic, bool is_key) {
  return concat(topic, is_key ? "-key" : "-value");
}

// The topic whose ACLs apply to a subject: that of "orders-key" and "orders-value" is "orders".
inline std::string_view topic_of(std::string_view subject) {
  const std::string_view name = serde::without_context(subject);
  return name.ends_with("-key") || name.ends_with("-value") ? name.substr(0, name.rfind('-')) : name;
}

// As serde::read_frame(), with the record's last header for that part. The part is not null.
inline Result<serde::Frame, std::string> frame_in(const records::RecordView& record, bool is_key) {
  std::optional<ByteView> header;
  record.headers.for_each([&](const records::HeaderView& one) {
    if (one.key == (is_key ? serde::kKeySchemaHeader : serde::kValueSchemaHeader)) header = one.value;
  });
  return serde::read_frame(is_key ? *record.key : *record.value, header);
}

}  // namespace barnabas::client
