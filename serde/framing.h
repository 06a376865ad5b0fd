// How a key or value names its schema, in the forms of Confluent's serializers.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/bytes.h"
#include "common/result.h"

namespace barnabas::serde {

inline constexpr std::string_view kKeySchemaHeader = "__key_schema_id";
inline constexpr std::string_view kValueSchemaHeader = "__value_schema_id";

struct Frame {
  std::int32_t id = 0;       // if `guid` is empty
  std::string guid = {};     // "01234567-89ab-..."
  SharedBytes payload = {};  // for Schema::decode(); may borrow from the key or value
};

// Byte 0, the id and the payload of Schema::encode().
Buffer framed(std::int32_t id, ByteView payload);

// Reads the prefix: byte 0 and an id, or byte 1 and a GUID. If the record has one of the headers above, the
// prefix is in `header` instead. The error is a sentence.
Result<Frame, std::string> read_frame(ByteView bytes, std::optional<ByteView> header = std::nullopt);

// 16 bytes as a UUID.
std::string guid_text(ByteView bytes);

}  // namespace barnabas::serde
