// The content of a field of a message, in a form that can be kept and compared.
#pragma once

#include <cstdint>
#include <string>
#include <variant>

#include "common/uuid.h"
#include "dispatch/fields/message.h"

namespace barnabas::proxy::compare {

using dispatch::Field;
using dispatch::Message;
using protocol::Shape;

// Bytes are described by their size and checksum, since they may be records.
using Value = std::variant<std::monostate, std::int64_t, std::string, Uuid>;

// False for null, structs and lists.
bool has_value(const Field& field);
Value value_of(const Field& field);
// Does nothing if the field has another type.
void set_value(const Field& field, const Value& value);
std::string to_text(const Value& value);  // "" for null

}  // namespace barnabas::proxy::compare
