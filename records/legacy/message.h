// Messages of magic 0 and 1, the message formats before Kafka 0.11. A message set is a sequence of messages.
// The value of a compressed message, the wrapper, is a compressed message set.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "common/bytes.h"
#include "records/types.h"

namespace barnabas::records {

// A view of one message.
struct Message {
  // In a wrapper of magic 1, offsets are relative: the last message has the offset of the wrapper.
  std::int64_t offset = 0;
  std::int8_t magic = 0;
  std::int8_t attributes = 0;
  std::int64_t timestamp = kNoTimestamp;  // always kNoTimestamp in magic 0
  std::optional<ByteView> key;
  std::optional<ByteView> value;

  int codec_number() const { return attributes & 7; }  // can be undefined: 5 to 7
  bool has_log_append_time() const { return magic > 0 && (attributes & 0x08) != 0; }
};

// The attributes of a message; magic 0 has no timestamp type.
std::int8_t message_attributes(std::int8_t magic, Codec codec, TimestampType type);

// `bytes`: a whole message from its offset on, at least kLogOverheadBytes + kMinLegacyLength.
bool message_crc_is_valid(ByteView bytes);
// Nullopt if key or value do not fit in the message. Ignores bytes after the value, as Kafka does.
std::optional<Message> parse_message(ByteView bytes);

// Appends the message with its CRC.
void append_message(Buffer& out, const Message& message);

}  // namespace barnabas::records
