// The parser of json.h for validators, which must accept all that the grammar of RFC 8259 allows.
#pragma once

#include "common/encoding/json.h"

namespace barnabas::json {

// As parse() without comments, but a number that is too large for a double is kept as text, and half a
// surrogate pair becomes U+FFFD. Do not store the value in place of the text.
Result<Value, std::string> parse_well_formed(std::string_view text, const Rules& rules = {});

}  // namespace barnabas::json
