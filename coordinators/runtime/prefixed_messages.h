// Protocol messages after an int16. In records, it is the type of a key or the version of a value; in the
// data that classic consumers embed in their requests, the version.
#pragma once

#include <cstdint>

#include "common/bytes.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace barnabas::coordinators {

template <class Message>
Buffer encode_message(std::int16_t type_or_version, const Message& message, std::int16_t version) {
  protocol::Writer writer;
  writer.int16(type_or_version);
  message.encode(writer, version);
  return writer.finish_buffer();
}

// Skips the int16, which the caller has read. False if the bytes are malformed.
template <class Message>
bool decode_message(ByteView bytes, Message& message, std::int16_t version) {
  protocol::Reader reader(bytes.subspan(2));
  return message.decode(reader, version) && !reader.failed();
}

// Decodes the value of a record in the version that precedes it. False if this broker does not know the
// version.
template <class Message>
bool decode_value(ByteView bytes, Message& message) {
  if (bytes.size() < 2) return false;
  const auto version = load_be<std::int16_t>(bytes.data());
  if (version < Message::kMinVersion || version > Message::kMaxVersion) return false;
  return decode_message(bytes, message, version);
}

}  // namespace barnabas::coordinators
