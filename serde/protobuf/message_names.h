// Which message of its schema a Protobuf payload is, and what its fields are called.
#pragma once

#include <string>

#include "serde/schema.h"

namespace barnabas::serde {

// The full name, as Schema::encode() takes it. Empty for the first message, for a damaged payload, and for
// other formats.
std::string message_name_in(const Schema& schema, ByteView payload);

// Whether a schema is worth looking up for these bytes. False for text.
bool may_be_bare_protobuf(ByteView bytes);
// The payload for a message without Confluent's prefix. Its type is the first of the schema's first 20 outer
// messages that declares all its fields. Nothing if there is none, and for other formats.
std::optional<Buffer> guess_payload(const Schema& schema, ByteView message);

// "orderId" for "order_id"
std::string default_json_name(std::string_view field);

}  // namespace barnabas::serde
